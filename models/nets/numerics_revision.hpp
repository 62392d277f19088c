#pragma once

namespace caps {

/// Increment this when built-in models or update rules compute other bits from
/// the same inputs. Recordings store it, so that a replay can explain a
/// divergence.
inline constexpr auto numerics_revision = "14";

} // namespace caps
