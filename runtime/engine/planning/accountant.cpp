// Computes the epsilon of differential privacy, for planning and for a run's
// reports. It asks the Python library dp-accounting in a subprocess, and caches
// the answers.

#include "runtime/engine/planning/accountant.hpp"

#include "runtime/os/python_command.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <limits>
#include <map>
#include <mutex>

#include <unistd.h>

namespace caps {

namespace {

nlohmann::json events_json(const std::vector<privacy_event>& events) {
  auto result = nlohmann::json::array();
  for (const auto& event : events)
    result.push_back(
      {event.noise_multiplier, event.sampling_rate, event.steps});
  return result;
}

/// Calls a method of `Accountant` in caps_runtime/_accountant.py.
nlohmann::json ask_accountant(const accountant& settings, const char* method,
                              const nlohmann::json& arguments) {
  struct session {
    python_service service{"accountant"};
    std::map<std::string, nlohmann::json> answers;
  };
  static std::mutex mutex;
  // A forked node process must not share the connection of its parent.
  static std::map<pid_t, session> sessions;
  std::lock_guard lock{mutex};
  auto& [service, answers] = sessions[::getpid()];
  auto request = nlohmann::json::array(
                   {settings.method, settings.delta, method, arguments})
                   .dump();
  if (auto known = answers.find(request); known != answers.end())
    return known->second;
  return answers[request] = nlohmann::json::parse(service.ask(request));
}

} // namespace

/// Starts the subprocess with a dummy request. That takes seconds, which should
/// not delay a later step.
void accountant::start() {
  accountant{"rdp", 1}.epsilon({});
}

double accountant::epsilon(const std::vector<privacy_event>& events) const {
  auto result
    = ask_accountant(*this, "epsilon", {{"events", events_json(events)}});
  return result.is_null() ? std::numeric_limits<double>::infinity()
                          : result.get<double>();
}

double accountant::noise_multiplier(double target, double sampling_rate,
                                    int64_t steps) const {
  auto result = ask_accountant(
    *this, "noise_multiplier",
    {{"target", target}, {"rate", sampling_rate}, {"steps", steps}});
  if (result.is_null())
    throw input_error(fmt::format("no noise achieves epsilon {} in {} steps; "
                                  "increase privacy.target_epsilon",
                                  target, steps));
  return result.get<double>();
}

epsilon_limit accountant::limit(double max_epsilon) const {
  // The function returns how many more steps fit within `max_epsilon`, or
  // nothing if the events already exceed it.
  return [*this, max_epsilon](const std::vector<privacy_event>& events) {
    auto spare = ask_accountant(
      *this, "spare_steps",
      {{"limit", max_epsilon}, {"events", events_json(events)}});
    return spare.is_null() ? std::nullopt : std::optional{spare.get<int64_t>()};
  };
}

} // namespace caps
