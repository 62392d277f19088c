#pragma once

#include "actors/protocols/presets/federated_algorithm.hpp"

#include <memory>

// Creates the server or a client for a `federated_algorithm`, such as FedAvg.
// The result runs on one node, does the sampling and messaging, and calls the
// algorithm for each step of a round. The algorithm must outlive it.

namespace caps {

std::unique_ptr<protocol>
make_federated_server(node_context& node, const federated_algorithm& algorithm);

std::unique_ptr<protocol>
make_federated_client(node_context& node, const federated_algorithm& algorithm);

} // namespace caps
