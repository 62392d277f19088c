// The `diff` and `when` commands, which compare layers across nodes and over
// time. A "write" is an event that replaced a node's parameters. States come
// from stored snapshots unless `exact` is on, so `when` may find only a range
// of events.

#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/commands/node_lookup.hpp"
#include "runtime/recording/debugger/recorded_event.hpp"
#include "runtime/recording/debugger/table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Maximum number of writes that `when` examines for a layer.
constexpr size_t writes_examined_max = 1000;

/// Maximum absolute difference, L2 distance and number of differing elements of
/// two equally long vectors.
struct difference {
  double max = 0;
  double distance = 0;
  size_t differing = 0;
};

difference difference_of(const std::vector<double>& left,
                         const std::vector<double>& right) {
  difference result;
  for (size_t i = 0; i < left.size(); ++i) {
    auto delta = std::abs(left[i] - right[i]);
    result.max = std::max(result.max, delta);
    result.distance += delta * delta;
    result.differing += left[i] != right[i] ? 1 : 0;
  }
  result.distance = std::sqrt(result.distance);
  return result;
}

/// Finds the last change of one layer. Events record only that some parameter
/// changed, so this walks backward and compares successive states.
answer when_layer(session& debugger, int64_t node, const std::string& layer) {
  std::optional<node_state> after;
  size_t examined = 0;
  answer result;
  result.json = {{"node", node}, {"layer", layer}};
  auto position = debugger.place().position();
  while (true) {
    auto before = debugger.states().find(state_kind::weights, node, position);
    if (!before)
      break;
    const auto& old = part_of(*before, layer);
    if (after) {
      const auto& now = part_of(*after, layer);
      if (auto delta = difference_of(old.values, now.values);
          delta.differing > 0) {
        auto when = before->exact && after->exact
                      ? fmt::format("at event #{}", after->sequence)
                      : fmt::format("after event #{} and up to #{}",
                                    before->sequence, after->sequence);
        result.text = fmt::format(
          "{} of node {} was last written {}: {} of {} elements, by up to "
          "{:.6g}\n",
          layer, node, when, delta.differing, now.values.size(), delta.max);
        result.json["after"] = before->sequence;
        result.json["up_to"] = after->sequence;
        return result;
      }
    }
    // Stop at the initial state. Otherwise, continue with the state before the
    // write that produced this one.
    if (before->sequence <= debugger.place().start()
        || ++examined >= writes_examined_max)
      break;
    position = before->sequence - 1;
    after = std::move(before);
  }
  throw input_error(fmt::format("no write to {} found up to this position: it "
                                "is equal in all examined states of node {}",
                                layer, node));
}

/// Reports a node's first failure anywhere in the run: a crash, an error in the
/// node, or the loss of its process. Shows the log line, which every level
/// records, and the event if available.
answer when_died(session& debugger, int64_t node) {
  query row{debugger.file(),
            "SELECT sequence, time, text FROM note WHERE node = ? AND "
            "kind = 'failure' ORDER BY id LIMIT 1"};
  row.bind(node);
  answer result;
  result.json = {
    {"node", node}, {"event", nullptr}, {"time", nullptr}, {"text", nullptr}};
  if (!row.next()) {
    result.text = fmt::format("no failure of node {} is recorded\n", node);
    return result;
  }
  auto time = row.number(1);
  auto text = row.text(2);
  result.json["time"] = time;
  result.json["text"] = text;
  if (auto event = find_event(debugger.file(), row.number(0))) {
    result.json["event"] = to_json(*event);
    result.text = fmt::format("{}, after {} steps\n  {}\n", to_text(*event),
                              event->node_step, text);
  } else {
    result.text = fmt::format("at {}: {}\n", time_text(time), text);
  }
  return result;
}

} // namespace

answer diff_command(session& debugger, words& in) {
  const auto& one = read_node(debugger, in);
  const auto& other = read_node(debugger, in);
  in.finish();
  auto first_state = state_of(debugger, state_kind::weights, one.id);
  auto second_state = state_of(debugger, state_kind::weights, other.id);
  table layers{{"name", "elements", "differing", "max difference", "distance",
                "relative"}};
  double squares = 0, norms = 0;
  for (const auto& first : first_state.parts) {
    const auto& second = part_of(second_state, first.name);
    if (first.values.size() != second.values.size())
      throw input_error(fmt::format("{} has {} elements at node {}, {} at node "
                                    "{}",
                                    first.name, first.values.size(), one.id,
                                    second.values.size(), other.id));
    auto delta = difference_of(first.values, second.values);
    auto norm = statistics_of(first.values).norm;
    squares += delta.distance * delta.distance;
    norms += norm * norm;
    layers.add({first.name, first.values.size(), delta.differing, delta.max,
                delta.distance,
                norm > 0 ? json_object(delta.distance / norm) : nullptr});
  }
  auto start = debugger.place().start();
  answer result;
  result.text = fmt::format(
    "node {} ({})\nnode {} ({})\n{}  distance {:.6g}, norm {:.6g}\n", one.id,
    origin_text(first_state, start), other.id, origin_text(second_state, start),
    layers.text(), std::sqrt(squares), std::sqrt(norms));
  result.json["from"] = origin_json(first_state);
  result.json["to"] = origin_json(second_state);
  result.json["layers"] = layers.json();
  result.json["distance"] = std::sqrt(squares);
  return result;
}

answer when_command(session& debugger, words& in) {
  const auto& node = read_node(debugger, in);
  if (in.accept("died")) {
    in.finish();
    return when_died(debugger, node.id);
  }
  if (!in.done())
    return when_layer(debugger, node.id, in.word("layer"));
  query rows{debugger.file(),
             fmt::format("SELECT {} FROM event WHERE sequence <= ? AND "
                         "destination = ? AND state IS NOT NULL ORDER BY "
                         "sequence DESC",
                         event_columns)};
  if (!rows.bind(debugger.place().position()).bind(node.id).next())
    throw input_error(fmt::format(
      "the parameters of node {} have not been written up to this position",
      node.id));
  auto event = event_of(rows);
  return {fmt::format("{}\n  new parameter digest {}, step {}\n",
                      to_text(event), digest_text(*event.state),
                      event.node_step),
          {{"event", to_json(event)}}};
}

} // namespace caps
