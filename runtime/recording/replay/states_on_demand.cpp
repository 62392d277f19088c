#include "runtime/recording/replay/states_on_demand.hpp"

#include <utility>

namespace caps {

states_on_demand::states_on_demand(recording_file& file, run_plan plan,
                                   size_t threads)
  : file_(file), plan_(std::move(plan)), threads_(threads) {}

std::optional<node_state> states_on_demand::find(state_kind kind, int64_t node,
                                                 int64_t position) {
  if (!rerun_)
    rerun_.emplace(file_, plan_, rerun_states::options{.threads = threads_});
  try {
    return rerun_->find(kind, node, position);
  } catch (...) {
    rerun_.reset(); // its state may be inconsistent
    throw;
  }
}

} // namespace caps
