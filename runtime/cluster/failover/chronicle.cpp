#include "runtime/cluster/failover/chronicle.hpp"

#include "runtime/cluster/failover/chronicle_text.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

/// Tells something again to one who looks on.
struct teller {
  run_observer& to;

  void operator()(const chronicle::start&) const { to.on_start(); }
  void operator()(const metrics_row& x) const { to.on_row(x); }
  void operator()(const edge_row& x) const { to.on_edge(x); }
  void operator()(const round_row& x) const { to.on_round(x); }
  void operator()(const view_row& x) const { to.on_view(x); }
  void operator()(const head_heard& x) const { to.on_closed(x.epoch, x.round); }
  void operator()(const chronicle::forgetting& x) const {
    to.on_forgotten(x.node, x.before);
  }
  void operator()(const chronicle::saying& x) const {
    if (x.lost)
      to.on_lost(x.what);
    else
      to.on_event(x.what);
  }
  void operator()(const node_metrics& x) const { to.on_metrics(x); }
  void operator()(const chronicle::finish& x) const { to.on_finished(x.node); }
};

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
  void operator()(const head_heard& x) const {
    past.epoch = std::max(past.epoch, x.epoch);
  }
  void operator()(const chronicle::forgetting& x) const {
    past.forgotten[x.node] = x.before;
  }
  void operator()(const chronicle::finish& x) const {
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
    all_.push_back(thing_from(x));
    remember(all_.back());
  }
}

void chronicle::resume(run_observer& next) {
  next_ = &next;
  for (const auto& x : all_)
    std::visit(teller{next}, x);
  next.on_taken_over(now());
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

head_heard chronicle::heard() const {
  std::lock_guard lock{mutex_};
  return heard_;
}

void chronicle::alert(std::function<void()> f) {
  std::lock_guard lock{mutex_};
  alert_ = std::move(f);
}

// -- what is new --------------------------------------------------------------

void chronicle::remember(const thing& x) {
  if (auto row = std::get_if<metrics_row>(&x))
    rows_.emplace(row->node, row->epoch);
  else if (auto edge = std::get_if<edge_row>(&x))
    edges_.emplace(edge->epoch, edge->from, edge->to);
  else if (auto round = std::get_if<round_row>(&x))
    round_ = std::max(round_, round->step);
  else if (auto said = std::get_if<saying>(&x))
    said_[said->what.stamp.source] = said->what.stamp.sequence;
  else if (auto measured = std::get_if<node_metrics>(&x))
    measured_[measured->stamp.source] = measured->stamp.sequence;
  else if (auto end = std::get_if<finish>(&x))
    finished_.insert(end->node);
  else if (auto heard = std::get_if<head_heard>(&x))
    heard_.epoch = heard->epoch;
  else if (auto begin = std::get_if<start>(&x))
    started_ = begin->at;
}

bool chronicle::is_old(const metrics_row& x) const {
  return rows_.contains({x.node, x.epoch});
}

bool chronicle::is_old(const edge_row& x) const {
  return edges_.contains({x.epoch, x.from, x.to});
}

bool chronicle::is_old(const round_row& x) const {
  return x.step <= round_;
}

bool chronicle::is_old(const saying& x) const {
  // The coordinator's own words have no number.
  auto last = said_.find(x.what.stamp.source);
  return x.what.stamp.sequence > 0 && last != said_.end()
         && x.what.stamp.sequence <= last->second;
}

bool chronicle::is_old(const node_metrics& x) const {
  auto last = measured_.find(x.stamp.source);
  return last != measured_.end() && x.stamp.sequence <= last->second;
}

bool chronicle::is_old(const finish& x) const {
  return finished_.contains(x.node);
}

template <class T>
bool chronicle::keep(const T& x) {
  std::lock_guard lock{mutex_};
  if (is_old(x))
    return false;
  all_.emplace_back(x);
  return true;
}

// -- implementation of run_observer -------------------------------------------

void chronicle::on_start() {
  {
    std::lock_guard lock{mutex_};
    started_ = std::chrono::steady_clock::now().time_since_epoch();
    all_.emplace_back(start{started_});
  }
  next_->on_start();
}

void chronicle::on_finished(node_id node) {
  if (keep(finish{node}))
    next_->on_finished(node);
}

void chronicle::on_row(const metrics_row& x) {
  if (keep(x))
    next_->on_row(x);
}

void chronicle::on_edge(const edge_row& x) {
  if (keep(x))
    next_->on_edge(x);
}

void chronicle::on_round(const round_row& x) {
  if (keep(x))
    next_->on_round(x);
}

void chronicle::on_closed(int64_t epoch, int64_t round) {
  std::lock_guard lock{mutex_};
  heard_.round = std::max(heard_.round, round);
  // Of rounds, their own lines tell.
  if (epoch <= heard_.epoch)
    return;
  heard_.epoch = epoch;
  all_.emplace_back(heard_);
}

void chronicle::on_forgotten(node_id node, const traffic_counters& x) {
  keep(forgetting{node, x});
}

void chronicle::on_view(const view_row& x) {
  keep(x);
  std::function<void()> tell;
  {
    std::lock_guard lock{mutex_};
    tell = alert_;
  }
  if (tell)
    tell();
  next_->on_view(x);
}

void chronicle::on_event(const node_event& x) {
  if (keep(saying{x, false}))
    next_->on_event(x);
}

void chronicle::on_lost(const node_event& x) {
  if (keep(saying{x, true}))
    next_->on_lost(x);
}

void chronicle::on_metrics(const node_metrics& x) {
  if (keep(x))
    next_->on_metrics(x);
}

} // namespace caps
