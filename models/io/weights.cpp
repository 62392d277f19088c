// Converts between a node's flat vectors and a PyTorch state dictionary.
// Checkpoints of C++ models are saved and loaded this way. An alias is a second
// name of a tied parameter.

#include "models/io/weights.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "models/tensor/parameter_vector.hpp"

#include <ATen/core/grad_mode.h>

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <map>

namespace caps {

namespace {

/// Calls `f(name, shape, view)` for each parameter and buffer.
template <class F>
void for_each_view(const parameter_layout& layout, const at::Tensor& weights,
                   const at::Tensor& buffers, F f) {
  auto visit = [&](const auto& entries, const std::vector<at::Tensor>& views) {
    for (size_t i = 0; i < entries.size(); ++i)
      f(entries[i].name, entries[i].shape, views[i]);
  };
  visit(layout.entries(), parameter_views(layout, weights));
  visit(layout.buffers(), buffer_views(layout, buffers));
}

/// Throws an error that lists the first missing and unexpected keys, if any.
void compare_names(const std::vector<std::string>& missing,
                   const std::vector<std::string>& surplus,
                   const std::string& origin) {
  auto list = [](const std::vector<std::string>& names) {
    constexpr size_t shown_max = 4;
    auto count = static_cast<std::ptrdiff_t>(std::min(names.size(), shown_max));
    std::vector<std::string> shown{names.begin(), names.begin() + count};
    auto more = names.size() - shown.size();
    return join(shown) + (more > 0 ? fmt::format(" and {} more", more) : "");
  };
  if (!missing.empty())
    throw input_error(fmt::format(
      "{} is missing {}, which the model requires{}", origin, list(missing),
      surplus.empty()
        ? ""
        : fmt::format("; it has the unexpected tensors {}", list(surplus))));
  if (!surplus.empty())
    throw input_error(fmt::format(
      "{} contains {}, which the model does not have", origin, list(surplus)));
}

using tensors_by_name = std::map<std::string_view, const at::Tensor*>;

/// Leaves each tied parameter under its primary name only.
void resolve_aliases(const parameter_layout& layout, const std::string& origin,
                     tensors_by_name& tensors) {
  for (const auto& entry : layout.entries())
    for (const auto& alias : entry.aliases) {
      auto tied = tensors.extract(alias);
      if (tied.empty())
        continue;
      const auto& value = *tied.mapped();
      const auto& primary = *tensors.emplace(entry.name, &value).first->second;
      if (primary.sizes() != value.sizes()
          || !primary.allclose(value.type_as(primary), 0, 0,
                               /*equal_nan=*/true))
        throw input_error(
          fmt::format("{} has different values for '{}' and '{}', which the "
                      "model ties; remove one of them",
                      origin, entry.name, alias));
    }
}

} // namespace

tensor_file export_weights(const parameter_layout& layout,
                           const at::Tensor& weights,
                           const at::Tensor& buffers) {
  tensor_file result;
  // PyTorch-based loaders require this entry.
  result.metadata["format"] = "pt";
  for_each_view(layout, weights, buffers,
                [&](const auto& name, const auto&, const at::Tensor& view) {
                  result.tensors.push_back({name, view});
                });
  for (size_t i = 0; i < layout.entries().size(); ++i)
    for (const auto& alias : layout.entries()[i].aliases)
      result.tensors.push_back({alias, result.tensors[i].value});
  return result;
}

void import_weights(const parameter_layout& layout, const tensor_file& contents,
                    const std::string& origin, const at::Tensor& weights,
                    const at::Tensor& buffers) {
  tensors_by_name found;
  for (const auto& tensor : contents.tensors)
    if (!tensor.name.ends_with(".num_batches_tracked"))
      found.emplace(tensor.name, &tensor.value);
  resolve_aliases(layout, origin, found);
  // Check every tensor before copying any, so that a bad file changes nothing.
  std::vector<std::pair<at::Tensor, const at::Tensor*>> copies;
  std::vector<std::string> missing;
  for_each_view(
    layout, weights, buffers,
    [&](const std::string& name, const auto& shape, const at::Tensor& view) {
      auto i = found.find(name);
      if (i == found.end()) {
        missing.push_back(fmt::format("'{}' {}", name, shape_text(shape)));
        return;
      }
      const auto& value = *i->second;
      if (!value.is_floating_point() || value.sizes() != view.sizes())
        throw input_error(
          fmt::format("{} stores '{}' as {} {}, but the model expects a "
                      "floating-point tensor of shape {}",
                      origin, name, dtype_name(value.scalar_type()),
                      shape_text(value.sizes().vec()), shape_text(shape)));
      copies.emplace_back(view, &value);
      found.erase(i);
    });
  std::vector<std::string> surplus;
  for (const auto& [name, value] : found)
    surplus.push_back(fmt::format("'{}'", name));
  compare_names(missing, surplus, origin);
  at::NoGradGuard no_grad;
  for (auto& [view, value] : copies)
    view.copy_(*value);
}

bool is_torch_archive(const std::string& file) {
  if (std::error_code unknown; !std::filesystem::is_regular_file(file, unknown))
    return false;
  std::string magic(4, '\0');
  std::ifstream{file, std::ios::binary}.read(magic.data(), std::ssize(magic));
  return magic == "PK\3\4";
}

} // namespace caps
