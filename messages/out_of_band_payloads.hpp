#pragma once

#include "messages/tensor_payload.hpp"

#include <cstddef>
#include <memory>
#include <vector>

namespace caps {

/// The bytes of one payload of a message.
struct payload_segment {
  std::shared_ptr<const payload_storage> storage;
  size_t bytes = 0;
};

/// A scope guard for zero-copy serialization on the current thread. While it
/// exists, serializing a payload appends its storage to a segment list instead
/// of copying the bytes, and deserializing takes the storage from that list, in
/// order. The transport between processes thus sends a message as a short
/// header plus uncopied memory segments. Other code uses the guard to measure
/// or list a message's payloads.
class out_of_band_payloads {
public:
  /// @param segments must outlive this object
  explicit out_of_band_payloads(
    std::vector<payload_segment>& segments) noexcept;

  ~out_of_band_payloads();

  out_of_band_payloads(const out_of_band_payloads&) = delete;
  out_of_band_payloads& operator=(const out_of_band_payloads&) = delete;

  /// Returns this thread's innermost guard; null if payloads are serialized
  /// inline.
  static out_of_band_payloads* here() noexcept;

  /// Appends a segment during serialization.
  void leave(payload_segment segment);

  /// Consumes the next segment; returns null if there is none or its size is
  /// not `bytes`.
  std::shared_ptr<const payload_storage> take(size_t bytes);

private:
  std::vector<payload_segment>& segments_;
  size_t taken_ = 0;
  out_of_band_payloads* outer_;
};

} // namespace caps
