// The node's side of membership: view changes, going offline and rejoining.

#include "actors/node/node.hpp"

#include "actors/node/node_events.hpp"
#include "models/base/errors.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

bool is_view_member(const node_view& x, node_id id) {
  return std::ranges::binary_search(x.live_nodes, id);
}

event_origin origin_of(std::string_view kind, int64_t number) {
  event_origin result;
  result.kind = kind;
  result.stamp.source = no_node;
  result.stamp.sequence = static_cast<uint64_t>(number);
  return result;
}

} // namespace

caf::message_handler node::membership_messages() {
  return {
    [this](const view_proposal& x) { handle_proposal(x); },
    [this](const node_view& x) { handle_view(x); },
    [this](const crash_now& x) { crash(x); },
    [this](pause_node) {
      paused_ = phase_ == phase::training || phase_ == phase::away;
    },
    [this](resume_node) { end_pause(); },
    [this](give_up) {
      if (phase_ == phase::away)
        crash_permanently(fmt::format(
          "node {} cannot rejoin: the other nodes have finished", id()));
      else if (phase_ == phase::training && !servers().empty())
        handle({.kind = event_kind::stop}, {}, [&] {
          degrade(fmt::format("node {} stops after {} steps: its server "
                              "finished while unreachable",
                              id(), step()));
          conclude();
        });
    },
    [this](const part_links& x) { outbox_.part(x.peers, 1); },
    [this](const join_links& x) { outbox_.part(x.peers, -1); },
  };
}

// -- views --------------------------------------------------------------------

void node::handle_proposal(const view_proposal& x) {
  view_bound answer;
  answer.number = x.number;
  answer.finished = phase_ == phase::finished;
  if (!answer.finished)
    handle(origin_of(event_kind::proposal, x.number), caf::make_message(x),
           [&] {
             views_.lose(x.number, x.gone);
             if (phase_ == phase::away) // still joining the previous view
               return;
             if (!views_.ends() && !views_.knows(x.number))
               answer.step = views_.promise(x.number, step() + 1);
             guarded([&] { stop_waiting(); });
           });
  answer.stamp = next_stamp();
  caf::anon_send(membership_, answer);
}

void node::stop_waiting() {
  for (auto id : views_.lost())
    protocol_.stop_waiting_for(id);
}

void node::handle_view(const node_view& x) {
  if (phase_ == phase::away && x.ends)
    crash_permanently(
      fmt::format("node {} leaves before it has finished joining", id()));
  if (phase_ == phase::finished || views_.knows(x.number))
    return;
  handle(origin_of(event_kind::view, x.number), caf::make_message(x), [&] {
    auto in = is_view_member(x, id());
    if (phase_ == phase::away) {
      if (!in) {
        // The node was joining, but the others timed out waiting for it.
        if (views_.beginning() != nullptr)
          request_rejoin();
        return;
      }
      if (x.begins) // earlier views are obsolete
        views_.clear();
      views_.add(x);
      if (x.begins)
        stalls_.awaits_state(now());
      if (x.begins && x.donor == no_node)
        begin({}, {});
      else if (x.begins && x.donor == id())
        guarded([&] { join_with_own_state(); });
      return;
    }
    if (!in && !x.ends) {
      // The node was evicted.
      go_offline(fmt::format(
        "node {} was evicted from view {} and asks to rejoin", id(), x.number));
      request_rejoin();
      return;
    }
    views_.add(x);
    enter_views();
    compute_if_held();
  });
}

void node::request_rejoin() {
  views_.clear();
  caf::anon_send(membership_, node_returns{next_stamp()});
}

void node::enter_views() {
  if (!environment_->has_views)
    return;
  while (phase_ == phase::training)
    if (auto next = views_.take_next(step()))
      enter(*next);
    else
      return;
}

void node::enter(const node_view& x) {
  if (x.ends) {
    caf::anon_send(evaluator_, node_away{next_stamp()});
    end_training();
    return;
  }
  auto changes = install_view(x);
  guarded([&] {
    if (!protocol_.neighbors_changed(changes))
      throw input_error("this protocol does not support membership changes; "
                        "implement protocol::neighbors_changed");
    stop_waiting();
    for (auto to : x.receivers)
      send_state(to, x.number);
  });
  // A state transfer that was presumed lost has arrived after all.
  if (x.begins)
    caf::anon_send(membership_, node_begun{next_stamp(), x.number});
}

edge_changes node::install_view(const node_view& x) {
  entered_ = true;
  for (const auto* named : {&x.out, &x.receivers})
    outbox_.extend(*named, resolve_peer_, own_.links, own_.new_link);
  sequence_ = std::max(sequence_, static_cast<uint64_t>(x.number)
                                    * view_tracker::sequences_per_view);
  if (auto samples = gradients_.inherit(x.number, x.live_nodes))
    report_event(event_severity::info,
                 fmt::format("node {} trains on {} samples of absent nodes, "
                             "starting with its next pass",
                             id(), *samples));
  return views_.enter(x, own_);
}

void node::receive_in_view(const observed_message& x) {
  if (x.origin.stamp.source == id()) { // a timer
    if (phase_ == phase::training)
      handle(x);
    return;
  }
  if (x.content.match_elements<state_transfer>()) {
    join_with(x);
    return;
  }
  switch (views_.classify(x.origin.stamp, own_, phase_ == phase::away)) {
    case view_tracker::verdict::take:
      handle(x);
      return;
    case view_tracker::verdict::keep:
      deferred_.push_back(x);
      return;
    case view_tracker::verdict::drop:
      return;
  }
}

void node::process_deferred() {
  entered_ = false;
  for (const auto& x : std::exchange(deferred_, {}))
    if (phase_ != phase::finished)
      receive_in_view(x);
}

// -- going offline and rejoining ----------------------------------------------

void node::go_offline(const std::string& text) {
  phase_ = phase::away;
  compute_held_ = false;
  gradients_.abandon();
  views_.clear();
  deferred_.clear();
  if (!text.empty())
    degrade(text);
  caf::anon_send(evaluator_, node_away{next_stamp()});
}

void node::crash(const crash_now& x) {
  paused_ = false;
  auto held = std::exchange(held_, {});
  views_.clear();
  deferred_.clear();
  lost_state_ = x.returns;
  if (!x.returns)
    crash_permanently();
  else if (phase_ == phase::training)
    handle({.kind = event_kind::down}, {}, [&] { go_offline(crash_text()); });
  // A crash drops messages, but computation completions must still be handled.
  for (auto& y : held)
    if (y.match_elements<computed>())
      process_held(y);
}

void node::end_pause() {
  if (!std::exchange(paused_, false))
    return;
  for (auto& x : std::exchange(held_, {}))
    process_held(x);
}

void node::process_held(caf::message& content) {
  if (content.match_elements<computed>())
    handle_computed();
  else if (!own_messages_(content) && phase_ != phase::finished)
    receive(content);
}

} // namespace caps
