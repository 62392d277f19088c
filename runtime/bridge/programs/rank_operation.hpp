#pragma once

#include "actors/protocols/groups/ring/ring_allreduce.hpp"
#include "runtime/bridge/programs/program_wire.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>

namespace caps {

/// One rank's part in a `torch.distributed` call: a ring all-reduce,
/// or a schedule of sends and receives. See _launch/schedules.py. Under
/// `caps_runtime launch`, the script describes the call, and the rank's
/// simulated node executes it through this class as messages arrive.
class rank_operation {
public:
  struct incoming {
    node_id from = no_node;
    at::Tensor data;
  };

  /// Carries the messages of this operation.
  struct transport {
    std::function<void(node_id, const at::Tensor&)> send;
    /// Takes the next message of a node, or of any for `no_node`.
    std::function<std::optional<incoming>(node_id)> receive;
  };

  explicit rank_operation(program_wire::rank_call call);

  /// The call without its slots.
  const program_wire::rank_call& call() const noexcept { return call_; }

  /// The node whose message the last call of `advance` was waiting for.
  node_id awaited() const noexcept { return awaited_; }

  /// Continues as far as messages have arrived. Returns whether it is complete.
  bool advance(const transport& messages);

  program_wire::operation_result take_result() { return std::move(result_); }

private:
  bool advance_ring(const transport& messages);
  bool advance_schedule(const transport& messages);

  program_wire::rank_call call_;
  /// The tensors that the schedule refers to, by name.
  std::map<std::string, at::Tensor> slots_;
  size_t next_ = 0;
  std::optional<ring_allreduce> ring_;
  ring_allreduce::reduction reduction_ = ring_allreduce::reduction::sum;
  /// The next chunk to send; undefined once it has been sent.
  at::Tensor chunk_;
  node_id awaited_ = no_node;
  program_wire::operation_result result_;
};

} // namespace caps
