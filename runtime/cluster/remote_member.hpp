#pragma once

#include "runtime/cluster/host_talk.hpp"
#include "runtime/cluster/part_transfer.hpp"
#include "runtime/launch/team.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

namespace caps {

/// A process on another host.
class remote_member final : public team_member {
public:
  /// @param recording where its part of a recording is to be in the end; empty
  /// for none
  remote_member(std::string host, std::shared_ptr<host_talk> talk,
                std::filesystem::path recording);

  std::string name() const override { return "host " + host_; }

  std::optional<std::string> loss() override;

  std::chrono::nanoseconds silent_for() const override {
    return talk_->silent_for();
  }

  /// Of a host that leaves, gets its part of the recording.
  void wind_up() override;

  void finish(std::chrono::milliseconds grace) override;

  /// The host itself, if it is there; its process may not be.
  std::shared_ptr<host_talk> host() const {
    return there_ && !leaves_ ? talk_ : nullptr;
  }

  /// Lets the host go once its process has ended and what that recorded is
  /// here: it takes part no more until it joins again.
  void dismiss();

  /// To wait at for what the host says.
  int handle() const noexcept { return talk_->handle(); }

  /// Takes what has come of its part of the recording, and asks for more;
  /// returns whether there is nothing to wait for any more. If it does not
  /// come, a warning says why.
  bool collect();

private:
  std::string host_;
  std::shared_ptr<host_talk> talk_;
  bool there_ = true;
  bool leaves_ = false;
  std::optional<std::string> loss_;
  std::filesystem::path recording_;
  nlohmann::json offer_;
  std::optional<part_fetch> fetch_;
  bool collected_ = false;
};

/// Gets what the hosts of a run have recorded, from all at a time.
void collect_recordings(team& all);

} // namespace caps
