#pragma once

#include "messages/tensor_payload.hpp"

#include <list>
#include <memory>
#include <mutex>

namespace caps {

/// A pool of buffers for payloads received over a socket. Buffers are reused
/// because faulting in fresh pages costs as much as filling them. It retains
/// up to 8 free buffers within 256 MiB, or a single larger one.
class receive_pool : public std::enable_shared_from_this<receive_pool> {
public:
  /// A payload buffer, which must be filled before it is shared. Small buffers
  /// bypass the pool.
  struct place {
    std::shared_ptr<const payload_storage> storage;
    std::byte* data = nullptr;
  };
  place take(size_t bytes);

private:
  class lease;

  struct buffer {
    std::unique_ptr<host_storage> memory;
    size_t capacity = 0;
  };

  buffer find_or_allocate(size_t bytes);
  void give_back(buffer returned);

  std::mutex mutex_;
  /// Most recently used first.
  std::list<buffer> free_;
  size_t free_bytes_ = 0;
};

} // namespace caps
