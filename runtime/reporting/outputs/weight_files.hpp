#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/engine/planning/data_metadata.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// Writes each node's final parameters and buffers to "<node>.safetensors", as
/// soon as they arrive. If the run fails or is interrupted without a node's
/// final model, it writes the newest earlier one instead. Of a model in parts,
/// it writes only the joined model.
class weight_files final : public run_observer {
public:
  /// @param plan must outlive this object
  /// @param metadata saved in every file
  weight_files(const run_plan& plan, std::filesystem::path folder,
               file_metadata metadata);

  void notify(const run_event& event) override;

  /// Returns an error text if the run has none of the final models that it
  /// should have, as when its server was reset shortly before the end.
  std::optional<std::string> describe_missing_result() const;

  /// Names the nodes whose final model is missing from a run that has not
  /// succeeded, and says what their files hold instead.
  std::vector<std::string> warnings(exit_code outcome) const;

private:
  bool has_file(node_id node) const {
    return node == no_node || plan_.model->describe().parts.empty();
  }
  void write(const evaluation_report& report);
  void keep(const evaluation_report& report);
  void finish(exit_code outcome);

  const run_plan& plan_;
  std::filesystem::path folder_;
  file_metadata metadata_;
  bool has_started_ = false;
  /// The nodes whose final model is written.
  std::set<node_id> written_;
  /// Those of them whose model has not been evaluated yet.
  std::set<node_id> unscored_;
  /// The newest model of each other node.
  std::map<node_id, evaluation_report> earlier_;
  /// An early stop selects other models than the nodes' last ones.
  bool has_stopped_early_ = false;
};

} // namespace caps
