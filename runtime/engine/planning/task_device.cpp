// Decides on which device the nodes keep their vectors.

#include "runtime/engine/planning/task_device.hpp"

#include "models/kernels/device/device.hpp"
#include "runtime/engine/planning/node_memory.hpp"

#include <algorithm>

namespace caps {

c10::Device plan_device(const std::string& key, const std::string& name,
                        const source_map& locations) {
  if (locations.recorded() && name.starts_with("cuda") && count_gpus() == 0)
    return at::kCPU;
  return locations.locate(key, [&] { return find_device(name); });
}

void follow_task_device(run_plan& plan, const source_map& locations) {
  if (plan.model == nullptr || !plan.model->describe().gpu)
    return;
  const auto& gpu = *plan.model->describe().gpu;
  if (!locations.is_set("model.device") && !locations.recorded()) {
    // The other half is for the steps, and for the vectors that are in flight.
    auto needed = memory_of_nodes(plan).resident * vector_bytes(plan);
    if (2 * needed < static_cast<double>(gpu.free_bytes))
      plan.scenario.device = "auto";
  }
  if (plan.scenario.device != "auto")
    return;
  plan.training.options = plan.training.options.device(gpu.device);
  for (auto& node : plan.nodes)
    if (std::ranges::none_of(plan.scenario.node_overrides,
                             [&](const auto& own) {
                               return own.id == node.id && !own.device.empty();
                             }))
      node.device = gpu.device;
}

size_t job_threads(const run_plan& plan, size_t threads) {
  // One for each of the eight lanes, and some for optimizer steps.
  constexpr size_t lane_threads = 12;
  auto has_lanes = plan.model != nullptr && plan.model->describe().gpu;
  return has_lanes ? std::max(threads, lane_threads) : threads;
}

} // namespace caps
