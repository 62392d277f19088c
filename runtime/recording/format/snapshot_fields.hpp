#pragma once

#include "models/io/safetensors.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The named fields of a saved state, as `state_writer` stores them, for an
/// upgrade to edit. Each getter throws `data_error` if the field is missing or
/// has another type. Each setter adds or replaces a field.
class snapshot_fields {
public:
  explicit snapshot_fields(tensor_file file);

  tensor_file file() &&;

  /// Returns the prefixes that are followed by the field `name`: "a.b." for the
  /// field "a.b.name", and "" for "name".
  std::vector<std::string> scopes_of(std::string_view name) const;

  bool has(const std::string& name) const { return fields_.contains(name); }

  /// Whether any field has the prefix `scope` and a dot.
  bool has_scope(const std::string& scope) const {
    auto next = fields_.lower_bound(scope + '.');
    return next != fields_.end() && next->first.starts_with(scope + '.');
  }

  void erase(const std::string& name) { fields_.erase(name); }

  int64_t integer(const std::string& name) const;
  double real(const std::string& name) const;
  std::string bytes(const std::string& name) const;
  std::vector<int64_t> integers(const std::string& name) const;

  void set_integer(const std::string& name, int64_t value);
  void set_real(const std::string& name, double value);
  void set_bytes(const std::string& name, std::string_view value);
  void set_integers(const std::string& name, const std::vector<int64_t>& value);

private:
  const at::Tensor& find(const std::string& name, at::ScalarType dtype,
                         int64_t dimensions) const;

  std::map<std::string, at::Tensor> fields_;
  std::map<std::string, std::string> metadata_;
};

} // namespace caps
