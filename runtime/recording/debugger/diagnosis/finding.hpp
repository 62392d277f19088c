#pragma once

#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace caps {

/// Why a run diverged or degraded.
enum class cause_kind : uint8_t {
  /// Training samples with an extreme loss or gradient.
  data,
  /// A node uses gradients that are not those of its batches.
  byzantine,
  /// The user's protocol.
  protocol,
  compression,
  staleness,
  learning_rate,
  /// Another setting of the scenario.
  setting,
  /// No messages passed between two groups of nodes.
  partition,
  /// A node crashed, failed or was excluded.
  node_failure,
  /// An observation that no fork has shown to be a cause.
  unknown,
};

/// One result of a diagnosis: a confirmed cause or, with `cause_kind::unknown`,
/// a mere observation. It points to the first abnormal event.
struct finding {
  cause_kind cause = cause_kind::unknown;
  /// One sentence.
  std::string summary;
  /// The event's sequence number, and its node and step, counted from 1.
  int64_t event = 0;
  std::optional<int64_t> node{};
  std::optional<int64_t> step{};
  /// Where the gradient is largest, wrong or not finite; empty if unknown.
  std::string layer{};
  /// The protocol handler that changed the weights abnormally; empty if
  /// unknown.
  std::string handler{};
  /// The event's batch, and those of its samples that are at fault.
  std::vector<int64_t> batch{};
  std::vector<int64_t> samples{};
  /// The message that is at fault, or that first passed the damage on.
  std::optional<event_row> message{};
  /// Sentences for the user: why the finding holds, how the damage reached
  /// other nodes, and what to do.
  std::vector<std::string> evidence{};
  std::vector<std::string> spread{};
  std::string advice{};
};

/// Returns text such as "node 2" or "nodes 0, 1, 5", shortening a long list.
std::string listed(const std::string& noun, std::span<const int64_t> numbers,
                   size_t shown_max = 8);

} // namespace caps
