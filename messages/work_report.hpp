// Tells the head how much work a node has done, and what a server has made of
// the work of others. Goodput and clients.csv follow from these reports.

#pragma once

#include "messages/double_bits.hpp"
#include "messages/types.hpp"

#include <caf/meta/type_name.hpp>

#include <cstdint>
#include <vector>

namespace caps {

/// What a server has asked of a worker or client, or has done with its update.
struct contribution {
  enum class kind : uint8_t {
    /// The server has sent a federated client a request.
    sampled,
    /// The reply has arrived in time.
    accepted,
    /// The update has missed the end of its round, or is too stale.
    late,
    /// The client has gone offline or stopped responding.
    lost,
  };

  node_id node = no_node;
  kind what = kind::sampled;
  /// The steps that went into the update; 0 if the server does not know them.
  int64_t steps = 0;
  /// For an accepted reply: the server's round, and its rounds since the
  /// request.
  int64_t round = 0;
  int64_t staleness = 0;
  /// For an accepted upload: the client's weight in a mean, not normalized.
  double weight = 0;
};

/// A node's work since its last such report. One accompanies each evaluation.
/// A run begins with an empty report without a source. The stored history of a
/// run that began in release 0.1.0 lacks it, like all other reports.
struct work_report {
  /// Consumes no sequence number.
  message_stamp stamp;
  /// The position of the accompanying `evaluation_report`.
  int64_t position = 0;
  /// The steps that the node has completed, and the nanoseconds for which it
  /// has computed them.
  int64_t steps = 0;
  int64_t compute_time = 0;
  std::vector<contribution> contributions{};
};

auto inspect(auto& f, contribution& message) {
  return f(caf::meta::type_name("contribution"), message.node, message.what,
           message.steps, message.round, message.staleness,
           double_bits{message.weight});
}

auto inspect(auto& f, work_report& message) {
  return f(caf::meta::type_name("work_report"), message.stamp, message.position,
           message.steps, message.compute_time, message.contributions);
}

} // namespace caps
