// Sends and receives the messages of a `ring_group`, and keeps them in order.
// They are posts: numbered messages that are queued until the receiver collects
// that number (round). Each carries the id of its operation, so that a mismatch
// fails the run instead of hanging it. Each also carries the highest known
// percentage of the run's duration that has elapsed, so that all nodes agree on
// a learning rate schedule by time.

#include "actors/protocols/groups/ring/ring_links.hpp"

#include "actors/protocols/groups/ring/condensed_ring.hpp"
#include "models/io/state_archive.hpp"
#include "models/optim/schedule.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace caps {

namespace {

/// Each membership view numbers its posts in a range of its own, so that a late
/// post of an old ring is never taken for one of the new ring.
constexpr int64_t ring_rounds_per_view = 1'000'000'000'000;

} // namespace

ring_links::ring_links(role_base& owner)
  : owner_(owner), condensed_(std::make_unique<condensed_ring>(owner, *this)) {
  owner.declared_state().add("ring_sent", sent_, never_copied);
  owner.declared_state().add("ring_received", received_, never_copied);
  owner.declared_state().add("ring_exchanges", exchanges_with_all_,
                             never_copied);
  owner.declared_state().add("ring_wait", wait_, never_copied);
  owner.declared_state().add("ring_operation_id", operation_, never_copied);
}

ring_links::~ring_links() = default;

int64_t ring_links::distance(node_id from, node_id to) const {
  const auto& layout = owner_.node().communication().ring;
  auto nodes = owner_.node().nodes();
  return (layout.position_of(to) - layout.position_of(from) + nodes) % nodes;
}

// A node has several edges (for a hierarchical or butterfly all-reduce) only if
// the ring follows the order of its layout. Its neighbor in the ring is then
// the nearest one in that order.

node_id ring_links::predecessor() const {
  const auto& all = owner_.node().in_neighbors();
  auto nearest
    = std::ranges::min_element(all, {}, [this](const neighbor& sender) {
        return distance(sender.id, owner_.node().id());
      });
  return nearest != all.end() ? nearest->id : no_node;
}

node_id ring_links::successor() const {
  const auto& all = owner_.node().out_neighbors();
  auto nearest = std::ranges::min_element(
    all, {}, [this](node_id id) { return distance(owner_.node().id(), id); });
  return nearest != all.end() ? *nearest : no_node;
}

int64_t ring_links::first_round() const {
  return owner_.node().view().value_or(0) * ring_rounds_per_view;
}

void ring_links::reset() {
  cancel_receive();
  sent_.clear();
  received_.clear();
  exchanges_with_all_ = 0;
  operation_ = {};
  percent_ = 0;
}

void ring_links::cancel_receive() {
  owner_.cancel(std::exchange(wait_, 0));
}

void ring_links::begin_operation(const collective_id& id) {
  operation_ = {id.use, id.handler, id.step, operation_.number};
  percent_ = owner_.node().elapsed_percent();
  // Faster nodes may have sent posts before this node knew its operation.
  for (const auto& from : owner_.node().in_neighbors())
    if (auto peer = owner_.peers().find(from.id))
      for (const auto& [kind, queue] : peer->posts)
        for (const auto& post : queue.arrived)
          check(post);
}

void ring_links::end_operation() {
  operation_ = {.number = (operation_.number + 1) % collective_id::numbers};
  percent_ = 0;
}

void ring_links::visit_percent(state_visitor& visitor) {
  visit_unless_zero(visitor, "percent", percent_);
}

named_values ring_links::with_percent(named_values values) const {
  if (percent_ > 0)
    values.set({ring_percent_field, static_cast<double>(percent_)});
  return values;
}

void ring_links::check(const protocol_message& post) {
  // Compare only posts of the same operation number. Buckets sent during the
  // backward pass have no operation yet, but the last bucket always has one.
  constexpr auto none = collective_id::type::none;
  auto theirs = collective_id::from_tag(post.detail);
  if (operation_.use == none || theirs.use == none
      || theirs.number != operation_.number || post.number < first_round()
      || !post.kind.starts_with("ring_"))
    return;
  require_same_collective(owner_, operation_, post.stamp.source, theirs);
  if (post.number >= first_round() + ring_rounds_per_view)
    return; // not all nodes of this view would learn its percent
  for (const auto& [name, value] : post.body.scalars)
    if (name == ring_percent_field && value > static_cast<double>(percent_)
        && value < static_cast<double>(percent_per_run))
      percent_ = static_cast<int64_t>(value);
}

void ring_links::send(node_id to, const std::string& kind,
                      named_values values) {
  if (to != no_node)
    owner_.post({to}, kind, first_round() + sent_[to]++,
                with_percent(std::move(values)), /*best_effort=*/false,
                {.tag = operation_.tag()});
}

int64_t ring_links::bytes_of(const std::string& kind,
                             named_values values) const {
  protocol_message post{.purpose = message_purpose::post,
                        .kind = kind,
                        .body = to_body(with_percent(std::move(values)))};
  return static_cast<int64_t>(
    owner_.node().bytes_of(successor(), std::move(post)));
}

int64_t ring_links::posts_to(node_id to) const {
  auto found = sent_.find(to);
  return found != sent_.end() ? found->second : 0;
}

void ring_links::receive(node_id from, std::string kind, continuation then) {
  std::vector<node_id> senders;
  if (from != no_node)
    senders.push_back(from);
  wait_ = owner_.collect(senders, std::move(kind),
                         first_round() + received_[from]++, std::move(then),
                         {.required = true, .persistent = true});
}

void ring_links::exchange_with_all(
  const std::string& kind, continuation then,
  const std::function<named_values(node_id)>& values_for) {
  auto round = first_round() + exchanges_with_all_++;
  const auto& others = owner_.node().out_neighbors();
  for (auto to : others)
    owner_.post({to}, kind, round, with_percent(values_for(to)),
                /*best_effort=*/false, {.tag = operation_.tag()});
  wait_ = owner_.collect(others, kind, round, std::move(then),
                         {.required = true, .persistent = true});
}

} // namespace caps
