// Reads an availability trace: a CSV file of the events that add and remove
// machines, such as spot instances, or of the intervals in which clients are
// online. A federated run gets the trace as `online_times`. In any other run,
// each absence of a node becomes a fault.

#include "runtime/scenario/availability_trace.hpp"

#include "messages/base/csv_rows.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"
#include "messages/base/unicode_text.hpp"
#include "runtime/scenario/table_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

namespace caps {

namespace {

/// Keeps sums of times in nanoseconds from overflowing.
constexpr std::chrono::years trace_length_max{100};

/// One row of the file, such as "60,add,node1".
struct trace_row {
  /// In the unit of the file.
  double time = 0;
  bool adds = false;
  std::string name;
  int64_t line = 0;
  size_t node = 0;
};

bool is_trace_event(std::string_view text) {
  auto word = column_key(text);
  return word == "add" || word == "remove";
}

csv_table read_trace_table(const availability_trace& trace) {
  auto is_data = [](const std::vector<std::string>& fields) {
    return std::ranges::any_of(fields, [](const std::string& field) {
      return is_trace_event(field) || parse_csv_number(field);
    });
  };
  return read_pinned_table(
    trace.file, trace.digest,
    {.known_columns
     = {"client", "start", "end", "period", "time", "event", "node"},
     .is_data = is_data});
}

/// Whether a trace lists intervals, and not events. That includes intervals
/// with a wrong or missing header, so that the error names the right columns.
bool lists_intervals(const csv_table& table) {
  if (table.find("start") || table.find("end"))
    return true;
  auto width = table.columns().size();
  auto is_event = [&](size_t c) { return is_trace_event(table.field(0, c)); };
  return table.rows() > 0 && width >= 3 && parse_csv_number(table.field(0, 1))
         && std::ranges::none_of(std::views::iota(size_t{0}, width), is_event);
}

/// Finds the columns of events by name. With another header or none, they are
/// the first three, after a row index.
csv_rows event_rows(csv_table table) {
  std::vector<std::string> names{"time", "event", "node"};
  if (std::ranges::all_of(
        names, [&](const auto& name) { return table.find(name).has_value(); }))
    return {std::move(table), csv_columns_spec{names}};
  size_t first = 0;
  while (first + names.size() < table.columns().size()
         && (table.is_index(first) || table.is_blank(first)))
    ++first;
  return {std::move(table), names, first};
}

/// Parses a trace of events and assigns its rows to nodes.
class trace_reader {
public:
  trace_reader(const availability_trace& trace, csv_table table, int64_t nodes)
    : trace_(trace), starts_available_(static_cast<size_t>(nodes)) {
    auto file = event_rows(std::move(table));
    file.for_each([&] { rows_.push_back(parse_row(file)); });
    // The third column holds either node ids or the names of cloud instances. A
    // trace can name more instances than the run has nodes, so these must take
    // turns on the nodes.
    if (std::ranges::all_of(rows_, [](const trace_row& row) {
          return parse_csv_integer(row.name).has_value();
        }))
      assign_ids();
    else
      assign_instances();
    check_alternation();
  }

  std::vector<fault> absences() const {
    auto start = training_start();
    std::vector<fault> result;
    auto add = [&](size_t node, fault::duration at) -> fault& {
      auto& absence = result.emplace_back();
      absence.kind = fault_kind::unavailable;
      absence.nodes = {static_cast<node_id>(node)};
      absence.at = at;
      return absence;
    };
    // Pair each removal with the next addition of the same node. Rows before
    // the start of training all have the time 0, so an absence that ends by
    // then is dropped.
    std::map<size_t, fault::duration> absent_since;
    for (size_t node = 0; node < starts_available_.size(); ++node)
      if (!starts_available_[node])
        absent_since[node] = {};
    for (const auto& row : rows_) {
      auto time = run_time(row, start);
      if (!row.adds)
        absent_since[row.node] = time;
      else if (auto at = absent_since.extract(row.node).mapped(); at < time)
        add(row.node, at).lasts = time - at;
    }
    // The remaining nodes never return.
    for (auto [node, at] : absent_since)
      add(node, at);
    return result;
  }

  online_times times() const {
    check_one_name_per_client();
    auto start = training_start();
    std::vector<online_times::interval> intervals;
    // Each removal ends the node's latest interval.
    std::vector<size_t> latest(starts_available_.size());
    auto add = [&](size_t node, fault::duration at) {
      latest[node] = intervals.size();
      intervals.push_back({static_cast<node_id>(node), at});
    };
    for (size_t node = 0; node < starts_available_.size(); ++node)
      if (starts_available_[node])
        add(node, {});
    for (const auto& row : rows_)
      if (row.adds)
        add(row.node, run_time(row, start));
      else
        intervals[latest[row.node]].end = run_time(row, start);
    return {std::move(intervals),
            std::vector<online_times::cycle>(latest.size())};
  }

private:
  [[noreturn]] void fail(int64_t line, const std::string& text) const {
    throw input_error(fmt::format("{}:{}: {}", trace_.file, line, text));
  }

  trace_row parse_row(const csv_rows& row) const {
    if (row["node"].empty())
      throw input_error(
        "expected a time, add or remove, and a node, such as 60,add,node1");
    auto time = parse_csv_number(row.value("time"));
    if (!time || *time < 0)
      throw input_error(fmt::format("'{}' is not a valid time: expected a "
                                    "non-negative number without a unit",
                                    row["time"]));
    if (!rows_.empty() && *time < rows_.back().time)
      throw input_error(
        fmt::format("time {} is before that of line {}; sort the rows by time",
                    row["time"], rows_.back().line));
    if (!is_trace_event(row["event"]))
      throw input_error(
        fmt::format("expected add or remove, found '{}'; for another order of "
                    "columns, name them time, event and node",
                    row["event"]));
    return {*time, column_key(row["event"]) == "add", to_nfc(row["node"]),
            row.line()};
  }

  /// Reads the names as node ids. A node is available from the start unless its
  /// first row adds it.
  void assign_ids() {
    auto nodes = std::ssize(starts_available_);
    for (auto& row : rows_) {
      auto id = *parse_csv_integer(row.name);
      if (id < 0 || id >= nodes)
        fail(row.line,
             fmt::format("there is no training node {}, nodes are 0 to {}; "
                         "raise nodes.count, or use names such as node{}",
                         id, nodes - 1, id));
      row.node = static_cast<size_t>(id);
    }
    // Go backward, so that each node's first row is applied last.
    std::ranges::fill(starts_available_, 1);
    for (auto row = rows_.rbegin(); row != rows_.rend(); ++row)
      starts_available_[row->node] = row->adds ? 0 : 1;
  }

  /// Maps instance names to nodes. An added instance takes its previous node if
  /// that is free, and otherwise the node that has been free the longest.
  void assign_instances() {
    std::list<size_t> free;
    for (size_t node = 0; node < starts_available_.size(); ++node)
      free.push_back(node);
    std::map<std::string, const trace_row*> latest;
    for (auto& row : rows_) {
      auto previous = std::exchange(latest[row.name], &row);
      if (previous == nullptr && !row.adds)
        fail(row.line,
             fmt::format("'{}' is removed, but was never added", row.name));
      if (previous != nullptr && previous->adds == row.adds)
        fail_repeated(row, *previous);
      if (!row.adds) {
        free.push_back(row.node = previous->node);
        continue;
      }
      if (free.empty())
        fail(row.line, fmt::format("no node is free for '{}'; raise "
                                   "nodes.count to {}, the most instances "
                                   "that the trace has at a time",
                                   row.name, peak_instances()));
      auto own
        = previous ? std::ranges::find(free, previous->node) : free.end();
      auto taken = own != free.end() ? own : free.begin();
      row.node = *taken;
      free.erase(taken);
    }
  }

  int64_t peak_instances() const {
    int64_t count = 0;
    int64_t result = 0;
    for (const auto& row : rows_)
      result = std::max(result, count += row.adds ? 1 : -1);
    return result;
  }

  /// Refuses a node that is added twice, or removed twice, in a row.
  void check_alternation() const {
    std::vector<const trace_row*> latest(starts_available_.size());
    for (const auto& row : rows_)
      if (auto previous = std::exchange(latest[row.node], &row);
          previous != nullptr && previous->adds == row.adds)
        fail_repeated(row, *previous);
  }

  /// Refuses instances that take turns on a federated client, because the new
  /// one would inherit the state of one that was destroyed.
  void check_one_name_per_client() const {
    std::vector<const trace_row*> first(starts_available_.size());
    for (const auto& row : rows_) {
      auto& owner = first[row.node];
      owner = owner != nullptr ? owner : &row;
      if (owner->name != row.name && !parse_csv_integer(row.name))
        fail(row.line,
             fmt::format("'{}' would get the data and state of '{}', but a "
                         "federated client is one device; raise nodes.count to "
                         "the number of names, or use [[fault]] for machines "
                         "that are replaced",
                         row.name, owner->name));
    }
  }

  [[noreturn]] void fail_repeated(const trace_row& row,
                                  const trace_row& previous) const {
    fail(row.line,
         fmt::format("line {} already {} '{}'; delete one of these rows",
                     previous.line, row.adds ? "adds" : "removes", row.name));
  }

  /// Returns the first time from `availability.start` with an available node.
  double training_start() const {
    auto result = trace_.start;
    auto available = std::ranges::count(starts_available_, 1);
    for (const auto& row : rows_) {
      if (row.time > result && available > 0)
        break;
      result = std::max(result, row.time);
      available += row.adds ? 1 : -1;
    }
    if (available == 0)
      fail(rows_.back().line,
           fmt::format("no node is available from availability.start ({}) on",
                       to_text(trace_.start)));
    return result;
  }

  fault::duration run_time(const trace_row& row, double start) const {
    auto result = std::max(0.0, row.time - start) * trace_.unit;
    if (result > trace_length_max)
      fail(row.line, fmt::format("this row is over {} years into the run; "
                                 "check availability.unit and start",
                                 trace_length_max.count()));
    return std::chrono::round<fault::duration>(result);
  }

  const availability_trace& trace_;
  /// For each node, 1 if it is available before the first row.
  std::vector<int> starts_available_;
  std::vector<trace_row> rows_;
};

/// Parses a trace of intervals, with rows such as "7,3600,7200,86400". All its
/// numbers are in the unit of the file.
class interval_reader {
public:
  interval_reader(const availability_trace& trace, csv_table table,
                  int64_t clients)
    : trace_(trace),
      file_(std::move(table),
            {.required = {"client", "start", "end"},
             .optional = {"period"},
             .mistaken_names = {{"cycle", "period"}, {"repeat", "period"}}}),
      periods_(static_cast<size_t>(clients)) {
    file_.for_each([this] { read_row(); });
  }

  online_times times() const {
    auto start = training_start();
    std::vector<online_times::interval> intervals;
    std::vector<online_times::cycle> cycles(periods_.size());
    for (const auto& row : rows_) {
      // Intervals that repeat stay in place, and training starts within their
      // period. The others move, so that training starts at 0.
      auto period = *periods_[row.client];
      auto origin = period > 0 ? 0 : start;
      intervals.push_back({static_cast<node_id>(row.client),
                           run_time(row.start - origin),
                           run_time(row.end - origin)});
      if (period > 0)
        cycles[row.client]
          = {run_time(period), run_time(std::fmod(start, period))};
    }
    return {std::move(intervals), std::move(cycles)};
  }

private:
  static constexpr auto forever = std::numeric_limits<double>::infinity();

  struct interval_row {
    size_t client = 0;
    double start = 0;
    double end = 0;
  };

  double number_in(std::string_view column) const {
    auto result = parse_csv_number(file_.value(column));
    if (!result || *result < 0)
      throw input_error(fmt::format("'{}' is not a valid {}: expected a "
                                    "non-negative number without a unit",
                                    file_[column], column));
    return *result;
  }

  /// Returns 0 if the row has none.
  double read_period() const {
    if (auto text = file_.value("period"); text.empty() || text == "inf")
      return 0;
    auto result = number_in("period");
    if (auto time = run_time(result);
        time.count() == 0 || time == online_times::never)
      throw input_error(fmt::format(
        "a period must last from 1ns to {} years; check availability.unit, or "
        "leave it empty for intervals that do not repeat",
        trace_length_max.count()));
    return result;
  }

  void read_row() {
    interval_row row{parse_csv_node(file_["client"], std::ssize(periods_)),
                     number_in("start"),
                     file_.value("end") == "inf" ? forever : number_in("end")};
    if (row.end < row.start)
      throw input_error(fmt::format("end {} is before start {}; split an "
                                    "interval that wraps around into two rows",
                                    file_["end"], file_["start"]));
    auto period = read_period();
    if (period > 0 && row.end > period)
      throw input_error(fmt::format("end {} is after the period {}; split an "
                                    "interval that wraps around into two rows",
                                    file_["end"], file_["period"]));
    if (std::exchange(periods_[row.client], period).value_or(period) != period)
      throw input_error(fmt::format("an earlier row gives client {} another "
                                    "period; all of its rows need the same",
                                    row.client));
    if (row.start < row.end)
      rows_.push_back(row);
  }

  /// Returns the first time from `availability.start` with a client online.
  double training_start() const {
    auto result = forever;
    for (const auto& row : rows_) {
      // Take the first repetition of the interval that has not ended by then.
      auto period = *periods_[row.client];
      auto shift
        = period > 0
            ? period * (std::floor((trace_.start - row.end) / period) + 1)
            : 0;
      if (period > 0 || row.end > trace_.start)
        result = std::min(result, std::max(trace_.start, row.start + shift));
    }
    if (result == forever)
      file_.fail(
        fmt::format("no client is online from availability.start ({}) on",
                    to_text(trace_.start)));
    return result;
  }

  /// Converts a length of time. A negative one becomes 0, and one that no run
  /// reaches becomes `never`.
  online_times::duration run_time(double length) const {
    auto result = std::max(0.0, length) * trace_.unit;
    return result > trace_length_max
             ? online_times::never
             : std::chrono::round<online_times::duration>(result);
  }

  const availability_trace& trace_;
  csv_rows file_;
  /// Each client's period; 0 for none, and unset before its first row.
  std::vector<std::optional<double>> periods_;
  std::vector<interval_row> rows_;
};

} // namespace

void availability_trace::describe(option_visitor& visitor) {
  visitor.file("file", file,
               "CSV file of when nodes are available: rows of a time, add or "
               "remove, and a node id or instance name, or for federated "
               "clients the columns client, start, end and optionally period. "
               "Federated clients go offline and keep their state; other nodes "
               "crash, under elastic membership");
  digest.describe(visitor, "file_digest", "availability.file", file);
  visitor.time(
    "unit", unit,
    "how long one unit of the file's times lasts in the run. For a file "
    "in milliseconds, use \"1ms\", or \"1us\" to play it 1,000 times faster");
  visitor.real(
    "start", start, non_negative(),
    "time in the file, in its own unit, at which training starts. If no node "
    "is available then, training starts when the first node is added");
  // Only the upgrade of a stored scenario sets it, so no other one shows it.
  if (crashes_clients || dynamic_cast<table_reader*>(&visitor) != nullptr)
    visitor.boolean("_crashes_clients", crashes_clients, "");
  if (file.empty())
    for (auto key : {"unit", "start"})
      visitor.mark_conflicting(key, "availability.file is not set");
  if (unit.count() == 0)
    visitor.mark_conflicting("unit", "it must be positive");
}

std::vector<fault> availability_trace::read_absences(int64_t nodes) const {
  if (file.empty())
    return {};
  auto table = read_trace_table(*this);
  if (lists_intervals(table))
    throw input_error(
      fmt::format("{}:{}: intervals are for the clients of a federated "
                  "protocol; for this one, list events such as 60,add,node1",
                  file, table.first_line()));
  return trace_reader{*this, std::move(table), nodes}.absences();
}

online_times availability_trace::read_online_times(int64_t clients) const {
  auto table = read_trace_table(*this);
  if (lists_intervals(table))
    return interval_reader{*this, std::move(table), clients}.times();
  return trace_reader{*this, std::move(table), clients}.times();
}

} // namespace caps
