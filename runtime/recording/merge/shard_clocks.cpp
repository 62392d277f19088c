#include "runtime/recording/merge/shard_clocks.hpp"

#include "runtime/recording/format/query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>

namespace caps {

namespace {

using shard_list = std::vector<std::unique_ptr<recording_shard>>;

/// Groups shards by host. The host of the first shard has index 0.
class shard_hosts {
public:
  explicit shard_hosts(const shard_list& parts) {
    std::map<std::string, size_t> numbers;
    for (const auto& x : parts) {
      // Treat an unnamed clock as unique.
      auto name = x->clock.empty() ? x->name() : x->clock;
      auto [found, is_new] = numbers.try_emplace(name, names_.size());
      if (is_new)
        names_.emplace_back();
      host_of_shard_.push_back(found->second);
      auto& own = names_[found->second];
      own += (own.empty() ? "" : ", ") + x->name();
    }
  }

  size_t count() const noexcept { return names_.size(); }

  size_t of(size_t part) const { return host_of_shard_[part]; }

  /// Returns the comma-separated names of the host's shards.
  const std::string& name(size_t machine) const { return names_[machine]; }

private:
  std::vector<size_t> host_of_shard_;
  std::vector<std::string> names_;
};

/// Returns the event times of a shard, indexed by sequence number - 1.
std::vector<int64_t> times_of(recording_shard& part) {
  std::vector<int64_t> result;
  query rows{part.file, "SELECT time FROM event ORDER BY sequence"};
  while (rows.next())
    result.push_back(rows.integer(0).value_or(0));
  return result;
}

/// Feeds all messages between different hosts into a `clock_alignment`.
clock_alignment compare(const shard_list& parts, const shard_hosts& all,
                        const std::vector<std::vector<int64_t>>& times) {
  std::map<node_id, size_t> shard_by_node;
  for (size_t i = 0; i < parts.size(); ++i)
    for (auto node : parts[i]->nodes)
      shard_by_node[node] = i;
  clock_alignment result;
  for (size_t to = 0; to < parts.size(); ++to) {
    query rows{parts[to]->file, "SELECT source, cause, time FROM event "
                                "WHERE cause IS NOT NULL "
                                "AND source <> destination"};
    while (rows.next()) {
      auto home = shard_by_node.find(
        static_cast<node_id>(rows.integer(0).value_or(no_node)));
      auto cause = rows.integer(1).value_or(0);
      if (home == shard_by_node.end() || all.of(home->second) == all.of(to)
          || cause < 1 || cause > std::ssize(times[home->second]))
        continue;
      result.add(all.of(home->second), all.of(to),
                 times[home->second][static_cast<size_t>(cause - 1)],
                 rows.integer(2).value_or(0));
    }
  }
  return result;
}

/// Returns the time of each host's first event.
std::vector<std::optional<int64_t>>
first_times(const shard_hosts& all,
            const std::vector<std::vector<int64_t>>& times) {
  std::vector<std::optional<int64_t>> result(all.count());
  for (size_t i = 0; i < times.size(); ++i)
    if (auto& first = result[all.of(i)]; !times[i].empty())
      first = std::min(first.value_or(times[i].front()), times[i].front());
  return result;
}

std::string text_of(const clock_offset& x, const std::string& name) {
  auto drift = x.drift == 0 ? std::string{}
                            : fmt::format(" and {} {:.1f} us per second",
                                          x.drift > 0 ? "gained" : "lost",
                                          std::abs(x.drift) * 1e6);
  return fmt::format(
    "the clock of {} read {:.6f} s {} than the reference{} (+- {:.6f} s)", name,
    std::abs(x.offset) / 1e9, x.offset < 0 ? "less" : "more", drift,
    x.uncertainty / 1e9);
}

} // namespace

std::vector<clock_offset>
shard_clock_offsets(const shard_list& parts,
                    std::vector<std::string>& remarks) {
  std::vector<clock_offset> result(parts.size());
  shard_hosts all{parts};
  if (all.count() < 2)
    return result;
  std::vector<std::vector<int64_t>> times;
  for (const auto& x : parts)
    times.push_back(times_of(*x));
  auto found = compare(parts, all, times).offsets(all.count());
  auto first = first_times(all, times);
  for (size_t i = 1; i < all.count(); ++i) {
    if (!first[i])
      continue; // the host has no events
    if (found[i]) {
      remarks.push_back(text_of(*found[i], all.name(i)));
      continue;
    }
    found[i] = clock_offset{};
    found[i]->offset
      = static_cast<double>(*first[i] - first[0].value_or(*first[i]));
    remarks.push_back(
      fmt::format("cannot estimate the clock offset of {} without messages in "
                  "both directions; aligned its first event with that of {}",
                  all.name(i), all.name(0)));
  }
  for (size_t i = 0; i < parts.size(); ++i)
    result[i] = found[all.of(i)].value_or(clock_offset{});
  return result;
}

} // namespace caps
