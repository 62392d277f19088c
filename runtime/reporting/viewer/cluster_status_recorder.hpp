#pragma once

#include "runtime/recording/store/recording_writer.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <functional>
#include <stop_token>
#include <thread>

namespace caps {

/// Polls the head of a cluster run every second and writes its metrics to a
/// local recording, so that the viewer can follow the run remotely. Events are
/// recorded only on the hosts.
class cluster_status_recorder {
public:
  /// Fetches the head's `live_status` as JSON. Throws `error` if the head does
  /// not answer.
  using status_query = std::function<nlohmann::json()>;

  /// Queries the head once before returning and propagates any error.
  cluster_status_recorder(status_query ask,
                          const std::filesystem::path& recording);

  cluster_status_recorder(const cluster_status_recorder&) = delete;
  cluster_status_recorder& operator=(const cluster_status_recorder&) = delete;

private:
  void work(const std::stop_token& stop);
  /// Records one status and returns whether the run is still in progress.
  bool write(const nlohmann::json& status);

  status_query query_status_;
  recording_writer writer_;
  std::jthread thread_;
};

} // namespace caps
