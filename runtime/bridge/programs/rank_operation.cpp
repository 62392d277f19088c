// Runs one rank's part in a `torch.distributed` call of a script under
// `caps_runtime launch`: a ring all-reduce, or a schedule of sends and
// receives. The script's real tensors travel over the simulated network.
// `advance` continues as far as messages have arrived, and returns whether the
// call is complete. A slot is a named tensor of the call; a transfer without
// one only synchronizes. A send without a peer answers the last sender, and a
// receive without one accepts any.

#include "runtime/bridge/programs/rank_operation.hpp"

#include <utility>

namespace caps {

rank_operation::rank_operation(program_wire::rank_call call)
  : call_(std::move(call)) {
  for (auto& [name, value] : std::exchange(call_.slots, {}))
    slots_[name] = std::move(value);
  if (std::holds_alternative<program_wire::schedule>(call_.algorithm))
    return;
  const auto& ring = std::get<program_wire::ring>(call_.algorithm);
  ring_position position{ring.rank, ring.size, ring.predecessor,
                         ring.successor};
  if (ring.reduction == "MIN")
    reduction_ = ring_allreduce::reduction::minimum;
  else if (ring.reduction == "MAX")
    reduction_ = ring_allreduce::reduction::maximum;
  chunk_ = ring_.emplace().start(slots_.at("sum"), position, position.size);
}

bool rank_operation::advance(const transport& messages) {
  return ring_ ? advance_ring(messages) : advance_schedule(messages);
}

bool rank_operation::advance_ring(const transport& messages) {
  awaited_ = ring_->position().predecessor;
  // Each iteration sends one chunk to the successor and receives one from the
  // predecessor. Once this rank's chunk is fully reduced, the all-gather
  // begins. Sending clears `chunk_`, so a later call does not send it again.
  for (;;) {
    if (ring_->has_sum())
      ring_->gather(chunk_);
    if (ring_->is_complete()) {
      result_.tensors.push_back({"sum", ring_->take_result()});
      return true;
    }
    if (chunk_.defined())
      messages.send(ring_->position().successor, std::exchange(chunk_, {}));
    auto next = messages.receive(awaited_);
    if (!next)
      return false;
    chunk_ = ring_->receive(next->data, reduction_);
  }
}

bool rank_operation::advance_schedule(const transport& messages) {
  const auto& [transfers] = std::get<program_wire::schedule>(call_.algorithm);
  for (; next_ < transfers.size(); ++next_) {
    const auto& [sends, peer, slot] = transfers[next_];
    if (sends) {
      messages.send(peer ? *peer : result_.source.value(),
                    slot.empty() ? at::Tensor{} : slots_.at(slot));
      continue;
    }
    awaited_ = peer.value_or(no_node);
    auto next = messages.receive(awaited_);
    if (!next)
      return false;
    result_.source = next->from;
    if (!slot.empty())
      result_.tensors.push_back({slot, slots_[slot] = next->data});
  }
  return true;
}

} // namespace caps
