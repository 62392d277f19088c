#pragma once

#include "actors/observation/event_sink.hpp"
#include "messages/field_inspector.hpp"
#include "messages/tensor_payload.hpp"

#include <ATen/core/Tensor.h>

#include <caf/serializer.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace caps {

/// Computes digests of one node's messages and tensors, which recordings
/// store so that a replay can detect divergence. A node often sends the same
/// vector to several neighbors and also keeps it, so digests are cached by
/// address and each block is read once per event.
class message_digest final : public caf::serializer, public payload_reader {
public:
  /// @param hashes_tensors if false, a tensor counts only with its dtype and
  ///   shape
  explicit message_digest(bool hashes_tensors = true)
    : hashes_tensors_(hashes_tensors) {}

  bool hashes_tensors() const noexcept { return hashes_tensors_; }

  /// Digests of smaller blocks are not cached.
  static constexpr size_t min_cached_bytes = 1024;

  /// Resets the cache to `cached`. The caller must keep all hashed memory alive
  /// and unchanged until the next call.
  void forget(const std::vector<cached_digest>& cached = {}) {
    cached_digests_ = cached;
  }

  /// Returns the digest of a tensor's bytes, on any device.
  uint64_t of_vector(const at::Tensor& tensor);

  /// Starts a new message. Raw memory blocks contribute their digests instead
  /// of their bytes.
  void begin();

  /// Hashes a message or a part of it; equivalent to serializing it to this
  /// object.
  template <class Message>
  void take(const Message& message) {
    fields{*this}(const_cast<Message&>(message));
  }

  /// The digest of the message.
  uint64_t result() const;

  /// The digests of the message's large memory blocks. A receiver in the same
  /// process passes them to `forget`, and so need not hash the blocks again.
  const std::vector<cached_digest>& pieces() const noexcept { return pieces_; }

  caf::error begin_object(uint16_t& number, std::string& name) override;
  caf::error end_object() override;
  caf::error begin_sequence(size_t& size) override;
  caf::error end_sequence() override;
  caf::error apply_raw(size_t size, void* data) override;
  caf::error apply_payload(const tensor_payload& payload) override;

protected:
  caf::error apply_impl(int8_t& value) override;
  caf::error apply_impl(uint8_t& value) override;
  caf::error apply_impl(int16_t& value) override;
  caf::error apply_impl(uint16_t& value) override;
  caf::error apply_impl(int32_t& value) override;
  caf::error apply_impl(uint32_t& value) override;
  caf::error apply_impl(int64_t& value) override;
  caf::error apply_impl(uint64_t& value) override;
  caf::error apply_impl(float& value) override;
  caf::error apply_impl(double& value) override;
  caf::error apply_impl(long double& value) override;
  caf::error apply_impl(std::string& value) override;
  caf::error apply_impl(std::u16string& value) override;
  caf::error apply_impl(std::u32string& value) override;

private:
  /// Fast path for integers and payloads; other types go through the CAF
  /// serializer.
  struct fields : field_inspector<fields> {
    explicit fields(message_digest& whole) : to(whole) {}

    template <class Integer>
    void add(const Integer& x) {
      to.append(x);
    }

    void add(const tensor_payload& x) { to.append_payload(x); }

    template <class T>
    void add_other(T& x) {
      static_cast<void>(to(x));
    }

    message_digest& to;
  };

  template <class T>
  void append(const T& x) {
    bytes_.append(reinterpret_cast<const char*>(&x), sizeof x);
  }

  void append_payload(const tensor_payload& payload);

  template <class T>
  caf::error put(const T& value);

  template <class String>
  caf::error put_string(const String& value);

  /// Returns the digest of a block, calling `take` on a cache miss.
  template <class F>
  uint64_t find(const void* data, size_t size, F take);

  /// Appends a block's digest in place of its bytes.
  caf::error put_block_digest(const void* data, size_t size, uint64_t value);

  bool hashes_tensors_;
  std::vector<cached_digest> cached_digests_;
  std::vector<cached_digest> pieces_;
  std::string bytes_;
};

} // namespace caps
