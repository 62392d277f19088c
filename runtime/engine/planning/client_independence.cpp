// Refuses the settings by which one client could change what the others
// contribute to a sum that the server noises, and the same for samples.
// runtime/docs/reference/features.md lists them.

#include "runtime/engine/planning/client_independence.hpp"

#include "actors/node/privacy_config.hpp"
#include "messages/base/errors.hpp"
#include "models/data/published_data.hpp"
#include "runtime/scenario/reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace caps {

namespace {

bool has_server_noise(const scenario& scenario) {
  return scenario.privacy.level == "client"
         && scenario.privacy.noise_at == "server";
}

std::string coupling_error(std::string_view key, std::string_view effect,
                           std::string_view remedy = "remove it") {
  return fmt::format("{}: one slow client could {}, which the server's noise "
                     "does not hide; {}, or set privacy.noise_at = \"clients\"",
                     key, effect, remedy);
}

constexpr std::string_view moves_faults
  = "change in which round others fail or return";

std::optional<std::string> find_client_coupling(const scenario& scenario) {
  if (!has_server_noise(scenario))
    return std::nullopt;
  auto is_timed = [](const node_fault& injected) {
    return !injected.is_byzantine() || injected.at.count() > 0;
  };
  if (auto rounds = scenario.protocol.factory()->servers().rounds;
      rounds && rounds->has_deadline)
    return coupling_error("protocol.deadline", "make the others late");
  if (!scenario.availability.file.empty())
    return coupling_error("availability.file",
                          "change which others are online in a round");
  if (std::ranges::any_of(scenario.faults, is_timed))
    return coupling_error("fault", moves_faults);
  if (scenario.duration.count() > 0)
    return coupling_error("training.duration",
                          "change the number of rounds and the learning rate",
                          "use training.rounds");
  if (scenario.stopping.is_enabled()
      && scenario.evaluation_every.time().count() > 0)
    return coupling_error("evaluation.every",
                          "change after which round [stopping] ends the run",
                          "evaluate by rounds");
  return std::nullopt;
}

/// Whether the labels of real data decide which node gets a sample. One label
/// can then move many samples, and the nodes' sizes count the classes.
bool divides_by_labels(const run_plan& plan) {
  const auto& scenario = plan.scenario;
  auto is_users_data
    = !scenario.task.python.empty()
      || (scenario.data.factory()->reads_files()
          && !published_datasets().contains(scenario.data.name()));
  return scenario.clock == "real" && is_users_data
         && plan.data.clients.train.empty() && plan.data.node_sizes.empty()
         && !scenario.partition.factory()->is_iid()
         && scenario.partition.name() != "contiguous";
}

} // namespace

void require_independence(const run_plan& plan) {
  if (auto text = find_client_coupling(plan.scenario))
    throw input_error(*text);
  if (plan.scenario.privacy.level == "sample" && divides_by_labels(plan))
    throw input_error(
      "partition.kind: one sample's label could move others to another node, "
      "which the noise does not hide; use \"iid\", give each node its own "
      "data, or simulate the run with --clock virtual");
}

void require_independence(const scenario& scenario,
                          const std::vector<std::string>& changes) {
  if (has_server_noise(scenario) && changes_tables(changes, {"fault"}))
    throw input_error(coupling_error("fault", moves_faults));
}

void allow_missing_clients(run_plan& plan) {
  auto& privacy = plan.training.privacy;
  if (privacy == nullptr || !privacy->is_simulated())
    return;
  auto lenient = std::make_shared<privacy_config>(*privacy);
  lenient->awaits_all_clients = false;
  privacy = std::move(lenient);
}

} // namespace caps
