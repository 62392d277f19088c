// Holds the bytes of run snapshots on their way to and from the disk, so that a
// snapshot of any size needs little memory.

#pragma once

#include "actors/observation/shared_bytes.hpp"
#include "models/io/state_archive.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The snapshots of a process occupy at most this much ordinary memory. Their
/// other bytes are in a `spill_file`, if there is a disk with room for it.
inline constexpr size_t snapshot_memory_bytes = 64'000'000;

/// Returns an uninitialized vector of bytes in the storage of snapshots.
/// Thread-safe.
at::Tensor allocate_snapshot_bytes(size_t size);

/// Like `to_safetensors`, but writes to the storage of snapshots.
shared_bytes to_snapshot_bytes(const tensor_file& contents);

/// Converts between bytes and a uint8 vector on the CPU, without a copy. The
/// vector must not be modified.
shared_bytes share_bytes(const at::Tensor& vector);
at::Tensor byte_vector(const shared_bytes& bytes);

/// A `state_writer` that copies large byte strings, such as serialized
/// messages, to the storage of snapshots.
class snapshot_writer final : public state_writer {
public:
  void bytes(std::string_view name, std::string& value) override;

  tensor_file contents() const override;

private:
  std::vector<named_tensor> large_;
};

} // namespace caps
