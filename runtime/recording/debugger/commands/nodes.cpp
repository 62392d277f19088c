// The `nodes`, `show` and `exact` commands, which inspect nodes and messages.
// With `exact` on, states come from re-executing the run up to the cursor,
// instead of from the latest snapshot. The `declared` state is the protocol's
// own, which is never recorded.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/commands/node_lookup.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/table.hpp"
#include "runtime/recording/format/recorded_scenario.hpp"
#include "runtime/recording/format/timeline/run_timeline.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <span>
#include <sstream>
#include <utility>

namespace caps {

namespace {

/// Maximum number of inbox rows in text output; --json includes all.
constexpr size_t inbox_rows_max = 50;

/// Number of a layer's elements shown in text output.
constexpr size_t values_shown = 8;

/// Selects the pending messages, timers and computations of a node: its later
/// events whose causes have already happened.
query inbox_of(session& debugger, int64_t node) {
  query rows{
    debugger.file(),
    fmt::format("SELECT {} FROM event WHERE sequence > ? AND destination "
                "= ? AND cause <= ? ORDER BY sequence",
                event_columns)};
  auto position = debugger.place().position();
  rows.bind(position).bind(node).bind(position);
  return rows;
}

std::string shape_of(const state_tensor& tensor) {
  return fmt::format("[{}]", fmt::join(tensor.shape, ", "));
}

answer show_layer(const node_state& state, const std::string& name,
                  int64_t start) {
  const auto& part = part_of(state, name);
  auto stats = statistics_of(part.values);
  auto shown = std::min(values_shown, part.values.size());
  auto first = std::span{part.values}.first(shown);
  answer result;
  result.text = fmt::format(
    "{} {} of node {} ({})\n  norm {:.6g}, mean {:.6g}, from {:.6g} to {:.6g}\n"
    "  {:.6g}{}\n",
    name, shape_of(part), state.node, origin_text(state, start), stats.norm,
    stats.mean, stats.min, stats.max, fmt::join(first, " "),
    shown < part.values.size() ? " ..." : "");
  result.json = origin_json(state);
  result.json["name"] = name;
  result.json["shape"] = part.shape;
  result.json["values"] = part.values;
  return result;
}

/// Lists tensors with their statistics, and then scalars and short lists of
/// integers with their values.
/// @param is_model whether all parts count toward the total norm; otherwise,
///   scalars and integers do not, because they are counters, rates or times
answer list_parts(const std::vector<state_tensor>& parts, bool is_model) {
  table all{{"name", "shape", "norm", "mean", "min", "max"}};
  auto tensors = all;
  std::string scalars;
  double squares = 0;
  auto has_total = false;
  for (const auto& part : parts) {
    auto stats = statistics_of(part.values);
    std::vector<json_object> row{part.name,  shape_of(part), stats.norm,
                                 stats.mean, stats.min,      stats.max};
    all.add(row);
    if (!is_model && part.shape.empty()) {
      scalars += fmt::format("{} = {}\n", part.name, stats.mean);
      continue;
    }
    if (!is_model && part.is_integer && part.values.size() <= values_shown) {
      scalars
        += fmt::format("{} = [{}]\n", part.name, fmt::join(part.values, ", "));
      continue;
    }
    tensors.add(std::move(row));
    if (is_model || !part.is_integer) {
      squares += stats.norm * stats.norm;
      has_total = true;
    }
  }
  answer result;
  if (parts.empty())
    result.text = "  none\n";
  if (!tensors.empty())
    result.text = tensors.text();
  if (has_total)
    result.text += fmt::format("  total norm {:.6g}\n", std::sqrt(squares));
  result.text += scalars;
  result.json["layers"] = all.json();
  result.json["norm"] = std::sqrt(squares);
  return result;
}

answer show_state(session& debugger, state_kind kind, int64_t node, words& in) {
  if (kind == state_kind::declared)
    debugger.exact(true);
  auto state = state_of(debugger, kind, node);
  if (!in.done())
    return show_layer(state, in.word("layer"), debugger.place().start());
  auto listed = list_parts(state.parts, kind != state_kind::declared
                                          && kind != state_kind::optimizer);
  if (state.parts.empty() && !state.texts.empty())
    listed.text.clear();
  for (const auto& [name, text] : state.texts) {
    listed.text += fmt::format("{} = '{}'\n", name, text);
    listed.json["texts"][name] = text;
  }
  answer result;
  result.text
    = fmt::format("{} of node {}: {}\n{}", to_text(kind), node,
                  origin_text(state, debugger.place().start()), listed.text);
  result.json = origin_json(state);
  result.json.update(listed.json);
  return result;
}

/// Shows the fields of the message that an event delivered.
answer show_message(session& debugger, words& in) {
  auto sequence = in.done() ? debugger.place().position() : in.number("event");
  in.finish();
  auto delivery = find_event(debugger.file(), sequence);
  if (!delivery || !is_between_nodes(*delivery))
    throw input_error(fmt::format(
      "event {} is not a message between nodes; 'messages' lists the events",
      sequence));
  debugger.exact(true);
  auto contents = debugger.states().message_at(sequence);
  auto listed = list_parts(contents.plain, /*is_model=*/false);
  answer result;
  result.text = to_text(*delivery) + "\n";
  if (!contents.plain.empty() || contents.encoded.empty())
    result.text += listed.text;
  result.json["event"] = to_json(*delivery);
  result.json["fields"] = listed.json["layers"];
  for (const auto& [name, description] : contents.encoded) {
    result.text += fmt::format("{}: {}\n", name, description);
    result.json["fields"].push_back(
      json_object{{"name", name}, {"description", description}});
  }
  return result;
}

answer show_inbox(session& debugger, int64_t node) {
  table shown{{"event", "kind", "from", "sent", "arrives", "step", "bytes"}};
  auto all = json_object::array();
  for (auto rows = inbox_of(debugger, node); rows.next();) {
    auto event = event_of(rows);
    all.push_back(to_json(event));
    if (shown.size() < inbox_rows_max)
      shown.add({event.sequence, event.kind, sender_json(event),
                 time_text(event.sent.value_or(0)), time_text(event.time),
                 event.step, event.bytes});
  }
  answer result;
  result.text = all.empty()
                  ? fmt::format("no messages are pending for node {}\n", node)
                  : fmt::format("sent to node {} and not handled yet: {}\n{}",
                                node, all.size(), shown.text());
  if (shown.size() < all.size())
    result.text += fmt::format("... and {} more\n", all.size() - shown.size());
  result.json = {{"node", node}, {"inbox", std::move(all)}};
  return result;
}

/// Shows the samples of a node's last gradient.
answer show_batch(session& debugger, int64_t node) {
  query last{debugger.file(),
             fmt::format("SELECT {} FROM event WHERE sequence <= ? AND "
                         "destination = ? AND kind = 'gradient_ready' ORDER BY "
                         "sequence DESC LIMIT 1",
                         event_columns)};
  if (!last.bind(debugger.place().position()).bind(node).next())
    throw input_error(fmt::format(
      "node {} has computed no gradient up to this position", node));
  auto event = event_of(last);
  debugger.exact(true);
  auto gradient = debugger.states().gradient_of(event.sequence);
  auto samples = gradient->samples();
  table rows{{"sample", "label", "loss", "norm"}};
  for (auto sample : samples) {
    auto label = gradient->label(sample);
    // Batch normalization needs two samples.
    auto alone = gradient->evaluate(
      std::vector(std::min<size_t>(samples.size(), 2), sample));
    rows.add({sample, json_or_null(label), alone.loss, alone.norm});
  }
  answer result;
  result.text = fmt::format("batch of node {} at step {} (event #{})\n{}", node,
                            event.step + 1, event.sequence, rows.text());
  result.json = {{"node", node},
                 {"sequence", event.sequence},
                 {"step", event.step + 1},
                 {"samples", rows.json()}};
  return result;
}

/// Shows the scenario settings that affect a node.
answer show_options(session& debugger, int64_t node) {
  auto scenario = scenario_at(debugger.file(), debugger.place().position());
  toml::table chosen;
  for (auto name : {"protocol", "communication", "optimizer", "lr_schedule",
                    "training", "compute", "link"})
    if (auto part = scenario[name].as_table())
      chosen.insert(name, *part);
  if (auto overrides = scenario["node"].as_array())
    for (const auto& item : *overrides)
      if (auto entry = item.as_table(); entry && (*entry)["id"] == node)
        chosen.insert("node", *entry);
  std::ostringstream text, json;
  text << toml::toml_formatter{chosen} << '\n';
  json << toml::json_formatter{chosen};
  return {text.str(),
          {{"node", node}, {"options", json_object::parse(json.str())}}};
}

/// A node's activity at the current position.
struct current_activity {
  std::string name = "idle";
  /// What a waiting node waits for, such as "node 2".
  std::string reason{};
  /// The id of the node whose work or lost message is awaited.
  std::optional<int64_t> waits_for{};
  /// When the computation or the whole wait began, in nanoseconds.
  std::optional<int64_t> since{};
};

/// Describes the cause of a part of a wait; empty if it is unknown.
std::string reason_text(recording_file& file, const event_index& events,
                        const timeline_span& span, const activity_part& part) {
  auto id_of
    = [&](int32_t i) { return file.nodes()[static_cast<size_t>(i)].id; };
  if (span.receiver >= 0)
    return fmt::format("its own messages to node {}", id_of(span.receiver));
  if (part.arrival != indexed_event::no_event) {
    const auto& message = events[part.arrival];
    return fmt::format("{} in flight from {} to {}",
                       events.kinds()[message.kind], id_of(message.source),
                       id_of(message.node));
  }
  if (part.node < 0)
    return {};
  return fmt::format(
    "{}node {}",
    part.activity == node_activity::timer ? "a timeout or timer of " : "",
    id_of(part.node));
}

/// Looks up in the run's timeline what a node is doing.
///
/// @param index into `recording_file::nodes`
current_activity activity_at_cursor(session& debugger, size_t index) {
  constexpr std::array names{"idle",     "computing", "waiting", "down",
                             "transfer", "latency",   "timer",   "offline"};
  auto& file = debugger.file();
  auto event = file.timeline().events().place_of(debugger.place().position());
  const auto& timeline = file.timeline().as_of(event);
  const auto& loaded = timeline.events();
  auto span = timeline.span_after(index, event);
  // If the timeline could not be loaded completely, its last span is a guess.
  if (!loaded.problem().empty()
      && (span == nullptr || span->last == loaded.size()))
    return {"unknown"};
  auto part = timeline.part_after(index, event);
  if (part.activity == node_activity::offline)
    return {.name = "offline", .since = part.begin};
  if (span == nullptr)
    return {};
  auto since = std::max(
    span->begin, timeline.availability().since(index, loaded[event].time));
  current_activity result{.name = names.at(static_cast<size_t>(part.activity)),
                          .reason = reason_text(file, loaded, *span, part),
                          .since = since};
  if (part.activity == node_activity::waiting && part.node >= 0)
    result.waits_for = file.nodes()[static_cast<size_t>(part.node)].id;
  // The timeline knows only the messages that arrived. For one that did not,
  // ask the re-executed node.
  auto has_timed_out
    = part.activity == node_activity::timer && std::cmp_equal(part.node, index);
  if (has_timed_out || part.activity == node_activity::idle)
    if (auto expected = debugger.states().expected_by(
          file.nodes()[index].id, debugger.place().position()))
      return {
        has_timed_out ? "timer" : "waiting",
        fmt::format("a lost or late message from node {}", expected->sender),
        expected->sender, std::max(span->begin, expected->since)};
  return result;
}

/// Returns a hint to use `exact on` if the node may be waiting for a message
/// that does not arrive: it waits for a timer, or looks idle in a run that did
/// not end well. Empty otherwise.
std::string hint_at_open_waits(session& debugger, const current_activity& now) {
  if (!now.since || debugger.is_exact())
    return {};
  auto has_ended_well = [&] {
    auto ended = debugger.file().ending();
    return ended.is_object() && ended["status"] == "ok";
  };
  if (now.name == "timer" || (now.name == "idle" && !has_ended_well()))
    return "a node may await a lost message; 'exact on' names its sender\n";
  return {};
}

/// Adds the number of a federated run's clients in each state.
void add_client_counts(session& debugger, answer& to) {
  const auto& timeline = debugger.file().timeline();
  if (!timeline.rounds().server())
    return;
  auto counts
    = timeline.clients().counts_at(std::array{debugger.place().time()}).front();
  std::vector<std::string> parts;
  for (size_t i = 0; i < counts.size(); ++i) {
    parts.push_back(fmt::format("{} {}", counts[i], client_state_names[i]));
    to.json["clients"][std::string{client_state_names[i]}] = counts[i];
  }
  to.text += fmt::format("clients: {}\n", fmt::join(parts, ", "));
  if (const auto& problem = timeline.availability().problem(); !problem.empty())
    to.text += fmt::format("note: {}\n", problem);
}

answer show_summary(session& debugger, const recorded_node& node) {
  auto all = debugger.place().nodes();
  auto index = static_cast<size_t>(&node - debugger.file().nodes().data());
  const auto& mine = all[index];
  size_t waiting = 0;
  for (auto rows = inbox_of(debugger, node.id); rows.next();)
    ++waiting;
  auto is_named = !node.name.empty() && !node.name.starts_with("node ");
  answer result;
  result.text = fmt::format("node {} ({}{}), sends to {}\n", node.id, node.role,
                            is_named ? ", " + node.name : "",
                            fmt::join(node.neighbors, ", "));
  result.json = {{"node", node.id},   {"role", node.role},
                 {"name", node.name}, {"neighbors", node.neighbors},
                 {"step", mine.step}, {"inbox", waiting},
                 {"event", nullptr}};
  result.text
    += fmt::format("  step {}, {} pending in the inbox\n", mine.step, waiting);
  auto now = activity_at_cursor(debugger, index);
  result.text += fmt::format(
    "  {}{}\n", now.reason.empty() ? now.name : "waiting for " + now.reason,
    now.since ? fmt::format(" since {}", time_text(*now.since)) : "");
  result.text += hint_at_open_waits(debugger, now);
  result.json["activity"] = now.name;
  result.json["for"] = json_or_null(now.waits_for);
  result.json["since"] = json_or_null(now.since);
  if (auto event = find_event(debugger.file(), mine.sequence)) {
    result.text += fmt::format("  last event {}\n", to_text(*event));
    result.json["event"] = to_json(*event);
  }
  return result;
}

} // namespace

answer nodes_command(session& debugger, words&) {
  auto progress = debugger.place().nodes();
  table shown{{"node", "role", "step", "activity", "since", "for"}};
  table nodes{{"node", "role", "step", "activity", "for", "reason", "since",
               "last event", "kind", "at", "neighbors"}};
  std::string hint;
  for (size_t i = 0; i < progress.size(); ++i) {
    const auto& node = debugger.file().nodes()[i];
    auto event = find_event(debugger.file(), progress[i].sequence);
    auto now = activity_at_cursor(debugger, i);
    if (hint.empty())
      hint = hint_at_open_waits(debugger, now);
    auto since = json_or_null(now.since.transform(time_text));
    shown.add(
      {node.id, node.role, progress[i].step, now.name, since, now.reason});
    nodes.add({node.id, node.role, progress[i].step, now.name,
               json_or_null(now.waits_for), now.reason, since,
               event ? json_object(event->sequence) : nullptr,
               event ? json_object(event->kind) : nullptr,
               event ? json_object(time_text(event->time)) : nullptr,
               fmt::format("{}", fmt::join(node.neighbors, " "))});
  }
  answer result{
    shown.text() + hint,
    {{"position", debugger.place().position()}, {"nodes", nodes.json()}}};
  add_client_counts(debugger, result);
  return result;
}

answer show_command(session& debugger, words& in) {
  if (in.accept("message"))
    return show_message(debugger, in);
  const auto& node = read_node(debugger, in);
  if (in.done())
    return show_summary(debugger, node);
  auto property = in.word("node property");
  if (property == "batch")
    return show_batch(debugger, node.id);
  if (property == "inbox")
    return show_inbox(debugger, node.id);
  if (property == "options")
    return show_options(debugger, node.id);
  for (auto kind : state_kinds)
    if (property == to_text(kind))
      return show_state(debugger, kind, node.id, in);
  throw input_error(
    fmt::format("unknown node property '{}': expected weights, "
                "buffers, grad, optimizer, state, batch, inbox or "
                "options",
                property));
}

answer exact_command(session& debugger, words& in) {
  auto on = !in.accept("off");
  if (on)
    in.accept("on");
  in.finish();
  debugger.exact(on);
  return {on ? "exact mode on: states are recomputed for the current event\n"
             : "exact mode off: states come from the latest snapshot\n",
          {{"exact", on}}};
}

} // namespace caps
