#pragma once

#include "actors/observation/metric_set.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/os/json_output.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace caps {

struct run_plan;

/// Shows how well the result of a run serves each client, which a mean would
/// hide. Collects the final models, evaluates them on each client's own test
/// samples, and formats clients.csv.
class client_report final : public run_observer {
public:
  /// @param plan must outlive this object
  explicit client_report(const run_plan& plan);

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
  const evaluation_report* model_of(size_t client) const;

  metric_names names() const;

  const run_plan& plan_;
  /// Training samples by client; further clients have none.
  std::vector<int64_t> shard_sizes_;
  std::map<node_id, evaluation_report> models_;
  /// The test metrics of each client; empty without a model or test samples.
  std::vector<metric_set> results_;
};

} // namespace caps
