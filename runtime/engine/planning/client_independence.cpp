// Refuses the settings by which one client could change what the others
// contribute to a sum that the server noises.
// runtime/docs/reference/features.md lists them.

#include "runtime/engine/planning/client_independence.hpp"

#include "messages/base/errors.hpp"
#include "runtime/scenario/reader.hpp"

#include <fmt/format.h>

#include <algorithm>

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

} // namespace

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
  if (scenario.is_elastic())
    return coupling_error("membership.elastic", moves_faults);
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

void require_independent_clients(const scenario& scenario) {
  if (auto text = find_client_coupling(scenario))
    throw input_error(*text);
}

void require_independent_clients(const scenario& scenario,
                                 const std::vector<std::string>& changes) {
  if (has_server_noise(scenario) && changes_tables(changes, {"fault"}))
    throw input_error(coupling_error("fault", moves_faults));
}

} // namespace caps
