// Tells a joined host which head to connect to under `--rendezvous`. A thread
// polls the election in etcd, so that readers never wait for it.

#include "runtime/cluster/election/leader_watch.hpp"

#include "runtime/cluster/election/run_commit.hpp"
#include "runtime/os/standard_streams.hpp"

#include <chrono>
#include <utility>

namespace caps {

namespace {

constexpr std::chrono::milliseconds leader_poll_interval{500};

} // namespace

leader_watch::leader_watch(const etcd_url& url) : election_(url) {
  try {
    refresh();
  } catch (const etcd_access_error&) {
    throw;
  } catch (const std::exception&) {
    // `follow` tries again, and reports the problem.
  }
  thread_ = std::jthread{[this](const std::stop_token& stop) { follow(stop); }};
}

election_status leader_watch::status() const {
  std::lock_guard lock{mutex_};
  return status_;
}

election_status leader_watch::await_head(const std::atomic<bool>* interrupted,
                                         bool until_finished) const {
  for (;; std::this_thread::sleep_for(leader_poll_interval / 10)) {
    auto result = status();
    if (result.head || (until_finished && result.outcome)
        || (interrupted != nullptr && *interrupted))
      return result;
  }
}

void leader_watch::follow(const std::stop_token& stop) {
  for (auto warned = false; !stop.stop_requested();) {
    try {
      refresh();
      warned = false;
    } catch (const std::exception& e) {
      if (!std::exchange(warned, true))
        print_diagnostic("warning: {}\n", e.what());
    }
    std::this_thread::sleep_for(leader_poll_interval);
  }
}

void leader_watch::refresh() {
  election_status next{status().term, std::nullopt};
  auto leader = election_.leader().value_or(elected_leader{});
  if (leader.term >= next.term) {
    next.term = leader.term;
    if (!leader.value.empty())
      next.head = parse_endpoint(leader.value, "the leader's address in etcd");
  }
  if (!next.head)
    next.outcome = parse_run_commit(election_.committed()).outcome;
  std::lock_guard lock{mutex_};
  status_ = std::move(next);
}

} // namespace caps
