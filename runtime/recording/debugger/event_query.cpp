// Builds and checks the SQL behind the debugger's conditions and its `print`
// command: a user's predicate over the events of a recording and, optionally,
// expressions to evaluate on the matching events. "Narrow" rows have only the
// events' columns, and "wide" rows also one column per metric.

#include "runtime/recording/debugger/event_query.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/sql_text.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace caps {

namespace {

constexpr std::array<std::string_view, 24> columns_of_events{
  "sequence", "time",      "wall",    "kind",        "source", "destination",
  "message",  "step",      "version", "bytes",       "digest", "staleness",
  "state",    "node_step", "loss",    "norm",        "cause",  "sent",
  "node",     "seconds",   "epoch",   "global_step", "waited", "waited_for"};

/// Metrics with longer names cannot be queried.
constexpr size_t metric_name_bytes_max = 100;

std::string column_of_metric(const std::string& metric) {
  auto taken = std::ranges::contains(columns_of_events, metric);
  return taken ? "metric_" + metric : metric;
}

std::string in_quotes(std::string_view name, char quote) {
  std::string result{quote};
  for (auto c : name) {
    result += c;
    if (c == quote)
      result += c;
  }
  return result += quote;
}

/// Returns the columns to select from the table `event`. Waits need a pass over
/// all events, so they are included only if the query mentions them.
std::string columns_for(recording_file& file,
                        const event_query::parts& clauses) {
  auto text = clauses.condition + clauses.expressions + clauses.groups;
  for (auto& c : text)
    c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (!text.contains("waited"))
    return std::string{event_columns};
  file.load_waits();
  return fmt::format(
    "{}, wait_seconds(sequence) AS waited, wait_source(sequence) AS waited_for",
    event_columns);
}

/// Parenthesizes user-supplied SQL. The newline ends any comment that escaped
/// validation.
std::string enclosed(const std::string& text) {
  return text.empty() ? "1" : fmt::format("({}\n)", text);
}

/// Applies the stricter authorization rules for user-supplied SQL while in
/// scope.
class table_restriction {
public:
  explicit table_restriction(read_guard& guard) : guard_(guard) {
    guard.restrict_tables(true);
  }
  ~table_restriction() { guard_.restrict_tables(false); }
  table_restriction(const table_restriction&) = delete;
  table_restriction& operator=(const table_restriction&) = delete;

private:
  read_guard& guard_;
};

} // namespace

event_query::event_query(recording_file& file, parts clauses)
  : file_(file), clauses_(std::move(clauses)),
    rows_(fmt::format("FROM (SELECT {}, destination AS node, time / 1e9 AS "
                      "seconds FROM event) AS event",
                      columns_for(file, clauses_))) {
  for (const auto* text :
       {&clauses_.condition, &clauses_.expressions, &clauses_.groups})
    check_sql_text(*text);
  compile("1", "");
  if (clauses_.expressions.empty())
    return;
  compile(clauses_.expressions,
          clauses_.groups.empty() ? "" : "GROUP BY " + clauses_.groups);
  detect_aggregates();
}

query event_query::ask(std::string_view columns, std::string_view tail) const {
  table_restriction guarded{file_.guard()};
  return {file_, fmt::format("SELECT {}\n{} WHERE {} {}", columns, rows_,
                             enclosed(clauses_.condition), tail)};
}

std::string event_query::describe_columns() const {
  std::string result;
  for (const auto& name : event_query_columns(file_)) {
    if (find_sql_word(clauses_.condition, name) == std::string_view::npos)
      continue;
    if (name == "kind") {
      query kinds{file_, "SELECT DISTINCT kind FROM event ORDER BY 1 LIMIT 40"};
      std::vector<std::string> found;
      while (kinds.next())
        found.push_back(kinds.text(0));
      result += fmt::format("  kind is one of {}\n", join(found));
      continue;
    }
    query range{file_, fmt::format("SELECT 1.0 * min({0}), 1.0 * max({0}) {1}",
                                   in_quotes(name, '"'), rows_)};
    range.next();
    if (auto low = range.real(0), high = range.real(1); low && high)
      result += fmt::format("  {} ranges from {:.6g} to {:.6g}\n", name, *low,
                            *high);
    else
      result += fmt::format("  {} has no values\n", name);
  }
  return result;
}

/// Checks that SQLite accepts the query. Joining the metrics is slow, so it is
/// tried only if the events alone lack a column.
void event_query::compile(std::string_view columns, std::string_view tail) {
  try {
    ask(columns, tail);
    return;
  } catch (const input_error& e) {
    if (!std::string_view{e.what()}.contains("no such column"))
      throw input_error(error_with_hint(e.what()));
  }
  rows_ = wide_rows();
  try {
    ask(columns, tail);
  } catch (const input_error& e) {
    throw input_error(error_with_hint(e.what()));
  }
}

/// Detects aggregates by placing each expression in a WHERE clause, where
/// SQLite rejects them.
void event_query::detect_aggregates() {
  try {
    for (auto expression : sql_expressions(clauses_.expressions))
      ask("1", fmt::format("AND coalesce(NULL, {}\n)", expression));
  } catch (const input_error& e) {
    is_aggregate_ = std::string_view{e.what()}.contains("misuse of aggregate");
    if (!is_aggregate_)
      throw input_error(error_with_hint(e.what()));
  }
}

/// Returns a FROM clause with one column per metric and one row for each event
/// and each (node, epoch) with metrics at that event.
std::string event_query::wide_rows() const {
  std::string names, values;
  for (const auto& metric : file_.metrics()) {
    if (metric.size() > metric_name_bytes_max)
      continue;
    auto name = in_quotes(column_of_metric(metric), '"');
    names += fmt::format(", {}", name);
    values += fmt::format(", max(CASE name WHEN {} THEN value END) AS {}",
                          in_quotes(metric, '\''), name);
  }
  return fmt::format(
    "FROM (SELECT {}, coalesce(metric_node, destination) AS node, time / 1e9 "
    "AS seconds, {}{} FROM event LEFT JOIN (SELECT sequence AS "
    "metric_sequence, node AS metric_node, epoch{} FROM metric GROUP BY "
    "sequence, node, epoch) ON metric_sequence = sequence) AS event",
    columns_for(file_, clauses_),
    file_.report_unit() == progress_unit::epoch
      ? "epoch, NULL AS global_step"
      : "NULL AS epoch, epoch AS global_step",
    names, values);
}

std::string event_query::error_with_hint(const std::string& problem) const {
  std::string hint;
  constexpr std::string_view unknown = "no such column: ";
  if (auto at = problem.find(unknown); at != std::string::npos) {
    auto name = problem.substr(at + unknown.size());
    auto close = nearest(name, event_query_columns(file_));
    hint = close.empty()
             ? fmt::format("; put strings in single quotes ('{}'), or see "
                           "'help conditions' for the columns",
                           name)
             : fmt::format(" (did you mean '{}'?)", close);
  } else if (problem.contains("unrecognized token")) {
    hint = "; numbers have no units, so write a time as in seconds > 1.5";
  } else if (problem.contains("not authorized")
             || problem.contains("prohibited")) {
    hint = "; a query may only read the tables event, metric and node and call "
           "numeric and string functions";
  }
  auto text
    = clauses_.condition.empty() ? clauses_.expressions : clauses_.condition;
  return fmt::format("invalid expression '{}': {}{}", text, problem, hint);
}

/// Evaluates a predicate without any rows. A condition on the weights uses it,
/// after it has replaced its terms by their values.
bool is_true(recording_file& file, const std::string& predicate) {
  check_sql_text(predicate);
  table_restriction guarded{file.guard()};
  return query{file, fmt::format("SELECT 1 WHERE {}", enclosed(predicate))}
    .next();
}

std::vector<std::string> event_query_columns(const recording_file& file) {
  std::vector<std::string> result{columns_of_events.begin(),
                                  columns_of_events.end()};
  for (const auto& metric : file.metrics())
    result.push_back(column_of_metric(metric));
  return result;
}

} // namespace caps
