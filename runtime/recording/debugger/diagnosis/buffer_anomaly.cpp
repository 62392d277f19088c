// Lets the diagnosis of a failed run detect exploding model buffers, such as
// the statistics of batch normalization. `find_buffer_anomaly` finds the
// interval from stored snapshots, and `find_buffer_jump` re-executes it to find
// the gradient computation at fault.

#include "runtime/recording/debugger/diagnosis/buffer_anomaly.hpp"

#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <map>

namespace caps {

namespace {

/// Buffers explode if their largest magnitude grows by this factor.
constexpr double buffer_growth_max = 100;

double larger_magnitude(double magnitude, double value) {
  return std::isnan(value) ? HUGE_VAL : std::max(magnitude, std::abs(value));
}

/// Returns the largest magnitude in a snapshot, or infinity if it holds NaN.
/// The result is at least 1, the initial variance of batch normalization.
template <class Real>
double stored_magnitude(const std::string& bytes) {
  double result = 1;
  for (size_t i = 0; i + sizeof(Real) <= bytes.size(); i += sizeof(Real)) {
    Real value{};
    std::memcpy(&value, &bytes[i], sizeof(Real));
    result = larger_magnitude(result, value);
  }
  return result;
}

/// Like `stored_magnitude`, for a node's buffers after an event.
double buffer_magnitude(node_states& states, int64_t node, int64_t event) {
  double result = 1;
  if (auto buffers = states.find(state_kind::buffers, node, event))
    for (const auto& part : buffers->parts)
      for (auto value : part.values)
        result = larger_magnitude(result, value);
  return result;
}

} // namespace

std::optional<buffer_anomaly> find_buffer_anomaly(recording_file& file) {
  // The snapshots of the nodes differ in time, so each has its own history.
  struct snapshot {
    int64_t event = 0;
    double magnitude = 0;
  };
  std::map<int64_t, snapshot> previous;
  query rows{file, "SELECT id FROM snapshot WHERE kind = 'buffers' "
                   "ORDER BY sequence"};
  while (rows.next()) {
    auto stored = read_snapshot(file, rows.integer(0).value_or(0));
    snapshot next{stored.sequence, stored.content == "float64"
                                     ? stored_magnitude<double>(stored.bytes)
                                     : stored_magnitude<float>(stored.bytes)};
    auto& last = previous.try_emplace(stored.node, next).first->second;
    if (next.magnitude > buffer_growth_max * last.magnitude)
      return buffer_anomaly{last.event, next.event};
    last = next;
  }
  // The node may have failed before it took another snapshot.
  query failure{file, "SELECT node, sequence FROM note WHERE text LIKE '%: its "
                      "buffers%are not finite%' ORDER BY sequence"};
  if (!failure.next())
    return std::nullopt;
  return buffer_anomaly{previous[failure.integer(0).value_or(0)].event,
                        failure.integer(1).value_or(0)};
}

std::optional<buffer_jump> find_buffer_jump(const gradient_history& history,
                                            node_states& states,
                                            const buffer_anomaly& anomaly) {
  const auto& records = history.records();
  auto first
    = static_cast<size_t>(std::ranges::lower_bound(records, anomaly.after, {},
                                                   &gradient_record::event)
                          - records.begin());
  // The damage may have begun at another node, a few steps earlier. A block is
  // about one gradient per active node.
  for (auto i = first - std::min(first, 4 * history.block());
       i < records.size() && records[i].event <= anomaly.until; ++i) {
    const auto& record = records[i];
    auto before = buffer_magnitude(states, record.node, record.event - 1);
    auto after = buffer_magnitude(states, record.node, record.event);
    if (auto limit = buffer_growth_max * before; after > limit)
      return buffer_jump{i, before, after, limit};
  }
  return std::nullopt;
}

} // namespace caps
