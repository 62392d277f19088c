// Reads and edits the named fields of a saved state.

#include "runtime/recording/format/snapshot_fields.hpp"

#include "messages/base/errors.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/full.h>
#include <fmt/format.h>

#include <algorithm>

namespace caps {

snapshot_fields::snapshot_fields(tensor_file file)
  : metadata_(std::move(file.metadata)) {
  for (auto& field : file.tensors)
    fields_.emplace(std::move(field.name), std::move(field.value));
}

tensor_file snapshot_fields::file() && {
  tensor_file result{{}, std::move(metadata_)};
  for (auto& [name, value] : fields_)
    result.tensors.push_back({name, std::move(value)});
  return result;
}

std::vector<std::string>
snapshot_fields::scopes_of(std::string_view name) const {
  std::vector<std::string> result;
  for (const auto& [full, value] : fields_)
    if (full.ends_with(name))
      if (auto scope = full.substr(0, full.size() - name.size());
          scope.empty() || scope.ends_with('.'))
        result.push_back(std::move(scope));
  return result;
}

const at::Tensor& snapshot_fields::find(const std::string& name,
                                        at::ScalarType dtype,
                                        int64_t dimensions) const {
  auto found = fields_.find(name);
  if (found == fields_.end() || found->second.scalar_type() != dtype
      || found->second.dim() != dimensions)
    throw data_error(
      fmt::format("snapshot field '{}' is missing or has another type", name));
  return found->second;
}

int64_t snapshot_fields::integer(const std::string& name) const {
  return *find(name, at::kLong, 0).data_ptr<int64_t>();
}

double snapshot_fields::real(const std::string& name) const {
  return *find(name, at::kDouble, 0).data_ptr<double>();
}

std::string snapshot_fields::bytes(const std::string& name) const {
  const auto& field = find(name, at::kByte, 1);
  const auto* first = static_cast<const char*>(field.data_ptr());
  return {first, first + field.numel()};
}

std::vector<int64_t> snapshot_fields::integers(const std::string& name) const {
  const auto& field = find(name, at::kLong, 1);
  const auto* first = field.data_ptr<int64_t>();
  return {first, first + field.numel()};
}

void snapshot_fields::set_integer(const std::string& name, int64_t value) {
  fields_[name] = at::full({}, value, at::kLong);
}

void snapshot_fields::set_real(const std::string& name, double value) {
  fields_[name] = at::full({}, value, at::kDouble);
}

void snapshot_fields::set_bytes(const std::string& name,
                                std::string_view value) {
  auto& field = fields_[name] = at::empty({std::ssize(value)}, at::kByte);
  std::ranges::copy(value, static_cast<char*>(field.data_ptr()));
}

void snapshot_fields::set_integers(const std::string& name,
                                   const std::vector<int64_t>& value) {
  auto& field = fields_[name] = at::empty({std::ssize(value)}, at::kLong);
  std::ranges::copy(value, field.data_ptr<int64_t>());
}

} // namespace caps
