#pragma once

#include "models/io/safetensors.hpp"
#include "models/tensor/state_inspector.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/replay/rerun.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace caps {

/// Returns the state that a node's protocol declares, without the runtime's
/// bookkeeping (see `state_list::inspect_own`). Empty if the node runs no role.
std::vector<state_inspector::field> own_protocol_state(node& owner);

/// Gives the debugger and the viewer the exact state of any node at any event
/// by re-executing the recording as far as needed. A `position` is the sequence
/// number of the last handled event.
///
/// Intermediate states are cached, older ones as parameters only, so stepping
/// back is free. A cache miss re-executes from the nearest run snapshot, either
/// recorded or taken during the replay. Parameters and gradients are cached
/// without copying because shared tensors are never modified (see
/// `flat_buffer`).
class rerun_states final : public node_states {
public:
  struct options {
    /// Compute threads.
    size_t threads = 1;
    /// Capacity of the node state cache in bytes.
    size_t memory = size_t{1} << 30;
    /// Memory limit for run snapshots in bytes.
    size_t snapshot_memory = size_t{1} << 29;
    /// Approximate number of events per node between run snapshots. Doubles
    /// whenever the snapshots exceed `snapshot_memory`.
    int64_t snapshot_every = 64;
  };

  /// `file` and `plan`, the recording's plan (`plan_of`), must outlive this
  /// object.
  rerun_states(recording_file& file, const run_plan& plan, options config);

  /// @throws error if the replay diverges from the recording
  std::optional<node_state> find(state_kind kind, int64_t node,
                                 int64_t position) override;

  std::unique_ptr<replayed_gradient> gradient_of(int64_t event) override;

  std::shared_ptr<const state_history> history() override;

  message_contents message_at(int64_t event) override;

  std::optional<expected_message> expected_by(int64_t id,
                                              int64_t position) override;

  /// Returns a node after event `position`, for reading until the next call.
  caps::node& node_at(int64_t node, int64_t position);

  /// Executes each event from the position of the last `node_at` up to
  /// `position`, and calls `after_event`, unless it is empty, after each.
  void advance(int64_t position,
               const std::function<void(const event_row&)>& after_event = {});

  /// Returns the flat parameters [P] and buffers [B] of a node after event
  /// `position`; read-only. Unlike `node_at`, it uses the cache.
  preset_weights vectors(int64_t node, int64_t position);

  /// Returns a node's last `gradient_ready` up to `position`, or else 0.
  int64_t last_gradient_event(node_id id, int64_t position) const;

  /// Returns the last gradient that a node computed up to event `position`, by
  /// parameter, even if the node rejected it. Empty if there is none.
  std::vector<named_tensor> gradient(int64_t node, int64_t position);

private:
  /// The cached state of a node after an event, valid until the next event that
  /// changes it.
  struct cached_state {
    int64_t sequence = 0;
    int64_t step = 0;
    at::Tensor weights;
    /// Only after a re-executed `gradient_ready`.
    std::vector<named_tensor> gradient;
    at::Tensor buffers;
    std::vector<named_tensor> optimizer;

    size_t bytes() const;
  };

  /// The cached states of a node in sequence order. The first `weights_only`
  /// entries hold only parameters.
  struct node_cache {
    std::deque<cached_state> states;
    size_t weights_only = 0;
  };

  /// A run snapshot and, for each node, the last event that changed it before
  /// the snapshot.
  struct restart_point {
    rerun::snapshot state;
    std::map<node_id, int64_t> newest;
  };

  /// Re-executes up to `position` from the nearest earlier known state.
  void go_to(int64_t position);
  node_state declared_state(node_id id, int64_t position);
  /// Resets the rerun to `from`, or to the start if `from` is null.
  void restart(const restart_point* from);
  /// Restores the last recorded run snapshot in (`after`, `position`]. Returns
  /// false if there is no usable one.
  bool restart_from_file(int64_t position, int64_t after);
  /// Replaces the current rerun and resets the cache.
  /// @param newest for each node, the last event that changed it, if any
  void adopt_rerun(std::unique_ptr<rerun> replay,
                   std::map<node_id, int64_t> newest);
  void take_snapshot();
  void cache_state(node_id id, int64_t sequence,
                   std::vector<named_tensor> gradient = {});
  /// Caches the initial state of a node that is not in `caches_` yet.
  void cache_initial_state(node_id id);
  /// Returns the gradient that a node has computed, but not yet received.
  /// Holding a reference to it keeps the next computation from overwriting it.
  std::vector<named_tensor> pending_gradient(node_id id);
  /// Returns the state after a node's last `gradient_ready`; null if it has no
  /// gradient.
  const cached_state* find_gradient(node_id id, int64_t position);
  /// Shrinks or evicts one cache entry. Returns false if only the newest state
  /// of each node is left.
  bool evict_one();
  const cached_state* find_cached(state_kind kind, node_id id,
                                  int64_t position) const;
  std::vector<state_tensor> parts(state_kind kind, node_id id,
                                  const cached_state& entry) const;

  recording_file& file_;
  const run_plan& plan_;
  options options_;
  rerun_inputs inputs_;
  std::unique_ptr<rerun> rerun_;
  /// Omits the clients that have had no event and were not asked for.
  std::map<node_id, node_cache> caches_;
  /// The position at which the cache was last reset.
  int64_t cached_since_ = 0;
  size_t bytes_ = 0;
  /// Keyed by position.
  std::map<int64_t, restart_point> restart_points_;
  size_t restart_point_bytes_ = 0;
  int64_t snapshot_interval_;
  bool takes_snapshots_ = true;
  /// Whether the recorded run snapshots are compatible with this build.
  bool uses_stored_ = true;
  std::shared_ptr<const state_history> history_;
};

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

  std::unique_ptr<replayed_gradient> gradient_of(int64_t event) override;

  std::shared_ptr<const state_history> history() override;

  message_contents message_at(int64_t event) override;

  std::optional<expected_message> expected_by(int64_t id,
                                              int64_t position) override;

  const run_plan& plan() const noexcept { return plan_; }

  /// Returns `f(states)`, where `states` is the `rerun_states`.
  template <class F>
  auto with_states(F f) {
    if (!rerun_)
      rerun_.emplace(file_, plan_, rerun_states::options{.threads = threads_});
    try {
      return f(*rerun_);
    } catch (...) {
      rerun_.reset(); // its state may be inconsistent
      throw;
    }
  }

private:
  recording_file& file_;
  run_plan plan_;
  size_t threads_;
  std::optional<rerun_states> rerun_;
};

} // namespace caps
