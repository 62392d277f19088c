#pragma once

#include "runtime/recording/format/timeline/event_index.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace caps {

/// Finds the rounds of a federated run, so that the timeline can tell a waiting
/// client from a client that was not sampled. Rounds are derived from the
/// nodes' roles and the causes of events.
///
/// An aggregator is the server or a site. Runs that are not federated have no
/// aggregators and no rounds. Nodes and events are indices, as in
/// `event_index`.
class round_index {
public:
  /// `events` must outlive this object. Throws like `recording_file::roles`.
  round_index(recording_file& file, const event_index& events);

  /// Processes the events added to the index since the previous call.
  void follow();

  std::optional<size_t> server() const noexcept { return server_; }

  bool is_aggregator(size_t node) const { return dispatches_.contains(node); }

  /// Whether `node` is a server in a run without federated rounds.
  bool is_parameter_server(size_t node) const {
    return parameter_servers_.contains(node);
  }

  /// Returns the event at which a node began to take part, if it has. A client
  /// that a simulation spawns on demand has no "start" event, and maybe none at
  /// all. It has been idle since the run's first event.
  std::optional<uint32_t> start_of(size_t node) const;

  /// Whether an aggregator stops waiting at `event`: it starts or completes a
  /// round, or sends to another aggregator.
  bool ends_wait(uint32_t event) const { return wait_ends_.contains(event); }

  /// Whether the aggregator of `client` started a round at or after the event
  /// `since`, and before the time `until`. False for other nodes.
  bool has_round_between(size_t client, uint32_t since, int64_t until) const;

  /// Returns the event at which the result of a client's `computation` arrived:
  /// the first message to an aggregator that the computation caused, directly
  /// or through timers.
  std::optional<uint32_t> upload_arrival(uint32_t computation) const;

  /// Returns the number of rounds that the server has completed at `time`.
  size_t rounds_at(int64_t time) const;

private:
  void add(uint32_t event);

  const event_index& events_;
  bool is_simulated_;
  std::optional<size_t> server_;
  std::set<size_t> parameter_servers_;
  /// The aggregator of each client.
  std::map<size_t, size_t> aggregators_;
  /// For each aggregator, the events whose messages made clients compute.
  std::map<size_t, std::set<uint32_t>> dispatches_;
  std::set<uint32_t> wait_ends_;
  /// Maps a client's computation to the event at which its result arrived; see
  /// `upload_arrival`.
  std::map<uint32_t, uint32_t> upload_arrivals_;
  /// The times at which the server's step count increased.
  std::vector<int64_t> round_ends_;
  int32_t server_step_ = 0;
  uint32_t seen_ = 0;
};

} // namespace caps
