#pragma once

#include "actors/membership/membership.hpp"
#include "runtime/os/failure_detector.hpp"

#include <nlohmann/json.hpp>

#include <memory>

namespace caps {

/// Creates the failure detector for worker processes from the membership
/// settings. Without them, the run fails after ten seconds without a heartbeat.
/// @throws input_error if the timeout is below 500 ms
failure_detector
make_failure_detector(const std::shared_ptr<const membership_rules>& rules);

nlohmann::json json_of(const failure_detector& x);

/// @throws nlohmann::json::exception if `x` is neither null nor a number
failure_detector failure_detector_from_json(const nlohmann::json& x);

} // namespace caps
