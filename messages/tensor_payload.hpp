#pragma once

#include <caf/error.hpp>
#include <caf/fwd.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

/// Type of the elements of a payload. The values are part of the wire format.
enum class element_type : uint8_t {
  float32 = 1,
  float64 = 2,
  int64 = 3,
  uint8 = 4,
  float16 = 5,
  bfloat16 = 6,
  int32 = 7,
  int16 = 8,
  int8 = 9,
};

/// Returns the element size in bytes; 0 for an invalid type.
size_t bytes_of(element_type type) noexcept;

/// Returns the type's name, such as "float32".
std::string_view to_string(element_type type) noexcept;

/// The memory behind a payload; immutable while referenced.
class payload_storage {
public:
  virtual ~payload_storage() = default;

  /// The bytes in host memory, or nullptr when they live on another device.
  virtual const std::byte* host_data() const noexcept = 0;

  /// Copies all bytes to `destination`, from whatever device they live on.
  virtual void copy_to(std::byte* destination) const = 0;
};

/// Bytes in host memory owned by the storage itself.
class host_storage final : public payload_storage {
public:
  /// Allocates uninitialized memory with LibTorch's 64-byte alignment.
  explicit host_storage(size_t bytes);

  std::byte* data() noexcept { return data_.get(); }

  const std::byte* host_data() const noexcept override { return data_.get(); }

  void copy_to(std::byte* destination) const override;

private:
  struct release {
    void operator()(std::byte* memory) const noexcept;
  };

  size_t bytes_;
  std::unique_ptr<std::byte, release> data_;
};

/// Bytes in host memory that a derived class keeps alive.
class borrowed_storage : public payload_storage {
public:
  const std::byte* host_data() const noexcept final { return bytes_.data(); }

  void copy_to(std::byte* destination) const final;

protected:
  explicit borrowed_storage(std::span<const std::byte> bytes) : bytes_(bytes) {}

private:
  std::span<const std::byte> bytes_;
};

class tensor_payload;

/// Interface for serializers that read device payloads directly, without a copy
/// to host memory.
class payload_reader {
public:
  /// Called instead of `apply_raw` for the payload's bytes.
  virtual caf::error apply_payload(const tensor_payload& payload) = 0;

protected:
  ~payload_reader() = default;
};

/// An immutable tensor in a message: element type, shape and shared storage. It
/// is passed by reference within a process, and as one block of raw bytes
/// between processes.
///
/// Wire format: element type (1 byte), number of dimensions (1 byte), extents
/// (8 bytes each), byte count (8 bytes), data. The header is validated before
/// memory is allocated.
class tensor_payload {
public:
  /// An empty payload: no dimensions, no bytes.
  tensor_payload() = default;

  /// A vector of `numel` elements.
  ///
  /// @pre `storage` holds `bytes_of(type)` times `numel`.
  tensor_payload(element_type type, int64_t numel,
                 std::shared_ptr<const payload_storage> storage)
    : type_(type), numel_(numel), storage_(std::move(storage)) {}

  /// @pre `storage` holds `bytes_of(type)` times the product of `shape`.
  tensor_payload(element_type type, std::vector<int64_t> shape,
                 std::shared_ptr<const payload_storage> storage);

  element_type type() const noexcept { return type_; }

  /// The extents, none for an empty payload.
  std::span<const int64_t> shape() const noexcept;

  /// Number of elements.
  size_t numel() const noexcept { return static_cast<size_t>(numel_); }

  /// Number of bytes.
  size_t size_bytes() const noexcept { return numel() * bytes_of(type_); }

  bool empty() const noexcept { return storage_ == nullptr; }

  const std::shared_ptr<const payload_storage>& storage() const noexcept {
    return storage_;
  }

  /// Equal type, shape and bytes.
  friend bool operator==(const tensor_payload& a, const tensor_payload& b);

  friend caf::error inspect(caf::serializer& sink, tensor_payload& payload);
  friend caf::error inspect(caf::deserializer& source, tensor_payload& payload);

private:
  element_type type_ = element_type::float32;
  int64_t numel_ = 0;
  /// Null for a 1-D payload, which avoids an allocation.
  std::shared_ptr<const std::vector<int64_t>> shape_;
  std::shared_ptr<const payload_storage> storage_;
};

/// Calls `f` with each header field of a payload, in wire order.
template <class F>
void for_each_header_field(const tensor_payload& payload, F f) {
  if (payload.empty()) {
    f(uint8_t{0});
    return;
  }
  f(static_cast<uint8_t>(payload.type()));
  f(static_cast<uint8_t>(payload.shape().size()));
  for (auto extent : payload.shape())
    f(extent);
  f(static_cast<uint64_t>(payload.size_bytes()));
}

/// Returns a description for diagnostics, such as "float32 [61706]".
std::string to_string(const tensor_payload& payload);

/// Returns the serialized size of `payload` in bytes.
size_t wire_size(const tensor_payload& payload) noexcept;

/// Maximum number of dimensions of a payload. Sending one with more throws, and
/// deserializing it fails.
constexpr size_t payload_rank_max = 8;

/// While this object exists, the payloads that this thread deserializes get
/// their memory from `allocate`, which must align it to 64 bytes.
class payload_allocation_scope {
public:
  using allocator = std::shared_ptr<void> (*)(size_t bytes);

  explicit payload_allocation_scope(allocator allocate) noexcept;
  ~payload_allocation_scope();

  payload_allocation_scope(const payload_allocation_scope&) = delete;
  payload_allocation_scope& operator=(const payload_allocation_scope&) = delete;

private:
  allocator previous_;
};

/// The largest payload that can be deserialized, in bytes. Defaults to 1 GiB; a
/// run raises it to fit its messages.
size_t payload_bytes_max() noexcept;
void payload_bytes_max(size_t bytes) noexcept;

/// Returns an error with the received and expected type and shape, unless
/// `payload` has element type `type` and shape [numel].
caf::error check_payload(const tensor_payload& payload, element_type type,
                         size_t numel);

} // namespace caps
