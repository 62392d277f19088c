// Reads an availability trace: a CSV file of the times at which real machines,
// such as spot instances, were added and removed. Planning turns each absence
// of a node into a fault, so that the run replays the trace.

#include "runtime/scenario/availability_trace.hpp"

#include "messages/base/csv_records.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <list>
#include <map>
#include <optional>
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

template <class T>
std::optional<T> parse_trace_number(std::string_view text) {
  T result{};
  auto last = text.data() + text.size();
  auto [end, failure] = std::from_chars(text.data(), last, result);
  return failure == std::errc{} && end == last ? std::optional{result}
                                               : std::nullopt;
}

bool is_trace_event(std::string_view text) {
  return text == "add" || text == "remove";
}

bool is_trace_header(const std::vector<std::string>& fields) {
  return fields.size() == 3
         && fields[0].find_first_of("0123456789") == std::string::npos
         && !is_trace_event(fields[1]);
}

/// Parses a trace and assigns its rows to nodes.
class trace_reader {
public:
  trace_reader(const availability_trace& trace, size_t nodes)
    : trace_(trace), starts_available_(nodes) {
    read_rows();
    // The third column holds either node ids or the names of cloud instances. A
    // trace can name more instances than the run has nodes, so these must take
    // turns on the nodes.
    if (std::ranges::all_of(rows_, [](const trace_row& row) {
          return parse_trace_number<int64_t>(row.name).has_value();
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

private:
  [[noreturn]] void fail(int64_t line, const std::string& text) const {
    throw input_error(fmt::format("{}:{}: {}", trace_.file, line, text));
  }

  void read_rows() {
    auto text
      = read_pinned_file(trace_.file, trace_.digest, "an availability trace");
    csv_records records{text, trace_.file};
    for (auto is_first = true; records.next(); is_first = false)
      if (!is_first || !is_trace_header(records.fields()))
        rows_.push_back(parse_row(records.fields(), records.line()));
    if (rows_.empty())
      fail(1, "expected rows such as 60,add,node1");
  }

  trace_row parse_row(const std::vector<std::string>& fields,
                      int64_t line) const {
    if (fields.size() != 3 || fields[2].empty())
      fail(line, "expected a time, add or remove, and a node, such as "
                 "60,add,node1");
    auto time = parse_trace_number<double>(fields[0]);
    if (!time || !std::isfinite(*time) || *time < 0)
      fail(line, fmt::format("'{}' is not a valid time: expected a "
                             "non-negative number without a unit",
                             fields[0]));
    if (!rows_.empty() && *time < rows_.back().time)
      fail(line, fmt::format("time {} is before that of line {}; sort the rows "
                             "by time",
                             fields[0], rows_.back().line));
    if (!is_trace_event(fields[1]))
      fail(line, fmt::format("expected add or remove, found '{}'", fields[1]));
    return {*time, fields[1] == "add", fields[2], line};
  }

  /// Reads the names as node ids. A node is available from the start unless its
  /// first row adds it.
  void assign_ids() {
    auto nodes = std::ssize(starts_available_);
    for (auto& row : rows_) {
      auto id = *parse_trace_number<int64_t>(row.name);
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

} // namespace

void availability_trace::describe(option_visitor& visitor) {
  visitor.file("file", file,
               "CSV file with a time, add or remove, and a node id or instance "
               "name per row; enables elastic membership");
  digest.describe(visitor, "file_digest", "availability.file", file);
  visitor.time(
    "unit", unit,
    "how long one unit of the file's time column lasts in the run. For a file "
    "in milliseconds, use \"1ms\", or \"1us\" to play it 1,000 times faster");
  visitor.real(
    "start", start, non_negative(),
    "time in the file, in its own unit, at which training starts. If no node "
    "is available then, training starts when the first node is added");
  if (file.empty())
    for (auto key : {"unit", "start"})
      visitor.mark_conflicting(key, "availability.file is not set");
  if (unit.count() == 0)
    visitor.mark_conflicting("unit", "it must be positive");
}

std::vector<fault> availability_trace::read(int64_t nodes) const {
  if (file.empty())
    return {};
  return trace_reader{*this, static_cast<size_t>(nodes)}.absences();
}

} // namespace caps
