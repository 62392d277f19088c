// Saves and restores values of common types through a `state_visitor`, for
// snapshots. Each function serves both directions: the visitor either reads the
// value or overwrites it. An inspector is a visitor that only displays state,
// so it gets more readable forms.

#include "models/tensor/state_values.hpp"

#include "models/tensor/state_inspector.hpp"

#include <ATen/ops/tensor.h>

#include <bit>

namespace caps {

void visit_value(state_visitor& visitor, std::string_view name, bool& value) {
  int64_t number = value ? 1 : 0;
  visitor.integer(name, number);
  value = number != 0;
}

void visit_value(state_visitor& visitor, std::string_view name, double& value) {
  visitor.real(name, value);
}

void visit_value(state_visitor& visitor, std::string_view name,
                 at::Tensor& value) {
  visitor.tensor(name, value);
}

void visit_value(state_visitor& visitor, std::string_view name,
                 flat_buffer& value) {
  auto current = value.read();
  visitor.tensor(name, current);
  if (!current.is_same(value.read()))
    value.commit(std::move(current));
}

void visit_value(state_visitor& visitor, std::string_view name,
                 std::chrono::nanoseconds& value) {
  if (is_inspector(visitor)) {
    auto in_seconds = std::chrono::duration<double>{value}.count();
    return visitor.real(name, in_seconds);
  }
  int64_t count = value.count();
  visitor.integer(name, count);
  value = std::chrono::nanoseconds{count};
}

void visit_value(state_visitor& visitor, std::string_view name,
                 std::vector<bool>& value) {
  std::vector<int64_t> numbers{value.begin(), value.end()};
  visitor.integers(name, numbers);
  value.assign(numbers.begin(), numbers.end());
}

void visit_value(state_visitor& visitor, std::string_view name,
                 std::vector<double>& value) {
  if (is_inspector(visitor)) {
    auto numbers = at::tensor(at::ArrayRef<double>{value}, at::kDouble);
    return visitor.tensor(name, numbers);
  }
  // The visitor has no list of reals. Bit patterns keep the values exact.
  std::vector<int64_t> words;
  for (auto number : value)
    words.push_back(std::bit_cast<int64_t>(number));
  visitor.integers(name, words);
  value.clear();
  for (auto word : words)
    value.push_back(std::bit_cast<double>(word));
}

void visit_value(state_visitor& visitor, std::string_view name,
                 std::map<int64_t, int64_t>& value) {
  if (is_inspector(visitor)) {
    visitor.enter(name);
    for (auto& [key, mapped] : value)
      visitor.integer(std::to_string(key), mapped);
    return visitor.leave();
  }
  std::vector<int64_t> flat;
  for (auto [key, mapped] : value) {
    flat.push_back(key);
    flat.push_back(mapped);
  }
  visitor.integers(name, flat);
  value.clear();
  for (size_t i = 0; i + 1 < flat.size(); i += 2)
    value[flat[i]] = flat[i + 1];
}

void visit_value(state_visitor& visitor, std::string_view name,
                 std::vector<at::Tensor>& value) {
  visit_list(
    visitor, name, value, {},
    [&](const std::string& index, at::Tensor& x) { visitor.tensor(index, x); });
}

} // namespace caps
