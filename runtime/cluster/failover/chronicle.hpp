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
  /// The last position and round that all who live have ended.
  int64_t position = 0;
  int64_t round = -1;
  /// What each node had sent when it was measured last; and what it had sent
  /// before it lost its own account.
  std::map<node_id, traffic_counters> sent;
  std::map<node_id, traffic_counters> forgotten;
};

/// The head's event log, replicated to a standby that replays it on failover.
/// Forwards events to another observer, except those that the previous head has
/// already reported. Thread-safe.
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

  /// Up to which positions and rounds all has been told.
  commit_ack heard() const;

  /// Called at once after something that whoever takes the place of this
  /// process must know before anybody else does.
  void alert(std::function<void()> f);

  void notify(const run_event& event) override;

  /// `run_started` with its time on the steady clock.
  struct start {
    std::chrono::nanoseconds at{0};
  };

  /// The replicated event types.
  using entry = std::variant<start, metrics_row, edge_row, round_row, view_row,
                             reports_complete, traffic_reset, node_event,
                             node_loss, node_metrics, node_done>;

private:
  /// Logs an event if its type is replicated; returns false for a duplicate.
  /// @pre `mutex_` is locked
  template <class T>
  bool keep(const T& x);
  bool keep(const run_started&);
  bool keep(const reports_complete& x);

  /// Whether the previous head has already reported the event.
  bool is_old(const metrics_row& x) const;
  bool is_old(const edge_row& x) const;
  bool is_old(const round_row& x) const;
  bool is_old(const node_event& x) const;
  bool is_old(const node_loss& x) const { return is_old(x.report); }
  bool is_old(const node_metrics& x) const;
  bool is_old(const node_done& x) const;
  template <class T>
  bool is_old(const T&) const {
    return false;
  }
  void remember(const entry& x);

  run_observer* next_ = nullptr;
  mutable std::mutex mutex_;
  std::vector<entry> all_;
  std::chrono::nanoseconds started_{0};
  commit_ack heard_;
  std::function<void()> alert_;

  // Of what another head has told: rows and edges by position, the last round,
  // and the numbers of the last messages of nodes.
  std::set<std::pair<node_id, int64_t>> rows_;
  std::set<std::tuple<int64_t, node_id, node_id>> edges_;
  int64_t round_ = -1;
  std::map<node_id, uint64_t> said_;
  std::map<node_id, uint64_t> measured_;
  std::set<node_id> finished_;
};

} // namespace caps
