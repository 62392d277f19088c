// Draws random faults for `caps_runtime chaos`.

#include "runtime/experiments/chaos/fault_sampler.hpp"

#include "messages/base/random_stream.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <cmath>
#include <numeric>
#include <span>
#include <string_view>

namespace caps {

namespace {

/// Latest start and longest duration of a fault, as fractions of the fault-free
/// run.
constexpr double max_start_fraction = 0.5, max_duration_fraction = 0.3;

constexpr uint64_t max_sampled_faults = 6;

class fault_sampler {
public:
  fault_sampler(const fault_targets& targets, uint64_t seed)
    : targets_(targets), stream_(seed, -1, "storm") {}

  std::vector<std::string> draw() {
    std::vector<std::string> result(1 + stream_.below(max_sampled_faults));
    for (auto& fault : result)
      fault = draw_one();
    return result;
  }

private:
  std::string draw_one() {
    constexpr std::array<std::string_view, 7> kinds{
      "restart", "pause", "partition", "link", "crash", "leave", "join"};
    auto kind = kinds[stream_.below(kinds.size())];
    auto at = time(max_start_fraction);
    if (kind == "link" && !targets_.edges.empty()) {
      auto [from, to] = targets_.edges[stream_.below(targets_.edges.size())];
      return fmt::format(
        R"({{kind="partition", link=[{}, {}], at="{}", duration="{}"}})", from,
        to, at, time(max_duration_fraction));
    }
    // Compilers evaluate arguments in different orders, so a call may have only
    // one that draws random numbers.
    if (kind == "partition") {
      auto duration = time(max_duration_fraction);
      return fmt::format(
        R"({{kind="partition", nodes=[{}], at="{}", duration="{}"}})",
        fmt::join(random_node_subset(), ", "), at, duration);
    }
    // At most half of the nodes may be absent. Beyond that, and for a link
    // fault in a graph without edges, the fault becomes a restart.
    auto is_permanent = kind == "crash" || kind == "leave" || kind == "join";
    if (is_permanent && ++gone_ <= targets_.nodes / 2)
      return fmt::format(R"({{kind="{}", node={}, at="{}"}})", kind, node(),
                         at);
    auto duration = time(max_duration_fraction);
    return fmt::format(R"({{kind="{}", node={}, at="{}", duration="{}"}})",
                       kind == "pause" ? kind : "restart", node(), at,
                       duration);
  }

  uint64_t node() {
    return stream_.below(static_cast<uint64_t>(targets_.nodes));
  }

  /// Returns a nonempty proper subset, or the only node.
  std::vector<int64_t> random_node_subset() {
    std::vector<int64_t> all(static_cast<size_t>(targets_.nodes));
    std::iota(all.begin(), all.end(), int64_t{0});
    stream_.shuffle(std::span{all});
    all.resize(targets_.nodes == 1 ? 1 : 1 + stream_.below(all.size() - 1));
    return all;
  }

  /// Returns a random duration of at least one microsecond.
  std::string time(double share) {
    auto longest_us
      = share
        * std::chrono::duration<double, std::micro>{targets_.duration}.count();
    return fmt::format("{}us",
                       1 + std::llround(stream_.uniform() * longest_us));
  }

  const fault_targets& targets_;
  random_stream stream_;
  /// Number of crash, leave and join faults sampled so far.
  int64_t gone_ = 0;
};

} // namespace

std::vector<std::string> sample_faults(const fault_targets& targets,
                                       uint64_t seed) {
  return fault_sampler{targets, seed}.draw();
}

} // namespace caps
