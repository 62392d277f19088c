#include "runtime/cluster/control/failure_detector_config.hpp"

#include "models/base/errors.hpp"
#include "models/base/options.hpp"
#include "runtime/os/heartbeat.hpp"

#include <fmt/format.h>

namespace caps {

failure_detector
make_failure_detector(const std::shared_ptr<const membership_rules>& rules) {
  // Heartbeats are sent every 100 ms, or every 250 ms between hosts.
  constexpr auto least = std::chrono::milliseconds{500};
  if (rules == nullptr)
    return failure_detector{heartbeat::limit};
  if (rules->adaptive)
    return {};
  if (rules->deadline < least)
    throw input_error(
      fmt::format("membership.failure_timeout: must be at least {} in "
                  "a multi-process run, found {}",
                  to_text(least), to_text(rules->deadline)));
  return failure_detector{rules->deadline};
}

nlohmann::json json_of(const failure_detector& x) {
  return x.fixed() ? nlohmann::json(x.fixed()->count()) : nlohmann::json{};
}

failure_detector failure_detector_from_json(const nlohmann::json& x) {
  return x.is_null()
           ? failure_detector{}
           : failure_detector{std::chrono::nanoseconds{x.get<int64_t>()}};
}

} // namespace caps
