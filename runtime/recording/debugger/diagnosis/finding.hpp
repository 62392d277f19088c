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
  /// Samples of one batch give an extreme loss or gradient.
  data,
  /// A node uses gradients that are not those of its batches.
  byzantine,
  /// Training became unstable while it applied stale updates.
  staleness,
  /// The updates themselves made the parameters worse.
  learning_rate,
  /// No messages passed between two groups of nodes.
  partition,
  /// A node crashed, failed or was excluded.
  node_failure,
  /// The evidence points to no single cause.
  unknown,
};

/// A cause, with the first abnormal event that it led to.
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
  /// The event's batch, and those of its samples that are at fault.
  std::vector<int64_t> batch{};
  std::vector<int64_t> samples{};
  /// The message that is at fault, or that first passed the damage on.
  std::optional<event_row> message{};
  /// Sentences.
  std::vector<std::string> evidence{};
  std::vector<std::string> spread{};
  std::string advice{};
};

/// Returns text such as "node 2" or "nodes 0, 1, 5", shortening a long list.
std::string listed(const std::string& noun, std::span<const int64_t> numbers,
                   size_t shown_max = 8);

} // namespace caps
