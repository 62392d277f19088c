// Adds the first network partition and the first node failure in a run's log to
// its diagnosis. They are observations, not confirmed causes. If a run ended
// badly without any finding, adds one that says so.

#include "runtime/recording/debugger/diagnosis/incidents.hpp"

#include "runtime/recording/debugger/recorded_event.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <set>

namespace caps {

namespace {

/// Returns the log lines that satisfy `condition`. For a line about a
/// membership view, the text is only the reason for the view change.
/// @param condition an SQL predicate on the table `note`
std::vector<note_row> notes_where(recording_file& file,
                                  const std::string& condition) {
  std::vector<note_row> result;
  query rows{
    file, fmt::format(
            "SELECT sequence, time, node, iif(text LIKE "
            "'view %; %', substr(text, instr(text, '; ') + 2), text) FROM note "
            "WHERE {} ORDER BY sequence, id",
            condition)};
  while (rows.next())
    result.push_back(
      {std::clamp(rows.integer(0).value_or(0), file.first(), file.last()),
       rows.integer(1).value_or(0),
       static_cast<node_id>(rows.integer(2).value_or(no_node)), false,
       rows.text(3)});
  return result;
}

std::vector<int64_t> numbers_in(std::string_view text) {
  std::vector<int64_t> result;
  for (auto *i = text.data(), *end = i + text.size(); i != end;)
    i = std::isdigit(static_cast<unsigned char>(*i)) != 0
          ? std::from_chars(i, end, result.emplace_back()).ptr
          : i + 1;
  return result;
}

// -- partitions ---------------------------------------------------------------

constexpr size_t listed_edges_max = 4;

/// The edges that a partition cut, and the log line that detected it.
struct network_cut {
  note_row detection;
  /// Either `side` lists the nodes on one side in ascending order, or `edges`
  /// holds both directions of each edge that was cut.
  std::vector<int64_t> side{};
  std::set<std::pair<int64_t, int64_t>> edges{};

  bool separates(int64_t a, int64_t b) const {
    return edges.contains({a, b})
           || std::ranges::binary_search(side, a)
                != std::ranges::binary_search(side, b);
  }

  std::string text() const {
    if (!side.empty())
      return listed("node", side) + " and the others";
    std::vector<std::string> pairs;
    for (auto [a, b] : edges)
      if (a < b && pairs.size() < listed_edges_max)
        pairs.push_back(fmt::format("nodes {} and {}", a, b));
    return fmt::format("{}{}", fmt::join(pairs, ", "),
                       2 * pairs.size() < edges.size() ? ", and others" : "");
  }
};

/// Finds the first network partition in the log. The membership service logs a
/// partition that outlasts its timeout or blocks the protocol. A shorter one
/// shows as neighbors that exclude each other.
std::optional<network_cut> first_cut(recording_file& file) {
  for (const auto& note :
       notes_where(file, "node < 0 AND text LIKE '%lost contact%'")) {
    auto clause = note.text.substr(0, note.text.find("lost contact"));
    auto nodes = numbers_in(clause.substr(clause.rfind(';') + 1));
    std::ranges::sort(nodes);
    if (nodes.size() == 2
        && note.text.find("with each other") != std::string::npos)
      return network_cut{
        note, {}, {{nodes[0], nodes[1]}, {nodes[1], nodes[0]}}};
    if (!nodes.empty())
      return network_cut{note, std::move(nodes)};
  }
  std::optional<network_cut> result;
  std::set<std::pair<int64_t, int64_t>> silent;
  for (const auto& note :
       notes_where(file, "text LIKE 'node % excludes silent node %'")) {
    auto ends = numbers_in(note.text);
    if (ends.size() != 2 || ends[0] == ends[1])
      continue;
    silent.emplace(ends[0], ends[1]);
    if (!silent.contains({ends[1], ends[0]}))
      continue;
    if (!result)
      result = network_cut{note};
    result->edges.insert({{ends[0], ends[1]}, {ends[1], ends[0]}});
  }
  return result;
}

/// An interval in which no message crossed a cut.
struct silence {
  /// The messages before and after it, if any.
  std::optional<event_row> before;
  std::optional<event_row> after;

  int64_t begin() const { return before ? before->time : 0; }
  double length() const {
    return after
             ? static_cast<double>(after->time) - static_cast<double>(begin())
             : HUGE_VAL;
  }
};

/// Returns the longest silence that began before the cut was detected.
silence silence_of(recording_file& file, const network_cut& cut) {
  std::optional<silence> longest;
  silence current;
  query rows{file, fmt::format("SELECT {} FROM event WHERE source >= 0 AND "
                               "source != destination ORDER BY sequence",
                               event_columns)};
  while (rows.next()) {
    auto message = event_of(rows);
    if (!cut.separates(message.source, message.destination))
      continue;
    current.after = message;
    if (!longest || current.length() >= longest->length())
      longest = current;
    if (message.sequence > cut.detection.sequence)
      return *longest;
    current = {std::move(message), std::nullopt};
  }
  return current;
}

/// Describes what the nodes did in the events (`begin`, `end`].
void add_partition_effects(recording_file& file, int64_t begin, int64_t end,
                           finding& to) {
  query steps{file, "SELECT min(n), max(n) FROM (SELECT count(*) AS n FROM "
                    "event WHERE sequence > ? AND sequence <= ? AND kind = "
                    "'gradient_ready' GROUP BY destination)"};
  if (steps.bind(begin).bind(end).next() && !steps.is_null(0))
    to.spread.push_back(fmt::format(
      "Meanwhile, the slowest node computed {} gradients, the fastest {}.",
      steps.integer(0).value_or(0), steps.integer(1).value_or(0)));
  query distance{file, "SELECT max(iif(sequence <= ?1, value, NULL)), "
                       "max(iif(sequence > ?1, value, NULL)) FROM metric WHERE "
                       "name = 'consensus_distance'"};
  distance.bind(begin).next();
  if (auto before = distance.real(0), after = distance.real(1);
      after.value_or(0) > before.value_or(0))
    to.spread.push_back(
      fmt::format("The consensus distance grew{} to {:.3g}.",
                  before ? fmt::format(" from {:.3g}", *before) : "", *after));
}

std::optional<finding> partition_finding(recording_file& file) {
  auto cut = first_cut(file);
  if (!cut)
    return std::nullopt;
  auto gap = silence_of(file, *cut);
  // If neighbors excluded each other before any message crossed, the link may
  // just be slow.
  if (cut->detection.node != no_node && !gap.before)
    return std::nullopt;
  finding result{
    .summary = fmt::format(
      "Observed: the network was partitioned between {}, from {} {}.",
      cut->text(), time_text(gap.begin()),
      gap.after ? "to " + time_text(gap.after->time) : "to the end"),
    .event = gap.before ? gap.before->sequence : cut->detection.sequence,
    .message = gap.before};
  if (gap.before) {
    auto has_received
      = std::ranges::binary_search(cut->side, gap.before->destination);
    result.node = has_received ? gap.before->destination : gap.before->source;
    result.step = has_received ? gap.before->node_step : gap.before->step;
    result.evidence.push_back(
      fmt::format("The last message to cross was {}.", to_text(*gap.before)));
  }
  result.evidence.push_back(fmt::format(
    "Logged at {}: {}.", time_text(cut->detection.time), cut->detection.text));
  add_partition_effects(file, gap.before ? result.event : 0,
                        gap.after ? gap.after->sequence : file.last(), result);
  return result;
}

// -- failures -----------------------------------------------------------------

finding finding_of_note(recording_file& file, const note_row& note) {
  finding result{.summary = {}, .event = note.sequence};
  result.evidence.push_back(
    fmt::format("Logged at {}: {}.", time_text(note.time), note.text));
  if (note.node != no_node)
    result.node = note.node;
  if (auto event = find_event(file, note.sequence);
      event && event->destination == note.node)
    result.step = event->node_step;
  return result;
}

/// Reports the first node failure. Ignores failures that are mere symptoms:
/// non-finite values, and nodes that were offline at the end.
std::optional<finding> failure_finding(recording_file& file) {
  auto notes = notes_where(
    file, "(kind = 'failure' OR sequence IN (SELECT sequence FROM event WHERE "
          "kind = 'down')) AND node >= 0 AND text NOT LIKE '%diverged%' AND "
          "text NOT LIKE '%finite%' AND text NOT LIKE '%was offline when%' AND "
          "text NOT LIKE '%cannot rejoin%'");
  if (notes.empty())
    return std::nullopt;
  auto result = finding_of_note(file, notes.front());
  result.summary = fmt::format("Observed: node {} failed at {}.", *result.node,
                               time_text(notes.front().time));
  std::set<int64_t> later;
  for (const auto& note : notes)
    if (note.node != *result.node)
      later.insert(note.node);
  if (!later.empty())
    result.spread.push_back(fmt::format(
      "Later, {} failed too.",
      listed("node", std::vector<int64_t>{later.begin(), later.end()})));
  return result;
}

constexpr size_t quoted_warnings_max = 3;

/// Points to the first sign of trouble in a run that ended badly.
std::optional<finding> unexplained_end(recording_file& file) {
  auto ended
    = nlohmann::json::parse(file.meta("ended").value_or(""), nullptr, false);
  if (!ended.is_object()
      || (ended["status"] != "diverged" && ended["status"] != "degraded"))
    return std::nullopt;
  auto notes = notes_where(file, "kind = 'failure' OR node < 0");
  auto result = notes.empty() ? finding{.summary = {}, .event = file.last()}
                              : finding_of_note(file, notes.front());
  result.summary = "No cause was found: no recorded loss or gradient is "
                   "abnormal.";
  for (const auto& warning : ended["warnings"])
    if (warning.is_string() && result.evidence.size() < quoted_warnings_max)
      result.evidence.push_back(
        fmt::format("The run warned: {}.", warning.get<std::string>()));
  if (ended["status"] == "diverged")
    result.advice = "Check the evaluation data and the optimizer's options; "
                    "'bisect nan(any)' finds the first non-finite parameter.";
  return result;
}

} // namespace

void add_incidents(recording_file& file, std::vector<finding>& findings) {
  for (const auto& incident : {partition_finding(file), failure_finding(file)})
    if (incident)
      findings.push_back(*incident);
  if (findings.empty())
    if (auto unexplained = unexplained_end(file))
      findings.push_back(*unexplained);
}

} // namespace caps
