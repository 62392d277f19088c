#include "runtime/run/real_states.hpp"

#include "models/checkpoint/state_archive.hpp"
#include "models/errors.hpp"
#include "models/state_values.hpp"
#include "runtime/run/run.hpp"
#include "runtime/run/run_archive.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <type_traits>
#include <utility>

namespace caps {

namespace {

/// Whether nobody but the caller's list of letters has it any more: its link
/// has lost it, or its receiver has ended.
bool is_lost(const sent_thing& x) {
  return x.letter.content.empty() || x.letter.content.cvals()->unique();
}

bool duplicates(const run_plan& plan) {
  return std::ranges::any_of(plan.nodes, [](const node_config& x) {
    return std::ranges::any_of(
      x.links, [](const auto& link) { return link.second.duplicate > 0; });
  });
}

void append(tensor_file& to, tensor_file x) {
  std::ranges::move(x.tensors, std::back_inserter(to.tensors));
  for (auto& [key, value] : x.metadata) {
    auto& all = to.metadata[key];
    all += (all.empty() ? "" : "\n") + value;
  }
}

} // namespace

process_share whole_run(const run_plan& plan, run_observer& observer) {
  process_share result{{}, &observer};
  for (const auto& x : plan.nodes)
    result.nodes.push_back(x.id);
  return result;
}

real_states::real_states(event_sink& next, const run_plan& plan,
                         caf::actor_system& system, const process_share& share)
  : next_(next), plan_(plan), system_(system), here_(plan.nodes.size()),
    nodes_here_(share.nodes.size()),
    // A letter that comes twice would be on its way once.
    works_(plan.membership == nullptr && !duplicates(plan)) {
  for (auto id : share.nodes)
    here_[static_cast<size_t>(id)] = true;
  for (const auto& x : plan.nodes)
    for (auto to : x.out_neighbours)
      if (lives_here(to) && !lives_here(x.id))
        edges_from_outside_.emplace_back(x.id, to);
  if (share.observer == nullptr)
    return;
  for (auto log : {&told_, &measured_}) {
    log->emplace(*share.observer);
    if (!works_)
      (*log)->stop();
  }
}

void real_states::attend(coordinator_config& x) {
  x.observer = &*told_;
  x.keep = [this](coordinator_state& state) {
    // States have the times of the virtual clock.
    auto started = std::exchange(state.started, virtual_start);
    keep_head("coordinator", state, *told_);
    state.started = started;
  };
}

void real_states::attend(evaluator_config& x) {
  x.observer = &*measured_;
  x.keep = [this](evaluator_state& state) {
    keep_head("evaluator", state, *measured_);
  };
}

event_ticket real_states::begin(const event_begin& x) {
  event_ticket result;
  {
    std::lock_guard lock{mutex_};
    result = next_.begin(x);
    if (!works_)
      return result;
    auto before = result.sequence - 1;
    if (x.origin.states > states_)
      open(x.origin.states, before);
    else if (!state_ && !handing_over_ && next_.wants_run_state())
      open(states_ + 1, before);
    position_ = result.sequence;
    time_ = result.time;
    result.states = states_;
    under_way_.erase(sent_key_of(x.node, x.origin));
    if (!state_ || x.origin.stamp.source == no_node
        || lives_here(x.origin.stamp.source))
      return result;
    hear_from_outside(x);
    if (!is_whole())
      return result;
  }
  finish();
  return result;
}

void real_states::hear_from_outside(const event_begin& x) {
  auto from = x.origin.stamp.source;
  if (x.origin.states >= state_->number)
    state_->edges.erase({from, x.node});
  else
    state_->under_way[sent_key_of(x.node, x.origin)]
      = {{x.content, x.origin}, {}};
}

void real_states::open(int64_t number, int64_t position) {
  forget_lost_letters();
  states_ = number;
  // Of one that was given up, what was measured is not said again.
  auto observed
    = state_ ? std::move(state_->observed) : decltype(open_state::observed){};
  auto& x = state_.emplace(open_state{});
  x.observed = std::move(observed);
  x.number = number;
  x.position = position;
  x.time = time_;
  x.under_way = under_way_;
  x.edges = {edges_from_outside_.begin(), edges_from_outside_.end()};
  x.nodes.resize(plan_.nodes.size());
  x.nodes_missing = nodes_here_;
}

void real_states::forget_lost_letters() {
  std::erase_if(under_way_,
                [](const auto& entry) { return is_lost(entry.second); });
  under_way_max_ = std::max<size_t>(1024, 2 * under_way_.size());
}

bool real_states::take(node_id to, const observed_message& x,
                       std::chrono::nanoseconds delay) {
  if (next_.take(to, x, delay))
    return true;
  std::lock_guard lock{mutex_};
  if (!works_ || !lives_here(to))
    return false;
  auto key = sent_key_of(to, x.origin);
  // Events that had begun by then may still be sending.
  if (state_ && x.origin.cause <= state_->position)
    state_->under_way[key] = {x, delay};
  under_way_[key] = {x, delay};
  if (under_way_.size() > under_way_max_)
    forget_lost_letters();
  return false;
}

void real_states::keep_node(node_id node, std::string state, bool computes) {
  if (state.empty()) {
    give_up();
    return;
  }
  {
    std::lock_guard lock{mutex_};
    if (!state_)
      return;
    auto& own = state_->nodes[static_cast<size_t>(node)];
    if (own.empty())
      --state_->nodes_missing;
    own = std::move(state);
    if (computes)
      state_->computing.push_back(node);
  }
  finish();
}

bool real_states::end_node(node_id node) {
  {
    std::lock_guard lock{mutex_};
    close_edges([&](const auto& edge) { return edge.second == node; });
  }
  finish();
  return works_ && nodes_here_ < plan_.nodes.size();
}

template <class Predicate>
void real_states::close_edges(Predicate which) {
  std::erase_if(edges_from_outside_, which);
  if (state_)
    std::erase_if(state_->edges, which);
}

void real_states::end_edge(node_id from, node_id to) {
  {
    std::lock_guard lock{mutex_};
    close_edges([&](const auto& edge) { return edge == std::pair{from, to}; });
  }
  finish();
}

void real_states::keep_ended(node_id node, int64_t number, std::string state) {
  if (state.empty()) {
    give_up();
    return;
  }
  {
    std::lock_guard lock{mutex_};
    if (works_ && number > states_)
      open(number, position_);
    if (!state_ || !state_->nodes[static_cast<size_t>(node)].empty())
      return;
    state_->nodes[static_cast<size_t>(node)] = std::move(state);
    state_->ended.insert(node);
    --state_->nodes_missing;
  }
  finish();
}

template <class Head>
void real_states::keep_head(const char* name, Head& x, observation_log& told) {
  if (!works_) {
    told.stop();
    return;
  }
  try {
    state_writer own;
    own.enter(name);
    if constexpr (std::is_same_v<Head, evaluator_state>)
      x.visit_state(own, system_);
    else
      x.visit_state(own);
    own.leave();
    state_writer log;
    told.visit_state(log, system_);
    auto observed = to_safetensors(log.contents());
    std::lock_guard lock{mutex_};
    auto number = x.gate.number();
    // Without nodes here, this is how one hears of a state.
    if (nodes_here_ == 0 && number > states_)
      open(number, 0);
    if (!state_ || state_->number != number)
      return;
    state_->heads.push_back(own.contents());
    state_->observed.push_back(std::move(observed));
  } catch (const std::exception&) {
    give_up();
    return;
  }
  told.clear();
  finish();
}

bool real_states::is_whole() const {
  return state_ && state_->nodes_missing == 0 && state_->edges.empty()
         && state_->heads.size() == (told_ ? 2 : 0);
}

void real_states::finish() {
  std::optional<open_state> whole;
  {
    std::lock_guard lock{mutex_};
    if (!is_whole())
      return;
    whole = std::exchange(state_, std::nullopt);
    handing_over_ = true;
  }
  try {
    next_.keep(put_together(std::move(*whole)));
  } catch (const std::exception&) {
    give_up(); // a protocol sends itself what was never registered
  }
  std::lock_guard lock{mutex_};
  handing_over_ = false;
}

run_state real_states::put_together(open_state x) {
  auto on_clock = [](int64_t time) {
    return virtual_start + std::chrono::nanoseconds{time};
  };
  auto now = on_clock(x.time);
  std::vector<due_delivery> due;
  for (auto& [key, thing] : x.under_way) {
    auto time = std::get<sent_kind>(key) == sent_kind::timer
                  ? on_clock(thing.letter.origin.sent) + thing.delay
                  : now;
    due.push_back({std::max(time, now),
                   std::get<0>(key),
                   due_delivery::kind::letter,
                   std::move(thing.letter),
                   {}});
  }
  for (auto id : x.computing)
    due.push_back({now, id, due_delivery::kind::computation, {}, {}});
  for (const auto& own : plan_.nodes)
    if (own.crash_at && lives_here(own.id) && !x.ended.contains(own.id))
      due.push_back({std::max(virtual_start + *own.crash_at, now),
                     own.id,
                     due_delivery::kind::crash,
                     {},
                     *own.crash_at});
  state_writer run;
  visit_value(run, "now", now);
  visit_due(run, system_, due);
  // Links draw anew.
  run.enter("links");
  for (const auto& own : plan_.nodes) {
    if (!lives_here(own.id))
      continue;
    run.enter(fmt::format("of {}", own.id));
    for (auto to : own.out_neighbours) {
      run.enter(fmt::format("to {}", to));
      bool injected = false;
      visit_value(run, "injected", injected);
      run.leave();
    }
    run.leave();
  }
  run.leave();
  auto contents = run.contents();
  for (auto& head : x.heads)
    append(contents, std::move(head));
  run_state result;
  result.position = x.position;
  // All of a run is in one place, or each process has its part.
  if (!told_ || nodes_here_ == 0)
    result.number = x.number;
  result.run = to_safetensors(contents);
  result.nodes = std::move(x.nodes);
  result.observed = std::move(x.observed);
  return result;
}

void real_states::give_up() {
  works_ = false;
  std::lock_guard lock{mutex_};
  state_.reset();
  under_way_.clear();
}

} // namespace caps
