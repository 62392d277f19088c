// Runs a ring all-reduce over the network, for `bucketed_allreduce`. It has
// three stages: a reduce-scatter within each site (such as a data center), an
// all-reduce of each slice across the sites, and an all-gather within each
// site. In a flat ring, each node is its own site. A node that abstains adds
// zeros and does not count for the mean.

#include "actors/protocols/groups/ring/ring_reducer.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/groups/ring/condensed_ring.hpp"
#include "actors/protocols/groups/ring/ring_operation.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace caps {

ring_reducer::ring_reducer(role_base& owner, ring_links& links,
                           const ring_roster& roster, chunk_codec& codec,
                           allreduce_callbacks listener)
  : owner_(owner), links_(links), roster_(roster), codec_(codec),
    listener_(std::move(listener)) {
  owner.declare_message("ring_site_chunk");
  owner.on("ring.chunk", std::bind_front(&ring_reducer::receive, this));
  owner.on("ring.mean", [this] { finish_condensed(); });
  owner.declared_state().add_visited(
    "ring_allreduce", std::bind_front(&ring_reducer::visit_state, this),
    never_copied);
}

allreduce_route ring_reducer::find_route() const {
  const auto& layout = owner_.node().communication().ring;
  const auto& members = roster_.members;
  // Without sites, or if the current membership view has only the edges of one
  // ring, the all-reduce is flat.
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

void ring_reducer::start(allreduce_term term) {
  codec_.begin(term);
  if (links_.condensed().is_active()) {
    stage_ = stage::condensed;
    return links_.condensed().average(std::move(term), codec_, "ring.mean");
  }
  auto route = find_route();
  position_across_sites_ = route.across_sites;
  missing_ = std::move(term.missing);
  own_abstentions_ = abstentions_ = term.abstains ? 1 : 0;
  continue_in_site(
    in_site_.start(std::move(term.values), route.in_site, route.slices));
}

void ring_reducer::finish_condensed() {
  stage_ = stage::idle;
  auto mean = links_.condensed().take_mean();
  listener_.on_mean(std::move(mean.values), std::move(mean.missing));
}

void ring_reducer::reset() {
  stage_ = stage::idle;
  in_site_ = {};
  across_sites_ = {};
}

void ring_reducer::continue_in_site(const at::Tensor& chunk) {
  stage_ = stage::in_site;
  if (in_site_.has_sum()) {
    // The site has summed this node's slice. Only this slice needs to cross the
    // links between sites.
    own_abstentions_ = abstentions_;
    const auto& position = position_across_sites_;
    continue_across_sites(across_sites_.start(chunk, position, position.size));
  } else if (!in_site_.is_complete()) {
    // The next hop of the site's reduce-scatter or all-gather.
    exchange(in_site_.position(), codec_.encode(chunk, place_after(0)));
  } else if (roster_.size() == 1) {
    // A single node has its result at once. Deliver it in a later event,
    // because `start` must return before its continuation runs.
    links_.receive(no_node, "ring_site_chunk", "ring.chunk");
  } else {
    stage_ = stage::idle;
    listener_.on_mean(in_site_.take_result(), std::exchange(missing_, {}));
  }
}

void ring_reducer::continue_across_sites(at::Tensor chunk,
                                         named_values encoded) {
  stage_ = stage::across_sites;
  auto place = place_after(0);
  if (across_sites_.has_sum()) {
    // The reduce-scatter has ended, and this node alone has the chunk's full
    // sum. Divide by the number of contributors, and round once for all nodes.
    auto count = roster_.size() - std::exchange(abstentions_, 0);
    chunk = chunk.div(count);
    if (across_sites_.position().size > 1) {
      listener_.on_sum();
      encoded = codec_.encode(chunk, place, count);
      chunk = codec_.decode(encoded, place); // as the others will see it
    }
    across_sites_.gather(chunk);
  }
  if (across_sites_.is_complete()) {
    // The whole slice is averaged. Distribute it within the site.
    auto mean = across_sites_.take_result();
    in_site_.gather(mean);
    continue_in_site(mean);
  } else if (across_sites_.is_gathering()) {
    // All-gather: forward the encoded fields as they are, because rounding them
    // again could give later nodes different bits.
    exchange(across_sites_.position(), std::move(encoded));
  } else {
    // Reduce-scatter: each hop has a new partial sum to encode.
    exchange(across_sites_.position(), codec_.encode(chunk, place));
  }
}

chunk_place ring_reducer::place_after(int64_t hops) const {
  auto range_in = [&](int64_t numel) {
    if (stage_ == stage::in_site)
      return in_site_.range_in(numel, hops);
    auto slice = in_site_.range_in(numel, 0);
    auto chunk = across_sites_.range_in(slice.numel, hops);
    return element_range{slice.offset + chunk.offset, chunk.numel};
  };
  // The second range is the same chunk of the large target model, if the run
  // simulates the traffic of one. Only chunks between sites may be rounded.
  return {range_in(codec_.numel()), range_in(codec_.target_numel()),
          stage_ == stage::across_sites};
}

void ring_reducer::exchange(const ring_position& position,
                            named_values values) {
  values.erase(missing_field);
  set_missing(values, missing_);
  if (abstentions_ > 0)
    values.set({abstentions_field, static_cast<double>(abstentions_)});
  // The stages need different message kinds, because collecting a round
  // discards the earlier rounds of its kind from all senders.
  auto kind = stage_ == stage::in_site ? "ring_site_chunk" : "ring_chunk";
  links_.send(position.successor, kind,
              codec_.for_sending(std::move(values), place_after(0)));
  links_.receive(position.predecessor, kind, "ring.chunk");
}

void ring_reducer::receive(const event& result) {
  if (!is_running() || stage_ == stage::condensed)
    throw input_error("invalid snapshot: no all-reduce awaits this chunk");
  if (result.received.empty()) { // this node is alone
    stage_ = stage::idle;
    return listener_.on_mean(in_site_.take_result(),
                             std::exchange(missing_, {}));
  }
  const auto& values = result.received.front().values;
  intersect(missing_, missing_in(values, owner_.node().parameters().layout()));
  auto& ring = stage_ == stage::in_site ? in_site_ : across_sites_;
  // Abstentions are summed along with the chunk, so that the node that
  // completes the sum knows the divisor.
  if (!ring.is_gathering())
    abstentions_
      = own_abstentions_
        + (values.contains(abstentions_field) ? values.count(abstentions_field)
                                              : 0);
  auto chunk = ring.receive(codec_.decode(values, place_after(1)));
  if (stage_ == stage::in_site)
    continue_in_site(chunk);
  else
    continue_across_sites(std::move(chunk), values);
}

void ring_reducer::visit_state(state_visitor& visitor) {
  visit_value(visitor, "stage", stage_);
  if (!is_running() || stage_ == stage::condensed)
    return;
  visit_nested(visitor, "in_site", in_site_);
  if (stage_ != stage::in_site)
    visit_nested(visitor, "across_sites", across_sites_);
  visit_value(visitor, "position_across_sites", position_across_sites_);
  visit_value(visitor, "missing", missing_);
  visit_value(visitor, "own_abstentions", own_abstentions_);
  visit_value(visitor, "abstentions", abstentions_);
}

} // namespace caps
