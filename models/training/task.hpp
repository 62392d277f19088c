// The interface through which nodes train and evaluate a model, whether it is
// written in C++ or in Python. In shapes, P counts the shared parameters, Q the
// personal ones, which each node trains for itself, and B the buffer elements.
// An executor is a Python process that runs a Python task.

#pragma once

#include "messages/base/errors.hpp"
#include "models/data/dataset.hpp"
#include "models/io/safetensors.hpp"
#include "models/optim/task_optimizer.hpp"
#include "models/training/evaluation.hpp"
#include "models/training/gradient.hpp"
#include "models/training/training_session.hpp"

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The tensors of a model that the same nodes own, such as a stage of a
/// pipeline; see model_parts.hpp.
struct model_part {
  /// For messages: the task's pattern that matches the first tensor.
  std::string name{};
  /// The names of its parameters and buffers, sorted.
  std::vector<std::string> tensors{};
  /// The ids of the nodes that train it, ascending; at least one.
  std::vector<int64_t> owners{};
};

/// The GPU on which a Python task computes within this process.
struct task_gpu {
  c10::Device device = at::kCPU;
  /// Its free memory before training.
  int64_t free_bytes = 0;
};

/// The properties of a task that are fixed for a run.
struct task_description {
  std::shared_ptr<const parameter_layout> layout{};
  /// Layout of the personal parameters [Q], which are stored at the end of the
  /// buffers; null if there are none.
  std::shared_ptr<const parameter_layout> personal{};
  /// Initial values; undefined tensors request random initialization.
  preset_weights start{};
  /// Multiply-adds per sample in the forward pass; 0 if unknown.
  int64_t multiply_adds = 0;
  /// Whether the gradient is that of the summed loss instead of the mean.
  bool sums_loss = false;
  /// Whether a step may modify parameters or leave some without a gradient; see
  /// `task::gradient`.
  bool is_dynamic = false;
  /// Whether a copy of this process, made by fork(2), can use the task.
  bool is_fork_safe = true;
  /// Whether `task::whole_set_metrics` returns any.
  bool has_whole_set_metrics = false;
  /// Whether `task::gradient` steps the task's optimizer and returns a
  /// pseudo-gradient; see `custom_step_optimizer`.
  bool has_custom_step = false;
  /// Whether `task::gradient` honors `gradient_request::clip_norm`.
  bool clips_per_sample = false;
  /// Whether the model is in Python, and `task::train` is available.
  bool has_executors = false;
  /// Whether the executors have the model on an accelerator.
  bool is_on_device = false;
  /// Set if an executor can use vectors on that accelerator without a copy.
  std::optional<task_gpu> gpu{};
  /// Each parameter is in one part. Empty if every node trains the whole model.
  std::vector<model_part> parts{};
};

/// A batch that a node will request later, announced so that it can be
/// prefetched.
struct upcoming_batch {
  std::vector<int64_t> samples;
  uint64_t dropout_seed = 0;
};

/// A training batch and the seeds of all its random choices.
struct gradient_request {
  const dataset& data;
  /// Indices into `data`; not empty.
  std::span<const int64_t> samples;
  caps::augmentation augmentation{};
  uint64_t augmentation_seed = 0;
  uint64_t dropout_seed = 0;
  /// The node that drew the batch; negative for a dry run.
  int64_t node = -1;
  /// The node's next `loading_options::lookahead` batches.
  std::span<const upcoming_batch> upcoming{};
  /// If positive, a task that `clips_per_sample` returns the sum of the
  /// samples' gradients, each clipped to this L2 norm, and no summary.
  double clip_norm = 0;

  /// Gathers the augmented batch with the dtype and device of `tensor_options`.
  batch gather(const at::TensorOptions& tensor_options) const {
    random_stream stream{augmentation_seed};
    return data.gather_on(tensor_options.device(), samples,
                          tensor_options.dtype().toScalarType(), augmentation,
                          &stream);
  }
};

/// The mini-batches of one optimizer step.
struct step_request {
  /// The batches, all from the same node. There are several with gradient
  /// accumulation.
  std::vector<gradient_request> batches{};
  /// Limit on the L2 norm of the accumulated gradient; 0 for none.
  double max_grad_norm = 0;
  /// Asks only for the summary, in evaluation mode. No tensor is written.
  bool only_evaluates = false;

  // The fields below are only for a task that `has_executors`.

  /// The steps that the node has counted so far.
  int64_t step = 0;
  bool measures_norm = false;
  /// The optimizer that a task's own training step uses. If null, the step uses
  /// a new optimizer.
  caps::optimizer* optimizer = nullptr;
  unshared_parameters unshared{};
};

/// A step of a `training_session`, with the settings of its optimizers.
struct session_step {
  step_request request{};
  step_rate rate{};
};

/// A training task: a model and its loss, as functions of flat parameters
/// [P], flat buffers [B] and sample indices. A task keeps no node state, so all
/// nodes of a process share one. All functions are thread-safe and
/// deterministic. Datasets must be those that the task was created with.
class task {
public:
  explicit task(task_description description)
    : description_(std::move(description)) {}

  virtual ~task() = default;

  const task_description& describe() const noexcept { return description_; }

  const parameter_layout& layout() const noexcept {
    return *description_.layout;
  }

  /// Prepares for `threads` concurrent calls, so that setup does not delay the
  /// first steps. Further concurrent calls may have to wait.
  virtual void reserve(size_t /*threads*/) const {}

  /// Waits until `vector` has its values, if an executor is computing them.
  /// `step_gradient` and `train` accept weights that have yet to be fetched.
  /// @throws the error of a failed `remote_step`, whose result then has the old
  ///   weights
  virtual void fetch(const at::Tensor& /*vector*/) const {}

  /// Draws initial values. Used if `describe().start` has none.
  virtual void initialize(initialization scheme, const at::Generator& generator,
                          const at::Tensor& weights,
                          const at::Tensor& buffers) const {
    caps::initialize(layout(), scheme, generator, weights, buffers);
  }

  /// Overwrites `tensors.gradient` and updates `tensors.buffers` in place. If
  /// the gradient has shape [P + Q], it ends with that of the personal
  /// parameters. These also follow the shared ones in `tensors.missing`.
  ///
  /// A dynamic task also overwrites `tensors.missing`. If its forward pass
  /// modifies parameters, it replaces `tensors.weights` with a new tensor.
  virtual gradient_summary gradient(gradient_tensors& tensors,
                                    const gradient_request& request) const = 0;

  /// Like `gradient`, but accumulated over the batches and clipped.
  virtual gradient_summary step_gradient(gradient_tensors& tensors,
                                         const step_request& request) const;

  /// Moves a node's model into an executor, calls `request.work`, and moves it
  /// back: `tensors` and the optimizers are updated as by `gradient`.
  /// `tensors.gradient` is undefined unless the work takes a last step.
  /// @throws error unless the task `has_executors`
  virtual void train(gradient_tensors& tensors,
                     const training_request& request) const;

  /// Evaluates `samples` as one batch in evaluation mode.
  /// @param top k of the top-k accuracy
  virtual evaluation_sum evaluate(const at::Tensor& weights,
                                  const at::Tensor& buffers,
                                  const dataset& data,
                                  std::span<const int64_t> samples,
                                  int64_t top) const = 0;

  /// Returns the metrics that are not means over samples, such as macro-F1,
  /// for all of `samples`. Most tasks have none.
  virtual named_metrics whole_set_metrics(const at::Tensor& /*weights*/,
                                          const at::Tensor& /*buffers*/,
                                          const dataset& /*data*/,
                                          std::span<const int64_t> /*samples*/,
                                          int64_t /*batch_size*/) const {
    return {};
  }

  /// Returns the model's outputs for a gathered batch in evaluation mode.
  virtual model_prediction predict(const at::Tensor& weights,
                                   const at::Tensor& buffers,
                                   const batch& samples) const = 0;

  /// Returns the model's PyTorch state dictionary with the given values.
  virtual tensor_file state_dict(const at::Tensor& weights,
                                 const at::Tensor& buffers) const = 0;

  /// Copies a state dictionary into `weights` and `buffers`.
  /// @param origin name of the file in errors
  /// @throws input_error if it does not match the model
  virtual void load_state_dict(const tensor_file& contents,
                               const std::string& origin,
                               const at::Tensor& weights,
                               const at::Tensor& buffers) const = 0;

private:
  task_description description_;
};

/// Whether the flat `buffers` of `model` are free of NaN and infinity.
/// Infinities that ship with the model, as in an attention mask, are allowed.
/// Nodes need this check to detect divergence, because the training loss does
/// not depend on running statistics.
bool buffers_are_finite(const task& model, const at::Tensor& buffers);

/// The settings of DP-SGD that a task has given to Opacus.
struct task_privacy {
  double noise_multiplier = 0;
  double clip_norm = 0;
  /// What Opacus has chosen the noise for; 0 if the task has set the noise.
  double target_epsilon = 0;
  double delta = 0;
};

/// The validation set that a task brings besides its training set.
struct task_validation_set {
  /// Null if it has none.
  std::shared_ptr<const dataset> data{};
  /// If each node has its own set, their numbers of consecutive samples.
  std::vector<int64_t> node_sizes{};
};

/// A task with the datasets that it accepts.
struct loaded_task {
  std::shared_ptr<const task> model;
  dataset_pair data;
  /// Whether the model has float64 parameters, which overrides `model.dtype`.
  bool needs_float64 = false;
  task_optimizers optimizers{};
  std::optional<task_privacy> privacy{};
  /// The direction of each metric that declares one.
  std::map<std::string, bool> higher_is_better{};
  task_validation_set validation{};
  /// The batch size that has proven safe for evaluations; 0 if none was tried.
  int64_t evaluation_batch_size = 0;
  /// Whether the task may have selected its held-out sets with the run's seed.
  bool has_unchecked_split = false;
};

} // namespace caps
