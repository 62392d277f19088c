// Counts the bytes that optimizers and compressors read and write, from which
// the simulator derives their duration. A node opens a scope around each event.
// Only the thread's innermost scope counts, and a null pointer discards the
// counts. Compressed bytes are separate, because they are charged at the rates
// of `network.compression_rates` instead of the memory bandwidth.

#include "models/tensor/memory_traffic.hpp"

#include <utility>

namespace caps {

namespace {

thread_local double* counted_bytes = nullptr;
thread_local double* counted_compression = nullptr;

} // namespace

memory_traffic_scope::memory_traffic_scope(double* bytes,
                                           double* compressed_bytes) noexcept
  : outer_(std::exchange(counted_bytes, bytes)),
    outer_compressed_(std::exchange(counted_compression, compressed_bytes)) {}

memory_traffic_scope::~memory_traffic_scope() {
  counted_bytes = outer_;
  counted_compression = outer_compressed_;
}

void count_memory_traffic(double bytes) noexcept {
  if (counted_bytes != nullptr)
    *counted_bytes += bytes;
}

void count_compression(const at::Tensor& vector) {
  if (counted_compression != nullptr)
    *counted_compression += static_cast<double>(vector.nbytes());
}

} // namespace caps
