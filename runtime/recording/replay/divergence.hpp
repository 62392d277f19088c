#pragma once

#include "messages/base/errors.hpp"
#include "runtime/recording/store/rows.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace caps {

/// A mismatch between a recorded event and its replay. This is unrelated to the
/// divergence of training.
struct divergence {
  event_row recorded;
  /// The replayed event; `nullopt` if it could not be delivered.
  std::optional<event_row> now;
  /// The differing columns, or the reason why the event could not be delivered.
  std::vector<std::string> differences;

  /// Returns a one-line description.
  std::string text() const;
};

/// Returns the error for a replay of `recording` that must not diverge.
error divergence_error(const std::filesystem::path& recording,
                       const divergence& mismatch);

/// Compares a replayed event with the recorded one and returns each differing
/// column as "name: recorded, replayed". Ignores `wall`, which always differs,
/// and the result columns of an incomplete event (see `is_incomplete`).
std::vector<std::string> differences(const event_row& recorded,
                                     const event_row& now);

/// Returns the `differences` of a just-handled event as a divergence, if any.
std::optional<divergence> compare_event(const event_row& recorded,
                                        const event_end& replayed);

/// Describes an event, e.g. "event 118 (gradient from node 2 to node 3)".
std::string event_text(const event_row& event);

} // namespace caps
