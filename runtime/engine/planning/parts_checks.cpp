// Most protocols and features assume that each node trains the whole model on
// data of its own. This file refuses them for a task that departs from that.
// runtime/docs/reference/features.md lists these refusals.

#include "runtime/engine/planning/parts_checks.hpp"

#include "runtime/engine/planning/result_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

void check_parts(const scenario& scenario, const task_plan& task,
                 const source_map& locations) {
  const auto& protocol = *scenario.protocol.factory();
  const auto& loading = task.data.train->loading();
  const auto& sizes = task.data.node_sizes;
  std::string fact;
  auto refuse = [&](const std::string& key, bool is_wrong,
                    std::string_view reason) {
    locations.refuse_if(is_wrong, key, fmt::format("{}, but {}", fact, reason));
  };
  auto refuse_data_parallel_features = [&] {
    refuse("protocol", !protocol.runs_functions(),
           fmt::format("{} trains the whole model on each node's own data; "
                       "write a caps_runtime.Protocol that uses node.compute",
                       scenario.protocol.name()));
    refuse("privacy", scenario.privacy.is_enabled(),
           "its guarantee needs each node to train the whole model on samples "
           "of its own; remove [privacy]");
    refuse("target", scenario.target.is_set(),
           "it charges each node for the whole model and full batches; remove "
           "[target]");
  };
  if (!task.describe_model().parts.empty()) {
    fact = "the task has parts";
    refuse_data_parallel_features();
    refuse("protocol", protocol.servers().servers > 0,
           "only peers can own parts; set group = \"neighbors\" and let one "
           "peer act as the server, or remove Task.parts");
    refuse("membership.elastic", protocol.forms_ring() && scenario.is_elastic(),
           "a ring recovers by copying one node's whole model; set group = "
           "\"neighbors\"");
    refuse("model.tensors", has_personal_models(scenario, task.layout()),
           "its result is one model, without personal or local tensors; remove "
           "these policies");
    refuse("evaluation.per_client", scenario.evaluation_per_client,
           "no node has a whole model to evaluate; remove this key");
    refuse("evaluation.rounds", scenario.rounds_every > 0,
           "this key compares whole models; remove it");
  }
  if (loading.nodes_without_data > 0) {
    fact = fmt::format("node {} has no training samples",
                       std::ranges::find(sizes, 0) - sizes.begin());
    refuse_data_parallel_features();
    refuse("membership.data", scenario.departed_data == "redistribute",
           "it would inherit some; use \"keep\"");
    refuse("evaluation.client_holdout", scenario.client_holdout > 0,
           "this key holds out samples of each node; remove it");
  }
  if (loading.is_aligned) {
    fact = "the task's data is aligned";
    refuse_data_parallel_features();
    auto refuse_joining = [&](const std::string& key, bool is_wrong) {
      refuse(key, is_wrong,
             "a node that joins or returns would draw other rows than the "
             "rest; use only faults that pause a node or remove it for good");
    };
    for (size_t i = 0; i < scenario.faults.size(); ++i) {
      const auto& kind = scenario.faults[i].kind;
      refuse_joining(fmt::format("fault[{}].kind", i),
                     kind == "restart" || kind == "join"
                       || kind == "partition");
    }
    refuse_joining("availability.file", !scenario.availability.file.empty()
                                          && !scenario.has_offline_clients());
    refuse("membership.data", scenario.departed_data == "redistribute",
           "a node would inherit rows that it already has; use \"keep\"");
    refuse("evaluation.client_holdout", scenario.client_holdout > 0,
           "each node would hold out other rows; remove this key");
  }
}

} // namespace caps
