#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/reporting/tensorboard/tensorboard_session.hpp"

#include <filesystem>
#include <optional>

namespace caps {

/// Writes TensorBoard event files during a run.
class tensorboard_observer final : public run_observer {
public:
  /// @param about run description; its start time is set automatically
  tensorboard_observer(std::filesystem::path folder,
                       tensorboard_run_info about);

  void on_start() override { events(); }
  void on_row(const metrics_row& x) override { events().add(x); }
  void on_round(const round_row& x) override { events().add(x); }
  void on_metrics(const node_metrics& x) override;
  void on_view(const view_row& x) override { events().wait_for(x.live_nodes); }
  void on_lost(const node_event& x) override { events().lose(x.stamp.source); }
  void on_end(const run_end& x) override;

  /// Adds the staleness histogram from the recording after the run has ended.
  void add_staleness(const std::map<int64_t, int64_t>& counts) {
    events().add_staleness(counts);
  }

private:
  /// Created lazily, so a run that never starts writes no files.
  tensorboard_session& events();

  std::filesystem::path folder_;
  tensorboard_run_info about_;
  std::optional<tensorboard_session> events_;
};

} // namespace caps
