#pragma once

#include "actors/observation/metric_set.hpp"
#include "actors/observation/run_observer.hpp"
#include "models/data/partition.hpp"
#include "models/training/task.hpp"
#include "runtime/os/json_output.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The model and data of a per-client evaluation.
struct client_report_config {
  std::shared_ptr<const task> model;
  c10::Device device = c10::kCPU;
  std::shared_ptr<const dataset> data;
  /// Indices into `data` by client, possibly empty. Client i is node i.
  shards test_samples;
  /// Training samples by client; further clients have none.
  std::vector<int64_t> shard_sizes;
  /// The clients' ids in the dataset; empty if it has none.
  std::vector<std::string> client_ids;
  /// The node whose model all clients use; unset for each node's own.
  std::optional<node_id> server;
  int64_t batch_size = 0;
  /// The k of top-k accuracy.
  int64_t top_k = 0;
  /// Names the primary metric, and says for which metrics higher is better.
  metric_selection selection;
};

/// Shows how well the result of a run serves each client, which a mean would
/// hide. Collects the final models, evaluates them on each client's own test
/// samples, and formats clients.csv.
class client_report final : public run_observer {
public:
  explicit client_report(client_report_config config)
    : config_(std::move(config)) {}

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

  client_report_config config_;
  std::map<node_id, evaluation_report> models_;
  /// The test metrics of each client; empty without a model or test samples.
  std::vector<metric_set> results_;
};

} // namespace caps
