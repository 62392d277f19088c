// Adds the aggregate functions `median` and `percentile` to SQL queries on
// recordings.

#include "runtime/recording/format/quantiles.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <new>
#include <vector>

namespace caps {

namespace {

/// The values that one SQL aggregate has collected for one group of rows.
struct quantile_accumulator {
  std::vector<double> values;
  double percent = 50;
};

/// SQLite keeps one pointer for each group, null at first.
quantile_accumulator** slot_of(sqlite3_context* context, bool create) {
  return static_cast<quantile_accumulator**>(sqlite3_aggregate_context(
    context, create ? static_cast<int>(sizeof(quantile_accumulator*)) : 0));
}

bool is_number(sqlite3_value* value) {
  auto type = sqlite3_value_type(value);
  return type == SQLITE_INTEGER || type == SQLITE_FLOAT;
}

void fail(sqlite3_context* context, const char* description) {
  sqlite3_result_error(context, description, -1);
}

/// Called by SQLite for each row. No exception may pass through its C code.
void step(sqlite3_context* context, int count, sqlite3_value** arguments) {
  auto slot = slot_of(context, true);
  if (slot == nullptr)
    return sqlite3_result_error_nomem(context);
  try {
    if (*slot == nullptr)
      *slot = new quantile_accumulator;
    auto& accumulator = **slot;
    if (count == 2) {
      auto percent = sqlite3_value_double(arguments[1]);
      if (!is_number(arguments[1]) || !(percent >= 0 && percent <= 100))
        return fail(context, "percentile(x, p) requires p between 0 and 100");
      if (!accumulator.values.empty() && percent != accumulator.percent)
        return fail(context,
                    "percentile(x, p) requires the same p for all events");
      accumulator.percent = percent;
    }
    if (sqlite3_value_type(arguments[0]) == SQLITE_NULL)
      return;
    if (!is_number(arguments[0]))
      return fail(context, "median and percentile require numeric values");
    accumulator.values.push_back(sqlite3_value_double(arguments[0]));
  } catch (const std::bad_alloc&) {
    sqlite3_result_error_nomem(context);
  }
}

/// Returns a percentile of `values`, which it reorders. They must not be empty.
double quantile(std::vector<double>& values, double percent) {
  // Only the two values around the position matter, so no full sort is needed.
  auto position = percent / 100 * static_cast<double>(values.size() - 1);
  auto whole = static_cast<std::ptrdiff_t>(position);
  auto at = values.begin() + whole;
  std::nth_element(values.begin(), at, values.end());
  auto fraction = position - static_cast<double>(whole);
  // Interpolating from an infinity would give NaN.
  if (fraction == 0 || std::isinf(*at))
    return *at;
  auto next = *std::min_element(at + 1, values.end());
  return *at + fraction * (next - *at);
}

/// Called by SQLite once per group. Sets the result and frees the accumulator.
void finish(sqlite3_context* context) {
  auto slot = slot_of(context, false);
  if (slot == nullptr || *slot == nullptr)
    return sqlite3_result_null(context);
  std::unique_ptr<quantile_accumulator> accumulator{*slot};
  *slot = nullptr;
  if (accumulator->values.empty())
    return sqlite3_result_null(context);
  sqlite3_result_double(context,
                        quantile(accumulator->values, accumulator->percent));
}

} // namespace

void add_quantiles(SQLite::Database& connection) {
  constexpr auto flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  for (auto [name, arguments] : {std::pair{"median", 1}, {"percentile", 2}})
    sqlite3_create_function_v2(connection.getHandle(), name, arguments, flags,
                               nullptr, nullptr, step, finish, nullptr);
}

} // namespace caps
