#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/plan.hpp"
#include "runtime/reporting/outputs/json_output.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// Per-client evaluation. Collects the final models of a run and evaluates
/// them on `run_plan::client_test`: the servers' model for every client, or
/// each peer's own model.
class client_report final : public run_observer {
public:
  /// @param plan must outlive this object
  explicit client_report(const run_plan& plan) : plan_(plan) {}

  void notify(const run_event& event) override;

  /// Call once after the run, before the functions below. The results do not
  /// depend on `threads`.
  void evaluate(size_t threads);

  /// The text of clients.csv.
  std::string csv() const;

  /// The entry "clients" of summary.json.
  json_object json() const;

  /// One line about the primary metric; empty if no client was evaluated.
  std::string text() const;

private:
  /// Returns null if the client has no final model.
  const node_snapshot* model_of(size_t client) const;

  metric_names names() const;

  const run_plan& plan_;
  std::map<node_id, node_snapshot> models_;
  /// By client; empty without a model or test samples.
  std::vector<metric_set> results_;
};

} // namespace caps
