#pragma once

#include "actors/protocols/core/dynamic_role.hpp"
#include "actors/protocols/groups/clients/client_group.hpp"
#include "actors/protocols/groups/clients/client_model.hpp"
#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/groups/ring/ring_group.hpp"
#include "actors/protocols/groups/servers/server_group.hpp"
#include "actors/protocols/groups/servers/worker_group.hpp"

#include <string>
#include <utility>

// The groups for a `dynamic_role`, such as a protocol written in Python. A
// group gives a role the operations of one communication pattern, such as a
// ring. A C++ role passes typed messages and member functions to its groups.
// These subclasses expose the underlying overloads, which take `named_values`
// and handler names.

namespace caps {

struct dynamic_client_group final : client_group {
  using client_group::client_group;

  using client_group::average_buffers;
  using client_group::gather;
  using client_group::mean;
};

struct dynamic_client_model final : client_model {
  using client_model::client_model;

  using client_model::begin_round;
  using client_model::reply;
  using client_model::upload;
};

struct dynamic_neighbor_group final : neighbor_group {
  using neighbor_group::neighbor_group;

  using neighbor_group::all_gather;
  using neighbor_group::average;
  using neighbor_group::collect;
  using neighbor_group::exchange;
  using neighbor_group::exchange_each;
  using neighbor_group::send;
};

struct dynamic_ring_group final : ring_group {
  using ring_group::ring_group;

  using ring_group::all_gather;
  using ring_group::average;
  using ring_group::average_fragment;
};

struct dynamic_server_group final : server_group {
  using server_group::server_group;

  using server_group::pull;
  using server_group::push;
  using server_group::push_to;
};

struct dynamic_worker_group final : worker_group {
  dynamic_worker_group(dynamic_role& owner,
                       const parameter_server_options& options,
                       std::string on_push, std::string on_change = {},
                       push_content content = push_content::updates)
    : worker_group(owner, options, std::move(on_push), std::move(on_change),
                   content) {}

  using worker_group::reply;
};

} // namespace caps
