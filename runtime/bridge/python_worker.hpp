#pragma once

#include "models/tensor/parameter_layout.hpp"
#include "runtime/bridge/shared_arena.hpp"
#include "runtime/bridge/worker_channel.hpp"

#include <ATen/core/Tensor.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>

namespace caps {

/// Launch settings shared by all workers of a task.
struct python_worker_config {
  /// The fields of `Settings` in _worker/user_code/loading.py.
  nlohmann::json settings;
  std::shared_ptr<source_files> sources;
  /// Time limit of one request; zero for none.
  std::chrono::nanoseconds timeout{0};
};

/// Whether a contiguous CPU tensor has the bits of `other`.
bool have_same_bits(const at::Tensor& host, const at::Tensor& other);

/// Copies `source` to such a tensor, unless it has these bits. Returns whether
/// it did.
bool copy_if_different(const at::Tensor& host, const at::Tensor& source);

/// A Python process with a loaded task, and the vectors that it shares with
/// this process. Not thread-safe.
class python_worker {
public:
  /// Starts the process and waits until it has loaded the task. The shared
  /// vectors then hold the initial values. Throws like `worker_channel::call`.
  explicit python_worker(const python_worker_config& config);

  /// The worker's reply to "describe".
  const worker_message& description() const noexcept { return description_; }

  /// Shared memory of shapes [P], [P] and [B].
  const at::Tensor& weights() const noexcept { return weights_; }
  const at::Tensor& gradient() const noexcept { return gradient_; }
  const at::Tensor& buffers() const noexcept { return buffers_; }

  /// The shared memory. From `arena_start` on, it is free for the further
  /// tensors of one request.
  shared_arena& arena() noexcept { return memory_; }
  size_t arena_start() const noexcept { return arena_start_; }

  /// Copies a node's values into shared memory. `buffers` may be undefined if
  /// the model has none.
  void assign(const at::Tensor& weights, const at::Tensor& buffers);

  /// Copies the parameters of `part` to their places in `shared`, which is
  /// `weights` or `gradient`. A worker on a device keeps its own copy if
  /// nothing has changed.
  void write(const at::Tensor& shared, const parameter_layout& part,
             const at::Tensor& values);

  /// The inverse of `write`. The result may be a view of `shared`.
  at::Tensor read(const at::Tensor& shared, const parameter_layout& part) const;

  /// See `worker_channel::call`.
  /// @param batches the time limit applies to each batch of the request
  worker_message call(const std::string& method, worker_message request,
                      int64_t batches = 1);

  /// Tells the process to exit, without waiting.
  void close() noexcept { channel_.close(); }

private:
  void map_vectors();

  std::chrono::nanoseconds timeout_;
  shared_arena memory_;
  size_t arena_start_ = 0;
  worker_channel channel_;
  worker_message description_;
  at::Tensor weights_;
  at::Tensor gradient_;
  at::Tensor buffers_;
  /// Of the parameters in the shared vectors, by name.
  std::map<std::string, int64_t> offsets_;
  /// The shared vectors that have changed since the last call.
  std::set<std::string> written_;
};

/// Constructs a worker under `retry_on_worker_exit`.
std::unique_ptr<python_worker>
start_python_worker(const python_worker_config& config);

} // namespace caps
