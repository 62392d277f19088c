// Applies `model.tensors`, which makes each tensor shared, personal to a node,
// or frozen. It wraps a task so that the parameter vector, which protocols
// exchange, holds only the shared tensors. A node trains its personal tensors
// for itself and stores them among its buffers. The frozen ones are stored
// once, here. "Whole" refers to the wrapped model's vectors.

#include "models/training/policy_task.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "models/io/weights.hpp"
#include "models/tensor/range_copy.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/empty_like.h>
#include <ATen/ops/zeros.h>

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// Metadata of a file without frozen parameters: the checksum of their values.
constexpr auto frozen_parameters_key = "frozen_parameters";
/// Metadata that marks a PEFT model. Its state dictionary is only the adapter,
/// which is saved in full even if parts of it are frozen.
constexpr auto peft_type_key = "peft_type";

/// Copies ranges between a flat vector of the whole model and another vector.
class range_map {
public:
  void add(int64_t whole_offset, int64_t part_offset, int64_t numel) {
    // Merge adjacent ranges, so that they take one copy.
    if (!ranges_.empty()) {
      auto& last = ranges_.back();
      if (last.whole + last.numel == whole_offset
          && last.part + last.numel == part_offset) {
        last.numel += numel;
        return;
      }
    }
    ranges_.push_back({whole_offset, part_offset, numel});
  }

  void scatter(const at::Tensor& part, const at::Tensor& whole) const {
    for (const auto& piece : ranges_)
      copy_range(part, piece.part, whole, piece.whole, piece.numel);
  }

  void gather(const at::Tensor& whole, const at::Tensor& part) const {
    for (const auto& piece : ranges_)
      copy_range(whole, piece.whole, part, piece.part, piece.numel);
  }

private:
  struct range {
    int64_t whole;
    int64_t part;
    int64_t numel;
  };

  std::vector<range> ranges_;
};

/// Where the tensors of the whole model are in the vectors of a node.
struct tensor_placement {
  tensor_placement(const parameter_layout& whole,
                   const tensor_policies& policies);

  /// Copies all but the frozen tensors of `whole` to a node's vectors.
  void gather(const preset_weights& whole, const preset_weights& node) const {
    shared.gather(whole.weights, node.weights);
    personal.gather(whole.weights, node.buffers);
    buffers.gather(whole.buffers, node.buffers);
  }

  parameter_layout layout;
  parameter_layout personal_layout;
  parameter_layout frozen_layout;
  /// From the model's parameters to a node's parameters.
  range_map shared;
  /// From the model's parameters to a node's buffers.
  range_map personal;
  /// From the model's parameters to the vector of `frozen_layout`.
  range_map frozen;
  /// From the model's buffers to a node's buffers.
  range_map buffers;
  /// From the model's gradient to the part that follows the shared gradient.
  range_map personal_gradient;
  /// Indices of the shared and then of the personal parameters in the model.
  std::vector<size_t> trained;
};

tensor_placement::tensor_placement(const parameter_layout& whole,
                                   const tensor_policies& policies) {
  auto select = [&](tensor_policy policy) {
    std::vector<size_t> result;
    for (size_t i = 0; i < policies.parameters.size(); ++i)
      if (policies.parameters[i] == policy)
        result.push_back(i);
    return result;
  };
  auto shared_indices = select(tensor_policy::shared);
  auto personal_indices = select(tensor_policy::personal);
  auto frozen_indices = select(tensor_policy::frozen);
  layout = subset_of(whole, shared_indices);
  personal_layout = subset_of(whole, personal_indices);
  frozen_layout = subset_of(whole, frozen_indices);
  // Only the shared parameters go into the vector that protocols exchange.
  for (size_t i = 0; const auto& entry : layout.entries())
    shared.add(whole.entries()[shared_indices[i++]].offset, entry.offset,
               entry.numel);
  // Sort the buffers into the sections that `parameter_layout` requires:
  // averaged, counters, private.
  auto ordered = policies.buffers;
  std::ranges::stable_sort(ordered, {}, [](const buffer_entry& entry) {
    return std::tuple{entry.policy, entry.is_private};
  });
  for (const auto& entry : ordered) {
    buffers.add(entry.offset, layout.buffer_numel(), entry.numel);
    layout.add_buffer(entry);
  }
  buffers.add(whole.attribute_offset(), layout.buffer_numel(),
              whole.attribute_numel());
  layout.add_attributes(whole.attribute_numel());
  // Personal parameters are stored as private buffers, so they are never sent.
  for (size_t i = 0; const auto& entry : personal_layout.entries()) {
    auto offset = whole.entries()[personal_indices[i++]].offset;
    personal.add(offset, layout.buffer_numel(), entry.numel);
    personal_gradient.add(offset, layout.numel() + entry.offset, entry.numel);
    layout.add_buffer({.name = entry.name,
                       .shape = entry.shape,
                       .policy = tensor_policy::personal,
                       .is_private = true});
  }
  // Frozen parameters are the same on all nodes, so the layout only names them.
  for (size_t i = 0; const auto& entry : frozen_layout.entries()) {
    frozen.add(whole.entries()[frozen_indices[i++]].offset, entry.offset,
               entry.numel);
    layout.add_frozen({entry.name, entry.shape});
  }
  for (const auto& entry : whole.frozen())
    layout.add_frozen(entry);
  trained = std::move(shared_indices);
  trained.insert(trained.end(), personal_indices.begin(),
                 personal_indices.end());
}

preset_weights empty_vectors(const parameter_layout& layout,
                             const at::TensorOptions& weight_options,
                             const at::TensorOptions& buffer_options) {
  return {at::empty({layout.numel()}, weight_options),
          at::empty({layout.buffer_numel()}, buffer_options)};
}

/// Returns the description of `model` with the layout and the initial values
/// that a node sees.
task_description describe_node_model(const task& model,
                                     const tensor_placement& placement,
                                     preset_weights start) {
  auto result = model.describe();
  result.layout = std::make_shared<parameter_layout>(placement.layout);
  if (placement.personal_layout.numel() > 0)
    result.personal
      = std::make_shared<parameter_layout>(placement.personal_layout);
  const auto& whole = model.describe().start;
  if (start.weights.defined()) {
    result.start = std::move(start);
  } else if (whole.weights.defined()) {
    result.start = empty_vectors(placement.layout, whole.weights.options(),
                                 whole.buffers.options());
    placement.gather(whole, result.start);
  }
  return result;
}

/// Translates between a node's vectors and those of the wrapped model. Each
/// call assembles the whole model from the shared, personal and frozen tensors,
/// forwards to the wrapped task, and splits the results again.
class policy_task final : public task {
public:
  policy_task(std::shared_ptr<const task> model, tensor_placement placement,
              const at::Tensor& weights, bool saves_frozen,
              preset_weights start)
    : task(describe_node_model(*model, placement, std::move(start))),
      model_(std::move(model)), placement_(std::move(placement)),
      frozen_(frozen_in(weights)), saves_frozen_(saves_frozen) {}

  void reserve(size_t threads) const override { model_->reserve(threads); }

  void fetch(const at::Tensor& vector) const override { model_->fetch(vector); }

  void initialize(initialization scheme, const at::Generator& generator,
                  const at::Tensor& weights,
                  const at::Tensor& buffers) const override {
    auto whole
      = empty_vectors(model_->layout(), weights.options(), buffers.options());
    model_->initialize(scheme, generator, whole.weights, whole.buffers);
    placement_.gather(whole, {weights, buffers});
  }

  gradient_summary gradient(gradient_tensors& tensors,
                            const gradient_request& request) const override {
    gradient_summary result;
    with_whole(tensors, [&](gradient_tensors& whole) {
      result = model_->gradient(whole, request);
    });
    return result;
  }

  gradient_summary step_gradient(gradient_tensors& tensors,
                                 const step_request& request) const override {
    // A Python model accumulates and clips in its executor process, so it gets
    // the whole step. Otherwise the base class does that, through `gradient`.
    if (!describe().has_executors)
      return task::step_gradient(tensors, request);
    gradient_summary result;
    with_whole(tensors, [&](gradient_tensors& whole) {
      result = model_->step_gradient(whole, with_policies(request));
    });
    return result;
  }

  void train(gradient_tensors& tensors,
             const training_request& request) const override {
    with_whole(tensors, [&](gradient_tensors& whole) {
      model_->train(whole, with_policies(request));
    });
  }

  evaluation_sum evaluate(const at::Tensor& weights, const at::Tensor& buffers,
                          const dataset& data, std::span<const int64_t> samples,
                          int64_t top) const override {
    auto whole = assemble(weights, buffers);
    return model_->evaluate(whole.weights, whole.buffers, data, samples, top);
  }

  named_metrics whole_set_metrics(const at::Tensor& weights,
                                  const at::Tensor& buffers,
                                  const dataset& data,
                                  std::span<const int64_t> samples,
                                  int64_t batch_size) const override {
    if (!describe().has_whole_set_metrics)
      return {};
    auto whole = assemble(weights, buffers);
    return model_->whole_set_metrics(whole.weights, whole.buffers, data,
                                     samples, batch_size);
  }

  model_prediction predict(const at::Tensor& weights, const at::Tensor& buffers,
                           const batch& samples) const override {
    auto whole = assemble(weights, buffers);
    return model_->predict(whole.weights, whole.buffers, samples);
  }

  tensor_file state_dict(const at::Tensor& weights,
                         const at::Tensor& buffers) const override {
    auto whole = assemble(weights, buffers);
    auto result = model_->state_dict(whole.weights, whole.buffers);
    if (saves_frozen_ || result.metadata.contains(peft_type_key))
      return result;
    // Save a checksum in place of the frozen parameters, so that loading can
    // detect a different base model.
    if (std::erase_if(result.tensors,
                      [this](const auto& x) { return is_frozen(x.name); })
        > 0)
      result.metadata[frozen_parameters_key] = frozen_checksum();
    return result;
  }

  void load_state_dict(const tensor_file& contents, const std::string& origin,
                       const at::Tensor& weights,
                       const at::Tensor& buffers) const override {
    auto whole = assemble(weights, buffers);
    model_->load_state_dict(with_frozen(contents, origin, whole), origin,
                            whole.weights, whole.buffers);
    // The frozen values are fixed for all nodes, so a file cannot replace them.
    if (!frozen_in(whole.weights).cpu().equal(frozen_.to(weights.dtype())))
      throw input_error(fmt::format(
        "{} has other values than the scenario for the parameters that "
        "model.tensors freezes; set model.init_from to this file",
        origin));
    placement_.gather(whole, {weights, buffers});
  }

private:
  /// Whether a node's weights are the model's, so that only buffers are copied.
  bool shares_all() const {
    return layout().numel() == model_->layout().numel();
  }

  template <class Request>
  Request with_policies(Request request) const {
    request.unshared = {&placement_.personal_layout, &placement_.frozen_layout};
    return request;
  }

  /// Calls `compute` with the tensors of the whole model, and takes the node's
  /// part of its results.
  template <class F>
  void with_whole(gradient_tensors& tensors, F compute) const {
    if (!shares_all())
      fetch(tensors.weights);
    auto [weights, buffers] = assemble(tensors.weights, tensors.buffers);
    gradient_tensors whole{
      .weights = weights, .gradient = {}, .buffers = buffers};
    const auto& gradient = tensors.gradient;
    if (gradient.defined())
      whole.gradient = shares_all()
                         ? gradient
                         : at::empty(weights.sizes(), gradient.options());
    compute(whole);
    // The node's gradient has room for the personal part only if the caller
    // wants it.
    if (gradient.defined())
      placement_.shared.gather(whole.gradient, gradient);
    if (gradient.defined() && gradient.numel() > layout().numel())
      placement_.personal_gradient.gather(whole.gradient, gradient);
    placement_.buffers.gather(whole.buffers, tensors.buffers);
    if (!whole.weights.is_same(weights))
      keep_modified_weights(whole.weights, tensors);
    tensors.norm = whole.norm;
    // `missing` flags the tensors that got no gradient. Reorder the flags from
    // the model's order of tensors to the node's.
    tensors.missing.clear();
    if (!whole.missing.empty())
      for (auto i : placement_.trained)
        tensors.missing.push_back(whole.missing[i]);
  }

  /// Returns the vectors of the whole model, given those of a node.
  preset_weights assemble(const at::Tensor& weights,
                          const at::Tensor& buffers) const {
    const auto& all = model_->layout();
    preset_weights whole{shares_all() ? weights
                                      : weights.new_empty({all.numel()}),
                         weights.new_empty({all.buffer_numel()})};
    placement_.shared.scatter(weights, whole.weights);
    placement_.personal.scatter(buffers, whole.weights);
    placement_.frozen.scatter(frozen_, whole.weights);
    placement_.buffers.scatter(buffers, whole.buffers);
    return whole;
  }

  at::Tensor frozen_in(const at::Tensor& weights) const {
    auto result
      = at::empty({placement_.frozen_layout.numel()}, weights.options());
    placement_.frozen.gather(weights, result);
    return result;
  }

  bool is_frozen(const std::string& name) const {
    return std::ranges::any_of(
      placement_.frozen_layout.entries(), [&](const parameter_entry& entry) {
        return entry.name == name || std::ranges::contains(entry.aliases, name);
      });
  }

  std::string frozen_checksum() const {
    auto values = frozen_.to(at::kFloat);
    return checksum_text(checksum(
      {static_cast<const std::byte*>(values.data_ptr()), values.nbytes()}));
  }

  /// Adds the frozen parameters of `whole` to a file that omits them.
  tensor_file with_frozen(tensor_file contents, const std::string& origin,
                          const preset_weights& whole) const {
    auto saved = contents.metadata.extract(frozen_parameters_key);
    if (saved.empty())
      return contents;
    if (saved.mapped() != frozen_checksum())
      throw input_error(fmt::format(
        "{} omits the parameters that model.tensors froze, and this scenario "
        "freezes other ones or gives them other values; use that run's "
        "model.tensors and seed, or merge the file into its model.init_from",
        origin));
    auto own = model_->state_dict(whole.weights, whole.buffers);
    for (const auto& tensor : own.tensors)
      if (is_frozen(tensor.name))
        contents.tensors.push_back(tensor);
    return contents;
  }

  /// Passes on the changes that the model has made to `weights`.
  void keep_modified_weights(const at::Tensor& weights,
                             gradient_tensors& tensors) const {
    placement_.personal.gather(weights, tensors.buffers);
    auto shared = shares_all() ? weights : at::empty_like(tensors.weights);
    placement_.shared.gather(weights, shared);
    if (shares_all() || !shared.equal(tensors.weights))
      tensors.weights = std::move(shared);
  }

  std::shared_ptr<const task> model_;
  tensor_placement placement_;
  at::Tensor frozen_;
  bool saves_frozen_;
};

} // namespace

std::shared_ptr<const task> make_policy_task(std::shared_ptr<const task> model,
                                             const tensor_policies& policies,
                                             const at::Tensor& weights,
                                             const std::string& saved_start) {
  tensor_placement placement{model->layout(), policies};
  auto make = [&](preset_weights start) {
    return std::make_shared<policy_task>(
      model, placement, weights, policies.saves_frozen, std::move(start));
  };
  if (saved_start.empty())
    return make({});
  // Only a task with these policies can load the file, but a task's initial
  // values are fixed at construction. So load it with a temporary task.
  preset_weights start{
    at::zeros({placement.layout.numel()}, weights.options()),
    at::zeros({placement.layout.buffer_numel()}, weights.options())};
  make({})->load_state_dict(read_safetensors(saved_start), saved_start,
                            start.weights, start.buffers);
  return make(std::move(start));
}

bool omits_frozen_parameters(const std::string& file) {
  std::error_code unknown; // a missing file is reported by its reader
  return std::filesystem::is_regular_file(file, unknown)
         && !is_torch_archive(file)
         && read_safetensors_header(file, checksums::verified_if_present)
              .metadata.contains(frozen_parameters_key);
}

} // namespace caps
