#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/accountant.hpp"
#include "runtime/reporting/outputs/json_output.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace caps {

struct run_plan;

/// Stands before all outputs of a private run. It adds epsilon to the rows,
/// and withholds the reports that would show whom a server has sampled in
/// secret.
class privacy_report final : public run_observer {
public:
  /// Starts the accountant. The arguments must outlive this object.
  /// @pre `plan.training.privacy` is set
  privacy_report(const run_plan& plan, run_observer& next);

  /// Why epsilon is not computed; empty if it is.
  const std::string& warning() const noexcept { return warning_; }

  /// The guarantee so far, for summary.json.
  json_object json() const;

  /// The same in two lines, for the console.
  std::string text() const;

  void notify(const run_event& event) override;

private:
  /// The privacy steps of the nodes with the same mechanism, by sampling rate.
  using step_counts = std::map<double, privacy_event>;

  void add(step_counts& counts, node_id node, int64_t steps) const;
  step_counts final_counts() const;
  std::optional<double> largest_epsilon(const step_counts& counts) const;
  metrics_row with_epsilon(metrics_row row);
  bool reveals_sampling(const run_event& event) const;

  const run_plan& plan_;
  const privacy_config& config_;
  run_observer& next_;
  accountant accountant_;
  std::string warning_;
  mutable std::mutex mutex_;
  step_counts counts_;
  /// The nodes whose count is final.
  std::set<node_id> finished_;
};

} // namespace caps
