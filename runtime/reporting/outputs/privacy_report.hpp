#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/planning/accountant.hpp"
#include "runtime/os/json_output.hpp"

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace caps {

struct run_plan;

/// Computes the privacy budget (epsilon) that a differentially private run has
/// spent. Events pass through this observer on their way to all other outputs,
/// and it adds epsilon to the rows of metrics. If it cannot give an upper
/// bound, for example because a node's steps are unknown, it reports no
/// epsilon.
class privacy_report final : public run_observer {
public:
  /// Starts the accountant. The references must outlive this object.
  /// @param has_remote_hosts whether ledgers, the files in which nodes count
  ///   their noisy steps, may be on other machines. Otherwise the steps of a
  ///   node without a final report are read from its ledger.
  /// @pre `plan.training.privacy` is set
  privacy_report(const run_plan& plan, bool has_remote_hosts,
                 run_observer& next);

  /// Why epsilon is not computed; empty if it is.
  const std::string& warning() const noexcept { return warning_; }

  /// The guarantee, for summary.json; call after the run.
  json_object json() const;

  /// The guarantee for the console: a line with epsilon, and a line with the
  /// source of the noise.
  std::string text() const;

  /// Before a run, returns the line with the epsilon that the planned steps
  /// would spend.
  /// @throws data_error if the ledger is corrupt
  std::string forecast();

  void notify(const run_event& event) override;

private:
  /// The noisy steps of one node, grouped by noise and sampling rate. The first
  /// entry has this run's settings. See `evaluation_report::privacy_events`.
  using history = std::vector<privacy_event>;

  void add(privacy_spent report);
  void add_unreported_nodes();
  std::vector<history> worst_histories() const;
  std::optional<double> epsilon_of(const history& events) const;
  std::optional<double> largest_epsilon() const;
  metrics_row with_epsilon(metrics_row row) const;
  std::string guarantee() const;

  const run_plan& plan_;
  const privacy_config& config_;
  bool has_remote_hosts_;
  run_observer& next_;
  accountant accountant_;
  std::string warning_;
  mutable std::recursive_mutex mutex_;
  /// The last report of each node that adds noise.
  std::map<node_id, privacy_spent> spent_;
};

} // namespace caps
