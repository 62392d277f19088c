// The shared parts of `node_states`, the interface through which the debugger
// and the viewer read a node's state at an event. The default methods throw,
// because stored snapshots cannot answer them; `rerun_states` overrides them by
// re-executing the run. `state_history` holds the curves of the state that a
// protocol declares.

#include "runtime/recording/format/node_states.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"
#include "runtime/recording/format/near_miss.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

std::string_view to_text(state_kind kind) {
  constexpr std::array<std::string_view, state_kinds.size()> names{
    "weights", "buffers", "grad", "optimizer", "state"};
  return names[std::to_underlying(kind)];
}

std::unique_ptr<replayed_gradient> node_states::gradient_of(int64_t) {
  throw input_error("batches are not recorded, and need a re-execution");
}

std::shared_ptr<const state_history> node_states::history() {
  throw input_error("protocol state is not recorded, and needs a re-execution");
}

message_contents node_states::message_at(int64_t) {
  throw input_error("the fields of a message need a re-execution");
}

std::vector<std::string> state_history::names() const {
  std::vector<std::string> result;
  for (const auto& [name, field] : fields)
    if (!field.is_of_one_neighbor)
      result.push_back(name);
  return result;
}

const state_curve& state_history::curve(const std::string& name) const {
  if (auto found = fields.find(name); found != fields.end())
    return found->second;
  throw input_error(fmt::format(
    "unknown state '{}'{}; the protocol declares {}", name,
    suggestion_for(name, names()), fields.empty() ? "none" : join(names())));
}

} // namespace caps
