// Answers the requests of a Python `Cursor` until it closes the channel. A
// cursor, from `run.replay()`, steps through a recorded run and reads the
// nodes' tensors. A position is an event number.

#include "runtime/experiments/analysis/replay_channel.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/printable.hpp"
#include "models/io/state_archive.hpp"
#include "models/io/weights.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/recording/debugger/commands/commands.hpp"
#include "runtime/recording/replay/recorded_plan.hpp"
#include "runtime/recording/replay/rerun_states.hpp"

#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace caps {

namespace {

/// Replaces infinities and NaNs, which JSON lacks, by objects such as {"float":
/// "inf"}.
void tag_non_finite(json_object& value) {
  if (value.is_structured())
    for (auto& member : value)
      tag_non_finite(member);
  else if (value.is_number_float() && !std::isfinite(value.get<double>()))
    value = {{"float", fmt::format("{}", value.get<double>())}};
}

/// Returns the snapshot fields of `component` that start with one of
/// `prefixes`.
template <class Component>
tensor_file fields_of(Component& component,
                      std::initializer_list<std::string_view> prefixes) {
  state_writer writer;
  component.visit_state(writer);
  auto fields = writer.contents().tensors;
  std::erase_if(fields, [&](const named_tensor& field) {
    return std::ranges::none_of(
      prefixes, [&](auto prefix) { return field.name.starts_with(prefix); });
  });
  return {std::move(fields), {}};
}

/// Returns the state dictionary of a node. An idle federated client holds no
/// model, so only the buffers that it keeps between rounds are returned: those
/// that the scenario declares never to leave the node, and those with the
/// policy `personal`.
tensor_file state_dict_of(rerun_states& states, const run_plan& plan,
                          node_id id, int64_t position) {
  auto is_idle = false;
  preset_weights vectors;
  // A client is idle if its snapshot would have no weights.
  if (plan.nodes.at(static_cast<size_t>(id)).duties.idles) {
    auto& training = states.node_at(id, position).training();
    is_idle = fields_of(training, {"weights"}).tensors.empty();
    vectors
      = {training.vectors().weights().read(), training.vectors().all_buffers()};
  } else {
    vectors = states.vectors(id, position);
  }
  auto layout = layout_of(plan, id);
  auto weights = vectors.weights.cpu(), buffers = vectors.buffers.cpu();
  if (layout.numel() != plan.model->layout().numel()) // a server's slice
    return export_weights(layout, weights, buffers);
  auto result = plan.model->state_dict(weights, buffers);
  if (is_idle)
    std::erase_if(result.tensors, [&](const named_tensor& tensor) {
      return std::ranges::none_of(layout.buffers(), [&](const auto& entry) {
        return entry.name == tensor.name
               && (entry.is_private || entry.policy == tensor_policy::personal);
      });
    });
  return result;
}

tensor_file read_node_tensors(rerun_states& states, const run_plan& plan,
                              const std::string& kind, node_id id,
                              int64_t position) {
  if (kind == "weights")
    return state_dict_of(states, plan, id, position);
  if (kind == "gradient")
    return {states.gradient(id, position), {}};
  if (kind == "batch") {
    auto event = states.last_gradient_event(id, position);
    if (event < 1)
      return {};
    auto samples = states.gradient_of(event)->samples();
    return {{{"samples", at::tensor(at::IntArrayRef{samples}, at::kLong)}}, {}};
  }
  auto& owner = states.node_at(id, position);
  if (kind == "optimizer")
    return fields_of(owner.training(), {"optimizer.", "personal_optimizer."});
  if (kind == "snapshot")
    return fields_of(owner, {"protocol."});
  if (kind != "protocol")
    throw input_error(
      fmt::format("unknown kind of tensors '{}'; expected weights, gradient, "
                  "batch, optimizer, protocol or snapshot",
                  kind));
  tensor_file result;
  for (const auto& field : own_protocol_state(owner)) {
    result.tensors.push_back({field.label(), field.value});
    if (field.text)
      result.metadata[field.label()] = "text";
    else if (field.neighbor_id)
      result.metadata[field.label()] = std::to_string(*field.neighbor_id);
  }
  return result;
}

json_object shapes_of(const parameter_layout& layout) {
  auto result = json_object::object();
  for (const auto& entry : layout.entries())
    result[entry.name] = entry.shape;
  return result;
}

/// Answers a "tensors" request; the reply is a JSON header, followed by the
/// tensors in the safetensors format.
void send_tensors(session& debugger, const std::string& kind, int64_t node,
                  const json_channel& channel) {
  auto id = static_cast<node_id>(debugger.file().node(node).id);
  debugger.execute("where"); // restarts the time limit
  debugger.exact(true);
  auto& exact = dynamic_cast<states_on_demand&>(debugger.states());
  const auto& plan = exact.plan();
  plan.facts.require_model("reading a node's tensors");
  auto contents = exact.with_states([&](rerun_states& states) {
    return read_node_tensors(states, plan, kind, id,
                             debugger.place().position());
  });
  json_object layouts{{"shared", shapes_of(layout_of(plan, id))}};
  if (const auto& personal = plan.model->describe().personal)
    layouts["personal"] = shapes_of(*personal);
  auto names = json_object::array();
  for (const auto& tensor : contents.tensors)
    names.push_back(tensor.name);
  auto bytes = to_safetensors(contents);
  channel.send({{"size", bytes.size()},
                {"names", names},
                {"metadata", contents.metadata},
                {"layouts", layouts}});
  channel.send_bytes(bytes);
}

} // namespace

void serve_replay(session& debugger, json_channel channel) {
  while (auto line = channel.receive()) {
    auto request = nlohmann::json::parse(*line);
    if (request.contains("position"))
      debugger.place().to_position(request.at("position"));
    try {
      if (request.contains("tensors")) {
        send_tensors(debugger, request.at("tensors"), request.at("node"),
                     channel);
        continue;
      }
      auto output = debugger.execute(request.at("command").get<std::string>());
      json_object reply{{"text", output.text},
                        {"result", output.json},
                        {"place", describe_position(debugger).json}};
      tag_non_finite(reply);
      channel.send(reply);
    } catch (const error& e) {
      channel.send({{"error", printable_lines(e.what())},
                    {"exit_code", static_cast<int>(e.code())}});
    }
  }
}

} // namespace caps
