// Computes how busy each link with a limited capacity was in a recorded run,
// for the time breakdown of reports and the viewer. If a fork changed the
// network, only the time after event `network.after()` counts.

#include "runtime/reporting/timing/link_load.hpp"

#include "actors/links/ring_path.hpp"
#include "actors/network/tcp_model.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace caps {

namespace {

/// Sums the traffic of messages by link. Times are in nanoseconds.
class link_meter {
public:
  link_meter(const event_index& events, recorded_network& network)
    : events_(events), network_(network),
      start_(events.time_of_number(network.after())) {}

  /// @pre messages are added in the order of their causes
  void add(const indexed_event& event) {
    const auto& route = network_.route(event.source, event.node);
    auto messages = messages_in(event);
    // A message occupies its links from its sending until one latency before
    // its arrival.
    auto sent = events_.begin_of(event);
    auto begin = std::max(sent, start_);
    auto end = std::max(sent, event.time - route.latency);
    if (end < begin || messages == 0)
      return;
    auto bytes = wire_bytes(event, route, messages);
    if (sent < begin) // partly transferred before the network changed
      bytes
        *= static_cast<double>(end - begin) / static_cast<double>(end - sent);
    for (auto link : route.links)
      bytes_[link] += bytes;
    for (auto link : route.reverse_links)
      bytes_[link] += bytes * acknowledgment_ratio;
  }

  std::vector<link_load> loads() const {
    std::vector<link_load> result;
    auto seconds = static_cast<double>(events_.end() - start_) / 1e9;
    for (auto [link, bytes] : bytes_) {
      auto capacity = network_.capacity(link);
      result.push_back(
        {network_.link_name(link), capacity, bytes,
         seconds > 0 ? std::min(1., bytes / (capacity * seconds)) : 0});
    }
    return result;
  }

private:
  /// Returns how many messages an event stands for. A condensed ring of n nodes
  /// is formed in n hops, and then has 2 (n - 1) in each all-reduce.
  int64_t messages_in(const indexed_event& event) {
    const auto& kind = events_.kinds()[event.kind];
    if (kind != ring_hops_kind)
      return kind == ring_lap_kind ? 0 : 1;
    auto nodes = network_.nodes();
    return formed_.insert(event.node).second ? nodes : 2 * (nodes - 1);
  }

  /// Returns the bytes that a message puts on its links, with packet headers
  /// and expected retransmissions.
  double wire_bytes(const indexed_event& event, const edge_route& route,
                    int64_t messages) {
    if (std::exchange(cause_, event.cause) != event.cause)
      delivered_.clear();
    // `link.duplicate` copies a message after its transfer.
    if (route.duplicates
        && !delivered_.emplace(-1, event.node, event.digest).second)
      return 0;
    // Without a simulated TCP path, only `link.bandwidth` limits the edge, and
    // there are no packet headers.
    if (!route.uses_network)
      return static_cast<double>(event.bytes);
    // A payload for several nodes of one host crosses the network only once.
    auto is_repeated
      = route.shared_host >= 0
        && !delivered_.emplace(route.shared_host, -1, event.digest).second;
    auto each = is_repeated ? 0 : event.bytes / static_cast<uint64_t>(messages);
    return packetize(each).wire_bytes * static_cast<double>(messages)
           / (1 - route.packet_loss);
  }

  const event_index& events_;
  recorded_network& network_;
  int64_t start_;
  std::map<link_id, double> bytes_;
  /// The nodes that have completed the forming of a condensed ring.
  std::set<node_id> formed_;
  uint32_t cause_ = indexed_event::no_event;
  /// The messages of `cause_` so far: the receiving host or node (the other is
  /// -1), and the digest.
  std::set<std::tuple<int64_t, node_id, uint32_t>> delivered_;
};

} // namespace

std::vector<link_load> link_loads(const event_index& events,
                                  recorded_network& network) {
  // Group the messages by the event that sent them, so that the meter can
  // recognize copies of one payload.
  std::vector<std::pair<uint32_t, uint32_t>> by_cause;
  for (uint32_t i = 0; i < events.size(); ++i)
    if (const auto& event = events[i]; event.has_route()) {
      const auto& route = network.route(event.source, event.node);
      if (!route.links.empty() || !route.reverse_links.empty())
        by_cause.emplace_back(event.cause, i);
    }
  std::ranges::sort(by_cause);
  link_meter meter{events, network};
  for (auto [cause, i] : by_cause)
    meter.add(events[i]);
  auto result = meter.loads();
  std::ranges::stable_sort(result, std::greater{}, &link_load::utilization);
  return result;
}

} // namespace caps
