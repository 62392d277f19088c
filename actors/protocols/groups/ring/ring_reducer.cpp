#include "actors/protocols/groups/ring/ring_reducer.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "actors/protocols/groups/ring/chunk_codec.hpp"
#include "actors/protocols/groups/ring/ring_operation.hpp"
#include "models/compression/parts.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace caps {

ring_reducer::ring_reducer(role& owner, ring_links& links,
                           const ring_roster& roster,
                           const ring_options& options, callbacks listener)
  : owner_(owner), links_(links), roster_(roster), options_(options),
    listener_(std::move(listener)) {
  owner.declare_message("ring_chunk");
  owner.declare_message("ring_site_chunk");
  owner.on("ring.chunk", std::bind_front(&ring_reducer::receive, this));
  owner.declared_state().add_visited(
    "ring_allreduce", std::bind_front(&ring_reducer::visit_state, this),
    never_copied);
}

allreduce_route ring_reducer::find_route() const {
  const auto& layout = owner_.node().communication().ring;
  const auto& members = roster_.members;
  if (layout.sites.empty()
      || std::ranges::max(members, {}, &ring_member::edges).edges <= 1)
    return {.across_sites = {roster_.rank(), roster_.size(),
                             links_.predecessor(), links_.successor()}};
  std::vector<node_id> ring;
  for (const auto& member : members)
    ring.push_back(static_cast<node_id>(member.id));
  ring = layout.sorted(std::move(ring));
  auto own = std::ranges::find(ring, owner_.node().id()) - ring.begin();
  return layout.routes(ring).at(static_cast<size_t>(own));
}

void ring_reducer::start(at::Tensor term, int64_t roundable,
                         tensor_mask missing, bool abstains) {
  auto route = find_route();
  position_across_sites_ = route.across_sites;
  like_ = term.new_empty({0});
  roundable_ = options_.allreduce.rounds() ? roundable : 0;
  mean_growth_ = growth_ = listener_.term_growth();
  if (growth_ && *growth_ != no_growth && roundable < term.numel())
    mean_growth_ = 1
                   + (*growth_ - 1) * static_cast<double>(roundable)
                       / static_cast<double>(term.numel());
  missing_ = std::move(missing);
  own_abstentions_ = abstentions_ = abstains ? 1 : 0;
  continue_in_site(
    in_site_.start(std::move(term), route.in_site, route.slices));
}

void ring_reducer::reset() {
  stage_ = stage::idle;
  in_site_ = {};
  across_sites_ = {};
}

void ring_reducer::continue_in_site(const at::Tensor& chunk) {
  stage_ = stage::in_site;
  if (in_site_.has_sum()) {
    own_abstentions_ = abstentions_;
    const auto& position = position_across_sites_;
    continue_across_sites(across_sites_.start(chunk, position, position.size));
  } else if (!in_site_.is_complete()) {
    exchange(in_site_.position(), encode(chunk, 0));
  } else if (roster_.size() == 1) {
    exchange({}, {}); // `start` must return before its continuation runs
  } else {
    stage_ = stage::idle;
    listener_.on_mean(in_site_.take_result(), std::exchange(missing_, {}));
  }
}

void ring_reducer::continue_across_sites(at::Tensor chunk,
                                         named_values encoded) {
  stage_ = stage::across_sites;
  auto rounded = rounded_in(across_sites_.latest_range());
  if (across_sites_.has_sum()) {
    if (across_sites_.position().size > 1)
      listener_.on_sum();
    chunk = chunk.div(roster_.size() - std::exchange(abstentions_, 0));
    // This node must use the result as the others will decode it.
    if (rounded > 0) {
      encoded = encode(chunk, rounded);
      chunk = decode_chunk(encoded, chunk.numel(), rounded, like_);
    }
    across_sites_.gather(chunk);
  }
  if (across_sites_.is_complete()) {
    auto mean = across_sites_.take_result();
    in_site_.gather(mean);
    continue_in_site(mean);
  } else if (rounded > 0 && across_sites_.is_gathering()) {
    exchange(across_sites_.position(), std::move(encoded));
  } else {
    exchange(across_sites_.position(), encode(chunk, rounded));
  }
}

int64_t ring_reducer::rounded_in(element_range chunk) const {
  if (stage_ != stage::across_sites || across_sites_.position().size == 1)
    return 0;
  auto offset = in_site_.latest_range().offset + chunk.offset;
  return std::max<int64_t>(0, std::min(roundable_ - offset, chunk.numel));
}

named_values ring_reducer::encode(const at::Tensor& chunk, int64_t rounded) {
  if (options_.compression.none() || chunk.numel() == 0)
    return encode_chunk(chunk, options_.allreduce.dtype, rounded);
  auto sparse = omit_zero_runs(chunk);
  bytes_saved_ += static_cast<int64_t>(chunk.nbytes())
                  - static_cast<int64_t>(size_bytes(sparse));
  named_values result;
  result.set_compressed("sum", sparse);
  return result;
}

void ring_reducer::exchange(const ring_position& position,
                            named_values values) {
  values.erase(missing_field);
  set_missing(values, missing_);
  if (abstentions_ > 0)
    values.set({abstentions_field, static_cast<double>(abstentions_)});
  if (growth_) {
    auto is_rounded = stage_ == stage::across_sites && roundable_ > 0;
    set_growth(values, "rounded", growth_);
    set_growth(values, "sum", is_rounded ? no_growth : mean_growth_.value());
  }
  // Collecting a round discards the earlier ones of its kind from all senders.
  auto kind = stage_ == stage::in_site ? "ring_site_chunk" : "ring_chunk";
  links_.send(position.successor, kind, std::move(values));
  links_.receive(position.predecessor, kind, "ring.chunk");
}

void ring_reducer::receive(const event& result) {
  if (!is_running())
    throw input_error("invalid snapshot: no all-reduce awaits this chunk");
  if (result.received.empty()) { // this node is alone
    stage_ = stage::idle;
    return listener_.on_mean(in_site_.take_result(),
                             std::exchange(missing_, {}));
  }
  const auto& values = result.received.front().values;
  intersect(missing_, missing_in(values, owner_.node().parameters().layout()));
  auto& ring = stage_ == stage::in_site ? in_site_ : across_sites_;
  if (!ring.is_gathering())
    abstentions_
      = own_abstentions_
        + (values.contains(abstentions_field) ? values.count(abstentions_field)
                                              : 0);
  auto range = ring.expected_range();
  auto chunk
    = ring.receive(decode_chunk(values, range.numel, rounded_in(range), like_));
  if (stage_ == stage::in_site)
    continue_in_site(chunk);
  else
    continue_across_sites(std::move(chunk), values);
}

void ring_reducer::visit_state(state_visitor& visitor) {
  visit_value(visitor, "bytes_saved", bytes_saved_);
  visit_value(visitor, "stage", stage_);
  if (!is_running())
    return;
  visit_nested(visitor, "in_site", in_site_);
  if (stage_ != stage::in_site)
    visit_nested(visitor, "across_sites", across_sites_);
  visit_value(visitor, "position_across_sites", position_across_sites_);
  visit_value(visitor, "like", like_);
  visit_value(visitor, "roundable", roundable_);
  visit_value(visitor, "growth", growth_);
  visit_value(visitor, "mean_growth", mean_growth_);
  visit_value(visitor, "missing", missing_);
  visit_value(visitor, "own_abstentions", own_abstentions_);
  visit_value(visitor, "abstentions", abstentions_);
}

} // namespace caps
