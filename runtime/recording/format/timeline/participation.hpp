#pragma once

#include "runtime/recording/format/timeline/client_availability.hpp"
#include "runtime/recording/format/timeline/spans.hpp"

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// What a federated client does at one time. A crashed client is offline.
enum class client_state : uint8_t {
  offline,
  available,
  downloading,
  training,
  uploading,
};

/// In the order of `client_state`.
inline constexpr std::array<std::string_view, 5> client_state_names{
  "offline", "available", "downloading", "training", "uploading"};

/// The number of clients in each `client_state`.
using client_counts = std::array<int64_t, client_state_names.size()>;

/// Why an aggregator stopped waiting for a client.
enum class turn_outcome : uint8_t {
  /// It was still waiting when the recording ended.
  open,
  delivered,
  /// The round ended without the upload, or the upload was too stale.
  late,
  /// The client went offline.
  dropped,
  crashed,
};

/// One client's part in one round, from the aggregator's request to the upload.
/// Times are in nanoseconds.
struct client_turn {
  /// An index, as in `event_index`.
  size_t client = 0;
  /// The server's round in which the request was sent, from 1.
  int64_t round = 0;
  /// The download lasts from `sent` to `received`, the training until
  /// `trained`, and the upload until `end`. A phase that the client never
  /// reached has no length.
  int64_t sent = 0;
  int64_t received = 0;
  int64_t trained = 0;
  int64_t end = 0;
  /// When the aggregator stopped waiting, and when it then ended its round.
  /// Both may be `client_availability::never`.
  int64_t decided = 0;
  int64_t round_end = 0;
  turn_outcome outcome = turn_outcome::open;
};

/// Reconstructs who took part in the rounds of a federated run, and how each
/// turn ended, from the messages between the clients and their aggregators. An
/// aggregator is the server or a site. The viewer's population view and the
/// debugger's `nodes` report from it.
///
/// A recording holds only the messages that arrived. So a download that is
/// unfinished at its end is missing, and such an upload counts as training.
class participation {
public:
  /// Covers the events that are loaded now. `spans` and `availability` must
  /// outlive this object.
  participation(recording_file& file, const event_index& events,
                const round_index& rounds, const std::vector<node_spans>& spans,
                const client_availability& availability);

  /// In the order in which the requests arrived.
  const std::vector<client_turn>& turns() const noexcept { return turns_; }

  /// Counts the clients in each state at each of the ascending `times`.
  std::vector<client_counts> counts_at(std::span<const int64_t> times) const;

  /// Says what the results lack, as clauses without a final period.
  const std::vector<std::string>& notes() const noexcept { return notes_; }

private:
  const std::vector<node_spans>& spans_;
  const client_availability& availability_;
  size_t clients_ = 0;
  std::vector<client_turn> turns_;
  std::vector<std::string> notes_;
};

} // namespace caps
