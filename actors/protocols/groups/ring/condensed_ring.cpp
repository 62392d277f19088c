// Simulates an operation on a ring with four messages per node. One message,
// the token, travels three laps in no simulated time: it sums the nodes' terms,
// and tells each node when the real messages would have ended the operation.

#include "actors/protocols/groups/ring/condensed_ring.hpp"

#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/state_table.hpp"

#include <ATen/ops/add.h>
#include <ATen/ops/empty_like.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <string>
#include <utility>

namespace caps {

namespace {

/// Marks a token whose operation is the last condensed one.
constexpr auto last_token_field = "is_last";

/// The token's numbers travel as an attachment, because a tensor would be moved
/// to the nodes' device.
void attach_numbers(named_values& token, const std::vector<int64_t>& numbers) {
  token.attach(std::string(reinterpret_cast<const char*>(numbers.data()),
                           numbers.size() * sizeof(int64_t)));
}

std::vector<int64_t> attached_numbers(const named_values& token,
                                      int64_t count) {
  std::vector<int64_t> result(static_cast<size_t>(count));
  if (result.empty())
    return result;
  const auto* bytes = token.attached<std::string>();
  if (bytes == nullptr || bytes->size() != result.size() * sizeof(int64_t))
    throw input_error("invalid snapshot: the ring's token has no times");
  std::memcpy(result.data(), bytes->data(), bytes->size());
  return result;
}

/// Returns one of the `chunks` parts of a vector, as `ring_allreduce` cuts it.
element_range ring_chunk_of(int64_t numel, int64_t index, int64_t chunks) {
  auto offset = numel * index / chunks;
  return {offset, numel * (index + 1) / chunks - offset};
}

} // namespace

condensed_ring::condensed_ring(role_base& owner, ring_links& links)
  : owner_(owner), links_(links) {
  if (!is_planned())
    return;
  owner.declare_message(ring_lap_kind);
  owner.declare_message(ring_hops_kind);
  owner.on("ring.lap", [this](const event& result) {
    pass_token(result.received.at(0).values);
  });
  owner.on("ring.await_hops", [this] {
    links_.receive(ring_hops_kind, std::exchange(then_, {}));
  });
  owner.declared_state().add_visited(
    "ring_condensed", std::bind_front(&condensed_ring::visit_state, this),
    never_copied);
}

bool condensed_ring::is_planned() const {
  return owner_.node().communication().condensed_ring != nullptr;
}

const ring_path& condensed_ring::path() const {
  return *owner_.node().communication().condensed_ring;
}

int64_t condensed_ring::size() const {
  return std::ssize(path().nodes);
}

int64_t condensed_ring::rank() const {
  const auto& nodes = path().nodes;
  return std::ranges::find(nodes, owner_.node().id()) - nodes.begin();
}

std::vector<node_id> condensed_ring::members() const {
  auto result = path().nodes;
  std::ranges::rotate(result, result.begin() + rank() + 1);
  std::ranges::reverse(result);
  return result;
}

// -- operations ---------------------------------------------------------------

void condensed_ring::circulate(const std::string& kind,
                               const named_values& values, continuation then) {
  if (rank() == size() - 1)
    sizes_.assign(path().nodes.size(), links_.bytes_of(kind, values));
  start(size(), std::move(then));
}

void condensed_ring::average(allreduce_term term, chunk_codec& codec,
                             continuation then) {
  values_ = std::move(term.values);
  missing_ = std::move(term.missing);
  auto nodes = size();
  if (rank() == nodes - 1) {
    // Chunks differ by at most one element, so few need to be measured.
    std::map<std::pair<int64_t, int64_t>, int64_t> known;
    for (int64_t index = 0; index < nodes; ++index) {
      chunk_place place{ring_chunk_of(codec.numel(), index, nodes),
                        ring_chunk_of(codec.target_numel(), index, nodes)};
      auto& bytes = known[{place.range.numel, place.in_target.numel}];
      if (bytes == 0) {
        auto chunk = values_.narrow(0, place.range.offset, place.range.numel);
        bytes = links_.bytes_of(
          "ring_chunk", codec.for_sending(codec.encode(chunk, place), place));
      }
      sizes_.push_back(bytes);
    }
  }
  start(2 * (nodes - 1), std::move(then));
}

allreduce_term condensed_ring::take_mean() {
  // Copy it, because the caller may write to it.
  return {.values = std::exchange(values_, {}).clone(),
          .missing = std::exchange(missing_, {})};
}

// -- the token ----------------------------------------------------------------

void condensed_ring::start(int64_t hops, continuation then) {
  position_ = rank();
  hops_ = hops;
  start_ = owner_.node().now() + owner_.node().send_delay();
  then_ = std::move(then);
  if (position_ == 0)
    pass_token({});
  else
    links_.receive(ring_lap_kind, "ring.lap");
}

void condensed_ring::pass_token(const named_values& token) {
  auto nodes = size();
  // The second lap ends one rank early, because the last rank has added all of
  // its chunks in the first. From here on, the token holds the mean.
  auto summed_at = 2 * nodes - 2;
  auto is_first_lap = position_ < nodes;
  named_values next;
  if (position_ > 0)
    intersect(missing_, missing_in(token, owner_.node().parameters().layout()));
  set_missing(next, missing_);
  if (token.contains(last_token_field)
      || (is_first_lap && (path().is_disturbed || has_other_traffic()))) {
    next.set({last_token_field, 1.0});
    end();
  }

  auto numbers = attached_numbers(token, is_first_lap ? position_ : 2 * nodes);
  if (is_first_lap)
    numbers.push_back(start_.count());
  if (position_ == nodes - 1)
    numbers = schedule(numbers);
  attach_numbers(next, numbers);

  if (values_.defined() && values_.numel() > 0) {
    auto sum = position_ <= summed_at ? add_term(token) : token["sum"];
    if (position_ == summed_at)
      sum.div_(nodes);
    if (position_ >= summed_at)
      values_ = sum;
    if (sum.numel() > 0)
      next.set({"sum", std::move(sum)});
  }

  if (position_ < summed_at + nodes - 1)
    links_.send(ring_lap_kind, std::move(next));
  if (position_ >= summed_at)
    return finish(numbers);
  position_ += nodes;
  links_.receive(ring_lap_kind, "ring.lap");
}

/// Whether the role has sent messages of its own. They would share the links
/// with those of the ring, which `ring_timing` cannot account for.
bool condensed_ring::has_other_traffic() const {
  return std::ranges::any_of(
    std::array{links_.predecessor(), links_.successor()}, [this](node_id id) {
      auto peer = owner_.peers().find(id);
      return peer != nullptr && peer->data_sent > links_.posts_to(id);
    });
}

/// Returns when each rank ends, followed by the bytes that each rank sends.
std::vector<int64_t>
condensed_ring::schedule(const std::vector<int64_t>& starts) {
  if (sizes_.size() != starts.size() || hops_ < size() || hops_ > 2 * size())
    throw input_error("invalid snapshot: no operation awaits the ring's token");
  ring_traffic traffic{.starts = {},
                       .sizes = std::exchange(sizes_, {}),
                       .hops = static_cast<size_t>(hops_)};
  for (auto start : starts)
    traffic.starts.emplace_back(start);
  if (values_.defined())
    traffic.round = owner_.node().synchronization();
  // Every chunk carries the mask of the tensors that no node has a gradient
  // for.
  if (named_values mask; has_any(missing_)) {
    set_missing(mask, missing_);
    auto bytes
      = links_.bytes_of("ring_chunk", mask) - links_.bytes_of("ring_chunk", {});
    for (auto& chunk : traffic.sizes)
      chunk += bytes;
  }
  std::vector<int64_t> result;
  for (auto time : timing_.complete(path(), traffic))
    result.push_back(time.count());
  result.append_range(traffic.bytes_by_rank());
  return result;
}

/// Returns the token's partial sums with this node's part of this lap. In the
/// first lap, they end with the chunk that this node begins.
at::Tensor condensed_ring::add_term(const named_values& token) const {
  auto nodes = size();
  auto is_first_lap = position_ < nodes;
  auto [begin, numel]
    = ring_chunk_of(values_.numel(), position_ % nodes, nodes);
  auto end = begin + numel;
  auto own = is_first_lap ? values_.slice(0, 0, begin) : values_;
  auto partial = own.numel() > 0 ? token["sum"].to(own.scalar_type()) : own;
  require_like(partial, own, "the partial sum of another node");
  auto result = at::empty_like(is_first_lap ? values_.slice(0, 0, end) : own);
  auto first = is_first_lap ? 0 : end;
  auto added = result.slice(0, first, own.numel());
  at::add_out(added, partial.slice(0, first), own.slice(0, first));
  if (is_first_lap)
    result.slice(0, begin).copy_(values_.slice(0, begin, end));
  else
    result.slice(0, 0, end).copy_(partial.slice(0, 0, end));
  return result;
}

void condensed_ring::finish(const std::vector<int64_t>& ends_and_bytes) {
  auto nodes = path().nodes.size();
  auto own = static_cast<size_t>(rank());
  auto number_at
    = [&](size_t index) { return static_cast<double>(ends_and_bytes[index]); };
  links_.send(ring_hops_kind,
              {{hops_messages_field, static_cast<double>(hops_)},
               {hops_bytes_field, number_at(nodes + own)},
               {hops_arrival_field, number_at((own + 1) % nodes)}});
  // Real chunks would show that the predecessor is alive. So begin to wait only
  // when the timeout can no longer expire.
  auto& node = owner_.node();
  auto left = role_base::duration{ends_and_bytes[own]} - node.now();
  if (left < node.communication().timeout)
    links_.receive(ring_hops_kind, std::exchange(then_, {}));
  else
    owner_.after(left - role_base::duration{1}, "ring.await_hops");
}

void condensed_ring::visit_state(state_visitor& visitor) {
  visit_value(visitor, "has_ended", has_ended_);
  visit_value(visitor, "position", position_);
  visit_value(visitor, "hops", hops_);
  visit_value(visitor, "start", start_);
  visit_nested(visitor, "then", then_);
  visit_value(visitor, "values", values_);
  visit_value(visitor, "missing", missing_);
  if (position_ < 0 || position_ >= 3 * size())
    throw input_error("invalid snapshot: the ring's token is out of range");
  if (rank() < size() - 1)
    return;
  visitor.integers("sizes", sizes_);
  visitor.enter("timing");
  timing_.visit_state(visitor, path());
  visitor.leave();
}

} // namespace caps
