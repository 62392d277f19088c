// A scope guard for zero-copy serialization on the current thread. While it
// exists, serializing a tensor payload calls `leave`, which appends its storage
// to a list instead of copying the bytes. Deserializing calls `take`, which
// returns the list's entries in order. The transport between processes thus
// sends tensors apart from the rest of a message. Other callers only want the
// list of a message's tensors.

#include "messages/out_of_band_payloads.hpp"

#include <utility>

namespace caps {

namespace {

thread_local out_of_band_payloads* innermost = nullptr;

} // namespace

out_of_band_payloads::out_of_band_payloads(
  std::vector<payload_segment>& segments) noexcept
  : segments_(segments), outer_(std::exchange(innermost, this)) {}

out_of_band_payloads::~out_of_band_payloads() {
  innermost = outer_;
}

out_of_band_payloads* out_of_band_payloads::here() noexcept {
  return innermost;
}

void out_of_band_payloads::leave(payload_segment segment) {
  segments_.push_back(std::move(segment));
}

std::shared_ptr<const payload_storage>
out_of_band_payloads::take(size_t bytes) {
  if (taken_ == segments_.size() || segments_[taken_].bytes != bytes)
    return nullptr;
  return segments_[taken_++].storage;
}

} // namespace caps
