#pragma once

#include "actors/observation/run_observer.hpp"
#include "messages/base/atomic_file.hpp"
#include "runtime/engine/planning/data_metadata.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Returns "<node>.safetensors", or "model.safetensors" for `no_node`, which
/// stands for the joined model of a task with parts.
std::string weights_file_name(node_id node);

/// Returns the names of the weight files that the run may write. Workers and
/// clients have one only for a personal model.
std::vector<std::string> weight_file_names(const run_plan& plan);

/// Writes a node's parameters and buffers to its `weights_file_name` under
/// their `state_dict` names. The metadata holds node, step and the entries of
/// `more`.
void write_weights(const std::filesystem::path& folder, const task& model,
                   const evaluation_report& report, file_metadata more,
                   fsync_mode sync_mode = fsync_mode::now);

/// Saves model checkpoints during a run. Writes each node's parameters and
/// buffers to
/// "checkpoints/epoch-00012/3.safetensors" (or "step-001200",
/// "interval-000003"), and its best ones to "checkpoints/best/3.safetensors".
/// The best checkpoint is chosen by the primary metric on the validation set,
/// or on the test set if there is none. The file metadata holds node, step, any
/// epoch, metric and score (the metric, negated if it is minimized).
class checkpoint_files final : public run_observer {
public:
  /// Subdirectory of the output directory.
  static constexpr auto folder_name = "checkpoints";

  /// @param plan must outlive this object
  /// @param earlier the output directory of the run that this one resumes or
  ///   forks, or empty. Its checkpoints from before that point are copied.
  /// @param is_fork whether the run branches off from the earlier one, instead
  ///   of resuming it
  /// @param run_metadata saved in every file
  checkpoint_files(const run_plan& plan, const std::filesystem::path& results,
                   std::filesystem::path earlier, bool is_fork,
                   file_metadata run_metadata);

  void notify(const run_event& event) override;

private:
  void copy_earlier();
  void save(const evaluation_report& report, const metrics_row& row);
  std::string name_of(int64_t position) const;
  bool is_due(int64_t position) const;
  /// Whether a checkpoint of the earlier run predates the resume point.
  bool precedes_resume(const file_metadata& saved) const;
  /// Whether a federated run has written that checkpoint after the resume
  /// point.
  bool follows_resume(const std::filesystem::path& folder) const;
  /// Loads the positions and best scores of existing checkpoints.
  void scan_existing();
  /// Creates a checkpoint directory if necessary.
  void create_folder(const std::filesystem::path& folder) const;
  void write(const std::filesystem::path& folder,
             const evaluation_report& report, file_metadata more) const;
  void drop_old();
  void drop_spares() const;
  /// Writes the manifest, so that checkpoints are replaced with the other
  /// results.
  void write_manifest() const;

  const run_plan& plan_;
  std::filesystem::path folder_;
  std::filesystem::path earlier_;
  bool is_fork_;
  progress_unit unit_ = plan_.scenario.report_unit();
  /// The positions between two checkpoints, which are written at evaluations; 0
  /// for no periodic checkpoints.
  int64_t every_;
  file_metadata run_metadata_;
  /// Step counts and finished nodes at the resume point.
  std::map<node_id, int64_t> steps_;
  std::set<node_id> ended_;
  /// The epochs, steps or other units at which checkpoints exist.
  std::set<int64_t> saved_positions_;
  /// Best score of each node; larger is better.
  std::map<node_id, double> best_;
};

} // namespace caps
