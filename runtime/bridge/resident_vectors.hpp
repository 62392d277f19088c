#pragma once

#include <ATen/core/Tensor.h>

#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Knows the vectors whose values are not, or not only, in host memory: those
/// that an optimizer step is still computing, and those on the GPU of an
/// executor (a Python subprocess). The other end is
/// _executor/transport/device_memory.py.
///
/// It holds a reference to each such vector, so a `flat_buffer` never modifies
/// it, and the copy on the GPU stays valid. Once no other reference is left,
/// the executor may free its copy. Thread-safe.
class resident_vectors {
public:
  /// Identifies the results of one kind, such as a node's gradients.
  using series = std::pair<int64_t, std::string>;

  // -- steps in progress ------------------------------------------------------

  /// Notes that `step` computes `vector`. On success, it calls `end_step`.
  void begin_step(const at::Tensor& vector, std::shared_future<void> step);
  void end_step(const at::Tensor& vector);

  /// Waits for the step that computes `vector`, if there is one. Takes the step
  /// on this thread if it has not begun, and rethrows its exception.
  void await(const at::Tensor& vector) const;

  // -- copies on GPUs ---------------------------------------------------------

  /// Notes that an executor has `vector`.
  /// @param is_only_copy whether the host's memory lacks the values
  void add(const at::Tensor& vector, size_t executor, bool is_only_copy,
           std::optional<series> kind = {});

  /// Returns the vectors that an executor must keep, and forgets those that
  /// nobody uses anymore.
  std::vector<at::Tensor> held_by(size_t executor);

  /// Returns the executor that has the only copy of `vector`, if any.
  /// @throws lost_vector_error
  std::optional<size_t> only_holder(const at::Tensor& vector) const;

  /// Notes that the host's memory has the values of `vector`.
  void note_fetched(const at::Tensor& vector);

  /// Forgets an executor's copies. A vector without another copy is lost, and
  /// its next use throws `message`.
  void lose(size_t executor, const std::string& message);

  // -- prefetching ------------------------------------------------------------

  /// Notes that the runtime needs the values of `vector`.
  void note_read(const at::Tensor& vector);

  /// Call it once for each result of a kind. Returns whether the last two were
  /// read. Fetching this one at once then avoids a wait for a busy executor.
  bool is_usually_read(const series& kind);

private:
  struct entry {
    at::Tensor vector{};
    std::shared_future<void> step{};
    std::set<size_t> executors{};
    std::optional<size_t> only_holder{};
    /// The error if the only holder was lost; otherwise empty.
    std::string loss{};
    std::optional<series> kind{};
  };

  /// Needs the lock.
  entry& entry_of(const at::Tensor& vector);

  mutable std::mutex mutex_;
  /// By the address of the vector.
  std::map<const void*, entry> entries_;
  /// Bit i is set if the i-th newest result of a kind was read.
  std::map<series, unsigned> reads_;
};

} // namespace caps
