// The debugger commands that move the cursor through a recording, describe its
// position (the last handled event), or bookmark it.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/position.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/table.hpp"

#include <fmt/format.h>

#include <cctype>

namespace caps {

namespace {

/// Formats the detail line of an event, e.g. "step 3, version 2, ...".
std::string details(const event_row& event) {
  std::string text;
  auto add = [&](const std::string& fact) {
    text += (text.empty() ? "  " : ", ") + fact;
  };
  if (is_between_nodes(event)) {
    add(fmt::format("sent at {}", time_text(event.sent.value_or(0))));
    add(fmt::format("step {}", event.step));
    add(fmt::format("version {}", event.version));
    add(fmt::format("{} bytes", event.bytes));
  }
  if (event.staleness)
    add(fmt::format("staleness {}", *event.staleness));
  if (event.loss)
    add(fmt::format("loss {:.6g}", *event.loss));
  if (event.norm)
    add(fmt::format("norm {:.6g}", *event.norm));
  if (event.cause)
    add(fmt::format("caused by #{}", *event.cause));
  add(fmt::format("node {} is at step {}{}", event.destination, event.node_step,
                  event.state ? " with new parameters" : ""));
  return text + "\n";
}

/// Executes `step` or `back`.
/// @param limit the note to show if the recording is too short
answer move_by_strides(session& debugger, words& in,
                       bool (cursor::*move)(int64_t, stride),
                       const char* limit) {
  expect_events(debugger);
  auto count = in.accept_number().value_or(1);
  if (count == 0)
    throw input_error("the count must be at least 1");
  auto word = in.done() ? "event" : in.word("unit");
  auto unit = stride_of(word);
  if (!unit)
    throw input_error(fmt::format(
      "'{}' is neither a number nor event, step, round or epoch", word));
  in.finish();
  auto has_arrived = (debugger.place().*move)(count, *unit);
  return describe_position(debugger, has_arrived ? "" : limit);
}

answer until(session& debugger, words& in,
             bool (cursor::*move)(const event_query&), const char* location) {
  expect_events(debugger);
  if (in.done())
    throw input_error(
      "expected a condition, such as kind = 'gradient' and staleness > 4");
  event_query filter{debugger.file(), {in.rest()}};
  auto met = (debugger.place().*move)(filter);
  auto result = describe_position(debugger);
  if (!met) {
    auto note
      = fmt::format("no event {} this position meets the condition", location);
    result.text = note + "\n" + filter.describe_columns() + result.text;
    result.json["note"] = note;
  }
  result.json["found"] = met;
  return result;
}

} // namespace

void expect_events(session& debugger) {
  if (debugger.file().events() == 0)
    throw input_error(
      fmt::format("this recording has no events (its level is '{}')",
                  debugger.file().meta("level").value_or("unknown")));
}

answer describe_position(session& debugger, const std::string& note) {
  answer result;
  auto position = debugger.place().position();
  auto event = find_event(debugger.file(), position);
  if (!note.empty()) {
    result.text += note + "\n";
    result.json["note"] = note;
  }
  result.json["position"] = position;
  if (event) {
    result.text += to_text(*event) + "\n" + details(*event);
    result.json["event"] = to_json(*event);
  } else {
    result.text += fmt::format("start, before event #{} of {}\n",
                               debugger.file().first(), debugger.file().last());
    result.json["event"] = nullptr;
  }
  return result;
}

answer step_command(session& debugger, words& in) {
  return move_by_strides(debugger, in, &cursor::forward,
                         "the recording ends here");
}

answer back_command(session& debugger, words& in) {
  return move_by_strides(debugger, in, &cursor::back,
                         "the recording begins here");
}

answer goto_command(session& debugger, words& in) {
  expect_events(debugger);
  move_to_position(debugger.place(), in.rest(), debugger.marks());
  return describe_position(debugger);
}

answer until_command(session& debugger, words& in) {
  return until(debugger, in, &cursor::until, "after");
}

answer until_back_command(session& debugger, words& in) {
  return until(debugger, in, &cursor::until_back, "before");
}

answer where_command(session& debugger, words&) {
  auto result = describe_position(debugger);
  auto& place = debugger.place();
  auto rounds = place.rounds();
  std::string and_epochs;
  if (debugger.file().report_unit() == progress_unit::epoch) {
    auto epochs = place.epochs();
    and_epochs = fmt::format(" and {} epoch{}", epochs, epochs == 1 ? "" : "s");
  }
  auto done = place.position() - place.start();
  auto events = debugger.file().events();
  auto percent = events == 0 ? 0.0
                             : 100.0 * static_cast<double>(done)
                                 / static_cast<double>(events);
  result.text += fmt::format(
    "  {} of {} events ({:.1f} %), {} round{}{} finished by all nodes\n", done,
    events, percent, rounds, rounds == 1 ? "" : "s", and_epochs);
  result.json["events"] = events;
  result.json["time"] = place.time();
  result.json["rounds"] = rounds;
  if (!and_epochs.empty())
    result.json["epochs"] = place.epochs();
  auto notes = json_object::array();
  query rows{debugger.file(), "SELECT node, text FROM note WHERE sequence = ?"};
  rows.bind(place.position());
  while (rows.next()) {
    auto node = rows.integer(0).value_or(-1);
    result.text
      += node < 0 ? fmt::format("  {}\n", rows.text(1))
                  : fmt::format("  node {} logged: {}\n", node, rows.text(1));
    notes.push_back({{"node", node}, {"text", rows.text(1)}});
  }
  result.json["notes"] = std::move(notes);
  for (const auto& [name, position] : debugger.marks())
    if (position == place.position())
      result.text += fmt::format("  marked '{}'\n", name);
  return result;
}

answer mark_command(session& debugger, words& in) {
  auto name = in.word("name");
  in.finish();
  // A mark must not look like any other position that `goto` accepts.
  auto taken = stride_of(name) || name == "start" || name == "end";
  if (taken || std::isalpha(static_cast<unsigned char>(name.front())) == 0)
    throw input_error(
      fmt::format("invalid mark name '{}': it must begin with a letter and "
                  "must not be start, end, event, step, round or epoch",
                  name));
  auto position = debugger.marks()[name] = debugger.place().position();
  return {fmt::format("'{}' marks event #{}\n", name, position),
          {{"name", name}, {"position", position}}};
}

answer marks_command(session& debugger, words&) {
  table marks{{"mark", "event", "time"}};
  for (const auto& [name, position] : debugger.marks()) {
    auto event = find_event(debugger.file(), position);
    marks.add({name, position, time_text(event ? event->time : 0)});
  }
  return {marks.empty() ? "no marks; 'mark NAME' sets one\n" : marks.text(),
          {{"marks", marks.json()}}};
}

} // namespace caps
