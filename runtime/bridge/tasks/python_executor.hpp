#pragma once

#include "models/tensor/parameter_layout.hpp"
#include "runtime/bridge/tasks/shared_heap.hpp"
#include "runtime/bridge/tasks/task_wire.hpp"
#include "runtime/bridge/transport/executor_channel.hpp"

#include <ATen/core/Tensor.h>

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace caps {

/// What all executors of a task start with.
struct python_executor_config {
  task_wire::settings settings;
  /// The memory of the forked executors.
  std::shared_ptr<shared_heap> heap;
  std::shared_ptr<source_files> sources;
  /// Time limit of one batch; zero for none.
  std::chrono::nanoseconds timeout{0};
};

/// A model's weights and buffers, as flat vectors of P and B elements. They lie
/// in the heap that is shared with the executors, so a request can refer to
/// them by offset.
struct heap_model {
  shared_vector weights;
  shared_vector buffers;

  task_wire::model_vectors offsets() const noexcept {
    return {weights.offset, buffers.offset};
  }
};

inline task_wire::place wire_place(const shared_vector& vector) {
  return {vector.tensor.scalar_type(), vector.tensor.numel(), vector.offset};
}

/// One executor: Python code that has loaded the user's task (model, data and
/// loss), in a forked process or embedded in this one. This class sends it
/// requests, and places their vectors in its heap. A thread must have its turn
/// for that.
class python_executor {
public:
  /// Starts the executor and waits until it has loaded the task. Throws like
  /// `executor_channel::call`.
  /// @param may_embed whether a task on a GPU runs in this process
  python_executor(const python_executor_config& config, bool may_embed);

  bool is_embedded() const noexcept { return is_embedded_; }

  const task_wire::loaded& loaded() const noexcept { return loaded_; }

  const task_wire::description& description() const noexcept {
    return description_;
  }

  /// A hash of `description`, to check that all executors built the same task.
  size_t description_hash() const noexcept { return description_hash_; }

  // -- requests ---------------------------------------------------------------

  /// Sends a request to the executor, and returns its reply. See
  /// `executor_channel::call`.
  /// @param batches the time limit applies to each batch of the request
  template <class Request, class Reply = typename Request::reply>
  Reply call(const Request& request, int64_t batches = 1) {
    try {
      channel_->post(request, time_limit(batches));
      return channel_->next_message().as<Reply>();
    } catch (const executor_exit_error&) {
      channel_->kill(); // its child processes must not write to freed vectors
      throw;
    } catch (...) {
      last_structure.reset();
      throw;
    }
  }

  /// Waits until this thread has the executor to itself, unless it has already.
  void take_turn();
  void end_turn() noexcept;

  /// Ends this thread's turn, and waits until a lane has done what is queued.
  void await(const task_wire::lane_work& work);

  /// The latest `lane_work::lanes`; at first 0. Thread-safe.
  int64_t lanes() const noexcept { return lanes_; }

  /// Returns memory for the scores of so many pending steps; undefined if the
  /// executor has no lanes.
  at::Tensor new_scores(size_t steps) const;

  /// Returns the model as the previous request has left it, in new vectors.
  heap_model fetch_model();

  /// Tells the process to exit, without waiting.
  void close() noexcept { channel_->close(); }

  /// The optimizer structure (its state without the tensors' values, as JSON)
  /// that this executor last received or returned, if known. A request omits
  /// `optimizer_input::structure` if it is the same.
  std::optional<std::string> last_structure;

  /// The sizes and dtypes of the state vectors that the last new optimizer
  /// needed. The next new optimizer allocates them in advance, which saves a
  /// request. The outer key is "optimizer" or "outer_optimizer", and the inner
  /// key is the name of a vector.
  std::map<std::string, std::map<std::string, task_wire::place>> needed_vectors;

  // -- arguments of requests --------------------------------------------------

  vector_heap& heap() const noexcept { return *heap_; }

  /// The dtype of the weights, gradients and buffers in requests.
  at::ScalarType dtype() const noexcept { return description_.dtype; }

  /// Returns a vector [P] with undefined contents.
  shared_vector new_vector() const { return heap_->empty(numel_, dtype()); }

  /// Places a node's model in the heap. The weights are copied only if
  /// necessary, so the executor must not change them. The buffers are always
  /// copied. `buffers` may be undefined if the model has none.
  heap_model share(const at::Tensor& weights, const at::Tensor& buffers) const;

  /// Like `share`, but the executor may also update the weights.
  heap_model copy_of(const at::Tensor& weights,
                     const at::Tensor& buffers) const;

  /// Whether `part` has all parameters of the model. It may instead be a
  /// subset, such as a server's slice.
  bool is_whole(const parameter_layout& part) const noexcept {
    return part.entries().size() == description_.parameters.size();
  }

  /// Returns the indices of the parameters of `part`; none for null.
  std::vector<int64_t> indices_of(const parameter_layout* part) const;

  /// Copies the `values` of `part` to their places in `whole`, [P].
  void scatter(const parameter_layout& part, const at::Tensor& values,
               const at::Tensor& whole) const;

  /// The inverse of `scatter`. The result may be `whole` itself.
  at::Tensor gather(const parameter_layout& part,
                    const at::Tensor& whole) const;

private:
  struct parameter_position {
    int64_t index = 0;
    int64_t offset = 0;
  };

  std::chrono::nanoseconds time_limit(int64_t batches) const;

  std::chrono::nanoseconds timeout_;
  std::shared_ptr<vector_heap> heap_;
  std::unique_ptr<executor_channel> channel_;
  bool is_embedded_ = false;
  task_wire::loaded loaded_;
  c10::Device device_ = at::kCPU;
  std::mutex turn_;
  std::atomic<std::thread::id> turn_owner_;
  std::atomic<int64_t> lanes_ = 0;
  task_wire::description description_;
  size_t description_hash_ = 0;
  int64_t numel_ = 0;
  int64_t buffer_numel_ = 0;
  /// The position of each parameter, keyed by its name.
  std::map<std::string, parameter_position> positions_;
  /// Stands for the buffers of a model that has none.
  shared_vector no_buffers_;
};

} // namespace caps
