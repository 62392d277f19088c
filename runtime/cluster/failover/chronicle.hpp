#pragma once

#include "actors/membership/membership.hpp"
#include "actors/observation/run_observer.hpp"
#include "messages/run_control.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

namespace caps {

/// Where a run is with which another head goes on.
struct run_past {
  /// When its nodes were started, on the machine's clock.
  std::chrono::nanoseconds started{0};
  membership_history members;
  /// The last epoch and round that all who live have ended.
  int64_t epoch = 0;
  int64_t round = -1;
  /// What each node had sent when it was measured last; and what it had sent
  /// before it lost its own account.
  std::map<node_id, traffic_counters> sent;
  std::map<node_id, traffic_counters> forgotten;
};

/// All that the head of a run has told those who look on, in its order: whoever
/// takes its place tells it again, and goes on from there. Passes everything on
/// to another observer, and nothing twice. Any thread may call.
class chronicle final : public run_observer {
public:
  /// Of a run that begins.
  explicit chronicle(run_observer& next) : next_(&next) {}

  /// Of one that another process is the head of: hears of it by letters.
  chronicle() = default;

  /// How much has been told.
  size_t size() const;

  /// What was told from the `first` thing on, for another process, and how many
  /// things there are by now.
  std::pair<nlohmann::json, size_t> letter(size_t first) const;

  /// Takes up what comes in such a letter; throws an exception for anything
  /// else.
  void add(const nlohmann::json& letter);

  /// This process is the head from here on: tells `next` all that has happened.
  void resume(run_observer& next);

  run_past past() const;

  /// On the run's clock.
  std::chrono::nanoseconds now() const;

  /// Up to which epochs and rounds all has been told.
  head_heard heard() const;

  /// Called at once after something that whoever takes the place of this
  /// process must know before anybody else does.
  void alert(std::function<void()> f);

  // -- implementation of run_observer -----------------------------------------

  void on_start() override;
  void on_progress(node_id node, int64_t step) override {
    next_->on_progress(node, step);
  }
  void on_finished(node_id node) override;
  void on_row(const metrics_row& x) override;
  void on_edge(const edge_row& x) override;
  void on_round(const round_row& x) override;
  void on_closed(int64_t epoch, int64_t round) override;
  void on_forgotten(node_id node, const traffic_counters& x) override;
  void on_view(const view_row& x) override;
  void on_links(const link_report& x) override { next_->on_links(x); }
  void on_event(const node_event& x) override;
  void on_lost(const node_event& x) override;
  void on_failed(const node_event& x) override { next_->on_failed(x); }
  void on_metrics(const node_metrics& x) override;
  void on_snapshot(const node_snapshot& x) override { next_->on_snapshot(x); }
  void on_measured(const node_snapshot& x, const metrics_row& row) override {
    next_->on_measured(x, row);
  }
  void on_end(const run_end& x) override { next_->on_end(x); }

  // -- what can be told -------------------------------------------------------

  struct start {
    std::chrono::nanoseconds at{0};
  };
  struct finish {
    node_id node = no_node;
  };
  struct forgetting {
    node_id node = no_node;
    traffic_counters before;
  };
  struct saying {
    node_event what;
    /// Whether the run goes on without the node.
    bool lost = false;
  };
  using thing
    = std::variant<start, metrics_row, edge_row, round_row, view_row,
                   head_heard, forgetting, saying, node_metrics, finish>;

private:
  /// Keeps it; returns whether it is something new.
  template <class T>
  bool keep(const T& x);

  /// Whether the head before this one has told it.
  bool is_old(const metrics_row& x) const;
  bool is_old(const edge_row& x) const;
  bool is_old(const round_row& x) const;
  bool is_old(const saying& x) const;
  bool is_old(const node_metrics& x) const;
  bool is_old(const finish& x) const;
  template <class T>
  bool is_old(const T&) const {
    return false;
  }
  void remember(const thing& x);

  run_observer* next_ = nullptr;
  mutable std::mutex mutex_;
  std::vector<thing> all_;
  std::chrono::nanoseconds started_{0};
  head_heard heard_;
  std::function<void()> alert_;

  // Of what another head has told: rows and edges by epoch, the last round, and
  // the numbers of the last messages of nodes.
  std::set<std::pair<node_id, int64_t>> rows_;
  std::set<std::tuple<int64_t, node_id, node_id>> edges_;
  int64_t round_ = -1;
  std::map<node_id, uint64_t> said_;
  std::map<node_id, uint64_t> measured_;
  std::set<node_id> finished_;
};

} // namespace caps
