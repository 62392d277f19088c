#include "runtime/engine/devices.hpp"

#include "models/kernels/device/device.hpp"
#include "models/tensor/memory.hpp"

#include <fmt/format.h>

namespace caps {

void check_memory_limit(const run_plan& plan, const source_map& locations) {
  const auto& x = plan.scenario;
  if (x.clock != "virtual") // the nodes may run on other hosts
    return;
  auto numel = plan.model->layout().numel();
  auto width = x.dtype == "float64" ? 8 : 4;
  auto is_cpu = [](const std::string& device) {
    return device == "cpu"
           || (device == "auto" && find_device(device).is_cpu());
  };
  auto here = is_cpu(x.device) ? x.nodes : 0;
  for (const auto& own : x.node_overrides)
    if (!own.device.empty() && is_cpu(own.device) != is_cpu(x.device))
      here += is_cpu(own.device) ? 1 : -1;
  if (auto rounds = x.protocol.factory()->servers().rounds)
    here = std::min(here, rounds->concurrency_of(x.nodes));
  auto needed
    = 2. * width * static_cast<double>(numel) * static_cast<double>(here);
  auto limit = static_cast<double>(memory_limit_bytes());
  locations.locate("nodes.count", [&] {
    if (needed > limit)
      throw input_error(
        fmt::format("nodes.count: {} nodes with {} parameters need at least "
                    "{:.1f} GB of memory, but only {:.1f} GB are available",
                    here, numel, needed / 1e9, limit / 1e9));
  });
}

void assign_devices(run_plan& plan, const source_map& locations) {
  const auto& common = plan.training.options;
  for (auto& node : plan.nodes)
    node.device = common.device();
  const auto& overrides = plan.scenario.node_overrides;
  for (size_t i = 0; i < overrides.size(); ++i) {
    if (overrides[i].device.empty())
      continue;
    locations.locate(fmt::format("node[{}].device", i), [&] {
      plan.nodes[static_cast<size_t>(overrides[i].id)].device
        = find_device(overrides[i].device);
    });
  }
}

} // namespace caps
