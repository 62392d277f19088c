// Planning for `caps_runtime launch`, whose nodes run a user's unmodified
// torch.distributed script or Flower app. Such a program has its own model,
// data and length, so the scenario keys for those are refused.

#include "runtime/engine/planning/program_plan.hpp"

#include "runtime/bridge/programs/program_factory.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Refuses the keys that a program would ignore.
class program_key_check {
public:
  program_key_check(const scenario& scenario, const source_map& locations)
    : scenario_(scenario), locations_(locations) {}

  void run() const {
    for (auto table : tables_replaced_by_program)
      refuse_changed(table, "the program decides this");
    // The interval sets how often the program's metrics are reported.
    const auto& every = scenario_.evaluation_every;
    auto has_default_or_step_interval
      = every.steps() > 0 || every.epochs_or_rounds() == 1;
    for (const auto& key : locations_.changed_in("evaluation"))
      if (key != "evaluation.every" || !has_default_or_step_interval)
        refuse(key, "the program evaluates its own model");
    for (const auto& key : locations_.changed_in("recording"))
      if (key.starts_with("recording.snapshot"))
        refuse(key, "the state of a program cannot be saved");
    if (scenario_.clock != "virtual")
      refuse("clock.kind", "programs run only on the virtual clock");
    check_compute("compute", scenario_.compute);
    for (size_t i = 0; i < scenario_.node_overrides.size(); ++i)
      check_compute(fmt::format("node[{}]", i),
                    scenario_.node_overrides[i].compute);
    // Only Flower has federated rounds; torch.distributed has ranks.
    if (scenario_.protocol.factory()->servers().rounds)
      check_client_faults();
    else
      check_rank_faults();
  }

private:
  [[noreturn]] void refuse(const std::string& key,
                           std::string_view reason) const {
    locations_.refuse(
      key, fmt::format("is not supported with {}, because {}; remove it",
                       scenario_.protocol.name(), reason));
  }

  void refuse_changed(const std::string& key, std::string_view reason) const {
    for (const auto& name : locations_.changed_in(key))
      refuse(name, reason);
  }

  void check_compute(const std::string& table,
                     const compute_model& compute) const {
    for (auto key :
         {".flops", ".memory_bandwidth", ".measured_step_time", ".device"})
      refuse_changed(table + key, "the runtime does not know the model");
    if (compute.measure != scenario_.compute.measure)
      refuse(table + ".measure", "it must be the same for all nodes");
    if (compute.total_tflops() > 0
        && (compute.step_time_std + compute.delay + compute.delay_std).count()
             > 0)
      refuse(
        table + (compute.peak_tflops > 0 ? ".peak_tflops" : ".gpu"),
        "it charges operators, while step_time_std and delay apply to steps");
    if (!compute.measure)
      return;
    for (auto key : {".step_time_std", ".delay", ".delay_std"})
      refuse_changed(table + key, "compute times are measured");
    if (scenario_.is_elastic())
      refuse("compute.measure", "the nodes may restart");
  }

  void check_client_faults() const {
    for (size_t i = 0; i < scenario_.faults.size(); ++i)
      if (scenario_.faults[i].is_byzantine())
        refuse(fmt::format("fault[{}].kind", i),
               "the runtime cannot corrupt a program's gradients");
    for (auto key : {"membership.data", "membership.state_from"})
      refuse_changed(key, "the program has its own data and state");
  }

  void check_rank_faults() const {
    auto is_static = "a process group does not survive failures";
    if (!scenario_.faults.empty())
      refuse("fault[0]", is_static);
    for (auto table : {"membership", "availability"})
      refuse_changed(table, is_static);
    for (const auto& key : locations_.changed_in("communication"))
      if (key != "communication.mode" || scenario_.mode != "sync") // as saved
        refuse(key, "the program decides this");
    auto is_tcp = "TCP loses no messages (see network.packet_loss)";
    refuse_changed("link.message_loss", is_tcp);
    for (size_t i = 0; i < scenario_.link_overrides.size(); ++i)
      refuse_changed(fmt::format("edge[{}].message_loss", i), is_tcp);
  }

  const scenario& scenario_;
  const source_map& locations_;
};

} // namespace

void plan_program(scenario& scenario, const source_map& locations) {
  program_key_check{scenario, locations}.run();
  const auto& program
    = dynamic_cast<const program_factory&>(*scenario.protocol.factory());
  locations.locate("protocol", [&] { program.check_files(); });
  scenario.protocol.decorate(
    [&](const auto&) { return program.on_hosts(scenario.network.hosts); });
}

void reject_launched_program(const loaded_scenario& loaded,
                             std::string_view reason) {
  if (loaded.scenario.protocol.factory()->program())
    loaded.locations.refuse(
      "protocol.name", fmt::format("{} runs a launched program, but {}",
                                   loaded.scenario.protocol.name(), reason));
}

} // namespace caps
