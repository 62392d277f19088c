#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/outputs/run_totals.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

class network_topology;
struct run_plan;

/// Measures how well a run uses its devices and the links between its sites.
/// Unlike the time breakdown, it needs no recording.
class throughput final : public run_observer {
public:
  struct results {
    /// Simulated or elapsed time until the last node has finished.
    double seconds = 0;
    /// The fraction of `seconds` that the mean training node spends in forward
    /// and backward passes; empty if no time has passed.
    std::optional<double> compute_utilization{};
    /// The combined rate of all nodes; empty if the data has no tokens.
    std::optional<double> tokens_per_second{};
    /// Empty if the network has no sites.
    std::optional<double> bytes_between_sites{};
    /// Where the step times come from, such as "given", "measured" or "flops".
    std::string step_time_source{};
    /// The name of the simulated host costs (`network.host_profile`). Empty on
    /// the real clock.
    std::string host_profile{};
    /// Set if a long run was extrapolated from several short ones. The other
    /// members then describe the full-length run.
    std::optional<extrapolated_totals> extrapolated{};
  };

  /// @param plan must outlive this object
  /// @param longer_runs for an extrapolated run, the totals of the other short
  ///   runs in `run_facts::extrapolation`; the observed run is the first
  explicit throughput(const run_plan& plan,
                      std::vector<run_totals> longer_runs = {});

  void notify(const run_event& event) override;

  /// Returns the totals so far, which are not extrapolated.
  run_totals totals() const;

  results conclude() const;

private:
  void add(const metrics_row& row);
  void add(const edge_row& row);

  struct node_counters {
    int64_t steps = 0;
    uint64_t bytes = 0;
    uint64_t messages = 0;
  };

  const run_plan& plan_;
  std::vector<run_totals> longer_runs_;
  /// The number of each node's site. See `sites_of_nodes`.
  std::vector<size_t> sites_;
  bool has_succeeded_ = false;
  std::map<node_id, node_counters> counters_;
  double seconds_ = 0;
  /// Sums over the training nodes.
  double compute_nanoseconds_ = 0;
  int64_t batches_ = 0;
  int64_t samples_ = 0;
  /// The latest counter of each edge between two sites.
  std::map<std::pair<node_id, node_id>, uint64_t> bytes_;
};

/// Returns a number for the site of each node, or nothing if the network has
/// neither sites nor a `network.matrix`. A host without a site is a site of its
/// own.
std::vector<size_t> sites_of_nodes(const network_topology& network);

/// Formats the results for the console, without a final newline.
std::string to_text(const throughput::results& measured);

} // namespace caps
