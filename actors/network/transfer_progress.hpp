#pragma once

#include "messages/types.hpp"

#include <caf/meta/type_name.hpp>

#include <algorithm>
#include <chrono>

namespace caps {

/// Tells a node that another node is not silent, because a slow transfer is
/// advancing. A link sends it to the receiver of the transfer, whose
/// `transfer_watch` passes it on. It stands for the arriving bytes and their
/// acknowledgments, so it takes no simulated time and is not counted as
/// traffic.
struct transfer_progress {
  /// Its `source` is the node that is not silent.
  message_stamp stamp{};
  /// How long the notice holds. The next one follows if the transfer continues.
  std::chrono::nanoseconds lasts{0};
  /// How many nodes have passed it on.
  node_id hops = 0;
};

/// Returns how long a notice holds for a transfer that began `age` ago. The
/// time grows with the age, so that a transfer of days needs only about a
/// hundred notices.
/// @param interval see `exchange_plan::progress_interval`
/// @returns a positive multiple of `interval`
inline std::chrono::nanoseconds
notice_duration(std::chrono::nanoseconds age,
                std::chrono::nanoseconds interval) {
  auto intervals = age / interval;
  return interval
         * std::max(std::clamp<int64_t>(intervals, 1, 8), intervals / 8);
}

auto inspect(auto& f, transfer_progress& notice) {
  return f(caf::meta::type_name("transfer_progress"), notice.stamp,
           notice.lasts, notice.hops);
}

} // namespace caps
