// Saves the nodes' models as safetensors files, for the periodic and best
// checkpoints during a run. A position is the epoch, step,
// round or interval of an evaluation. A resumed run keeps the checkpoints from
// before its resume point.
//
// A node's final model may be that of a stop, which an undisturbed run would
// not evaluate. If it becomes the best checkpoint, the previous one therefore
// stays as a spare until the run has finished. `resume` goes back to the spare.

#include "runtime/reporting/outputs/checkpoint_files.hpp"

#include "actors/node/payload_tensor.hpp"
#include "messages/base/options.hpp"
#include "messages/base/safe_paths.hpp"
#include "models/io/safetensors.hpp"
#include "runtime/engine/planning/intervals.hpp"
#include "runtime/reporting/outputs/output_directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace caps {

namespace {

namespace fs = std::filesystem;

constexpr auto best_name = "best";
constexpr auto score_key = "score";
/// Marks a node's final parameters, possibly from the middle of an epoch.
constexpr auto last_key = "last";
/// The node's step count. It is stored only if it differs from "step", the step
/// that produced the saved model.
constexpr auto node_step_key = "node_step";
constexpr auto file_ending = ".safetensors";
/// Appended to the name of a best checkpoint. An empty spare stands for none.
constexpr auto spare_suffix = ".spare";

fs::path spare_of(fs::path file) {
  return file += spare_suffix;
}

void keep_spare(const fs::path& file) {
  if (fs::exists(spare_of(file)))
    return;
  if (fs::exists(file))
    link_file(file, spare_of(file));
  else
    write_file(spare_of(file), "");
}

/// Parses the position from a directory name, if it has one.
std::optional<int64_t> position_in(const std::string& name) {
  if (!name.starts_with("epoch-") && !name.starts_with("step-")
      && !name.starts_with("round-") && !name.starts_with("interval-"))
    return std::nullopt;
  return std::strtoll(name.c_str() + name.find('-') + 1, nullptr, 10);
}

std::vector<fs::path> files_in(const fs::directory_entry& folder) {
  std::vector<fs::path> result;
  if (folder.is_directory())
    for (const auto& entry : fs::directory_iterator{folder})
      if (entry.path().extension() == file_ending)
        result.push_back(entry.path());
  return result;
}

file_metadata metadata_of(const fs::path& file) {
  return read_safetensors_header(file, checksums::verified_if_present).metadata;
}

/// Returns -1 if the key is missing.
int64_t number_in(const file_metadata& entries, const char* key) {
  auto i = entries.find(key);
  return i == entries.end() ? -1 : std::strtoll(i->second.c_str(), nullptr, 10);
}

} // namespace

std::string weights_file_name(node_id node) {
  return (node == no_node ? "model" : std::to_string(node)) + file_ending;
}

std::vector<std::string> weight_file_names(const run_plan& plan) {
  if (plan.result.is_joined())
    return {weights_file_name(no_node)};
  std::vector<std::string> result;
  for (const auto& node : plan.nodes)
    if (node.role != node_role::worker || node.duties.reports_own_model)
      result.push_back(weights_file_name(node.id));
  return result;
}

void write_weights(const std::filesystem::path& folder, const task& model,
                   const evaluation_report& report, file_metadata more,
                   fsync_mode sync_mode) {
  auto contents = model.state_dict(to_tensor(report.weights).cpu(),
                                   to_tensor(report.buffers).cpu());
  contents.metadata.merge(std::move(more));
  if (report.stamp.source != no_node)
    contents.metadata["node"] = std::to_string(report.stamp.source);
  contents.metadata["step"] = std::to_string(report.stamp.version);
  if (report.stamp.version != static_cast<uint64_t>(report.stamp.step))
    contents.metadata[node_step_key] = std::to_string(report.stamp.step);
  write_safetensors(folder / weights_file_name(report.stamp.source), contents,
                    sync_mode);
}

checkpoint_files::checkpoint_files(const run_plan& plan,
                                   const fs::path& results, fs::path earlier,
                                   bool is_fork, file_metadata run_metadata)
  : plan_(plan), folder_(results / folder_name), earlier_(std::move(earlier)),
    is_fork_(is_fork), every_(intervals_of(plan).checkpoint),
    run_metadata_(std::move(run_metadata)) {
  if (!earlier_.empty())
    earlier_ /= folder_name;
}

void checkpoint_files::notify(const run_event& event) {
  // A resumed run first replays its earlier reports. They tell how far each
  // node had come, and thus which of the earlier checkpoints to keep.
  match(
    event, [&](const run_resumed&) { copy_earlier(); },
    [&](const step_progress& progress) {
      if (!earlier_.empty())
        steps_[progress.node] = progress.step;
    },
    [&](const metrics_row& row) { // a joined model is saved with its rows
      if (!earlier_.empty())
        steps_[no_node] = std::max(steps_[no_node], row.step);
    },
    [&](const evaluation_report& report) {
      if (!earlier_.empty() && report.final)
        ended_.insert(report.stamp.source);
    },
    [&](const snapshot_evaluated& x) { save(x.report, x.row); },
    [&](const run_end& end) {
      if (end.code == exit_code::success || end.code == exit_code::diverged)
        drop_spares();
    });
}

void checkpoint_files::drop_spares() const {
  if (!fs::exists(folder_ / best_name))
    return;
  pinned_directory folder{folder_ / best_name};
  for (const auto& [node, score] : best_)
    fs::remove(spare_of(folder / weights_file_name(node)));
}

void checkpoint_files::copy_earlier() {
  if (auto earlier = std::exchange(earlier_, {}); fs::exists(earlier))
    for (const auto& folder : fs::directory_iterator{earlier}) {
      if (follows_resume(folder.path()))
        continue;
      auto name = folder.path().filename();
      // A later best model has replaced the best one before the resume point.
      // Unless this is a fork, it is still a model of this run.
      auto keeps_all = name == best_name && !is_fork_;
      for (const auto& file : files_in(folder)) {
        auto source = file;
        if (fs::exists(spare_of(file)) && !precedes_resume(metadata_of(file)))
          source = spare_of(file);
        if (fs::is_empty(source)
            || (!keeps_all && !precedes_resume(metadata_of(source))))
          continue;
        if (auto position = position_in(name))
          saved_positions_.insert(*position);
        create_folder(folder_ / name);
        fs::copy_file(source,
                      pinned_directory{folder_ / name} / file.filename());
      }
    }
  scan_existing();
}

bool checkpoint_files::precedes_resume(const file_metadata& saved) const {
  auto node = static_cast<node_id>(number_in(saved, "node"));
  auto found = steps_.find(node);
  // A node's final checkpoint is kept only if the node had finished at the
  // resume point. Otherwise the node trains on.
  return found != steps_.end()
         && number_in(saved,
                      saved.contains(node_step_key) ? node_step_key : "step")
              <= found->second
         && (!saved.contains(last_key) || ended_.contains(node));
}

bool checkpoint_files::follows_resume(const fs::path& folder) const {
  // Only the server's steps tell, because a client may be idle for long.
  auto server = plan_.facts.rounds ? plan_.result.server : std::nullopt;
  if (!server || !position_in(folder.filename()))
    return false;
  auto file = folder / weights_file_name(*server);
  return !fs::exists(file) || !precedes_resume(metadata_of(file));
}

void checkpoint_files::scan_existing() {
  if (!fs::exists(folder_))
    return;
  for (const auto& entry : fs::directory_iterator{folder_}) {
    auto name = entry.path().filename();
    if (auto position = position_in(name))
      saved_positions_.insert(*position);
    else if (name == best_name)
      for (const auto& file : files_in(entry)) {
        auto known = metadata_of(file);
        best_[static_cast<node_id>(number_in(known, "node"))]
          = std::strtod(known[score_key].c_str(), nullptr);
      }
  }
}

std::string checkpoint_files::name_of(int64_t position) const {
  return unit_ == progress_unit::epoch
           ? fmt::format("epoch-{:05}", position)
           : fmt::format("{}-{:06}", unit_name(unit_), position);
}

bool checkpoint_files::is_due(int64_t position) const {
  // On the real clock, evaluations at fixed times are skipped while the
  // evaluator is behind, so compare with the last saved position. That position
  // stays due for the nodes that report it later.
  if (unit_ == progress_unit::interval && every_ > 0) {
    auto last = saved_positions_.empty() ? 0 : *saved_positions_.rbegin();
    if (position == last || position / every_ > last / every_)
      return true;
  }
  return every_ > 0 && position % every_ == 0;
}

void checkpoint_files::save(const evaluation_report& report,
                            const metrics_row& row) {
  // A report may have no model, such as that of a parameter server's worker.
  if (report.weights.empty())
    return;
  if (report.position > 0 && is_due(report.position)) {
    saved_positions_.insert(report.position);
    write(folder_ / name_of(report.position), report, {});
    drop_old();
  }
  // Replace the node's best checkpoint if its score has improved.
  const auto& held_out = row.validation.empty() ? row.test : row.validation;
  auto objective = plan_.metrics.primary(held_out.names());
  auto value = held_out.get(objective.name);
  if (!plan_.scenario.checkpoint_best || !value)
    return;
  auto score = objective.score(*value);
  auto [best, first] = best_.try_emplace(report.stamp.source, score);
  if (first || score > best->second) {
    best->second = score;
    if (report.final) {
      create_folder(folder_ / best_name);
      keep_spare(pinned_directory{folder_ / best_name}
                 / weights_file_name(report.stamp.source));
    }
    write(folder_ / best_name, report,
          {{"metric", objective.name}, {score_key, to_text(score)}});
  }
}

void checkpoint_files::write_manifest() const {
  std::vector<std::string> names;
  for (auto position : saved_positions_)
    names.push_back(name_of(position));
  if (plan_.scenario.checkpoint_best)
    names.emplace_back(best_name);
  write_results_manifest(folder_, names);
}

void checkpoint_files::create_folder(const fs::path& folder) const {
  if (fs::exists(folder))
    return;
  // Update the manifest first, so that a crash leaves no unlisted files.
  ensure_directory(folder_);
  write_manifest();
  ensure_directory(folder);
  auto names = weight_file_names(plan_);
  if (folder.filename() == best_name)
    for (const auto& name : weight_file_names(plan_))
      names.push_back(name + spare_suffix);
  write_results_manifest(folder, names);
}

void checkpoint_files::write(const fs::path& folder,
                             const evaluation_report& report,
                             file_metadata more) const {
  create_folder(folder);
  if (report.final)
    more[last_key] = "yes";
  more.insert(run_metadata_.begin(), run_metadata_.end());
  if (unit_ == progress_unit::epoch)
    more["epoch"] = std::to_string(report.position);
  write_weights(folder, *plan_.model, report, std::move(more));
}

void checkpoint_files::drop_old() {
  auto keep = plan_.scenario.checkpoint_keep; // 0 keeps all
  while (keep > 0 && std::ssize(saved_positions_) > keep) {
    std::error_code ignored; // leftovers are harmless
    fs::remove_all(
      pinned_directory{folder_} / name_of(*saved_positions_.begin()), ignored);
    saved_positions_.erase(saved_positions_.begin());
    write_manifest();
  }
}

} // namespace caps
