// Reads the messages between hosts at the beginning of a recorded run, to which
// `calibrate` fits the network. The delay of a scored message counts in the
// error of the fit; the other messages only load the links.

#include "runtime/experiments/calibration/recorded_traffic.hpp"

#include "actors/network/tcp_model.hpp"
#include "messages/base/errors.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/scenario/scenario.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <tuple>

namespace caps {

namespace {

using std::chrono::nanoseconds;

/// These limits keep the fit fast, as it replays all messages for each
/// candidate.
constexpr size_t scored_messages_max = 600;
constexpr size_t replayed_messages_max = 20'000;

bool is_one_packet(uint64_t bytes) {
  return static_cast<double>(bytes) <= segment_payload_bytes;
}

/// Reads the messages between hosts in the order of their arrival.
class message_reader {
public:
  message_reader(recording_file& file, const scenario& run,
                 const network_topology& network, nanoseconds clock_uncertainty)
    : file_(file), run_(run), network_(network),
      clock_uncertainty_(clock_uncertainty),
      rows_(file,
            "SELECT source, destination, bytes, sent, time, cause, "
            "digest, message, kind, step FROM event WHERE kind = 'start' OR "
            "(source >= 0 AND source <> destination AND sent IS NOT "
            "NULL) ORDER BY sequence") {}

  std::optional<recorded_message> next() {
    while (rows_.next()) {
      auto to = node(1);
      // Note when each node started. A message that was sent before then had to
      // wait for its receiver, so its delay says nothing about the network.
      if (rows_.text(8) == "start") {
        starts_.try_emplace(to, time(4));
        continue;
      }
      auto from = node(0);
      auto host = network_.host_of(to);
      auto cause = rows_.integer(5).value_or(0);
      auto digest = rows_.integer(6).value_or(0);
      auto number = rows_.integer(7).value_or(0);
      // Skip messages within a host, and the copies that `link.duplicate`
      // makes.
      if (network_.host_of(from) == host
          || !delivered_.emplace(cause, to, number).second)
        continue;
      // An event sends the same content only once to each host.
      auto is_repeated = !contents_.emplace(cause, host, digest).second
                         && network_.is_shared(host);
      auto bytes = is_repeated ? 0 : bounded(2, 0, int64_t{1} << 36);
      auto sent = std::max(time(3), nanoseconds{0});
      return recorded_message{
        {from, to, static_cast<uint64_t>(bytes), {}, round_of(from, bytes)},
        sent,
        time(4),
        starts_[to] - sent <= clock_uncertainty_};
    }
    return std::nullopt;
  }

private:
  /// Returns the synchronization that a training node's message belongs to. A
  /// recording does not say which messages hold tensors, so every message of
  /// more than one packet is assumed to.
  int64_t round_of(node_id from, int64_t bytes) {
    if (from >= run_.nodes || is_one_packet(static_cast<uint64_t>(bytes)))
      return no_round;
    return run_.protocol.factory()->synchronization_at(
      bounded(9, 0, int64_t{1} << 48));
  }

  int64_t bounded(int column, int64_t min, int64_t max) {
    auto value = rows_.integer(column).value_or(0);
    if (value < min || value > max)
      throw data_error(fmt::format("{}: an event has the invalid {} {}",
                                   file_.path().string(), rows_.name(column),
                                   value));
    return value;
  }

  node_id node(int column) {
    auto nodes = std::ssize(network_.description().host_of_node);
    return static_cast<node_id>(bounded(column, 0, nodes - 1));
  }

  nanoseconds time(int column) {
    constexpr auto max = int64_t{1} << 60;
    return nanoseconds{bounded(column, -max, max)};
  }

  recording_file& file_;
  const scenario& run_;
  const network_topology& network_;
  nanoseconds clock_uncertainty_;
  query rows_;
  std::map<node_id, nanoseconds> starts_;
  /// Identifies the copies that `link.duplicate` makes.
  std::set<std::tuple<int64_t, node_id, int64_t>> delivered_;
  /// The sending event, receiving host and digest of each content so far.
  std::set<std::tuple<int64_t, size_t, int64_t>> contents_;
};

/// Reads the messages to score, and then, unscored, the later messages that may
/// have competed with them for a link.
std::vector<recorded_message> read_messages(message_reader& reader) {
  std::vector<recorded_message> result;
  nanoseconds longest{0}, end{0};
  while (auto message = reader.next()) {
    if (result.size() < scored_messages_max) {
      longest = std::max(longest, message->arrived - message->sent);
      end = message->arrived + longest;
    } else if (message->arrived > end
               || result.size() == replayed_messages_max) {
      break;
    } else {
      message->is_scored = false;
    }
    result.push_back(*message);
  }
  std::ranges::stable_sort(result, {}, &recorded_message::sent);
  return result;
}

/// Stops scoring the first message of each edge if it is small. It may have
/// waited for a host that was warming up, which would be most of its delay.
void exclude_warm_up(std::vector<recorded_message>& messages) {
  std::set<std::pair<node_id, node_id>> edges;
  for (auto& message : messages)
    if (edges.emplace(message.request.from, message.request.to).second
        && is_one_packet(message.request.bytes))
      message.is_scored = false;
}

const link_model& link_between(const scenario& run, node_id from, node_id to) {
  for (const auto& edge : run.link_overrides)
    if ((edge.from == from && edge.to == to)
        || (edge.bidirectional && edge.from == to && edge.to == from))
      return edge.link;
  return run.link;
}

} // namespace

bool recorded_traffic::has_different_sizes() const {
  uint64_t smallest = UINT64_MAX, largest = 0;
  // A repeat to the same host has no bytes, but arrives with the full copy.
  for (const auto& message : messages)
    if (message.is_scored && message.request.bytes > 0) {
      smallest = std::min(smallest, message.request.bytes);
      largest = std::max(largest, message.request.bytes);
    }
  return smallest < largest / 4;
}

recorded_traffic read_traffic(recording_file& file, const scenario& run,
                              const network_topology& network) {
  recorded_traffic result;
  auto uncertainty = file.meta("clock_uncertainty").value_or("0");
  result.clock_uncertainty = nanoseconds{
    std::max(0LL, std::strtoll(uncertainty.c_str(), nullptr, 10))};
  message_reader reader{file, run, network, result.clock_uncertainty};
  result.messages = read_messages(reader);
  if (file.meta("clock") == "real")
    exclude_warm_up(result.messages);
  for (const auto& message : result.messages) {
    std::pair edge{message.request.from, message.request.to};
    const auto& link = link_between(run, edge.first, edge.second);
    if (link.ideal() && link.trace.empty())
      continue;
    if (auto [entry, is_new] = result.links.try_emplace(edge, link); is_new) {
      entry->second.check();
      entry->second.read_trace();
    }
  }
  return result;
}

} // namespace caps
