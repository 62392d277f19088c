// Helpers for the debugger commands that inspect a node's state. A state's
// `parts` are its named tensors. It is `exact` if it is the state at the
// cursor, and not that of an earlier snapshot.

#include "runtime/recording/debugger/commands/node_lookup.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "runtime/recording/format/near_miss.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace caps {

const recorded_node& read_node(session& debugger, words& in) {
  return debugger.file().node(in.number("node"));
}

node_state state_of(session& debugger, state_kind kind, int64_t node) {
  auto state = debugger.states().find(kind, node, debugger.place().position());
  if (!state)
    throw input_error(fmt::format(
      "no {} available for node {} up to this position", to_text(kind), node));
  return std::move(*state);
}

std::string origin_text(const node_state& state, int64_t start) {
  auto event = state.sequence == start
                 ? "the start"
                 : fmt::format("event #{}", state.sequence);
  return fmt::format("step {}, after {}{}", state.step, event,
                     state.exact ? "" : ", the latest snapshot");
}

json_object origin_json(const node_state& state) {
  return {{"node", state.node},
          {"sequence", state.sequence},
          {"step", state.step},
          {"exact", state.exact}};
}

statistics statistics_of(const std::vector<double>& values) {
  statistics result;
  double squares = 0;
  for (auto value : values) {
    squares += value * value;
    result.mean += value;
    result.min = std::min(result.min, value);
    result.max = std::max(result.max, value);
  }
  result.norm = std::sqrt(squares);
  result.mean /= static_cast<double>(std::max<size_t>(1, values.size()));
  return result;
}

const state_tensor& part_of(const node_state& state, const std::string& name) {
  std::vector<std::string> names;
  for (const auto& part : state.parts) {
    if (part.name == name)
      return part;
    names.push_back(part.name);
  }
  throw input_error(fmt::format("unknown tensor '{}'{}; known: {}", name,
                                suggestion_for(name, names), join(names)));
}

} // namespace caps
