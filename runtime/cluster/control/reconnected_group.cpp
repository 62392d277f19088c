#include "runtime/cluster/control/reconnected_group.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/control/process_admission.hpp"
#include "runtime/cluster/transport/dial.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

/// Time for the workers to detect the loss of the previous head.
constexpr auto failover_dial_timeout = 10s;
constexpr auto failover_dial_interval = 100ms;

/// Interval between checks for process exit.
constexpr auto end_interval = 10ms;

/// A process that is monitored only through its connection.
class reconnected_member final : public group_member {
public:
  explicit reconnected_member(std::string name) : name_(std::move(name)) {}

  void lose(const char* why) { why_ = why; }

  std::string name() const override { return name_; }

  /// Any value marks the process as already joined.
  std::optional<int64_t> pid() const override { return 0; }

  std::optional<std::string> loss() override {
    auto why = why_.load();
    return why != nullptr ? std::optional<std::string>{why} : std::nullopt;
  }

  void finish(std::chrono::milliseconds grace) override {
    auto deadline = clock::now() + grace;
    while (!loss() && clock::now() < deadline)
      std::this_thread::sleep_for(end_interval);
  }

private:
  std::string name_;
  std::atomic<const char*> why_{nullptr};
};

/// Connects to a process; returns null if it is unreachable.
std::unique_ptr<byte_stream> call(const launch_spec& order, size_t process,
                                  const tls_context& tls,
                                  clock::time_point deadline) {
  const auto& peer = order.network->peers[process];
  for (;;) {
    try {
      auto there = dial(
        {peer.address, peer.port}, tls, {peer.name, cluster_role::host},
        process_request(order.network->run, order.process, order.incarnation),
        deadline);
      return std::move(there.stream);
    } catch (const retryable_error&) {
      if (clock::now() + failover_dial_interval > deadline)
        return nullptr;
      std::this_thread::sleep_for(failover_dial_interval);
    } catch (const error&) {
      return nullptr;
    }
  }
}

} // namespace

process_group reconnect_process_group(const launch_spec& order) {
  auto count = order.where.processes();
  process_group result;
  result.where = order.where;
  result.streams.resize(count);
  tls_context tls{load_identity(order.network->identity)};
  auto deadline = clock::now() + failover_dial_timeout;
  {
    // Connect in parallel, so that lost hosts do not delay the others.
    std::vector<std::jthread> callers;
    for (size_t i = 0; i < count; ++i)
      callers.emplace_back(
        [&, i] { result.streams[i] = call(order, i, tls, deadline); });
  }
  std::vector<reconnected_member*> members;
  for (size_t i = 0; i < count; ++i) {
    auto next = std::make_unique<reconnected_member>(
      fmt::format("host {}", order.network->peers[i].name));
    if (result.streams[i] == nullptr)
      next->lose("is unreachable");
    members.push_back(next.get());
    result.members.push_back(std::move(next));
  }
  result.closed
    = [members](size_t i) { members.at(i)->lose("closed the connection"); };
  return result;
}

} // namespace caps
