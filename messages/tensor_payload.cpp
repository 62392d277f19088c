// An immutable tensor in a message: element type, shape and shared storage.
// This file also has its wire format, whose header is validated before any
// memory is allocated.

#include "messages/tensor_payload.hpp"

#include "messages/error_code.hpp"
#include "messages/out_of_band_payloads.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/deserializer.hpp>
#include <caf/detail/serialized_size.hpp>
#include <caf/serializer.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <functional>
#include <new>
#include <numeric>
#include <utility>

namespace caps {

namespace {

constexpr auto alignment = std::align_val_t{64};

std::atomic<size_t> bytes_max{size_t{1} << 30};

thread_local payload_allocation_scope::allocator scoped_allocator = nullptr;

/// A block from `scoped_allocator`.
class block_storage final : public borrowed_storage {
public:
  block_storage(std::shared_ptr<void> block, size_t bytes)
    : borrowed_storage({static_cast<const std::byte*>(block.get()), bytes}),
      block_(std::move(block)) {}

private:
  std::shared_ptr<void> block_;
};

/// Returns new storage, and the address at which to fill it.
std::pair<std::shared_ptr<const payload_storage>, void*>
allocate_payload(size_t bytes) {
  if (scoped_allocator != nullptr && bytes > 0) {
    auto block = scoped_allocator(bytes);
    return {std::make_shared<block_storage>(block, bytes), block.get()};
  }
  auto storage = std::make_shared<host_storage>(bytes);
  auto* data = storage->data();
  return {std::move(storage), data};
}

struct element_traits {
  std::string_view name;
  size_t bytes;
};

/// Indexed by the value of an `element_type`; 0 stands for all invalid ones.
constexpr element_traits element_types[]{
  {"unknown", 0}, {"float32", 4},  {"float64", 8}, {"int64", 8}, {"uint8", 1},
  {"float16", 2}, {"bfloat16", 2}, {"int32", 4},   {"int16", 2}, {"int8", 1}};

const element_traits& traits_of(element_type type) noexcept {
  auto index = std::to_underlying(type);
  return element_types[index < std::size(element_types) ? index : 0];
}

} // namespace

size_t bytes_of(element_type type) noexcept {
  return traits_of(type).bytes;
}

std::string_view to_string(element_type type) noexcept {
  return traits_of(type).name;
}

host_storage::host_storage(size_t bytes)
  : bytes_(bytes),
    data_(static_cast<std::byte*>(::operator new(bytes, alignment))) {}

void host_storage::copy_to(std::byte* destination) const {
  std::memcpy(destination, data_.get(), bytes_);
}

void host_storage::release::operator()(std::byte* memory) const noexcept {
  ::operator delete(memory, alignment);
}

void borrowed_storage::copy_to(std::byte* destination) const {
  std::memcpy(destination, bytes_.data(), bytes_.size());
}

tensor_payload::tensor_payload(element_type type, std::vector<int64_t> shape,
                               std::shared_ptr<const payload_storage> storage)
  : tensor_payload(type,
                   std::accumulate(shape.begin(), shape.end(), int64_t{1},
                                   std::multiplies{}),
                   std::move(storage)) {
  if (shape.size() != 1)
    shape_ = std::make_shared<const std::vector<int64_t>>(std::move(shape));
}

std::span<const int64_t> tensor_payload::shape() const noexcept {
  if (shape_ != nullptr)
    return *shape_;
  return {&numel_, empty() ? size_t{0} : size_t{1}};
}

bool operator==(const tensor_payload& a, const tensor_payload& b) {
  if (a.empty() || b.empty())
    return a.empty() && b.empty();
  if (a.type_ != b.type_ || !std::ranges::equal(a.shape(), b.shape()))
    return false;
  if (a.storage_ == b.storage_)
    return true;
  // The storage may be on a device, so compare copies in host memory.
  host_storage bytes_a{a.size_bytes()};
  host_storage bytes_b{a.size_bytes()};
  a.storage_->copy_to(bytes_a.data());
  b.storage_->copy_to(bytes_b.data());
  return std::memcmp(bytes_a.data(), bytes_b.data(), a.size_bytes()) == 0;
}

std::string to_string(const tensor_payload& payload) {
  if (payload.empty())
    return "nothing";
  return fmt::format("{} [{}]", to_string(payload.type()),
                     fmt::join(payload.shape(), ", "));
}

size_t wire_size(const tensor_payload& payload) noexcept {
  auto result = payload.empty() ? 0 : payload.size_bytes();
  for_each_header_field(payload, [&](auto number) { result += sizeof number; });
  return result;
}

caf::error inspect(caf::serializer& sink, tensor_payload& payload) {
  caf::error problem;
  for_each_header_field(payload, [&](auto number) {
    if (!problem)
      problem = sink(number);
  });
  auto bytes = payload.empty() ? 0 : payload.size_bytes();
  if (problem || bytes == 0)
    return problem;
  // Computing the size must not trigger a device-to-host copy.
  if (dynamic_cast<caf::detail::serialized_size_inspector*>(&sink) != nullptr)
    return sink.apply_raw(bytes, nullptr);
  // Avoid copies: pass the storage by reference if possible, or else read it in
  // place. Only as a last resort, copy it from its device to the host.
  if (auto out_of_band = out_of_band_payloads::here()) {
    out_of_band->leave({payload.storage_, bytes});
    return caf::none;
  }
  if (auto data = payload.storage_->host_data())
    return sink.apply_raw(bytes, const_cast<std::byte*>(data));
  if (auto reader = dynamic_cast<payload_reader*>(&sink))
    return reader->apply_payload(payload);
  host_storage copy{bytes};
  payload.storage_->copy_to(copy.data());
  return sink.apply_raw(bytes, copy.data());
}

caf::error inspect(caf::deserializer& source, tensor_payload& payload) {
  auto malformed = [](std::string text) {
    return make_error(error_code::malformed_payload, std::move(text));
  };
  // The bytes may come from another host. Validate the whole header before
  // allocating memory for the data. Type 0 is an empty payload.
  uint8_t type = 0;
  if (auto err = source(type))
    return err;
  if (type == 0) {
    payload = tensor_payload{};
    return caf::none;
  }
  auto width = bytes_of(static_cast<element_type>(type));
  if (width == 0)
    return malformed(fmt::format("payload of unknown element type {}", type));
  uint8_t rank = 0;
  if (auto err = source(rank))
    return err;
  if (rank > payload_rank_max)
    return malformed(fmt::format("payload of {} dimensions, at most {} are "
                                 "allowed",
                                 rank, payload_rank_max));
  std::vector<int64_t> shape(rank);
  auto limit = payload_bytes_max();
  uint64_t expected = width;
  for (auto& extent : shape) {
    if (auto err = source(extent))
      return err;
    if (extent < 0)
      return malformed(fmt::format("payload with negative extent {}", extent));
    if (__builtin_mul_overflow(expected, static_cast<uint64_t>(extent),
                               &expected))
      return malformed("payload whose shape has more than 2^64 bytes");
  }
  uint64_t bytes = 0;
  if (auto err = source(bytes))
    return err;
  if (bytes != expected)
    return malformed(
      fmt::format("payload of shape [{}] declares {} bytes, expected {}",
                  fmt::join(shape, ", "), bytes, expected));
  if (bytes > limit)
    return make_error(
      error_code::oversized_payload,
      fmt::format("payload of {} bytes exceeds the limit of {}", bytes, limit));
  if (auto out_of_band = out_of_band_payloads::here();
      out_of_band != nullptr && bytes > 0) {
    auto storage = out_of_band->take(bytes);
    if (storage == nullptr)
      return make_error(
        error_code::truncated_payload,
        fmt::format(
          "payload of {} bytes has no matching data segment in its message",
          bytes));
    payload = tensor_payload{static_cast<element_type>(type), std::move(shape),
                             std::move(storage)};
    return caf::none;
  }
  // Never allocate more than was received.
  auto binary = dynamic_cast<caf::binary_deserializer*>(&source);
  if (binary != nullptr && bytes > binary->remaining())
    return make_error(error_code::truncated_payload,
                      fmt::format("payload of {} bytes, only {} have arrived",
                                  bytes, binary->remaining()));
  auto [storage, data] = allocate_payload(bytes);
  if (bytes > 0)
    if (auto err = source.apply_raw(bytes, data))
      return err;
  payload = tensor_payload{static_cast<element_type>(type), std::move(shape),
                           std::move(storage)};
  return caf::none;
}

payload_allocation_scope::payload_allocation_scope(allocator allocate) noexcept
  : previous_(std::exchange(scoped_allocator, allocate)) {}

payload_allocation_scope::~payload_allocation_scope() {
  scoped_allocator = previous_;
}

size_t payload_bytes_max() noexcept {
  return bytes_max;
}

void payload_bytes_max(size_t bytes) noexcept {
  bytes_max = bytes;
}

caf::error check_payload(const tensor_payload& payload, element_type type,
                         size_t numel) {
  if (!payload.empty() && payload.type() == type && payload.shape().size() == 1
      && payload.numel() == numel)
    return caf::none;
  return make_error(error_code::mismatched_payload,
                    fmt::format("received {}, expected {} [{}]",
                                to_string(payload), to_string(type), numel));
}

} // namespace caps
