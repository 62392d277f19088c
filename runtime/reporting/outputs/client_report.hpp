#pragma once

#include "actors/observation/metric_set.hpp"
#include "actors/observation/run_observer.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/reporting/outputs/work_totals.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace caps {

struct run_plan;

/// Shows how well the result of a run serves each client, which a mean would
/// hide, and how much each federated client has contributed to it. Collects the
/// final models, evaluates them on each client's own test samples, and formats
/// clients.csv.
class client_report final : public run_observer {
public:
  /// The arguments must outlive this object.
  client_report(const run_plan& plan, const work_totals& work);

  void notify(const run_event& event) override;

  /// Call once after the run, before the functions below. The results do not
  /// depend on `threads`.
  void evaluate(size_t threads);

  /// Whether there are neither test results nor any participation to report.
  bool empty() const { return results_.empty() && participation_.empty(); }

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

  size_t count() const;

  /// The fields of a row of clients.csv, each after a comma.
  std::string test_fields(size_t client, const metric_names& metrics) const;
  std::string participation_fields(size_t client,
                                   const std::vector<double>& step_times) const;

  const run_plan& plan_;
  const work_totals& work_;
  /// Training samples by client; further clients have none.
  std::vector<int64_t> shard_sizes_;
  std::map<node_id, evaluation_report> models_;
  /// The test metrics of each client; empty without a model or test samples.
  std::vector<metric_set> results_;
  std::map<node_id, client_participation> participation_;
  /// False if the runtime does not know how the server weights the replies.
  bool has_weights_ = false;
};

} // namespace caps
