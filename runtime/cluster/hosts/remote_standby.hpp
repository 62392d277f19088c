#pragma once

#include "runtime/cluster/control/standby_line.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace caps {

/// The head's handle to a standby on another host, which dials the head.
class remote_standby final : public standby_line {
public:
  /// @param arrival returns the standby's stream; null until it has connected
  /// @param is_there returns whether its host is still connected
  remote_standby(std::string host,
                 std::function<std::unique_ptr<byte_stream>()> arrival,
                 std::function<bool()> is_there)
    : host_(std::move(host)), arrival_(std::move(arrival)),
      is_there_(std::move(is_there)) {}

  std::string name() const override { return "host " + host_; }
  bool tell(const chronicle& x) override;
  bool ready() override;
  std::optional<std::string> loss() override;
  void finish() override;

private:
  using clock = std::chrono::steady_clock;

  std::string host_;
  std::function<std::unique_ptr<byte_stream>()> arrival_;
  std::function<bool()> is_there_;
  std::mutex mutex_;
  clock::time_point began_ = clock::now();
  std::optional<standby_talk> talk_;
};

} // namespace caps
