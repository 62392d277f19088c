#pragma once

#include "actors/observation/run_metrics.hpp"
#include "runtime/os/recording_version.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Where a recording's metadata keep the `run_outline`. A run directory has it
/// in `outline_file`.
inline constexpr auto outline_key = "outline";

/// The roles of a run's nodes. The training nodes have the lowest ids, followed
/// by the servers and then the site aggregators.
struct node_roles {
  /// The role of the training nodes: "node", "worker" or "client".
  std::string training_role = "node";
  int64_t training_nodes = 0;
  int64_t servers = 0;
  int64_t sites = 0;
  /// If the task has parts, the owners of each tensor, by its name.
  std::map<std::string, std::vector<int64_t>> owners{};

  int64_t all_nodes() const noexcept {
    return training_nodes + servers + sites;
  }

  /// Returns `training_role`, "server" or "site".
  std::string_view role_of(int64_t node) const noexcept;

  /// Returns a name such as "client 3".
  std::string name_of(int64_t node) const;

  /// Returns the `run_metrics` for a run with these roles, without any rows.
  /// @param has_model false for a launched program
  run_metrics metrics(bool has_model = true) const {
    return run_metrics{{training_nodes, servers > 0, training_role == "client",
                        has_model, !owners.empty()}};
  }
};

/// Says when the upload of a federated client is late.
struct upload_rule {
  /// If false, an upload must arrive before its round ends.
  bool is_asynchronous = false;
  /// See `federated_rounds::max_staleness`.
  int64_t max_staleness = -1;
};

/// A short description of a run, for reports and the viewer. It is saved with
/// the results, so that they can describe the run without rebuilding its plan,
/// which needs the run's code and data.
struct run_outline {
  /// The model, task or launched program.
  std::string model;
  std::string dataset;
  std::string topology;
  node_roles roles;
  /// Local updates per round of communication.
  int64_t local_steps = 1;
  /// Says which results are projected to the large model of [target]; empty
  /// without one.
  std::string target_note{};
  /// The name of the host costs that the simulated network charges.
  std::string host_profile{};
  /// Unset if the run is not federated, or if its outline does not say.
  std::optional<upload_rule> uploads{};
  /// Whether the user has set the step time, even if to its default value.
  bool states_step_time = false;

  /// Returns a text such as "8 nodes (ring)" or "6 clients, 2 sites, 1 server".
  std::string describe_nodes() const;

  std::string json() const;

  /// Parses the result of `json`, which may come from another user's run.
  /// @throws data_error that names `origin` if the text is invalid
  static run_outline parse(std::string_view text, const std::string& origin);
};

} // namespace caps
