#pragma once

namespace caps {

/// Increment this when the built-in models compute other bits from the same
/// inputs. Recordings store it, so that a replay can explain a divergence.
inline constexpr auto numerics_revision = "2";

} // namespace caps
