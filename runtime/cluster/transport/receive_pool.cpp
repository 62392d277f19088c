// A pool of buffers for payloads received over a socket. Reusing them is
// worthwhile, because faulting in fresh pages costs as much as filling them.

#include "runtime/cluster/transport/receive_pool.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// The allocator already reuses blocks below this size.
constexpr size_t small_payload = size_t{64} << 10;

/// The number of payloads that one edge can have in use.
constexpr size_t spare_buffers_max = 8;
constexpr size_t spare_bytes_max = size_t{256} << 20;

} // namespace

/// Payload storage that returns its buffer to the pool on destruction.
class receive_pool::lease final : public borrowed_storage {
public:
  lease(std::shared_ptr<receive_pool> pool, buffer taken, size_t bytes)
    : borrowed_storage({taken.memory->data(), bytes}), pool_(std::move(pool)),
      buffer_(std::move(taken)) {}

  ~lease() override { pool_->give_back(std::move(buffer_)); }

private:
  std::shared_ptr<receive_pool> pool_;
  buffer buffer_;
};

receive_pool::place receive_pool::take(size_t bytes) {
  if (bytes < small_payload) {
    auto result = std::make_shared<host_storage>(bytes);
    auto data = result->data();
    return {std::move(result), data};
  }
  auto taken = find_or_allocate(bytes);
  auto data = taken.memory->data();
  return {std::make_shared<lease>(shared_from_this(), std::move(taken), bytes),
          data};
}

receive_pool::buffer receive_pool::find_or_allocate(size_t bytes) {
  std::lock_guard lock{mutex_};
  // A small payload must not tie up a buffer of twice its size or more.
  auto i = std::ranges::find_if(free_, [bytes](const buffer& spare) {
    return bytes <= spare.capacity && spare.capacity < 2 * bytes;
  });
  if (i == free_.end())
    return {std::make_unique<host_storage>(bytes), bytes};
  auto result = std::move(*i);
  free_.erase(i);
  free_bytes_ -= result.capacity;
  return result;
}

void receive_pool::give_back(buffer returned) {
  std::lock_guard lock{mutex_};
  free_bytes_ += returned.capacity;
  free_.push_front(std::move(returned));
  while (free_.size()
         > (free_bytes_ > spare_bytes_max ? 1 : spare_buffers_max)) {
    free_bytes_ -= free_.back().capacity;
    free_.pop_back();
  }
}

} // namespace caps
