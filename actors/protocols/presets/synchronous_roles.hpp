// The worker and the parameter server of synchronous protocols.

#pragma once

#include "actors/protocols/groups/servers/parameter_server_options.hpp"
#include "models/optim/optimizer.hpp"

#include <cstdint>
#include <memory>
#include <string_view>

namespace caps {

/// Makes the worker or server of a synchronous local-update protocol. Workers
/// take `local_steps` steps and push their pseudo-gradients (the pulled
/// parameters minus the trained ones), and each server passes the aggregate to
/// `outer`.
/// @param protocol_name must outlive the role
/// @param outer made for the node's parameters
std::unique_ptr<protocol>
make_synchronous_role(node_context& node, std::string_view protocol_name,
                      const parameter_server_options& options,
                      int64_t local_steps, std::unique_ptr<optimizer> outer);

/// How a synchronous server updates its parameters.
struct synchronous_update {
  /// Null for the scenario's optimizer.
  std::unique_ptr<optimizer> outer{};
  /// The steps by which each update advances the version of the parameters,
  /// such as the length of a round of local steps.
  int64_t steps = 1;
  /// Number of slowest workers that an update does not wait for.
  int64_t backup_workers = 0;
};

/// Makes a server that aggregates one push per worker in each update. A push
/// for an earlier version is dropped.
std::unique_ptr<protocol>
make_synchronous_server(node_context& node, std::string_view protocol_name,
                        const parameter_server_options& options,
                        synchronous_update update);

} // namespace caps
