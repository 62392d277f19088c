// Saves each node's final model as a safetensors file, or the newest earlier
// one if a run has to end without it.

#include "runtime/reporting/outputs/weight_files.hpp"

#include "messages/base/safe_paths.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/reporting/outputs/checkpoint_files.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Returns the nodes that always have final weights. Workers and clients have
/// them only if they have trained a personal model.
std::vector<node_id> nodes_with_weights(const run_plan& plan) {
  if (plan.result.server)
    return {*plan.result.server};
  if (plan.result.is_joined())
    return {no_node};
  std::vector<node_id> result;
  for (const auto& planned : plan.nodes)
    if (planned.duties.reports_model && planned.attacks.empty())
      result.push_back(planned.id);
  return result;
}

} // namespace

weight_files::weight_files(const run_plan& plan, std::filesystem::path folder,
                           file_metadata metadata)
  : plan_(plan), folder_(std::move(folder)), metadata_(std::move(metadata)) {}

void weight_files::notify(const run_event& event) {
  match(
    event, [&](const run_started&) { has_started_ = true; },
    [&](const last_model& last) {
      if (has_stopped_early_)
        return;
      write(last.report);
      unscored_.insert(last.report.stamp.source);
    },
    [&](const interim_model& interim) { keep(interim.report); },
    [&](const stopping_report& report) {
      has_stopped_early_ = !report.reason.empty();
    },
    // The final report follows the evaluation. It is written only if the node
    // has no file yet, or an early stop has selected another model.
    [&](const evaluation_report& report) {
      if (report.final
          && (unscored_.erase(report.stamp.source) == 0 || has_stopped_early_))
        write(report);
    },
    [&](const run_end& end) { finish(end.code); });
}

void weight_files::write(const evaluation_report& report) {
  if (!has_file(report.stamp.source))
    return;
  write_weights(folder_, *plan_.model, report, metadata_, fsync_mode::later);
  written_.insert(report.stamp.source);
  earlier_.erase(report.stamp.source);
}

void weight_files::keep(const evaluation_report& report) {
  auto node = report.stamp.source;
  if (report.weights.empty() || written_.contains(node) || !has_file(node))
    return;
  // The last scored model may be older than that of a run snapshot.
  auto [kept, is_first] = earlier_.try_emplace(node, report);
  if (!is_first && report.time >= kept->second.time)
    kept->second = report;
}

void weight_files::finish(exit_code outcome) {
  if (has_stopped_early_) // the deciding evaluation lacked these
    for (auto node : unscored_)
      remove(pinned_directory{folder_} / weights_file_name(node));
  if (outcome != exit_code::success)
    for (const auto& [node, report] : earlier_)
      write_weights(folder_, *plan_.model, report, metadata_,
                    fsync_mode::later);
  sync_file_system(folder_);
}

std::optional<std::string> weight_files::describe_missing_result() const {
  if (!written_.empty() || nodes_with_weights(plan_).empty())
    return std::nullopt;
  return fmt::format(
    "the run has no final model: {} lost or reset, and did not recover before "
    "the end",
    plan_.result.server        ? "a server was"
    : plan_.result.is_joined() ? "the owners of a part were"
                               : "all nodes were");
}

std::vector<std::string> weight_files::warnings(exit_code outcome) const {
  constexpr size_t listed_max = 8;
  std::vector<std::string> result;
  if (outcome == exit_code::success || !has_started_)
    return result;
  size_t missing = 0;
  for (auto node : nodes_with_weights(plan_)) {
    if (written_.contains(node) || ++missing > listed_max)
      continue;
    auto kept = earlier_.find(node);
    auto name
      = node == no_node ? "the joined model" : fmt::format("node {}", node);
    result.push_back(
      kept == earlier_.end()
        ? fmt::format("the run ended without any weights of {}", name)
        : fmt::format("the run ended without the final weights of {}; "
                      "{} has those after step {}",
                      name, weights_file_name(node),
                      kept->second.stamp.version));
  }
  if (missing > listed_max)
    result.push_back(
      fmt::format("{} more nodes have no final weights", missing - listed_max));
  return result;
}

} // namespace caps
