#pragma once

#include "runtime/engine/plan.hpp"
#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/replay/rerun_states.hpp"

#include <cstddef>
#include <optional>

namespace caps {

/// Provides exact node states through a `rerun_states` that is created on first
/// use and recreated after an error.
class states_on_demand final : public node_states {
public:
  /// @param file must outlive this object
  /// @param plan the plan of the recorded run (`plan_of`)
  states_on_demand(recording_file& file, run_plan plan, size_t threads);

  /// @throws error if the replay diverges from the recording
  std::optional<node_state> find(state_kind kind, int64_t node,
                                 int64_t position) override;

private:
  recording_file& file_;
  run_plan plan_;
  size_t threads_;
  std::optional<rerun_states> rerun_;
};

} // namespace caps
