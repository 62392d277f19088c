// How a node takes part in the views of its run, goes away and comes back.

#include "actors/node/node.hpp"

#include "actors/node/node_events.hpp"
#include "models/errors.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

bool takes_part(const node_view& x, node_id id) {
  return std::ranges::binary_search(x.living, id);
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
    [this](const view_proposal& x) { hear_proposal(x); },
    [this](const node_view& x) { hear_view(x); },
    [this](const crash_now& x) { crash(x); },
    [this](pause_node) {
      paused_ = phase_ == phase::training || phase_ == phase::away;
    },
    [this](resume_node) { end_pause(); },
    [this](give_up) {
      if (phase_ == phase::away)
        crash_for_good(fmt::format("node {} does not come back: the others "
                                   "have finished",
                                   id()));
      else if (phase_ == phase::training && !servers().empty())
        handle({.kind = event_kind::stop}, {}, [&] {
          degrade(fmt::format("node {} ends after {} steps: its server has "
                              "finished, and could not tell it",
                              id(), step()));
          conclude();
        });
    },
    [this](const part_links& x) { outbox_.part(x.peers, 1); },
    [this](const join_links& x) { outbox_.part(x.peers, -1); },
  };
}

// -- views --------------------------------------------------------------------

void node::hear_proposal(const view_proposal& x) {
  view_bound answer;
  answer.number = x.number;
  answer.finished = phase_ == phase::finished;
  if (!answer.finished)
    handle(origin_of(event_kind::proposal, x.number), caf::make_message(x),
           [&] {
             views_.lose(x.number, x.gone);
             if (phase_ == phase::away) // it begins in the view before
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

void node::hear_view(const node_view& x) {
  if (phase_ == phase::away && x.ends)
    crash_for_good(fmt::format("node {} leaves before it has begun", id()));
  if (phase_ == phase::finished || views_.knows(x.number))
    return;
  handle(origin_of(event_kind::view, x.number), caf::make_message(x), [&] {
    auto in = takes_part(x, id());
    if (phase_ == phase::away) {
      if (!in) {
        // It was to begin, and others have waited for that too long.
        if (views_.beginning() != nullptr)
          ask_to_return();
        return;
      }
      if (x.begins) // it needs none of those before
        views_.clear();
      views_.add(x);
      if (x.begins)
        stalls_.awaits_state(now());
      if (x.begins && x.donor == no_node)
        begin({}, {});
      else if (x.begins && x.donor == id())
        guarded([&] { begin_with_own_state(); });
      return;
    }
    if (!in && !x.ends) {
      // The others went on without it.
      go_away(fmt::format("node {} was left out of view {} and asks to "
                          "come back",
                          id(), x.number));
      ask_to_return();
      return;
    }
    views_.add(x);
    enter_views();
    compute_if_held();
  });
}

void node::ask_to_return() {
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
  auto changes = take_up(x);
  guarded([&] {
    if (!protocol_.neighbours_changed(changes))
      throw input_error("this protocol cannot go on with other neighbours "
                        "(protocol::neighbours_changed)");
    stop_waiting();
    for (auto to : x.receivers)
      send_state(to, x.number);
  });
  // A state that was taken for lost has come after all.
  if (x.begins)
    caf::anon_send(membership_, node_begun{next_stamp(), x.number});
}

edge_changes node::take_up(const node_view& x) {
  entered_ = true;
  for (const auto* named : {&x.out, &x.receivers})
    outbox_.extend(*named, way_, own_.links, own_.new_link);
  sequence_ = std::max(sequence_, static_cast<uint64_t>(x.number)
                                    * view_keeper::numbers_per_view);
  if (auto samples = gradients_.inherit(x.number, x.living))
    report_event(
      event_severity::info,
      fmt::format("node {} trains on {} samples of others from its next "
                  "pass on",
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
    begin_with(x);
    return;
  }
  switch (views_.judge(x.origin.stamp, own_, phase_ == phase::away)) {
    case view_keeper::verdict::take:
      handle(x);
      return;
    case view_keeper::verdict::keep:
      kept_.push_back(x);
      return;
    case view_keeper::verdict::drop:
      return;
  }
}

void node::take_kept() {
  entered_ = false;
  for (const auto& x : std::exchange(kept_, {}))
    if (phase_ != phase::finished)
      receive_in_view(x);
}

// -- going and coming back ----------------------------------------------------

void node::go_away(const std::string& text) {
  phase_ = phase::away;
  compute_held_ = false;
  gradients_.abandon();
  views_.clear();
  kept_.clear();
  if (!text.empty())
    degrade(text);
  caf::anon_send(evaluator_, node_away{next_stamp()});
}

void node::crash(const crash_now& x) {
  paused_ = false;
  auto held = std::exchange(held_, {});
  views_.clear();
  kept_.clear();
  forgot_ = x.returns;
  if (!x.returns)
    crash_for_good();
  else if (phase_ == phase::training)
    handle({.kind = event_kind::down}, {}, [&] { go_away(crash_text()); });
  // The end of a computation is no message that could be lost.
  for (auto& y : held)
    if (y.match_elements<computed>())
      take_held(y);
}

void node::end_pause() {
  if (!std::exchange(paused_, false))
    return;
  for (auto& x : std::exchange(held_, {}))
    take_held(x);
}

void node::take_held(caf::message& content) {
  if (content.match_elements<computed>())
    take_gradient();
  else if (!own_messages_(content) && phase_ != phase::finished)
    receive(content);
}

} // namespace caps
