#pragma once

#include "runtime/recording/format/query.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A user-supplied SQL query over the events of a recording: a predicate and,
/// optionally, expressions to evaluate on the matching events.
///
/// Besides the columns of `event`, a query can use `node` (the destination, or
/// the metric's node), `seconds` (time since the run began), `epoch` (the
/// metric's epoch), `waited` and `waited_for` (the wait that an event ended)
/// and every metric by name. A metric has a value at the event at which it was
/// reported. Names with dots need double quotes, and names that clash with an
/// `event` column have the prefix "metric_".
class event_query {
public:
  struct parts {
    /// The WHERE predicate; empty matches all events.
    std::string condition;
    /// Comma-separated expressions with optional AS aliases; empty for a pure
    /// filter.
    std::string expressions{};
    /// The GROUP BY expressions; empty for no grouping.
    std::string groups{};
  };

  /// Validates the query.
  /// @throws input_error with a hint if it is invalid
  event_query(recording_file& file, parts clauses);

  /// Selects `columns` from the matching events.
  /// @param tail SQL appended after the condition (AND, GROUP BY, ORDER BY,
  ///   LIMIT)
  query ask(std::string_view columns, std::string_view tail) const;

  /// Returns one line for each column of the condition, with the values that
  /// the column has in the recording. They show why a condition matches
  /// nothing, as when it takes an accuracy for a percentage.
  std::string describe_columns() const;

  /// Whether the expressions use an aggregate function such as count(*).
  bool is_aggregate() const noexcept { return is_aggregate_; }

  const parts& clauses() const noexcept { return clauses_; }

private:
  void compile(std::string_view columns, std::string_view tail);
  void detect_aggregates();
  std::string wide_rows() const;
  std::string error_with_hint(const std::string& problem) const;

  recording_file& file_;
  parts clauses_;
  /// The FROM clause. Joining the metrics is slow, so it is done only if the
  /// query uses them.
  std::string rows_;
  bool is_aggregate_ = false;
};

/// Evaluates a user-supplied SQL predicate that references no columns.
/// @throws input_error with SQLite's message if it is invalid
bool is_true(recording_file& file, const std::string& predicate);

/// Returns the column names available in an `event_query`.
std::vector<std::string> event_query_columns(const recording_file& file);

} // namespace caps
