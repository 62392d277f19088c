// Computes digests of one node's messages and tensors, which recordings
// store so that a replay can detect divergence. The class is a CAF serializer
// that collects a message's fields in `bytes_` and hashes them. A tensor
// contributes its own digest instead of its bytes. That digest is cached by
// address, because a node often sends one vector to several neighbors. The
// cache lasts until `forget`, which is called when the next event begins.
//
// `pieces_` lists the digests of the current message's large tensors. They
// travel with a local message, so that its receiver need not hash them again.

#include "actors/node/reports/message_digest.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/checksums.hpp"
#include "models/kernels/digest.hpp"

#include <caf/none.hpp>

namespace caps {

template <class F>
uint64_t message_digest::find(const void* data, size_t size, F take) {
  for (const auto& cached : cached_digests_)
    if (cached.data == data && cached.size == size)
      return cached.value;
  auto result = take();
  if (size >= min_cached_bytes)
    cached_digests_.push_back({data, size, result});
  return result;
}

uint64_t message_digest::of_vector(const at::Tensor& tensor) {
  return find(tensor.data_ptr(), tensor.nbytes(),
              [&] { return tensor_digest(tensor); });
}

caf::error message_digest::put_block_digest(const void* data, size_t size,
                                            uint64_t value) {
  if (size >= min_cached_bytes)
    pieces_.push_back({data, size, value});
  return put(value);
}

void message_digest::begin() {
  bytes_.clear();
  pieces_.clear();
}

uint64_t message_digest::result() const {
  return checksum(std::as_bytes(std::span{bytes_}));
}

template <class T>
caf::error message_digest::put(const T& value) {
  append(value);
  return caf::none;
}

void message_digest::append_payload(const tensor_payload& payload) {
  for_each_header_field(payload, [this](auto number) { append(number); });
  if (payload.empty() || payload.size_bytes() == 0)
    return;
  if (auto data = payload.storage()->host_data())
    apply_raw(payload.size_bytes(), const_cast<std::byte*>(data));
  else
    apply_payload(payload);
}

template <class String>
caf::error message_digest::put_string(const String& value) {
  put(uint64_t{value.size()});
  bytes_.append(reinterpret_cast<const char*>(value.data()),
                value.size() * sizeof(typename String::value_type));
  return caf::none;
}

caf::error message_digest::begin_object(uint16_t&, std::string&) {
  return caf::none;
}

caf::error message_digest::end_object() {
  return caf::none;
}

caf::error message_digest::begin_sequence(size_t& size) {
  return put(uint64_t{size});
}

caf::error message_digest::end_sequence() {
  return caf::none;
}

caf::error message_digest::apply_raw(size_t size, void* data) {
  // In a replay, a message may have a tensor in other memory than in the run.
  if (!hashes_tensors_)
    return caf::none;
  return put_block_digest(data, size, find(data, size, [=] {
                            return tensor_digest(
                              {static_cast<std::byte*>(data), size});
                          }));
}

caf::error message_digest::apply_payload(const tensor_payload& payload) {
  if (!hashes_tensors_)
    return caf::none;
  auto vector = to_tensor(payload);
  return put_block_digest(vector.data_ptr(), vector.nbytes(),
                          of_vector(vector));
}

caf::error message_digest::apply_impl(int8_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(uint8_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(int16_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(uint16_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(int32_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(uint32_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(int64_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(uint64_t& value) {
  return put(value);
}

caf::error message_digest::apply_impl(float& value) {
  return put(value);
}

caf::error message_digest::apply_impl(double& value) {
  return put(value);
}

caf::error message_digest::apply_impl(long double& value) {
  return put(static_cast<double>(value)); // the rest of its bytes is padding
}

caf::error message_digest::apply_impl(std::string& value) {
  return put_string(value);
}

caf::error message_digest::apply_impl(std::u16string& value) {
  return put_string(value);
}

caf::error message_digest::apply_impl(std::u32string& value) {
  return put_string(value);
}

} // namespace caps
