// Estimates clock offsets and drift between hosts from message timestamps. Each
// process of a run records its own file (a part) on its host's clock, and the
// merge of these parts needs one common clock.

#include "runtime/recording/merge/clock_alignment.hpp"

#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>

namespace caps {

namespace {

constexpr int64_t one_second = 1'000'000'000;

/// Samples whose round-trip time exceeds the minimum by more than this factor
/// are discarded.
constexpr double round_trip_factor_max = 3;

/// Minimum sample count and time span for estimating drift; below these, noise
/// dominates.
constexpr size_t fit_samples_min = 8;
constexpr int64_t fit_duration_min = 20 * one_second;

/// Upper bound on the drift of a quartz clock, also used by NTP.
constexpr double drift_max = 500e-6;

/// The offset and round-trip time estimated from one second of traffic.
struct offset_sample {
  int64_t at = 0;
  double offset = 0;
  double round_trip = 0;
};

/// Returns the offset of clock b from the reference, given the offset `offset`
/// of b from a and the offset `base` of a from the reference.
clock_offset chained(const clock_offset& offset, const clock_offset& base) {
  auto result = offset;
  auto time_of_a = static_cast<double>(offset.at) - offset.offset;
  result.offset
    += base.offset + base.drift * (time_of_a - static_cast<double>(base.at));
  result.drift += base.drift;
  result.uncertainty += base.uncertainty;
  return result;
}

/// Returns the offset with clock and reference swapped.
clock_offset reversed(const clock_offset& offset) {
  auto result = offset;
  result.at = offset.at - std::llround(offset.offset);
  result.offset = -offset.offset;
  result.drift = -offset.drift;
  return result;
}

using recording_part_list = std::vector<std::unique_ptr<recording_part>>;

/// Groups parts by host. Index 0 is the host of the first part that has events.
class part_hosts {
public:
  explicit part_hosts(const recording_part_list& parts) {
    std::map<std::string, size_t> numbers;
    // Treat an unnamed clock as unique.
    auto clock_of
      = [](const auto& x) { return x->clock.empty() ? x->name() : x->clock; };
    // Host 0 is the reference, so it must have events.
    auto reference = std::ranges::find_if(
      parts, [](const auto& x) { return x->file.events() > 0; });
    if (reference != parts.end()) {
      numbers[clock_of(*reference)] = 0;
      names_.emplace_back();
    }
    for (const auto& part : parts) {
      auto [found, is_new] = numbers.try_emplace(clock_of(part), names_.size());
      if (is_new)
        names_.emplace_back();
      host_of_part_.push_back(found->second);
      auto& part_names = names_[found->second];
      part_names += (part_names.empty() ? "" : ", ") + part->name();
    }
  }

  size_t count() const noexcept { return names_.size(); }

  size_t of(size_t part) const { return host_of_part_[part]; }

  /// Returns the comma-separated names of the host's parts.
  const std::string& name(size_t machine) const { return names_[machine]; }

private:
  std::vector<size_t> host_of_part_;
  std::vector<std::string> names_;
};

/// Returns the event times of a part, indexed by sequence number - 1.
std::vector<int64_t> times_of(recording_part& part) {
  return query{part.file, "SELECT time FROM event ORDER BY sequence"}.numbers();
}

/// Feeds all messages between different hosts into a `clock_alignment`.
clock_alignment compare(const recording_part_list& parts,
                        const part_hosts& hosts,
                        const std::vector<std::vector<int64_t>>& times) {
  std::map<node_id, size_t> part_by_node;
  for (size_t i = 0; i < parts.size(); ++i)
    for (auto node : parts[i]->nodes)
      part_by_node[node] = i;
  clock_alignment result;
  for (size_t to = 0; to < parts.size(); ++to) {
    query rows{parts[to]->file, "SELECT source, cause, time FROM event "
                                "WHERE cause IS NOT NULL "
                                "AND source <> destination"};
    while (rows.next()) {
      auto home = part_by_node.find(rows.node(0));
      auto cause = rows.number(1);
      if (home == part_by_node.end() || hosts.of(home->second) == hosts.of(to)
          || cause < 1 || cause > std::ssize(times[home->second]))
        continue;
      result.add(hosts.of(home->second), hosts.of(to),
                 times[home->second][static_cast<size_t>(cause - 1)],
                 rows.number(2));
    }
  }
  return result;
}

/// Returns the time of each host's first event.
std::vector<std::optional<int64_t>>
first_times(const part_hosts& hosts,
            const std::vector<std::vector<int64_t>>& times) {
  std::vector<std::optional<int64_t>> result(hosts.count());
  for (size_t i = 0; i < times.size(); ++i)
    if (auto& first = result[hosts.of(i)]; !times[i].empty())
      first = std::min(first.value_or(times[i].front()), times[i].front());
  return result;
}

/// Counts the drift since the `first` event as uncertainty. Correcting it would
/// change the time between a node's events, so a replay would get other
/// learning rates from a schedule by time.
void leave_drift_uncorrected(clock_offset& offset, int64_t first) {
  offset.uncertainty
    += std::abs(offset.drift * static_cast<double>(offset.at - first));
  offset.drift = 0;
}

std::string describe_offset(const clock_offset& offset,
                            const std::string& name) {
  auto drift = offset.drift == 0
                 ? std::string{}
                 : fmt::format(" and {} {:.1f} us per second",
                               offset.drift > 0 ? "gained" : "lost",
                               std::abs(offset.drift) * 1e6);
  return fmt::format(
    "the clock of {} read {:.6f} s {} than the reference{} (+- {:.6f} s)", name,
    std::abs(offset.offset) / 1e9, offset.offset < 0 ? "less" : "more", drift,
    offset.uncertainty / 1e9);
}

} // namespace

int64_t clock_offset::corrected(int64_t time) const {
  return time - std::llround(offset + drift * static_cast<double>(time - at));
}

void clock_alignment::add(size_t from, size_t to, int64_t sent,
                          int64_t received) {
  auto forward = from < to;
  auto& all = pairs_[std::minmax(from, to)];
  auto& delays = all[(forward ? sent : received) / one_second];
  auto& fastest = forward ? delays.outbound : delays.inbound;
  fastest = std::min(fastest.value_or(received - sent), received - sent);
}

std::optional<clock_offset> clock_alignment::fit(const delays_by_second& all) {
  // A measured delay is the latency plus the offset in one direction, and the
  // latency minus the offset in the other. With equal latencies, half their
  // difference is the offset, and their sum is the round-trip time.
  std::vector<offset_sample> samples;
  min_delays over_all;
  auto take = [](std::optional<int64_t>& to, std::optional<int64_t> delay) {
    if (delay)
      to = std::min(to.value_or(*delay), *delay);
  };
  for (const auto& [number, delays] : all) {
    take(over_all.outbound, delays.outbound);
    take(over_all.inbound, delays.inbound);
    if (delays.outbound && delays.inbound)
      samples.push_back(
        {number * one_second + one_second / 2,
         static_cast<double>(*delays.outbound - *delays.inbound) / 2,
         static_cast<double>(*delays.outbound + *delays.inbound)});
  }
  if (!over_all.outbound || !over_all.inbound)
    return std::nullopt;
  // Start with a constant offset, from the fastest messages of the whole run.
  clock_offset result;
  auto middle = (all.begin()->first + all.rbegin()->first) / 2 * one_second;
  result.offset
    = static_cast<double>(*over_all.outbound - *over_all.inbound) / 2;
  result.uncertainty = std::max(
    0., static_cast<double>(*over_all.outbound + *over_all.inbound) / 2);
  result.at = middle + std::llround(result.offset);
  if (samples.empty())
    return result;
  // A slow round trip bounds the offset only loosely, so discard those samples.
  auto shortest = std::ranges::min(samples, {}, &offset_sample::round_trip);
  std::erase_if(samples, [&](const offset_sample& sample) {
    return sample.round_trip
           > round_trip_factor_max * std::max(shortest.round_trip, 0.);
  });
  if (samples.size() < fit_samples_min
      || samples.back().at - samples.front().at < fit_duration_min)
    return result;
  // Fit a least-squares line through the offsets. Its slope is the drift.
  double mean_at = 0, mean_offset = 0;
  for (const auto& sample : samples) {
    mean_at += static_cast<double>(sample.at - middle);
    mean_offset += sample.offset;
  }
  mean_at /= static_cast<double>(samples.size());
  mean_offset /= static_cast<double>(samples.size());
  double products = 0, squares = 0;
  for (const auto& sample : samples) {
    auto time = static_cast<double>(sample.at - middle) - mean_at;
    products += time * (sample.offset - mean_offset);
    squares += time * time;
  }
  result.drift = std::clamp(products / squares, -drift_max, drift_max);
  result.offset = mean_offset - result.drift * mean_at;
  result.uncertainty = std::max(0., shortest.round_trip / 2);
  result.at = middle + std::llround(result.offset);
  return result;
}

std::vector<std::optional<clock_offset>>
clock_alignment::offsets(size_t clocks) const {
  std::vector<std::optional<clock_offset>> result(clocks);
  if (clocks == 0)
    return result;
  result[0] = clock_offset{};
  // Not all hosts exchange messages with the reference host. Estimate each
  // pair, then chain the pairs as in Dijkstra's shortest-path algorithm.
  std::map<std::pair<size_t, size_t>, clock_offset> offsets;
  for (const auto& [pair, all] : pairs_)
    if (auto estimate = fit(all)) {
      offsets[{pair.first, pair.second}] = *estimate;
      offsets[{pair.second, pair.first}] = reversed(*estimate);
    }
  for (;;) {
    // Find the lowest-uncertainty edge from an aligned clock to an unaligned
    // one.
    std::optional<size_t> next;
    std::optional<clock_offset> best;
    for (const auto& [pair, edge] : offsets) {
      auto [from, to] = pair;
      if (from >= clocks || to >= clocks || !result[from] || result[to])
        continue;
      auto candidate = chained(edge, *result[from]);
      if (!best || candidate.uncertainty < best->uncertainty) {
        best = candidate;
        next = to;
      }
    }
    if (!next)
      return result;
    result[*next] = best;
  }
}

std::vector<clock_offset>
part_clock_offsets(const recording_part_list& parts,
                   std::vector<std::string>& remarks) {
  std::vector<clock_offset> result(parts.size());
  part_hosts hosts{parts};
  if (hosts.count() < 2)
    return result;
  std::vector<std::vector<int64_t>> times;
  for (const auto& recording : parts)
    times.push_back(times_of(*recording));
  auto found = compare(parts, hosts, times).offsets(hosts.count());
  auto first = first_times(hosts, times);
  for (size_t i = 1; i < hosts.count(); ++i) {
    if (!first[i])
      continue; // the host has no events
    if (found[i]) {
      // Only a run with `training.duration` schedules by time.
      if (found[i]->drift != 0 && parts.front()->file.meta("duration"))
        leave_drift_uncorrected(*found[i], *first[i]);
      remarks.push_back(describe_offset(*found[i], hosts.name(i)));
      continue;
    }
    found[i] = clock_offset{};
    found[i]->offset
      = static_cast<double>(*first[i] - first[0].value_or(*first[i]));
    remarks.push_back(
      fmt::format("cannot estimate the clock offset of {} without messages in "
                  "both directions; aligned its first event with that of {}",
                  hosts.name(i), hosts.name(0)));
  }
  for (size_t i = 0; i < parts.size(); ++i)
    result[i] = found[hosts.of(i)].value_or(clock_offset{});
  return result;
}

} // namespace caps
