#pragma once

#include "actors/membership/planned_faults.hpp"
#include "actors/node/node_config.hpp"
#include "runtime/scenario/plugin/components.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

struct membership_rules;

/// Scenario overrides that a fork applies after a given event of its parent's
/// recording.
struct scenario_change {
  /// One-based sequence number of the event.
  int64_t after = 0;
  /// "key=value", as on the command line.
  std::vector<std::string> settings;
};

/// JSON: [{"after": 118, "set": ["link.message_loss=0.5"]}].
std::string to_json(const std::vector<scenario_change>& changes);

/// Parses the output of `to_json`.
/// @throws data_error if the text is malformed
std::vector<scenario_change> parse_changes(std::string_view json);

/// Applies the new settings of a fork while it runs. Each change builds on the
/// earlier ones. Links, the network, compute models, faults, the learning rate
/// schedule, and optimizer and protocol options can change.
class change_schedule {
public:
  /// The parts of a run that one change replaces.
  struct ready_change {
    /// Null for a task's own optimizer, which must keep running in the
    /// executors that hold the run's weights. Only `rates` can change it.
    std::shared_ptr<const optimizer_factory> optimizer;
    std::optional<schedule> rates;
    /// Null if the protocol is unchanged.
    std::shared_ptr<const protocol_factory> protocol;
    std::shared_ptr<const message_projection> projection;
    std::shared_ptr<const std::vector<node_config>> nodes;
    /// Null if no change so far has replaced the faults of an elastic run.
    std::shared_ptr<const membership_rules> rules;
    std::shared_ptr<const network_topology> network;
    bool loses_messages = false;
    bool may_defer_small_updates = true;
    /// Null without a flat ring.
    std::shared_ptr<const ring_path> ring{};
  };

  /// Builds a plan for each change.
  /// @throws input_error if a key cannot change during a run
  change_schedule(const std::string& scenario_text,
                  const std::vector<scenario_change>& changes,
                  const components& registry);

  /// Applies the change after event `sequence`, if any. No node may be handling
  /// another event.
  void after(int64_t sequence, node_environment& environment) const;

  /// Applies all changes up to event `sequence`, for a resumed run.
  void up_to(int64_t sequence, node_environment& environment) const;

  /// Returns the last change applied to `environment`; null if there is none.
  const ready_change* applied_to(const node_environment& environment) const;

  /// Returns `ready_change::rules` once all changes are applied.
  std::shared_ptr<const membership_rules> final_rules() const {
    return changes_.empty() ? nullptr : changes_.rbegin()->second.rules;
  }

  /// Returns the faults and the message loss of all changes.
  planned_faults faults() const;

  /// Whether the learning rates after a change depend on the run's length.
  bool has_schedule_spanning_run() const noexcept {
    return has_schedule_spanning_run_;
  }

  /// Warnings about settings that have no effect once all changes are applied.
  const std::vector<std::string>& warnings() const noexcept {
    return warnings_;
  }

private:
  std::map<int64_t, ready_change> changes_;
  bool has_schedule_spanning_run_ = false;
  std::vector<std::string> warnings_;
};

} // namespace caps
