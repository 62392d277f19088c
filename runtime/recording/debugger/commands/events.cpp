// The `messages`, `why`, `print` and `views` commands, which list and query
// events.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/event_query.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/sql_text.hpp"
#include "runtime/recording/debugger/table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

constexpr int64_t messages_shown = 20;
constexpr int64_t causes_shown = 30;

/// Row limit of `print`; larger results should be exported.
constexpr size_t printed_rows_max = 1000;

/// Returns events as a table and, with all their fields, as a JSON array.
std::pair<std::string, json_object>
list_events(const std::vector<event_row>& events) {
  table shown{{"event", "time", "kind", "from", "to", "step", "staleness",
               "bytes", "cause"}};
  auto json = json_object::array();
  for (const auto& event : events) {
    shown.add({event.sequence, time_text(event.time), event.kind,
               sender_json(event), event.destination, event.step,
               json_or_null(event.staleness), event.bytes,
               json_or_null(event.cause)});
    json.push_back(to_json(event));
  }
  return {shown.text(), std::move(json)};
}

json_object value_of(query& row, int column) {
  if (row.is_null(column))
    return nullptr;
  if (auto integer = row.integer(column))
    return *integer;
  if (auto real = row.real(column))
    return *real;
  return row.text(column);
}

/// Splits the trailing "at CONDITION" and "by GROUPS" clauses off `text`.
event_query::parts parse_print_clauses(const std::string& text) {
  std::string_view rest = text;
  auto take = [&](std::string_view word) {
    auto at = find_sql_word(rest, word);
    if (at == std::string_view::npos)
      return std::string{};
    std::string result{rest.substr(at + word.size())};
    rest = rest.substr(0, at);
    return result;
  };
  event_query::parts result;
  result.groups = take("by");
  result.condition = take("at");
  result.expressions = rest;
  return result;
}

/// Explains why a column computed from `events` matching events is all NULL.
std::string why_empty(int64_t events) {
  if (events == 0)
    return "no event meets the condition";
  return fmt::format(
    "{}; a metric has a value only at the event at which it was reported",
    events == 1 ? std::string{"the only matching event has no value"}
                : fmt::format("none of the {} events has a value", events));
}

/// Returns the log line that explains the view (the new list of live nodes) of
/// a membership event, whose `message` is the view's number. Empty for other
/// events.
std::string cause_of_view(recording_file& file, const event_row& event) {
  if (event.kind != "view" && event.kind != "proposal")
    return {};
  query row{file,
            "SELECT text FROM note WHERE node = -1 AND text LIKE ? LIMIT 1"};
  row.bind(fmt::format("view {} %", event.message));
  return row.next() ? row.text(0) : std::string{};
}

/// Returns a line that says how long a computation's result or a timer has
/// waited for a full edge. Empty if it has not, and for other events.
std::string wait_for_edge(recording_file& file, const event_row& event) {
  if (event.source != event.destination || !event.cause)
    return {};
  query row{
    file,
    "SELECT time, message FROM event WHERE sequence > ? AND sequence < ? AND "
    "destination = ? AND kind = 'edge_full' ORDER BY sequence LIMIT 1"};
  // A timer may have been set long ago, before other waits.
  query step{file, "SELECT sequence FROM event WHERE sequence < ? AND sequence "
                   ">= ? AND source = ? AND destination = source AND kind = "
                   "'gradient_ready' ORDER BY sequence DESC LIMIT 1"};
  step.bind(event.sequence).bind(*event.cause).bind(event.destination);
  row.bind(step.next() ? step.number(0) : *event.cause)
    .bind(event.sequence)
    .bind(event.destination);
  if (!row.next())
    return {};
  return fmt::format("event {} waited {} for the network: the edge from node "
                     "{} to node {} was full\n",
                     event.sequence, time_text(event.time - row.number(0)),
                     event.destination, row.number(1));
}

/// Sums up a causal chain by the kind, sender and receiver of its events, which
/// repeat in each step.
class cause_summary {
public:
  /// @pre events are added from the latest to the earliest
  void add(const event_row& event) {
    auto group = std::ranges::find_if(groups_, [&](const cause_group& known) {
      return known.latest.source == event.source
             && known.latest.destination == event.destination
             && known.latest.kind == event.kind;
    });
    if (group == groups_.end()) {
      if (std::ssize(groups_) == messages_shown) {
        ++omitted_;
        return;
      }
      group = groups_.insert(group, {event});
    }
    ++group->count;
    group->time += event.time - event.sent.value_or(event.time);
  }

  /// Returns the latest event of each row, in order.
  std::vector<event_row> events() const {
    std::vector<event_row> result;
    for (auto i = groups_.rbegin(); i != groups_.rend(); ++i)
      result.push_back(i->latest);
    return result;
  }

  std::string text() const {
    table rows{{"event", "time", "kind", "from", "to", "count", "total time"}};
    for (auto i = groups_.rbegin(); i != groups_.rend(); ++i) {
      const auto& event = i->latest;
      rows.add({event.sequence, time_text(event.time), event.kind,
                sender_json(event), event.destination, i->count,
                time_text(i->time)});
    }
    return (omitted_ > 0 ? fmt::format("... {} other causes\n", omitted_) : "")
           + rows.text();
  }

private:
  struct cause_group {
    event_row latest;
    int64_t count = 0;
    /// The sum of the nanoseconds from each event's cause to the event.
    int64_t time = 0;
  };

  std::vector<cause_group> groups_;
  int64_t omitted_ = 0;
};

} // namespace

answer messages_command(session& debugger, words& in) {
  auto count = messages_shown;
  auto back = !in.accept("next");
  if (!back || in.accept("last"))
    count = in.accept_number().value_or(count);
  event_query filter{debugger.file(), {in.rest()}};
  // The query returns the nearest events first, so that LIMIT keeps those.
  auto rows = filter.ask(
    event_columns, back ? "AND sequence <= ? ORDER BY sequence DESC LIMIT ?"
                        : "AND sequence > ? ORDER BY sequence LIMIT ?");
  rows.bind(debugger.place().position()).bind(count);
  std::vector<event_row> found;
  while (rows.next())
    found.push_back(event_of(rows));
  if (back)
    std::ranges::reverse(found);
  auto [text, json] = list_events(found);
  if (found.empty())
    text = fmt::format("no matching events {} this position\n",
                       back ? "up to" : "after");
  return {text, {{"position", debugger.place().position()}, {"events", json}}};
}

answer why_command(session& debugger, words& in) {
  auto sequence = in.done() ? debugger.place().position() : in.number("event");
  auto count = in.accept_number();
  auto shown_max = count.value_or(causes_shown);
  in.finish();
  if (shown_max < 1)
    throw input_error("the number of causes to show must be at least 1");
  if (sequence == debugger.place().start())
    throw input_error("no current event at the start of the recording; specify "
                      "an event number");
  // Follow the causes all the way back to count them, but keep only the latest.
  std::vector<event_row> chain;
  cause_summary summary;
  int64_t length = 0;
  auto effect = sequence; // the last event that was found
  for (std::optional<int64_t> next = sequence; next; ++length) {
    debugger.file().guard().check();
    auto event = find_event(debugger.file(), *next);
    if (!event && length == 0)
      throw input_error(
        fmt::format("event {} does not exist: expected {} to {}", sequence,
                    debugger.file().first(), debugger.file().last()));
    if (event)
      effect = event->sequence;
    if (!event || (event->cause && *event->cause >= effect))
      throw data_error(fmt::format(
        "{}: corrupt: the cause of event {} is not an earlier event",
        debugger.file().path().string(), effect));
    next = event->cause;
    summary.add(*event);
    if (length < shown_max)
      chain.push_back(std::move(*event));
  }
  std::ranges::reverse(chain);
  answer result;
  result.json["event"] = sequence;
  result.json["length"] = length;
  auto [text, json] = list_events(chain);
  auto listed = count ? chain : summary.events();
  if (count && length > shown_max)
    result.text = fmt::format("... {} earlier causes ('why {} {}' shows all)\n",
                              length - shown_max, sequence, length);
  result.text += count ? text : summary.text();
  if (!count && length > std::ssize(listed))
    result.text += fmt::format(
      "a row shows the latest of its causes; 'why {} {}' lists each\n",
      sequence, length);
  for (const auto& cause : listed)
    result.text += wait_for_edge(debugger.file(), cause);
  if (auto view = cause_of_view(debugger.file(), chain.front());
      !view.empty()) {
    result.text
      += fmt::format("event {} belongs to {}\n", chain.front().sequence, view);
    result.json["view"] = view;
  }
  result.json["chain"] = std::move(json);
  return result;
}

/// A view is a numbered list of the live nodes, and each change of membership
/// starts a new one. The recording logs views as notes of node -1, which stands
/// for the whole run.
answer views_command(session& debugger, words&) {
  table views{{"event", "time", "view"}};
  query rows{debugger.file(),
             "SELECT sequence, time, text FROM note WHERE node = -1 AND "
             "text LIKE 'view %' ORDER BY id"};
  std::string current = "the initial view";
  while (rows.next()) {
    if (rows.number(0) <= debugger.place().position())
      current = rows.text(2);
    views.add({rows.number(0), time_text(rows.number(1)), rows.text(2)});
  }
  auto text = views.empty()
                ? "no membership changes: the run has only the initial view\n"
                : views.text() + "current: " + current + "\n";
  return {text, {{"views", views.json()}}};
}

answer print_command(session& debugger, words& in) {
  if (in.done())
    throw input_error("expected an expression, such as avg(staleness)");
  event_query filter{debugger.file(), parse_print_clauses(in.rest())};
  const auto& clauses = filter.clauses();
  // Grouped and aggregate queries yield summary rows. Any other query yields
  // one row per event, which needs columns that identify the event.
  std::string columns, tail;
  if (!clauses.groups.empty()) {
    columns = fmt::format("{}, {}", clauses.groups, clauses.expressions);
    tail = fmt::format("GROUP BY {0} ORDER BY {0}", clauses.groups);
  } else if (filter.is_aggregate()) {
    columns = clauses.expressions;
  } else {
    columns = "sequence AS event, seconds, node, " + clauses.expressions;
    tail = "ORDER BY sequence";
  }
  auto matches = filter.ask(columns, tail);
  std::vector<std::string> names;
  for (int i = 0; i < matches.columns(); ++i)
    names.push_back(matches.name(i));
  table rows{names};
  // Read past the row limit, to count all rows and to find the empty columns.
  std::vector<bool> has_value(names.size());
  size_t count = 0;
  for (; matches.next(); ++count) {
    for (int i = 0; i < matches.columns(); ++i)
      if (!matches.is_null(i))
        has_value[static_cast<size_t>(i)] = true;
    if (count >= printed_rows_max)
      continue;
    std::vector<json_object> row;
    for (int i = 0; i < matches.columns(); ++i)
      row.push_back(value_of(matches, i));
    rows.add(std::move(row));
  }
  answer result;
  result.text = count == 0 ? "no event meets the condition\n" : rows.text();
  if (count > rows.size())
    result.text += fmt::format("... and {} more; 'export events FILE "
                               "CONDITION' writes all\n",
                               count - rows.size());
  result.json["rows"] = rows.json();
  result.json["count"] = count;
  // Explain any column without values, which would otherwise show only dashes.
  if (count > 0 && std::ranges::contains(has_value, false)) {
    auto reason
      = why_empty(filter.ask("count(*)", "").first_integer().value_or(0));
    for (size_t i = 0; i < names.size(); ++i)
      if (!has_value[i]) {
        result.text += fmt::format("{}: {}\n", names[i], reason);
        result.json["empty"][names[i]] = reason;
      }
  }
  return result;
}

} // namespace caps
