#include "actors/protocols/interface/in_place_guard.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

namespace caps {

void in_place_guard::watch(const flat_buffer& x, std::string_view name) {
  watch(x.read(), name);
  watched_.back().buffer = &x;
  watched_.back().buffer_version = x.version();
}

void in_place_guard::watch(const at::Tensor& x, std::string_view name) {
  watched_.push_back({decltype(watched::tensor){x.getIntrusivePtr()},
                      x._version(), nullptr, 0, std::string{name}});
}

void in_place_guard::check() {
  for (const auto& x : watched_) {
    at::Tensor tensor{x.tensor.lock()};
    if (!tensor.defined() || tensor._version() == x.tensor_version)
      continue;
    // A buffer reuses a tensor that nothing else refers to.
    if (x.buffer != nullptr && x.buffer->version() != x.buffer_version)
      continue;
    throw error(fmt::format(
      "{} '{}' was modified in place, but other nodes may share it; compute a "
      "new tensor instead (a + b, not a += b or a.add_(b))",
      x.buffer != nullptr ? "the value of" : "message field", x.name));
  }
  watched_.clear();
}

} // namespace caps
