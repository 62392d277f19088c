// Reads `network.matrix`, a CSV file that describes the network paths between
// places. A place is a host or site that has a row and column in the matrix.

#pragma once

#include "actors/network/network_topology.hpp"
#include "runtime/scenario/network_options.hpp"

#include <chrono>

namespace caps {

/// Reads the file of `network.matrix` and sets the network's places and paths.
///
/// The file is CSV with the columns `from` and `to`, which name hosts or sites,
/// and at least one of `latency` or `rtt`, `bandwidth`, `connection_rate` and
/// `packet_loss`. A row also describes the reverse direction unless that has
/// its own row.
/// @param network has all hosts and sites; its only path supplies the values
///   for missing columns and for hosts of one site
/// @throws input_error with file and line
void apply_network_matrix(const network_options& options,
                          network_description& network);

/// Returns `delay`.
/// @throws input_error if it exceeds one day, which keeps sums from overflowing
std::chrono::nanoseconds checked_delay(std::chrono::nanoseconds delay);

} // namespace caps
