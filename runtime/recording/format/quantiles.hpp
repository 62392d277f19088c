#pragma once

#include <cstdint> // SQLiteCpp 3.2 lacks this

#include <SQLiteCpp/Database.h>

namespace caps {

/// Registers two SQL aggregate functions. Every connection that reads a
/// recording gets them, so users' queries in the debugger can call them:
///
///     median(x)         the middle value, or the mean of the middle two
///     percentile(x, p)  the p-th percentile, 0 <= p <= 100, with linear
///                       interpolation as in NumPy
///
/// Both ignore NULL, return NULL if there are no other values, and fail on
/// non-numeric input.
void add_quantiles(SQLite::Database& connection);

} // namespace caps
