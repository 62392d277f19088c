#pragma once

#include "runtime/recording/recording_writer.hpp"

#include <nlohmann/json.hpp>

#include <condition_variable>
#include <filesystem>
#include <functional>
#include <mutex>
#include <thread>

namespace caps {

/// Records what the head of a run on hosts tells of it, every second until it
/// is over: curves, for whoever looks on from elsewhere. The events themselves
/// the hosts record.
class followed_head {
public:
  /// Asks the head: `to_json(live_status)`; throws `error` if it does not
  /// answer.
  using question = std::function<nlohmann::json()>;

  /// Asks once before it returns, and throws what that throws.
  followed_head(question ask, const std::filesystem::path& recording);
  ~followed_head();

  followed_head(const followed_head&) = delete;
  followed_head& operator=(const followed_head&) = delete;

private:
  void work();
  /// Returns whether the run goes on.
  bool write(const nlohmann::json& status);

  question ask_;
  recording_writer writer_;
  std::mutex mutex_;
  std::condition_variable leaves_;
  bool leaving_ = false;
  std::thread thread_;
};

} // namespace caps
