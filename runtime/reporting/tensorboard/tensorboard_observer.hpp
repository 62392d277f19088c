#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/tensorboard/tensorboard_session.hpp"

#include <filesystem>
#include <optional>

namespace caps {

struct run_plan;

/// Writes TensorBoard event files during a run.
class tensorboard_observer final : public run_observer {
public:
  /// @param results the run's output directory
  tensorboard_observer(const run_plan& plan,
                       const std::filesystem::path& results);

  void notify(const run_event& event) override;

  /// Adds the staleness histogram from the recording after the run has ended.
  void add_staleness(const std::map<int64_t, int64_t>& counts) {
    events().add_staleness(counts);
  }

private:
  /// Created lazily, so a run that never starts writes no files.
  tensorboard_session& events();

  std::filesystem::path folder_;
  tensorboard_run_info run_info_;
  std::optional<tensorboard_session> events_;
};

} // namespace caps
