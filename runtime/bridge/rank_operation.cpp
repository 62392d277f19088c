#include "runtime/bridge/rank_operation.hpp"

#include <utility>

namespace caps {

rank_operation::rank_operation(worker_message command)
  : key_(command.fields.at("key")), kind_(command.fields.at("kind")) {
  const auto& fields = command.fields;
  if (fields.contains("group"))
    group_ = fields["group"].get<int64_t>();
  for (auto& [name, value] : command.tensors)
    slots_[name] = std::move(value);
  if (fields.contains("ring")) {
    const auto& ring = fields["ring"];
    ring_position position{ring.at(0), ring.at(1), ring.at(2), ring.at(3)};
    if (fields.at("op") == "MIN")
      reduction_ = ring_allreduce::reduction::minimum;
    else if (fields.at("op") == "MAX")
      reduction_ = ring_allreduce::reduction::maximum;
    chunk_ = ring_.emplace().start(slots_.at("sum"), position, position.size);
    return;
  }
  for (const auto& x : fields.at("schedule"))
    schedule_.push_back({x.at(0) == "send",
                         x.at(1).is_null() ? no_node : x.at(1).get<node_id>(),
                         x.at(2)});
}

bool rank_operation::advance(const transport& messages) {
  return ring_ ? advance_ring(messages) : advance_schedule(messages);
}

bool rank_operation::advance_ring(const transport& messages) {
  awaited_ = ring_->position().predecessor;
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
  for (; next_ < schedule_.size(); ++next_) {
    const auto& [sends, peer, slot] = schedule_[next_];
    if (sends) {
      messages.send(
        peer != no_node ? peer : result_.fields.at("source").get<node_id>(),
        slot.empty() ? at::Tensor{} : slots_.at(slot));
      continue;
    }
    awaited_ = peer;
    auto next = messages.receive(peer);
    if (!next)
      return false;
    result_.fields["source"] = next->from;
    if (!slot.empty())
      result_.tensors.push_back({slot, slots_[slot] = next->data});
  }
  return true;
}

} // namespace caps
