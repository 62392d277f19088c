#pragma once

#include "models/io/safetensors.hpp"
#include "runtime/bridge/transport/channel_wire.hpp"

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

/// The requests to the executor of a task (a Python subprocess with the user's
/// model, data and loss), and its replies; see wire_codec.hpp.
///
/// A request refers to a vector by its byte offset in the `vector_heap`, and to
/// a parameter by its index in `description::parameters`. P and B are the
/// numbers of elements of all parameters and of all buffers.
///
/// The executor changes only the vectors that are marked "written" (an output)
/// or "updated" (an input and output). It keeps no vector after the request,
/// so any other executor can repeat the request.
namespace caps::task_wire {

// -- startup ------------------------------------------------------------------

/// What the executor must check about held-out samples.
struct holdout_checks {
  /// Whether the scenario holds out training samples for validation or testing,
  /// which then must not be augmented.
  bool takes_validation = false;
  bool takes_tests = false;
  /// Whether the run's seed differs from `data.split_seed` or from that of the
  /// initial weights, and so must not select the task's own sets.
  bool has_other_seed = false;
};

/// The scenario's keys that an executor needs.
struct settings {
  int64_t seed = 0;
  int64_t nodes = 0;
  int64_t batch_size = 0;
  std::string dtype{};
  std::string autocast{};
  std::string init_from{};
  std::string entry_point{};
  /// Keyword arguments of the entry point, in JSON.
  std::string options{};
  /// The number of samples of each node if the data is private, that is, may
  /// exist only on the node's host. Otherwise empty.
  std::vector<int64_t> node_sizes{};
  bool drop_last = false;
  int64_t accumulation_steps = 1;
  std::string privacy_level{};
  /// Whether `privacy.noise_at` is "clients".
  bool noises_uploads = false;
  /// Whether a failed pass of a private run counts as zero, as on a real clock.
  bool hides_failures = false;
  /// Whether an optimizer may get only a server's or the personal tensors.
  bool splits_optimizer = false;
  /// Whether the nodes are clients, whose optimizers restart in every round.
  bool is_federated = false;
  /// Whether checkpoints include the frozen tensors.
  bool saves_frozen = true;
  /// Selects a GPU (see `device_share`), and must not affect results.
  uint64_t device_slot = 0;
  holdout_checks holdouts{};
};

/// The reply to `load`.
struct loaded {
  /// Of the model, such as "cuda:0". The counts below are 0 for the CPU.
  std::string device{};
  int64_t device_count = 0;
  int64_t free_bytes = 0;
  /// If set, the executor has not loaded the task, which should rather run
  /// within the runtime's process, on this libpython.
  std::string python_library{};
  std::string python_program{};
  /// Whether the check for `has_other_seed` had no result.
  bool has_unchecked_split = false;
};

/// The first request: builds the model and the datasets.
struct load {
  using reply = loaded;
  task_wire::settings settings{};
  /// The task may move into the runtime's process if its model is on one of
  /// these types of devices, and its PyTorch has this libc10.
  std::vector<std::string> runtime_devices{};
  std::string runtime_library{};
};

struct parameter {
  std::string name{};
  std::vector<int64_t> shape{};
  std::string role{};
  std::vector<std::string> aliases{};
};

struct buffer {
  std::string name{};
  std::vector<int64_t> shape{};
  bool is_local = false;
  bool is_averageable = false;
};

/// See `model_part`.
struct part {
  std::string name{};
  std::vector<std::string> tensors{};
  std::vector<int64_t> owners{};
};

struct frozen_tensor {
  std::string name{};
  std::vector<int64_t> shape{};
};

/// The training, validation or test set.
struct split_description {
  int64_t size = 0;
  uint64_t digest = 0;
  /// Empty unless each node has its own dataset.
  std::vector<int64_t> node_sizes{};
  /// The class of each sample, as int64.
  std::optional<at::Tensor> labels{};
};

/// How the task's data loader forms batches; see `loading_options`.
struct loader_description {
  bool has_sampler = false;
  bool has_batch_sampler = false;
  std::vector<int64_t> stream_sizes{};
  int64_t lookahead = 0;
  bool shares_stream = false;
  bool is_aligned = false;
};

/// A task's torch.optim optimizer; see `task_optimizer` and `optimizer`.
struct optimizer_description {
  std::string name{};
  /// The base learning rate.
  double rate = 1;
  /// Whether a step is exactly w - rate g, so that a protocol may bypass it.
  bool is_plain = false;
  /// `Task.scheduler_interval`, if there is a scheduler.
  std::optional<std::string> interval{};
  /// The size of its state, in vectors of shape [P].
  double state_vectors = 0;
  std::vector<std::string> state_names{};
  bool couples_tensors = false;
  double sgd_momentum = 0;
};

/// The settings that the task has given to Opacus.
struct opacus_settings {
  double noise_multiplier = 0;
  double clip_norm = 0;
  /// See `task_privacy`.
  double target_epsilon = 0;
  double delta = 0;
};

/// The model, data and optimizers that an executor has built. All executors of
/// a task must return the same description.
struct description {
  /// The dtype of the weights, gradients and buffers.
  at::ScalarType dtype = at::kFloat;
  std::vector<parameter> parameters{};
  std::vector<buffer> buffers{};
  /// See `parameter_layout`; these elements follow the buffers.
  int64_t attribute_numel = 0;
  std::vector<frozen_tensor> frozen{};
  std::vector<part> parts{};
  split_description train{};
  std::optional<split_description> validation{};
  std::optional<split_description> test{};
  loader_description loader{};
  bool has_perplexity = false;
  bool has_whole_set_metrics = false;
  bool is_on_device = false;
  bool has_custom_step = false;
  bool clips_per_sample = false;
  /// Whether the model's `state_dict` only lists its tensors, and runs none of
  /// the user's code.
  bool has_plain_state_dict = false;
  std::optional<opacus_settings> privacy{};
  /// The task's optimizers, keyed by their field of `Task`: "optimizer" or
  /// "outer_optimizer".
  std::map<std::string, optimizer_description> optimizers{};
  std::vector<std::string> warnings{};
};

/// The second request: checks the task with dry runs, and describes it. The
/// model keeps its initial values.
struct describe {
  using reply = description;
};

// -- data ---------------------------------------------------------------------

struct loaded_node {
  uint64_t digest = 0;
  bool is_stream = false;
  std::vector<std::string> warnings{};
};

/// Builds a node's private dataset.
struct load_node {
  using reply = loaded_node;
  int64_t node = 0;
};

/// The samples of all batches in order, and the index at which each batch ends.
struct epoch_batches {
  std::vector<int64_t> samples{};
  std::vector<int64_t> ends{};
};

/// Runs a node's sampler or stream for one epoch over its samples.
struct batches {
  using reply = epoch_batches;
  int64_t node = 0;
  int64_t epoch = 0;
  std::vector<int64_t> shard{};
};

// -- models -------------------------------------------------------------------

/// Vectors of shapes [P] and [B].
struct model_vectors {
  int64_t weights = 0;
  int64_t buffers = 0;
};

/// Writes the values that the model had at the end of the previous request.
struct store_model {
  using reply = channel_wire::done;
  model_vectors model{};
};

/// An entry of a state dictionary.
struct saved_tensor {
  std::string name{};
  std::vector<int64_t> shape{};
  /// Unset if it is the part of the weights that begins at element `start`.
  std::optional<at::Tensor> value{};
  int64_t start = 0;
};

struct checkpoint {
  std::map<std::string, std::string> metadata{};
  std::vector<saved_tensor> tensors{};
};

struct state_dict {
  using reply = checkpoint;
  model_vectors model{};
};

struct load_state_dict {
  using reply = channel_wire::done;
  /// Updated.
  model_vectors model{};
  std::map<std::string, std::string> metadata{};
  std::vector<named_tensor> tensors{};
  /// Names the file in errors.
  std::string origin{};
};

// -- optimizers ---------------------------------------------------------------

/// A vector in the heap whose dtype or length may differ from the weights'.
struct place {
  at::ScalarType dtype = at::kFloat;
  int64_t numel = 0;
  int64_t offset = 0;
};

/// Precedes the requests of a job that is repeated after a failed pass.
struct skip_passes {
  using reply = channel_wire::done;
  /// These count as zero; see `channel_wire::failed_pass`.
  std::vector<uint64_t> ids{};
};

/// A node's optimizer state, for one request or session.
struct optimizer_input {
  /// The field of `Task`: "optimizer" or "outer_optimizer".
  std::string field{};
  /// The parameters that this optimizer updates; unset for all.
  std::optional<std::vector<int64_t>> parameters{};
  /// The steps that it has taken.
  int64_t steps = 0;
  /// The state apart from its tensors' values, as JSON that only executors
  /// interpret. It is empty before the first step, and unset if it equals the
  /// last structure that this executor has received or returned.
  std::optional<binary_data> structure{};
  /// Updated. The state's tensors, concatenated by kind, such as "exp_avg.F32".
  /// Before the first step, these are only room for the state, without values.
  std::map<std::string, place> vectors{};
};

/// How a request or session has changed an `optimizer_input`.
struct optimizer_output {
  int64_t steps = 0;
  /// Unset if the structure has not changed.
  std::optional<binary_data> structure{};
  /// If the state no longer fits the input vectors, the dtypes and sizes that
  /// it needs. The runtime must allocate them and send `store_optimizer_state`.
  std::optional<std::map<std::string, place>> needed_vectors{};
  /// The learning rate of the last step, if the task's code may set it. See
  /// `optimizer::applied_rate`.
  std::optional<double> applied_rate{};
};

/// Writes an optimizer's state to the vectors that `needed_vectors` asked for.
/// Several such states are stored in the order of their outputs.
struct store_optimizer_state {
  using reply = channel_wire::done;
  std::map<std::string, place> vectors{};
};

/// The settings of one optimizer step.
struct step_rates {
  /// The position in the learning rate schedule.
  int64_t position = 0;
  /// Multiplies all learning rates.
  double factor = 1;
  /// The resulting rate as the protocol sees it.
  double learning_rate = 0;
  /// One of `schedule_table::hyperparameters`.
  std::string hyperparameters{};
};

/// Applies one step of an optimizer. `weights` and `gradient` have shape [P],
/// but only the optimizer's parameters count.
struct optimizer_step {
  using reply = optimizer_output;
  /// Updated.
  int64_t weights = 0;
  int64_t gradient = 0;
  optimizer_input optimizer_state{};
  step_rates rates{};
  /// For each parameter of the optimizer, whether it has no gradient.
  std::vector<bool> skipped{};
};

/// Requests a copy of one state vector of the optimizer. See
/// `optimizer::read_state`.
struct read_optimizer_state {
  using reply = channel_wire::done;
  /// Written; [P].
  int64_t values = 0;
  optimizer_input optimizer_state{};
  std::string name{};
};

/// Replaces one state vector of the optimizer. See `optimizer::write_state`.
struct write_optimizer_state {
  using reply = optimizer_output;
  int64_t values = 0;
  optimizer_input optimizer_state{};
  std::string name{};
};

/// What a scheduler does at each position.
struct schedule_table {
  /// The factors by which to multiply `optimizer_description::rate`.
  std::vector<double> factors{};
  /// JSON that only executors interpret.
  std::vector<std::string> hyperparameters{};
  bool is_plain = false;
};

struct optimizer_schedule {
  using reply = schedule_table;
  std::string field{};
  int64_t steps = 0;
};

// -- training -----------------------------------------------------------------

/// A batch that the executor may read ahead.
struct later_batch {
  uint64_t seed = 0;
  std::vector<int64_t> samples{};
};

struct training_batch {
  uint64_t seed = 0;
  /// The node that drew the batch; negative for a dry run.
  int64_t node = -1;
  /// "train" or "test".
  std::string split{};
  std::vector<int64_t> samples{};
  std::vector<later_batch> upcoming{};
  /// The expected digest of a private dataset, which each executor builds
  /// itself.
  std::optional<uint64_t> data_digest{};
};

/// One step, which may accumulate several batches; see `step_request`.
struct training_step {
  std::vector<training_batch> batches{};
  int64_t number = 0;
  double max_grad_norm = 0;
  bool measures_norm = false;
  /// The indices of the personal and of the frozen parameters.
  std::vector<int64_t> personal{};
  std::vector<int64_t> frozen{};
  /// Set if the task's own optimizer takes part in the step.
  std::optional<step_rates> rates{};
};

/// The means over a batch.
struct batch_scores {
  /// The denominator of the means, such as the number of samples.
  double count = 0;
  double loss = 0;
  std::map<std::string, double> metrics{};
};

struct step_report {
  std::vector<batch_scores> batches{};
  /// The norm of the shared parameters' gradient, if it is measured.
  double norm = 0;
  /// For each parameter, whether it has no gradient.
  std::vector<bool> missing{};
  /// Whether the numbers above are placeholders; see `lane_work`.
  bool is_pending = false;
};

/// Says that a request has only queued its work on a CUDA stream (a lane). Its
/// vectors must stay alive and untouched until that work is done. By then, the
/// i-th pending step of the request has written its norm, its loss and its
/// metrics, in the order of their names, to row i of the request's `scores`.
struct lane_work {
  /// The length of such a row of float64, in pinned host memory.
  static constexpr int64_t row_size = 64;

  int64_t stream = 0;
  /// How many steps the GPU can usefully run side by side.
  int64_t lanes = 0;
};

struct computed_gradient {
  step_report report{};
  /// Whether the model has changed its own weights, which the runtime then
  /// fetches with `store_model`.
  bool has_new_weights = false;
  std::optional<optimizer_output> optimizer_state{};
  std::optional<lane_work> lane{};
};

struct gradient {
  using reply = computed_gradient;
  /// Only the buffers are updated.
  model_vectors model{};
  /// Written; [P].
  place result{};
  training_step step{};
  /// If positive, the L2 norm to which each sample's gradient is clipped. See
  /// `gradient_request::clip_norm`.
  double clip_norm = 0;
  /// For a custom step, unless it is a dry run.
  std::optional<optimizer_input> optimizer_state{};
  /// An address; see `lane_work`.
  int64_t scores = 0;
};

/// Gives an executor a node's model for a `training_session`. The vectors stay
/// valid until a reply returns the optimizer states, or an unrelated request
/// comes.
struct session_start {
  /// Updated.
  model_vectors model{};
  /// Written by the last step, and before each step of a built-in optimizer;
  /// [P].
  int64_t gradient = 0;
  /// Empty if the runtime steps a built-in optimizer.
  std::vector<optimizer_input> optimizer_states{};
  /// The center and strength of FedProx's proximal term; see `step_correction`.
  std::optional<place> center{};
  double mu = 0;
  /// SCAFFOLD's control variates.
  std::optional<place> drift{};
};

struct taken_steps {
  std::vector<step_report> reports{};
  /// Set if the session has ended. One in a lane ends with each request, so
  /// that other nodes can go on meanwhile; the next request starts a new one.
  std::optional<std::vector<optimizer_output>> optimizer_states{};
  std::optional<lane_work> lane{};
};

/// Takes the first of `steps`, and as many of the others as begin within
/// `seconds`.
struct train {
  using reply = taken_steps;
  /// Set in the first request of a session.
  std::optional<session_start> start{};
  std::vector<training_step> steps{};
  double seconds = 0;
  /// Whether the last of the steps ends the session.
  bool is_last = false;
  /// An address; see `lane_work`.
  int64_t scores = 0;
};

struct function_values {
  std::vector<named_tensor> values{};
  bool has_stepped = false;
  step_report report{};
  std::vector<optimizer_output> optimizer_states{};
};

/// Asks the runtime to step its built-in optimizer. The function continues when
/// the runtime answers with `done`.
struct update_needed {
  std::vector<bool> missing{};
};

/// Runs a `model_function` as a session of its own.
struct compute {
  using reply = std::variant<function_values, update_needed>;
  session_start start{};
  training_step step{};
  binary_data locator{};
  std::vector<named_tensor> arguments{};
  int64_t node = 0;
  uint64_t seed = 0;
  double learning_rate = 0;
};

// -- evaluation ---------------------------------------------------------------

/// Scores samples as one batch.
struct evaluate {
  using reply = batch_scores;
  model_vectors model{};
  std::string split{};
  std::vector<int64_t> samples{};
};

/// Scores training batches in evaluation mode.
struct evaluate_step {
  using reply = step_report;
  model_vectors model{};
  training_step step{};
};

struct metric_values {
  std::map<std::string, double> metrics{};
};

struct whole_set_metrics {
  using reply = metric_values;
  model_vectors model{};
  std::string split{};
  std::vector<std::vector<int64_t>> batches{};
};

struct evaluation_findings {
  /// The direction of each metric that declares one.
  std::map<std::string, bool> higher_is_better{};
  std::vector<std::string> warnings{};
  /// The batch size for evaluations.
  int64_t batch_size = 0;
};

/// Evaluates a few samples before training.
struct try_evaluation {
  using reply = evaluation_findings;
  model_vectors model{};
  std::string split{};
  int64_t batch_size = 0;
  /// Whether the reply may have a multiple of `batch_size`.
  bool may_enlarge = false;
};

} // namespace caps::task_wire
