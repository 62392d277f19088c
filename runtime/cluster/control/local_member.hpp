#pragma once

#include "runtime/cluster/control/child_process.hpp"
#include "runtime/cluster/control/process_group.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

/// The head's handle to a worker process that is its own child.
class local_member final : public group_member {
public:
  local_member(std::string name, child_process process)
    : name_(std::move(name)), process_(std::move(process)) {}

  std::string name() const override { return name_; }

  std::optional<std::string> loss() override {
    auto how = process_.loss();
    if (how)
      how = fmt::format("(pid {}) {}", process_.pid(), *how);
    return how;
  }

  std::chrono::nanoseconds silent_for() const override {
    return process_.silent_for();
  }

  void finish(std::chrono::milliseconds grace) override {
    process_.finish(grace);
  }

private:
  std::string name_;
  child_process process_;
};

} // namespace caps
