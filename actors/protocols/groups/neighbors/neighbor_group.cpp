// Lets a peer exchange and average values with its neighbors in the topology. A
// message is a best-effort post: it is never retransmitted, and is queued until
// the receiver collects its round, which is the step. In `async` mode, the
// initiator sends its values to a handler, and the answer is such a post.
//
// A tag names the operation that a message belongs to. It is 0 in `async` mode,
// and for separate calls of `send` and `collect`. An empty message only tells
// the receiver not to wait. A schedule step of -1 is the exchange before the
// first step.

#include "actors/protocols/groups/neighbors/neighbor_group.hpp"

#include "actors/protocols/core/attributed.hpp"
#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/group_sizes.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "actors/protocols/groups/neighbors/mixing.hpp"
#include "models/rules/averaging.hpp"

#include <ATen/ops/empty_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace caps {

namespace {

/// Converts a message that was set aside, whose `number` is its sender's step.
message to_arrival(node_id from, const protocol_message& kept,
                   at::Device device) {
  return {.from = from,
          .step = kept.number,
          .version = static_cast<uint64_t>(kept.number),
          .round = kept.number,
          .values = to_values(kept.body, device)};
}

} // namespace

neighbor_group::neighbor_group(role_base& owner, neighbor_options options)
  : collective(owner), node_(owner.node()), options_(std::move(options)),
    collected_handler_("neighbors." + options_.kind),
    request_handler_(options_.kind + "_request"),
    edges_(node_.in_neighbors().size()) {
  if (options_.compression.compressor != nullptr)
    codec_.emplace(node_, options_.compression);
  owner.attach(*this);
  owner.declare_message(options_.kind);
  owner.on(collected_handler_,
           [this](const event& collected) { complete(collected); });
  owner.declared_state().add_visited(
    collected_handler_,
    [this](state_visitor& visitor) { visit_state(visitor); }, never_copied);
  if (node_.communication().mode != communication_mode::async)
    return;
  if (!options_.answer || codec_)
    throw input_error(fmt::format(
      "protocol '{}' cannot run with communication.mode = \"async\": {}",
      owner.protocol_name(),
      codec_ ? "it has a compressor" : "its neighbor group has no 'answer'"));
  owner.on_message(request_handler_,
                   [this](const event& request) { answer(request); });
  owner.announce_end();
}

// -- operations ---------------------------------------------------------------

void neighbor_group::average(at::Tensor own, continuation then) {
  named_values values{{"weights", own.contiguous()}};
  set_growth(values, "weights",
             node_.growth_of_average(then.handler, own.numel()));
  begin_collective(operation::average, std::move(values), std::move(then));
}

void neighbor_group::all_gather(named_values own, continuation then) {
  begin_collective(operation::all_gather, std::move(own), std::move(then));
}

void neighbor_group::begin_collective(operation use, named_values own,
                                      continuation then) {
  begin(
    use == operation::average ? collective_id::type::average
                              : collective_id::type::all_gather,
    [&](node_id) { return own; }, std::move(then));
  operation_ = use;
  own_ = std::move(own);
}

void neighbor_group::exchange(const named_values& own, continuation then) {
  begin(
    collective_id::type::none, [&](node_id) { return own; }, std::move(then));
}

void neighbor_group::exchange_each(const values_for_neighbor& own,
                                   continuation then) {
  if (codec_ && codec_->needs_same_values())
    throw error("exchange_each cannot use protocol.compressor, which encodes "
                "one message for all neighbors");
  begin(collective_id::type::none, own, std::move(then));
}

void neighbor_group::begin(collective_id::type use,
                           const values_for_neighbor& own, continuation then) {
  auto tag = collective_id{use, collective_id::hash(then.handler)}.tag();
  if (node_.communication().mode == communication_mode::async)
    require_only_tag(tag, "async mode exchanges one quantity");
  else
    tag_ = tag;
  send(current_schedule_step(), own);
  collect(current_schedule_step(), std::move(then));
}

void neighbor_group::require_only_tag(int64_t tag, std::string_view reason) {
  if (std::exchange(only_tag_, tag).value_or(tag) != tag)
    throw error(
      fmt::format("{}, but two operations of the neighbors have values for it; "
                  "send them as fields of one operation",
                  reason));
}

/// Returns the last step of the current round of local steps, whose entry in
/// the exchange schedule applies to the whole round.
int64_t neighbor_group::current_schedule_step() const {
  return (node_.step() / options_.local_steps + 1) * options_.local_steps - 1;
}

// -- sending ------------------------------------------------------------------

void neighbor_group::send(int64_t schedule_step,
                          const values_for_neighbor& own) {
  if (owner_.is_finished())
    return;
  if (std::exchange(sent_step_, node_.step()) == node_.step())
    throw error(fmt::format("the neighbors have already exchanged '{}' in step "
                            "{}; count a step first, with a new batch or "
                            "finish_step, or use a second group",
                            options_.kind, sent_step_));
  if (options_.corrects_buffers && node_.averages_buffers())
    sent_buffers_ = node_.parameters().buffers().read();
  // A node that has joined in the middle of a round neither sends nor waits
  // until it has reached the others' step.
  if (owner_.is_catching_up())
    return;
  const auto& plan = node_.communication();
  if (plan.mode == communication_mode::async)
    return initiate(schedule_step, own);
  for (auto to : node_.out_neighbors())
    if (schedule_step < 0 || plan.schedule->due(schedule_step, node_.id(), to))
      owner_.post({to}, options_.kind, node_.step(), encode(to, own(to)),
                  /*best_effort=*/true, {.tag = tag_});
}

named_values neighbor_group::encode(node_id to, named_values values) {
  auto is_compressed = codec_ && codec_->applies_to(values);
  if (is_compressed)
    require_only_tag(tag_, "protocol.compressor tracks one quantity");
  if (is_compressed || (codec_ && (tag_ == 0 || values.empty())))
    values = codec_->encode(to, std::move(values));
  if (node_.averages_buffers() && !values.empty()
      && !values.contains(buffers_field))
    values.set({buffers_field, node_.parameters().buffers().read()});
  return values;
}

/// `async` mode: starts the exchanges in which the schedule makes this node the
/// initiator. The graph is undirected, so in-neighbors are also out-neighbors.
void neighbor_group::initiate(int64_t schedule_step,
                              const values_for_neighbor& own) {
  const auto& schedule = *node_.communication().schedule;
  for (size_t i = 0; i < edges_.size(); ++i) {
    auto to = node_.in_neighbors()[i].id;
    auto peer = owner_.peers().find(to);
    edges_[i].owes_answer = (peer == nullptr || !peer->is_closed)
                            && (schedule_step < 0
                                || schedule.initiates(schedule_step, node_.id(),
                                                      to, node_.nodes()));
    if (edges_[i].owes_answer)
      owner_.send(to, request_handler_, encode(to, own(to)));
  }
}

void neighbor_group::answer(const event& request) {
  // Answer at once, so that the initiator never waits for this node's step.
  // Keep the initiator's values for this node's next operation.
  owner_.post({request.from}, options_.kind, request.step,
              encode(request.from, options_.answer(request.from)),
              /*best_effort=*/true);
  edges_.at(index_of(request.from))
    .requests.push_back(
      {.number = request.step, .body = to_body(request.values)});
}

// -- receiving ----------------------------------------------------------------

bool neighbor_group::is_due(int64_t schedule_step, node_id from) const {
  return schedule_step < 0 ? !node_.shared_init()
                           : node_.communication().schedule->due(
                               schedule_step, from, node_.id());
}

void neighbor_group::collect(int64_t schedule_step, continuation then) {
  if (owner_.is_finished())
    return;
  if (operation_ != operation::none)
    throw error(fmt::format("cannot start an operation of the neighbors before "
                            "the pending one has continued with '{}'",
                            then_.handler));
  then_ = owner_.bind(std::move(then));
  operation_ = operation::exchange;
  schedule_step_ = schedule_step;
  auto mode = node_.communication().mode;
  // Choose whom to wait for. In overlap mode, no neighbor owes an answer.
  std::vector<node_id> awaited;
  awaited.reserve(edges_.size());
  for (size_t i = 0; i < edges_.size() && !owner_.is_catching_up(); ++i) {
    auto from = node_.in_neighbors()[i].id;
    if (mode == communication_mode::sync ? is_due(schedule_step, from)
                                         : edges_[i].owes_answer)
      awaited.push_back(from);
  }
  // In sync mode, messages from a neighbor that is ahead stay queued, so that
  // results do not depend on timing.
  owner_.collect(awaited, options_.kind, node_.step(), collected_handler_,
                 {.best_effort = true,
                  .takes_later_rounds = mode != communication_mode::sync});
}

void neighbor_group::complete(const event& collected) {
  auto mode = node_.communication().mode;
  event result{{}, collected.received, collected.missing};
  auto& received = result.received;
  // Check and decode the arrivals, and keep those that belong to this
  // operation.
  if (mode == communication_mode::async)
    add_requests(received);
  if (node_.averages_buffers())
    buffers_.fresh.assign(edges_.size(), false);
  for (auto& arrival : received)
    if (!admit(arrival))
      arrival.values = {};
  std::erase_if(received,
                [](const message& arrival) { return arrival.values.empty(); });
  select_by_tag(received);
  tag_ = 0;
  if (owner_.is_finished())
    return;
  // Exclude failed neighbors, so that updates stop using their last values.
  for (size_t i = 0; i < edges_.size(); ++i) {
    edges_[i].owes_answer = false;
    // In async mode, a node that only answers on an edge has no timeout there.
    if (mode != communication_mode::sync)
      detect_silence(i);
    if (auto peer = owner_.peers().find(node_.in_neighbors()[i].id))
      edges_[i].is_excluded = edges_[i].is_excluded || peer->is_lost;
  }
  // The model's buffers have traveled along, so the role need not handle them.
  if (options_.mixes_buffers && node_.averages_buffers())
    mix_buffers([&](const auto& own, const auto& theirs, const auto& next) {
      std::vector<double> weights;
      for (const auto& from : node_.in_neighbors())
        weights.push_back(from.weight);
      options_.aggregation.for_buffers().mix(
        own, select_fresh<at::Tensor>(theirs.last, theirs.fresh),
        select_fresh<double>(weights, theirs.fresh), next);
    });
  // Build the result for the kind of operation that the role has started.
  auto finished = std::exchange(operation_, operation::none);
  if (finished == operation::average)
    result.values.set({"mean", mean_of(std::exchange(own_, {})["weights"],
                                       std::exchange(received, {}))});
  if (finished == operation::all_gather) {
    // Keeps each neighbor's newest message.
    auto older = std::ranges::unique(received.rbegin(), received.rend(), {},
                                     &message::from);
    received.erase(received.begin(), older.begin().base());
    received.insert(
      std::ranges::upper_bound(received, node_.id(), {}, &message::from),
      {.from = node_.id(),
       .step = node_.step(),
       .version = static_cast<uint64_t>(node_.step()),
       .round = node_.step(),
       .values = std::exchange(own_, {})});
  }
  owner_.resume(std::exchange(then_, {}), std::move(result));
}

void neighbor_group::add_requests(std::vector<message>& arrivals) {
  for (size_t i = 0; i < edges_.size(); ++i)
    for (const auto& request : std::exchange(edges_[i].requests, {}))
      arrivals.push_back(to_arrival(node_.in_neighbors()[i].id, request,
                                    owner_.weights().device()));
  std::ranges::stable_sort(arrivals, {}, [](const message& arrival) {
    return std::pair{arrival.from, arrival.step};
  });
}

/// Postpones the messages of other operations, and adds those that were
/// postponed for this one. A different operation in the same step fails the
/// run.
void neighbor_group::select_by_tag(std::vector<message>& arrivals) {
  for (const auto& arrival : arrivals) {
    if (arrival.tag == tag_)
      continue;
    if (arrival.round == node_.step()) {
      auto own = collective_id::from_tag(tag_);
      auto theirs = collective_id::from_tag(arrival.tag);
      own.step = theirs.step = node_.step();
      return require_same_collective(owner_, own, arrival.from, theirs);
    }
    auto& postponed = edges_[index_of(arrival.from)].postponed;
    std::erase_if(postponed, [&](const auto& older) {
      return older.detail == arrival.tag;
    });
    postponed.push_back({.number = arrival.step,
                         .detail = arrival.tag,
                         .body = to_body(arrival.values)});
  }
  std::erase_if(arrivals,
                [this](const message& arrival) { return arrival.tag != tag_; });
  for (size_t i = 0; i < edges_.size(); ++i) {
    auto& postponed = edges_[i].postponed;
    auto due = std::ranges::find(postponed, tag_, &protocol_message::detail);
    if (due == postponed.end())
      continue;
    auto from = node_.in_neighbors()[i].id;
    arrivals.insert(
      std::ranges::lower_bound(arrivals, from, {}, &message::from),
      to_arrival(from, *due, owner_.weights().device()));
    postponed.erase(due);
  }
}

/// Returns whether to deliver a message.
bool neighbor_group::admit(message& received) {
  auto index = index_of(received.from);
  if (index == edges_.size())
    return false; // the current view has no such edge
  auto& from = edges_[index];
  from.silence.record_message();
  // Drop a message that a newer one has overtaken. With compression, it is a
  // delta that this node's copy of the sender's values still needs.
  if (received.step < from.newest && !options_.delivers_overtaken && !codec_)
    return false;
  from.newest = std::max(from.newest, received.step);
  if (node_.communication().mode == communication_mode::async
      && from.stall.record_message(received.step, node_.now())) {
    if (!std::exchange(from.is_excluded, true))
      node_.note(
        fmt::format("node {} excludes stalled node {} from its updates",
                    node_.id(), received.from));
    return false;
  }
  from.is_excluded = false;
  try {
    unpack(index, received);
  } catch (...) {
    rethrow_attributed(owner_.protocol_name(),
                       fmt::format("the '{}' message from node {}",
                                   options_.kind, received.from));
  }
  return true;
}

/// The inverse of `encode`, with checks.
void neighbor_group::unpack(size_t index, message& received) {
  auto& values = received.values;
  if (node_.averages_buffers() && !values.empty()) {
    require_like(values[buffers_field], buffers_.last[index], "its buffers");
    buffers_.last[index] = values[buffers_field];
    buffers_.fresh[index] = true;
    values.erase(buffers_field);
  }
  if (codec_ && (received.tag == 0 || replica_codec::is_encoded(values)))
    codec_->decode(received);
  if (options_.fields && !values.empty())
    check_fields(values, *options_.fields);
  if (operation_ == operation::average && received.tag == tag_
      && !values.empty())
    require_like(values["weights"], own_["weights"], "its vector");
}

/// Reports a neighbor that has never sent anything. A short run would otherwise
/// end before the timeout notices it.
void neighbor_group::warn_if_never_heard(size_t index) {
  if (!edges_[index].silence.never_heard())
    return;
  auto id = node_.in_neighbors()[index].id;
  if (owner_.peers().is_available(id))
    node_.degrade(
      fmt::format("node {} finishes without any message from node {}",
                  node_.id(), id),
      id);
}

void neighbor_group::detect_silence(size_t index) {
  auto id = node_.in_neighbors()[index].id;
  auto& from = edges_[index];
  auto peer = owner_.peers().find(id);
  if (peer != nullptr && (peer->is_gone || peer->is_closed))
    return;
  if (node_.is_last_step())
    warn_if_never_heard(index);
  // A neighbor that was heard in its last rounds has finished normally, even if
  // its very last messages were lost. Its final state stays in use.
  constexpr int64_t last_rounds = 8;
  const auto& plan = node_.communication();
  if (from.newest + last_rounds * plan.schedule->round() >= node_.steps_total()
      || !is_due(schedule_step_, id))
    return;
  auto verdict = from.silence.exchange_due(node_.now(), plan.timeout);
  if (verdict == silence_detector::verdict::alive)
    return;
  if (!std::exchange(from.is_excluded, true))
    node_.note(fmt::format("node {} excludes silent node {} from its updates",
                           node_.id(), id));
  if (verdict == silence_detector::verdict::failed
      && (peer == nullptr || node_.now() - peer->silent_from > plan.timeout))
    owner_.give_up(
      id, fmt::format("no message for more than {}", to_text(plan.timeout)));
}

void neighbor_group::add_overdue_nodes(std::vector<node_id>& nodes) const {
  for (size_t i = 0; i < edges_.size(); ++i)
    if (edges_[i].silence.is_overdue_next())
      nodes.push_back(node_.in_neighbors()[i].id);
}

// -- averaging ----------------------------------------------------------------

at::Tensor neighbor_group::mean_of(const at::Tensor& own,
                                   const std::vector<message>& received) const {
  std::vector<at::Tensor> newest(edges_.size());
  std::vector<bool> fresh(edges_.size());
  for (const auto& arrival : received) {
    auto index = index_of(arrival.from);
    newest[index] = arrival["weights"];
    require_like(newest[index], own, "a postponed vector");
    fresh[index] = true;
  }
  auto mean = at::empty_like(own);
  average_received(node_, schedule_step_, own, newest, fresh, mean,
                   options_.aggregation);
  return mean;
}

void neighbor_group::mix_buffers(const buffer_mixer& mix) {
  if (!node_.averages_buffers())
    return;
  auto& own = node_.parameters().buffers();
  if (needs_buffer_correction())
    own.adopt(corrected_buffers(mix));
  else
    own.renew([&](const at::Tensor& next) { mix(own.read(), buffers_, next); });
}

/// A gradient between `send` and `collect` changes the model's buffers, and
/// mixing scales that change by the node's own weight. This biases the buffers
/// if those weights differ between nodes, as they may after a membership
/// change.
bool neighbor_group::needs_buffer_correction() const {
  // A fork (a recorded run that continues with other settings) may have turned
  // the correction on since the last exchange.
  return options_.corrects_buffers && sent_buffers_.defined()
         && (!node_.communication().has_equal_self_weights
             || node_.view().value_or(0) > 0)
         && std::ranges::contains(buffers_.fresh, true);
}

/// Mixes the buffers as they were sent, which preserves the mean of the nodes,
/// and then adds this node's whole change. The result is clamped, so that a
/// variance cannot become negative.
at::Tensor neighbor_group::corrected_buffers(const buffer_mixer& mix) const {
  const auto& own = node_.parameters().buffers().read();
  auto low = own;
  auto high = own;
  for (const auto& theirs :
       select_fresh<at::Tensor>(buffers_.last, buffers_.fresh)) {
    low = low.minimum(theirs);
    high = high.maximum(theirs);
  }
  auto mixed = at::empty_like(own);
  mix(sent_buffers_, buffers_, mixed);
  mixed.add_(own.sub(sent_buffers_));
  // With fixed partners, clamp to the range of the inputs. fmax also replaces
  // the NaN change of an infinite element.
  if (!node_.communication().schedule->averages_in_groups())
    return mixed.fmax(low).fmin(high);
  // With changing partners, a correct result is often outside of that range, so
  // only keep an element at half its smallest input or more, unless that input
  // is negative.
  return mixed.fmax(low.mul(0.5).masked_fill(
    low.lt(0.0), -std::numeric_limits<double>::infinity()));
}

// -- members and state --------------------------------------------------------

size_t neighbor_group::index_of(node_id id) const {
  const auto& all = node_.in_neighbors();
  auto found = std::ranges::lower_bound(all, id, {}, &neighbor::id);
  return found != all.end() && found->id == id
           ? static_cast<size_t>(found - all.begin())
           : all.size();
}

void neighbor_group::start() {
  if (!node_.averages_buffers())
    return;
  const auto& own = node_.parameters().buffers().read();
  buffers_.last.assign(edges_.size(), own);
  if (options_.corrects_buffers)
    sent_buffers_ = own;
}

int64_t neighbor_group::steps_between_starts() const {
  return options_.starts_in_any_step ? 1 : options_.local_steps;
}

void neighbor_group::enter_view(const edge_changes& changes) {
  edge_changes::remap_or(edges_, changes.in, edge{});
  if (node_.averages_buffers())
    edge_changes::remap_or(buffers_.last, changes.in,
                           node_.parameters().buffers().read());
  if (codec_)
    codec_->enter_view(changes);
}

void neighbor_group::observe(const gradient_ready& batch) {
  if (codec_)
    codec_->observe(batch);
}

void neighbor_group::add_metrics(std::vector<metric_value>& metrics) {
  if (codec_)
    codec_->add_metrics(metrics);
}

void neighbor_group::end_run() {
  // A node that has taken its last step has already checked this in
  // `detect_silence`, before its neighbors could finish.
  if (node_.step() < node_.steps_total())
    for (size_t i = 0; i < edges_.size(); ++i)
      warn_if_never_heard(i);
}

void neighbor_group::visit_state(state_visitor& visitor) {
  for (size_t i = 0; i < edges_.size(); ++i) {
    auto& from = edges_[i];
    visitor.enter(fmt::format("from {}", node_.in_neighbors()[i].id));
    visit_value(visitor, "newest", from.newest);
    visit_value(visitor, "is_excluded", from.is_excluded);
    visit_nested(visitor, "silence", from.silence);
    node_.visit_serialized(visitor, "postponed", from.postponed);
    if (node_.communication().mode == communication_mode::async) {
      visit_value(visitor, "owes_answer", from.owes_answer);
      node_.visit_serialized(visitor, "requests", from.requests);
      visit_nested(visitor, "stall", from.stall);
    }
    visitor.leave();
  }
  if (node_.averages_buffers()) {
    visit_value(visitor, "buffers", buffers_.last);
    visit_value(visitor, "fresh_buffers", buffers_.fresh);
    visit_value(visitor, "sent_buffers", sent_buffers_);
  }
  if (codec_)
    visit_nested(visitor, "compression", *codec_);
  visit_value(visitor, "sent_step", sent_step_);
  visit_value(visitor, "operation", operation_);
  visit_value(visitor, "tag", tag_);
  visit_value(visitor, "only_tag", only_tag_);
  visit_value(visitor, "schedule_step", schedule_step_);
  visit_nested(visitor, "own", own_);
  visit_nested(visitor, "then", then_);
}

} // namespace caps
