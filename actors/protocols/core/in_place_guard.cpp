// Detects in-place operations on tensors that messages may share, such as
// `node.weights().add_(x)`. Such a change would reach other nodes in the same
// process, but not in other processes. The guard compares LibTorch's version
// counters before and after a protocol's code runs. A `flat_buffer` is a
// copy-on-write tensor.

#include "actors/protocols/core/in_place_guard.hpp"

#include "actors/protocols/core/named_values.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "messages/base/errors.hpp"

#include <fmt/format.h>

namespace caps {

void in_place_guard::watch(const flat_buffer& buffer, std::string_view name) {
  // Keep a reference only to a tensor that is already shared. An extra
  // reference would force the buffer to copy on its next write.
  const auto& tensor = buffer.handle();
  auto is_shared = tensor.use_count() > 1 || tensor.storage().use_count() > 1;
  watched_.push_back({is_shared ? tensor : at::Tensor{},
                      tensor.unsafeGetTensorImpl(), tensor._version(), &buffer,
                      buffer.version(), std::string{name}});
}

void in_place_guard::watch(const state_table& table) {
  for (const auto& item : table.entries())
    watch(item.value, item.field.name);
}

void in_place_guard::watch(const named_values& message) {
  for (const auto& [name, tensor] : message.fields())
    watched_.push_back({tensor, nullptr, tensor._version(), nullptr, 0, name});
}

void in_place_guard::check() {
  for (const auto& item : watched_) {
    // An unshared buffer that was updated through its own functions is fine.
    // So is one that was replaced, as a federated client's is between two
    // rounds, although the new one may have reached the same version.
    if (!item.shared.defined()
        && (item.buffer->version() != item.buffer_version
            || item.buffer->read().unsafeGetTensorImpl() != item.identity))
      continue;
    const auto& tensor
      = item.shared.defined() ? item.shared : item.buffer->handle();
    if (tensor._version() == item.tensor_version)
      continue;
    throw error(fmt::format(
      "{} '{}' was modified in place, but other nodes may share it; compute a "
      "new tensor instead (a + b, not a += b or a.add_(b))",
      item.buffer != nullptr ? "the value of" : "message field", item.name));
  }
  watched_.clear();
}

} // namespace caps
