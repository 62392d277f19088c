// Joins a model whose parts are trained by different nodes, and answers which
// node owns what.

#include "models/training/model_parts.hpp"

#include "models/rules/distance.hpp"

#include <ATen/ops/zeros.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace caps {

namespace {

bool is_owner(const model_part& part, int64_t node) {
  return std::ranges::binary_search(part.owners, node);
}

/// Returns the parameters or buffers among `entries` that are in `part`.
auto entries_in(const model_part& part, const auto& entries) {
  return entries | std::views::filter([&part](const auto& entry) {
           return std::ranges::binary_search(part.tensors, entry.name);
         });
}

at::Tensor view_of_entry(const at::Tensor& flat, const auto& entry) {
  return flat.narrow(0, entry.offset, entry.numel);
}

bool are_replicas(const task_description& model, int64_t a, int64_t b) {
  return owns_parts_of(model.parts, a, b) && owns_parts_of(model.parts, b, a);
}

/// Joins the modules' flags and numbers, which end the buffers. Each element
/// holds three bytes, which may belong to different stages.
void join_attributes(const task_description& model,
                     const std::map<int64_t, preset_weights>& nodes,
                     const at::Tensor& buffers) {
  auto tail = [&](const at::Tensor& all) {
    return all.narrow(0, model.layout->attribute_offset(),
                      model.layout->attribute_numel());
  };
  auto initial = tail(model.start.buffers).to(at::kLong);
  auto joined = initial;
  for (const auto& [node, own] : nodes | std::views::reverse) {
    auto is_earlier_replica = [&](const auto& other) {
      return other.first < node && are_replicas(model, other.first, node);
    };
    if (!owns_any_part(model, node)
        || std::ranges::any_of(nodes, is_earlier_replica))
      continue;
    for (int64_t mask : {0xff, 0xff00, 0xff0000}) {
      auto byte = tail(own.buffers).to(at::kLong).bitwise_and(mask);
      joined = joined.where(byte.eq(initial.bitwise_and(mask)),
                            joined.bitwise_and(~mask).bitwise_or(byte));
    }
  }
  tail(buffers).copy_(joined);
}

} // namespace

bool owns_any_part(const task_description& model, int64_t node) {
  return std::ranges::any_of(
    model.parts, [node](const auto& part) { return is_owner(part, node); });
}

std::optional<std::string>
find_lost_part(std::span<const model_part> parts,
               const std::function<bool(int64_t)>& is_live) {
  for (const auto& part : parts)
    if (std::ranges::none_of(part.owners, is_live))
      return fmt::format(
        "the part '{}' of the model has no live owner: node{} {} {} lost or "
        "absent; give it another owner in Task.parts",
        part.name, part.owners.size() > 1 ? "s" : "",
        fmt::join(part.owners, ", "), part.owners.size() > 1 ? "are" : "is");
  return std::nullopt;
}

bool owns_parts_of(std::span<const model_part> parts, int64_t donor,
                   int64_t node) {
  return std::ranges::all_of(parts, [&](const model_part& part) {
    return is_owner(part, donor) || !is_owner(part, node);
  });
}

at::Tensor owned_parameters(const task_description& model, int64_t node) {
  auto result = at::zeros({model.layout->numel()}, at::kBool);
  for (const auto& part : model.parts)
    if (is_owner(part, node))
      for (const auto& entry : entries_in(part, model.layout->entries()))
        view_of_entry(result, entry).fill_(true);
  return result;
}

preset_weights join_parts(const task_description& model,
                          const std::map<int64_t, preset_weights>& nodes) {
  const auto& any = nodes.begin()->second;
  preset_weights result{any.weights.clone(), {}};
  // Only the stage that uses an unnamed buffer changes it, so collect the
  // changes. The loop below overwrites the named ones.
  if (any.buffers.defined()) {
    auto initial = model.start.buffers.to(any.buffers.options());
    result.buffers = initial.clone();
    for (const auto& [node, own] : nodes | std::views::reverse)
      if (owns_any_part(model, node))
        result.buffers
          = own.buffers.where(own.buffers.ne(initial), result.buffers);
    join_attributes(model, nodes, result.buffers);
  }
  for (const auto& part : model.parts) {
    auto join = [&](at::Tensor preset_weights::* vector, const auto& entry,
                    bool averages) {
      std::vector<at::Tensor> values;
      for (auto owner : part.owners)
        if (nodes.contains(owner) && (averages || values.empty()))
          values.push_back(view_of_entry(nodes.at(owner).*vector, entry));
      view_of_entry(result.*vector, entry).copy_(mean_of(values));
    };
    for (const auto& entry : entries_in(part, model.layout->entries()))
      join(&preset_weights::weights, entry, /*averages=*/true);
    if (result.buffers.defined())
      for (const auto& entry : entries_in(part, model.layout->buffers()))
        join(&preset_weights::buffers, entry,
             entry.policy == tensor_policy::averaged);
  }
  return result;
}

std::optional<double>
distance_among_owners(const task_description& model,
                      const std::map<int64_t, preset_weights>& nodes,
                      const at::Tensor& joined) {
  if (std::ranges::all_of(
        model.parts, [](const auto& part) { return part.owners.size() == 1; }))
    return std::nullopt;
  double sum = 0, owners = 0;
  for (const auto& [node, own] : nodes)
    if (owns_any_part(model, node)) {
      sum += distance(own.weights.where(owned_parameters(model, node), joined),
                      joined);
      ++owners;
    }
  return sum / owners;
}

std::optional<std::string>
find_broken_tie(const task_description& model,
                const std::map<int64_t, preset_weights>& nodes,
                std::span<const int64_t> samples, bool is_aligned) {
  // Relative to how far training has moved the parameter, and to its norm.
  constexpr double change_fraction = 1e-2, norm_fraction = 1e-6;
  auto has_data = [&](int64_t node) {
    return node < std::ssize(samples) && samples[static_cast<size_t>(node)] > 0;
  };
  auto norm = [](const at::Tensor& x) { return x.norm().item<double>(); };
  for (const auto& part : model.parts) {
    auto present = std::ranges::to<std::vector>(
      part.owners
      | std::views::filter([&](auto id) { return nodes.contains(id); }));
    for (auto b : present | std::views::drop(1)) {
      auto a = present.front();
      if (are_replicas(model, a, b) && has_data(a) == has_data(b))
        continue;
      auto share_samples = is_aligned || !has_data(a) || !has_data(b);
      for (const auto& entry : entries_in(part, model.layout->entries())) {
        if (!share_samples && entry.aliases.empty())
          continue;
        auto first = view_of_entry(nodes.at(a).weights, entry);
        auto initial
          = view_of_entry(model.start.weights, entry).to(first.options());
        if (norm(first.sub(view_of_entry(nodes.at(b).weights, entry)))
            > change_fraction * norm(first.sub(initial))
                + norm_fraction * norm(first))
          return fmt::format(
            "'{}' is tied between nodes {} and {}, but their copies differ "
            "after a step; the protocol must update both with the sum of their "
            "gradients, as the example GPipe does, or the model must untie it",
            entry.name, a, b);
      }
    }
  }
  return std::nullopt;
}

} // namespace caps
