// Tells whether this process can repeat a recording's events bit for bit. If
// not, a resumed run or a fork continues from a run snapshot without comparing,
// and records that boundary.

#pragma once

#include "runtime/recording/format/recording_file.hpp"

#include <optional>
#include <string>

namespace caps {

/// The keys of `meta` for the PyTorch of the executors, and for the boundary.
inline constexpr auto recorded_pytorch_key = "pytorch";
inline constexpr auto rounding_boundary_key = "boundary";

/// Returns why this process may compute other bits than `file` has in the
/// events after `event`; `nullopt` if they must be equal.
/// @pre the run is planned, so that its kernels and devices are in use
std::optional<std::string> describe_other_rounding(recording_file& file,
                                                   int64_t event);

/// Returns the boundary of a run that copies the events of `original` up to
/// `event`, and computes the later ones; `nullopt` if all round alike.
std::optional<std::string> continued_boundary(recording_file& original,
                                              int64_t event);

} // namespace caps
