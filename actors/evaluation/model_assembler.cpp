// Joins the servers' parameter slices, and the workers' private tensors, into
// whole models that can be saved.

#include "actors/evaluation/model_assembler.hpp"

#include "actors/evaluation/node_reports.hpp"

#include <algorithm>
#include <utility>

namespace caps {

std::vector<evaluation_report>
model_assembler::add(const evaluation_report& report,
                     const training_config& training) {
  std::vector<evaluation_report> result;
  if (!report.has_model())
    return result;
  auto source = report.stamp.source;
  auto is_server
    = std::ranges::contains(training.servers, source, &server_slice::server);
  if (report.position == earlier_model_position) {
    if (is_server)
      earlier_slices_.add(report);
    return result;
  }
  if (is_server) {
    slices_[source] = report;
    if (slices_.size() < training.servers.size())
      return result;
    earlier_slices_.rewind(slices_);
    server_model_ = join_slices(std::exchange(slices_, {}));
    result.push_back(*server_model_);
  } else if (report.weights.empty()) {
    private_parts_[source] = report;
  } else {
    result.push_back(report);
  }
  if (server_model_)
    for (auto& [id, worker] : std::exchange(private_parts_, {})) {
      add_server_model(worker, *server_model_, training.model->layout());
      result.push_back(std::move(worker));
    }
  return result;
}

} // namespace caps
