#include "actors/membership/membership.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <utility>

namespace caps {

// -- time ---------------------------------------------------------------------

membership_state::duration membership_state::now() const {
  return self->clock().now().time_since_epoch() - started;
}

const caf::actor& membership_state::handle_of(node_id id) const {
  return config.nodes[static_cast<size_t>(id)].handle;
}

void membership_state::later(duration delay, std::function<void()> f) {
  timers.emplace(now() + delay, std::move(f));
  arm();
}

void membership_state::arm() {
  auto next = faults ? faults->next() : std::nullopt;
  if (!timers.empty() && (!next || timers.begin()->first < *next))
    next = timers.begin()->first;
  if (!next || (armed && *armed <= *next))
    return;
  armed = next;
  self->delayed_send(self, std::max(duration{0}, *next - now()),
                     caf::tick_atom::value);
}

void membership_state::tick() {
  armed.reset();
  while (!over) {
    auto at = faults->next();
    if (!timers.empty() && timers.begin()->first <= now()
        && (!at || timers.begin()->first <= *at)) {
      auto f = std::move(timers.begin()->second);
      timers.erase(timers.begin());
      f();
    } else if (at && *at <= now()) {
      inject_fault(faults->take());
    } else {
      break;
    }
  }
  if (!over)
    arm();
}

void membership_state::begin(membership_config wanted) {
  config = std::move(wanted);
  const auto& rules = *config.rules;
  nodes.assign(config.nodes.size(), member_status::member);
  for (auto id : rules.absent)
    nodes[static_cast<size_t>(id)] = member_status::away;
  edges = edges_among(rules.graph, live_nodes(),
                      [](node_id, node_id) { return false; });
  senders.resize(nodes.size());
  record_senders();
  if (config.past)
    follow(*config.past);
}

void membership_state::start(caf::actor head, duration elapsed) {
  coordinator = std::move(head);
  started = self->clock().now().time_since_epoch() - elapsed;
  faults.emplace(config.rules->faults, config.seed);
  arm();
}

// -- failover -----------------------------------------------------------------

void membership_state::follow(const membership_history& x) {
  listening = true;
  edges_before = edges;
  for (const auto& view : x.views) {
    number = view.number;
    from_step = view.from_step;
    for (auto id : view.begun)
      began[id] = number;
    donors = view.donors;
    edges_before = std::exchange(
      edges, edges_among(config.rules->graph,
                         {view.live_nodes.begin(), view.live_nodes.end()},
                         [](node_id, node_id) { return false; }));
  }
  for (size_t i = 0; i < nodes.size(); ++i) {
    auto id = static_cast<node_id>(i);
    if (x.ended.contains(id)) {
      nodes[i] = member_status::finished;
    } else if (!x.views.empty()
               && std::ranges::count(x.views.back().live_nodes, id) == 0) {
      nodes[i] = member_status::away;
      unreachable[id] = {"", true};
    } else if (donors.contains(id)) {
      nodes[i] = member_status::beginning;
    }
  }
}

void membership_state::take_over() {
  if (!std::exchange(listening, false))
    return;
  if (const auto& views = config.past->views; !views.empty())
    for (const auto& members = views.back().live_nodes; auto id : members)
      caf::anon_send(
        handle_of(id),
        view_of(id, members, edges_before[static_cast<size_t>(id)]));
  change("the head process failed and another process took over");
}

// -- the actor ----------------------------------------------------------------

membership_actor::behavior_type
membership(membership_actor::stateful_pointer<membership_state> self,
           membership_config config) {
  self->state.begin(std::move(config));
  return {
    [self](const start_training& x) {
      self->state.start(caf::actor_cast<caf::actor>(self->current_sender()),
                        std::chrono::nanoseconds{x.elapsed});
    },
    [self](const node_finished& x) {
      auto& it = self->state.nodes[static_cast<size_t>(x.stamp.source)];
      self->state.ending.erase(x.stamp.source);
      if (it != member_status::gone)
        it = member_status::finished;
      if (self->state.config.servers.contains(x.stamp.source))
        self->state.stop_partitioned_workers(x.stamp.source);
      self->state.abandon_offline_nodes();
    },
    [self](const view_bound& x) { self->state.take(x); },
    [self](const node_begun& x) {
      auto& st = self->state;
      auto& it = st.nodes[static_cast<size_t>(x.stamp.source)];
      if (it != member_status::beginning || st.began[x.stamp.source] != x.view)
        return;
      it = member_status::member;
      st.donors.erase(x.stamp.source);
    },
    [self](const node_returns& x) {
      self->state.handle_rejoin_request(x.stamp.source);
    },
    [self](const process_gone& x) { self->state.lose(x); },
    [self](const process_returned& x) { self->state.readmit(x); },
    [self](const process_leaves& x) { self->state.drain(x); },
    [self](const progress& x) {
      auto& step = self->state.steps[x.stamp.source];
      step = std::max(step, x.stamp.step);
    },
    [self](head_changed) { self->state.take_over(); },
    [self](stop_training) { self->state.stop(); },
    [self](caf::tick_atom) { self->state.tick(); },
  };
}

} // namespace caps
