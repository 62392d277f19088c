// The butterfly all-reduce of hivemind (Ryabinin et al., "Moshpit SGD", NeurIPS
// 2021). Each node owns one chunk of the vector. It gets that chunk directly
// from all nodes, and sends them the mean, so the all-reduce takes two hops.
// `missing_` ends as the set of parameter tensors that have a gradient on no
// node. A node abstains if it has joined during the operation, and so has
// nothing to contribute.

#include "actors/protocols/groups/ring/butterfly_reducer.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/groups/ring/ring_operation.hpp"

#include <ATen/ops/cat.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace caps {

butterfly_reducer::butterfly_reducer(role_base& owner, ring_links& links,
                                     chunk_codec& codec,
                                     allreduce_callbacks listener)
  : owner_(owner), links_(links), codec_(codec),
    listener_(std::move(listener)) {
  owner.on("ring.reduce", std::bind_front(&butterfly_reducer::reduce, this));
  owner.on("ring.gather", std::bind_front(&butterfly_reducer::gather, this));
  auto visit_own = [this](state_visitor& visitor) {
    visit_value(visitor, "own_chunk", own_chunk_);
    visit_value(visitor, "abstains", abstains_);
    visit_value(visitor, "missing", missing_);
  };
  owner.declared_state().add_visited("ring_butterfly", visit_own, never_copied);
}

void butterfly_reducer::start(allreduce_term term) {
  codec_.begin(term);
  auto part = [&](const chunk_place& place) {
    return term.values.narrow(0, place.range.offset, place.range.numel);
  };
  // Reduce-scatter: keep this node's chunk, and send every other chunk to its
  // owner.
  own_chunk_ = part(chunk_of(owner_.node().id()));
  abstains_ = term.abstains;
  missing_ = std::move(term.missing);
  links_.exchange_with_all("ring_chunk", "ring.reduce", [&](node_id to) {
    auto place = chunk_of(to);
    auto values = codec_.for_sending(codec_.encode(part(place), place), place);
    set_missing(values, missing_);
    if (abstains_)
      values.set({abstentions_field, 1.0});
    return values;
  });
}

void butterfly_reducer::reduce(const event& terms) {
  listener_.on_sum(); // all nodes have started, so the last result can be freed
  auto place = chunk_of(owner_.node().id());
  const auto& layout = owner_.node().parameters().layout();
  // Sum all nodes' versions of this chunk. Abstaining nodes have sent zeros, so
  // they must not count in the divisor.
  auto sum = take_own_chunk().clone();
  int64_t count = abstains_ ? 0 : 1;
  for (const auto& term : terms.received) {
    sum.add_(codec_.decode(term.values, place));
    count += term.values.contains(abstentions_field) ? 0 : 1;
    intersect(missing_, missing_in(term.values, layout));
  }
  // All-gather: send the mean to all other nodes. Encoding may round it.
  auto mean = codec_.encode(sum.div_(count), place, count);
  own_chunk_ = codec_.decode(mean, place); // as the others will see it
  links_.exchange_with_all("ring_chunk", "ring.gather", [&](node_id) {
    return codec_.for_sending(mean, place);
  });
}

void butterfly_reducer::gather(const event& means) {
  std::vector<at::Tensor> chunks(means.received.size() + 1, take_own_chunk());
  for (const auto& mean : means.received)
    chunks.at(static_cast<size_t>(rank_of(mean.from)))
      = codec_.decode(mean.values, chunk_of(mean.from));
  listener_.on_mean(at::cat(chunks), std::exchange(missing_, {}));
}

int64_t butterfly_reducer::rank_of(node_id id) const {
  const auto& others = owner_.node().out_neighbors();
  return std::ranges::lower_bound(others, id) - others.begin()
         + (owner_.node().id() < id ? 1 : 0);
}

chunk_place butterfly_reducer::chunk_of(node_id id) const {
  auto rank = rank_of(id);
  auto nodes = std::ssize(owner_.node().out_neighbors()) + 1;
  auto range_in = [&](int64_t numel) {
    auto offset = numel * rank / nodes;
    return element_range{offset, numel * (rank + 1) / nodes - offset};
  };
  // The second range is the same chunk of the large target model, if the run
  // simulates the traffic of one.
  return {range_in(codec_.numel()), range_in(codec_.target_numel())};
}

at::Tensor butterfly_reducer::take_own_chunk() {
  if (!is_running())
    throw input_error("invalid snapshot: no all-reduce awaits these chunks");
  return std::exchange(own_chunk_, {});
}

} // namespace caps
