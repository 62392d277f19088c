// Reads the declarations of a user's subclass of `caps_runtime.Protocol`.
// Planning needs its optimizers, message fields, memory and communication
// costs. Memory is counted in vectors of the model's size. The optimizer with
// the key "outer" is the one that a task may supply instead.

#include "runtime/bridge/protocols/role_class.hpp"

#include "actors/protocols/core/fragment_optimizer.hpp"
#include "models/optim/optimizer_size.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

role_class::role_class(std::unique_ptr<protocol_class> code)
  : code_(std::move(code)) {}

void role_class::describe(option_visitor& visitor) {
  code_->describe(visitor);
  const auto& declarations = traits().optimizers;
  // Keep the options that are already set, unless the declarations change.
  if (!std::ranges::equal(optimizers_, declarations)) {
    optimizers_.clear();
    for (const auto& entry : declarations) {
      sgd_options defaults{.learning_rate = entry.learning_rate,
                           .momentum = entry.momentum,
                           .nesterov = entry.nesterov};
      optimizers_.push_back({entry, outer_optimizer_choice{defaults}});
    }
  }
  for (auto& declared : optimizers_)
    declared.choice.describe(visitor, declared.key);
}

bool role_class::has_handler(std::string_view name) const {
  return std::ranges::contains(handlers(), name, &handler::name);
}

bool role_class::is_compressible() const {
  return traits().compressible || !traits().compressed_messages.empty();
}

std::optional<std::vector<field_spec>>
role_class::fields_of(const std::string& kind, int64_t parameters) const {
  const auto& messages = traits().messages;
  auto fields = messages.find(kind);
  if (fields == messages.end() || !fields->second)
    return std::nullopt;
  std::vector<field_spec> result;
  for (const auto& field : *fields->second) {
    std::vector<int64_t> shape;
    for (const auto& extent : field.shape)
      shape.push_back(extent.value_or(parameters));
    result.push_back({field.name, std::move(shape), field.dtype,
                      field.is_bounded, field.is_optional});
  }
  return result;
}

bool role_class::needs_whole_tensors() const {
  return traits().needs_whole_tensors
         || std::ranges::any_of(optimizers_,
                                &outer_optimizer_choice::needs_whole_tensors,
                                &declared_optimizer::choice);
}

std::vector<element_range>
role_class::fragments_of(const parameter_layout& layout,
                         bool whole_tensors) const {
  auto count = traits().fragment_count;
  if (auto tensors = std::ssize(layout.entries());
      traits().needs_whole_tensors && count > 1 && count > tensors)
    throw input_error(fmt::format(
      "{}: cannot split {} parameter tensors into {} fragments; use fewer, or "
      "set the class attribute needs_whole_tensors = False",
      code_->name(), tensors, count));
  return split_into_fragments(
    layout, count, count > 1 && (whole_tensors || needs_whole_tensors()),
    "fragment_count");
}

std::optional<double> role_class::outer_vectors() const {
  for (const auto& declared : optimizers_)
    if (declared.key == "outer")
      return optimizer_vectors_of(declared.choice);
  return std::nullopt;
}

double role_class::vectors_in(const std::string& attribute,
                              size_t neighbors) const {
  auto fields = code_->state(attribute);
  auto result = count_vectors(fields, false)
                + count_vectors(fields, true) * static_cast<double>(neighbors);
  for (const auto& declared : optimizers_)
    if (declared.attribute == attribute)
      result += optimizer_vectors_of(declared.choice);
  return result;
}

round_cost role_class::cost(const node_setting& node, round_cost usual) const {
  if (!code_->overrides("cost"))
    return usual;
  auto values = code_->inspect("cost", node);
  return {.steps = usual.steps,
          .messages = values.scalar("messages"),
          .vectors = values.scalar("vectors"),
          .bytes = values.contains("bytes") ? values.scalar("bytes") : 0};
}

void role_class::check(const node_setting& node) const {
  if (node.id == 0) // all nodes share the options
    for (const auto& declared : optimizers_)
      declared.choice.check();
  if (node.id == 0 && node.layout != nullptr)
    fragments_of(*node.layout, /*whole_tensors=*/false);
  code_->validate(node);
}

} // namespace caps
