#pragma once

#include "actors/observation/run_observer.hpp"
#include "models/parameter_layout.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>

namespace caps {

/// Which parameters are kept in the course of a run.
struct checkpoint_options {
  /// Epochs between two checkpoints, which are made where nodes are measured; 0
  /// for none.
  int64_t every = 0;
  /// Epochs between two measurements of a node.
  int64_t measured_every = 1;
  /// Of how many epochs, the last ones; 0 for all.
  int64_t keep = 0;
  /// Besides, of each node those that did best on held-out data.
  bool best = false;
  /// Nodes of the run, servers among them.
  size_t nodes = 0;

  bool wanted() const noexcept { return every > 0 || best; }
};

/// Writes the parameters and buffers of each node to
/// "checkpoints/epoch-00012/3.safetensors", and the best ones, by accuracy or,
/// for a regression, by loss, on the samples held out or else on the test
/// samples, to "checkpoints/best/3.safetensors". What else a file says of
/// itself (node, step, epoch, figures) is in its metadata.
class checkpoint_files final : public run_observer {
public:
  /// Name of the folder within that of the results.
  static constexpr auto folder_name = "checkpoints";

  /// @param earlier the results of the run that this one goes on with; empty
  /// for none. Of its checkpoints those stay that were made before the state
  /// that this one begins with.
  /// @param run_metadata saved in every file
  checkpoint_files(const std::filesystem::path& results,
                   std::filesystem::path earlier,
                   const checkpoint_options& options,
                   std::shared_ptr<const parameter_layout> layout,
                   std::map<std::string, std::string> run_metadata);

  void on_resumed() override;
  void on_taken_over(std::chrono::nanoseconds) override { find_those_there(); }
  void on_progress(node_id node, int64_t step) override;
  void on_snapshot(const node_snapshot& x) override;
  void on_measured(const node_snapshot& x, const metrics_row& row) override;

private:
  using metadata = std::map<std::string, std::string>;

  bool is_due(int64_t epoch) const;
  /// Whether the run that this one goes on with had written a file by the state
  /// that this one begins with.
  bool was_there(const metadata& x) const;
  /// Takes up what the folder holds.
  void find_those_there();
  /// Makes one of the folders, if it is not there.
  void make(const std::filesystem::path& folder) const;
  void write(const std::filesystem::path& folder, const node_snapshot& x,
             metadata more) const;
  void drop_old();
  /// Says what lies in the folder, so that it makes way with the results.
  void list() const;

  std::filesystem::path folder_;
  std::filesystem::path earlier_;
  checkpoint_options options_;
  std::shared_ptr<const parameter_layout> layout_;
  std::map<std::string, std::string> run_metadata_;
  /// While a run is told that this one goes on with: the updates of its nodes,
  /// and those that had ended.
  std::map<node_id, int64_t> steps_;
  std::set<node_id> ended_;
  /// Epochs with checkpoints.
  std::set<int64_t> there_;
  /// How well each did at its best: larger is better.
  std::map<node_id, double> best_;
};

} // namespace caps
