#pragma once

#include "messages/tensor_payload.hpp"

#include <memory>
#include <mutex>
#include <vector>

namespace caps {

/// A pool of buffers for payloads received over a socket. Buffers are reused
/// because faulting in fresh pages costs as much as filling them.
class receive_pool : public std::enable_shared_from_this<receive_pool> {
public:
  /// @param bytes maximum payload size
  /// @param spare maximum number of free buffers to retain
  receive_pool(size_t bytes, size_t spare) : bytes_(bytes), spare_(spare) {}

  /// A payload buffer, which must be filled before it is shared. Small buffers
  /// bypass the pool.
  struct place {
    std::shared_ptr<const payload_storage> storage;
    std::byte* data = nullptr;
  };
  place take(size_t bytes);

private:
  class lease;

  void give_back(std::unique_ptr<host_storage> x);

  size_t bytes_;
  size_t spare_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<host_storage>> free_;
};

} // namespace caps
