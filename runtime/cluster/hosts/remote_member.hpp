#pragma once

#include "runtime/cluster/control/process_group.hpp"
#include "runtime/cluster/hosts/control_session.hpp"
#include "runtime/cluster/hosts/shard_transfer.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// The head's handle to a worker process on another host.
class remote_member final : public group_member {
public:
  /// @param recording local destination of the process's recording shard; empty
  ///   if it does not record
  remote_member(std::string host, std::shared_ptr<control_session> session,
                std::filesystem::path recording);

  std::string name() const override { return "host " + host_; }

  std::optional<std::string> loss() override;

  std::chrono::nanoseconds silent_for() const override {
    return session_->silent_for();
  }

  /// Advances the shard download if the host is leaving.
  void poll_cleanup() override;

  void finish(std::chrono::milliseconds grace) override;

  /// Returns the host's control session, which may outlive the process; null if
  /// the host is disconnected or leaving.
  std::shared_ptr<control_session> host() const {
    return connected_ && !leaving_ ? session_ : nullptr;
  }

  /// Releases the host once its process has exited and its shard is downloaded.
  /// The host must join again to participate.
  void dismiss();

  /// The control socket, for polling.
  int handle() const noexcept { return session_->handle(); }

  /// Advances the shard download and returns whether it has finished or failed.
  /// A failure is logged as a warning.
  bool collect();

private:
  std::string host_;
  std::shared_ptr<control_session> session_;
  bool connected_ = true;
  bool leaving_ = false;
  std::optional<std::string> loss_;
  std::filesystem::path recording_;
  nlohmann::json offer_;
  std::optional<shard_download> fetch_;
  bool collected_ = false;
};

/// Downloads the recording shards of all hosts concurrently.
void collect_recordings(process_group& all);

} // namespace caps
