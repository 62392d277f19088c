#include "runtime/cluster/failover/chronicle.hpp"

#include "runtime/cluster/failover/chronicle_text.hpp"

#include <algorithm>
#include <concepts>
#include <utility>

namespace caps {

namespace {

run_event to_run_event(const chronicle::start&) {
  return run_started{};
}

run_event to_run_event(run_event x) {
  return x;
}

/// What is known of the way from a node to another one.
edge_record& record_of(traffic_counters& account, node_id peer) {
  auto i = std::ranges::find(account.edges, peer, &edge_record::peer);
  if (i != account.edges.end())
    return *i;
  auto next
    = std::ranges::upper_bound(account.edges, peer, {}, &edge_record::peer);
  return *account.edges.insert(next, edge_record{peer, 0, 0, 0});
}

/// Finds out where the run is.
struct rememberer {
  run_past& past;

  void operator()(const chronicle::start& x) const { past.started = x.at; }
  void operator()(const metrics_row& x) const {
    auto& sent = past.sent[x.node];
    sent.bytes = x.bytes_sent;
    sent.messages = x.messages_sent;
  }
  void operator()(const edge_row& x) const {
    auto& there = record_of(past.sent[x.from], x.to);
    there.bytes_sent = x.bytes_sent;
    there.messages_sent = x.messages_sent;
    // What was late on an edge, its receiver knows.
    record_of(past.sent[x.to], x.from).missed = x.missed;
  }
  void operator()(const round_row& x) const {
    past.round = std::max(past.round, x.step);
  }
  void operator()(const view_row& x) const { past.members.views.push_back(x); }
  void operator()(const reports_complete& x) const {
    past.position = std::max(past.position, x.position);
  }
  void operator()(const traffic_reset& x) const {
    past.forgotten[x.node] = x.before;
  }
  void operator()(const node_done& x) const {
    past.members.ended.insert(x.node);
  }
  template <class T>
  void operator()(const T&) const {}
};

} // namespace

// -- between processes --------------------------------------------------------

size_t chronicle::size() const {
  std::lock_guard lock{mutex_};
  return all_.size();
}

std::pair<nlohmann::json, size_t> chronicle::letter(size_t first) const {
  std::lock_guard lock{mutex_};
  auto told = nlohmann::json::array();
  for (auto i = first; i < all_.size(); ++i)
    told.push_back(to_json(all_[i]));
  return {{{"told", std::move(told)}}, all_.size()};
}

void chronicle::add(const nlohmann::json& letter) {
  std::lock_guard lock{mutex_};
  for (const auto& x : letter.at("told")) {
    all_.push_back(chronicle_entry_from(x));
    remember(all_.back());
  }
}

void chronicle::resume(run_observer& next) {
  next_ = &next;
  for (const auto& x : all_)
    std::visit([&](const auto& y) { next.notify(to_run_event(y)); }, x);
  next.notify(head_takeover{now()});
}

run_past chronicle::past() const {
  std::lock_guard lock{mutex_};
  run_past result;
  for (const auto& x : all_)
    std::visit(rememberer{result}, x);
  return result;
}

std::chrono::nanoseconds chronicle::now() const {
  std::lock_guard lock{mutex_};
  return std::chrono::steady_clock::now().time_since_epoch() - started_;
}

commit_ack chronicle::heard() const {
  std::lock_guard lock{mutex_};
  return heard_;
}

void chronicle::alert(std::function<void()> f) {
  std::lock_guard lock{mutex_};
  alert_ = std::move(f);
}

// -- what is new --------------------------------------------------------------

void chronicle::remember(const entry& x) {
  if (auto row = std::get_if<metrics_row>(&x))
    rows_.emplace(row->node, row->position);
  else if (auto edge = std::get_if<edge_row>(&x))
    edges_.emplace(edge->position, edge->from, edge->to);
  else if (auto round = std::get_if<round_row>(&x))
    round_ = std::max(round_, round->step);
  else if (auto line = std::get_if<node_event>(&x))
    said_[line->stamp.source] = line->stamp.sequence;
  else if (auto loss = std::get_if<node_loss>(&x))
    remember(loss->report);
  else if (auto measured = std::get_if<node_metrics>(&x))
    measured_[measured->stamp.source] = measured->stamp.sequence;
  else if (auto end = std::get_if<node_done>(&x))
    finished_.insert(end->node);
  else if (auto heard = std::get_if<reports_complete>(&x))
    heard_.position = heard->position;
  else if (auto begin = std::get_if<start>(&x))
    started_ = begin->at;
}

bool chronicle::is_old(const metrics_row& x) const {
  return rows_.contains({x.node, x.position});
}

bool chronicle::is_old(const edge_row& x) const {
  return edges_.contains({x.position, x.from, x.to});
}

bool chronicle::is_old(const round_row& x) const {
  return x.step <= round_;
}

bool chronicle::is_old(const node_event& x) const {
  // The coordinator's own words have no number.
  auto last = said_.find(x.stamp.source);
  return x.stamp.sequence > 0 && last != said_.end()
         && x.stamp.sequence <= last->second;
}

bool chronicle::is_old(const node_metrics& x) const {
  auto last = measured_.find(x.stamp.source);
  return last != measured_.end() && x.stamp.sequence <= last->second;
}

bool chronicle::is_old(const node_done& x) const {
  return finished_.contains(x.node);
}

template <class T>
bool chronicle::keep(const T& x) {
  if (is_old(x))
    return false;
  if constexpr (std::convertible_to<T, entry>)
    all_.emplace_back(x);
  return true;
}

bool chronicle::keep(const run_started&) {
  started_ = std::chrono::steady_clock::now().time_since_epoch();
  return keep(start{started_});
}

bool chronicle::keep(const reports_complete& x) {
  heard_.round = std::max(heard_.round, x.round);
  // Completed rounds need no entry: their rows imply them.
  if (x.position > heard_.position) {
    heard_.position = x.position;
    all_.emplace_back(reports_complete{heard_.position, heard_.round});
  }
  return true;
}

void chronicle::notify(const run_event& event) {
  std::function<void()> replicate_now;
  {
    std::lock_guard lock{mutex_};
    if (!std::visit([this](const auto& x) { return this->keep(x); }, event))
      return;
    if (std::holds_alternative<view_row>(event))
      replicate_now = alert_;
  }
  if (replicate_now)
    replicate_now();
  next_->notify(event);
}

} // namespace caps
