// Builds the initial `meta` and `node` rows for a recording of `plan`. They
// describe the run, so that it can be reported on and re-executed from the
// recording alone. format/schema.hpp documents the keys.

#include "runtime/recording/store/recording_metadata.hpp"

#include "actors/node/privacy_config.hpp"
#include "models/nets/numerics_revision.hpp"
#include "runtime/bridge/transport/forked_executor.hpp"
#include "runtime/bridge/transport/gpu_reports.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/os/version.hpp"
#include "runtime/recording/format/recorded_gpu.hpp"
#include "runtime/recording/format/rounding.hpp"
#include "runtime/recording/format/schema.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <ctime>

namespace caps {

namespace {

std::string layout_text(const parameter_layout& layout) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& entry : layout.entries())
    result.push_back({{"name", entry.name},
                      {"shape", entry.shape},
                      {"offset", entry.offset},
                      {"numel", entry.numel},
                      {"kind", to_text(entry.role)}});
  for (const auto& buffer : layout.buffers())
    result.push_back({{"name", buffer.name},
                      {"shape", buffer.shape},
                      {"offset", buffer.offset},
                      {"numel", buffer.numel},
                      {"kind", "buffer"}});
  if (layout.attribute_numel() > 0) { // a buffer without a name
    auto next = std::ranges::find_if(result, [&](const auto& entry) {
      return entry["kind"] == "buffer"
             && entry["offset"] > layout.attribute_offset();
    });
    result.insert(next,
                  nlohmann::ordered_json{{"name", ""},
                                         {"shape", {layout.attribute_numel()}},
                                         {"offset", layout.attribute_offset()},
                                         {"numel", layout.attribute_numel()},
                                         {"kind", "buffer"}});
  }
  return result.dump();
}

std::string_view role_text(node_role role) {
  switch (role) {
    case node_role::peer:
      return "peer";
    case node_role::worker:
      return "worker";
    case node_role::parameter_server:
      return "parameter_server";
  }
  return "unknown";
}

} // namespace

recording_metadata recording_metadata_of(const run_plan& plan) {
  recording_metadata result;
  auto& meta = result.meta;
  const auto& settings = plan.scenario;
  meta["schema"] = std::to_string(recording_version);
  meta["version"] = version_text();
  // The CPU kernels, and the revision of the built-in models and update rules.
  // A replay uses them to explain why its results differ.
  meta["arithmetic"] = current_cpu_kernels().json();
  meta["numerics"] = numerics_revision;
  if (auto gpu = gpu_in_use(); !gpu.empty())
    meta[recorded_gpu_key] = gpu;
  if (auto pytorch = executor_pytorch_version(); !pytorch.empty())
    meta[recorded_pytorch_key] = pytorch;
  meta["scenario"] = to_toml(plan.scenario);
  meta["scenario_name"] = settings.name;
  meta["seed"] = std::to_string(settings.seed);
  meta["clock"] = settings.clock;
  meta["progress_unit"] = unit_name(plan.training.unit);
  if (plan.training.times.has_duration())
    meta["duration"] = std::to_string(plan.training.times.duration.count());
  if (plan.training.times.has_interval())
    meta["interval"] = std::to_string(plan.training.times.interval.count());
  if (plan.training.communication.condensed_ring)
    meta[condensed_ring_key] = "true";
  if (plan.training.privacy && plan.training.privacy->awaits_all_clients)
    meta[awaits_all_clients_key] = "true";
  meta["layout"] = layout_text(plan.training.layout());
  meta[outline_key] = plan.facts.outline.json();
  if (!plan.metrics.directions.empty())
    meta[metric_directions_key]
      = nlohmann::json(plan.metrics.directions).dump();
  for (auto& [key, value] : data_metadata(plan))
    meta[key] = std::move(value);
  meta["started"]
    = fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(std::time(nullptr)));
  for (const auto& node : plan.nodes)
    result.nodes.push_back({node.id, std::string{role_text(node.role)},
                            plan.facts.outline.roles.name_of(node.id),
                            nlohmann::json(node.out_neighbors).dump()});
  return result;
}

} // namespace caps
