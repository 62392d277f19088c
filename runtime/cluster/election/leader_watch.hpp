#pragma once

#include "runtime/cluster/election/leader_election.hpp"

#include "messages/base/errors.hpp"
#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <thread>

namespace caps {

/// What an agent knows about the election of its head.
struct election_status {
  /// The highest term seen so far.
  int64_t term = 0;
  /// The address of that term's leader, while it leads and listens.
  std::optional<endpoint> head;
  /// The outcome of the run, once a leader has committed it.
  std::optional<exit_code> outcome{};
};

/// Tells a joined host which head to connect to under `--rendezvous`. A thread
/// polls the election, so that readers never wait for etcd. While etcd is
/// unavailable, the last status stays, and a warning goes to standard error.
class leader_watch {
public:
  /// @throws input_error if a certificate or key cannot be loaded
  /// @throws etcd_access_error
  explicit leader_watch(const etcd_url& url);

  election_status status() const;

  /// Blocks until the status has a head, `interrupted` is set or, with
  /// `until_finished`, the run has finished.
  /// @param interrupted may be null
  election_status await_head(const std::atomic<bool>* interrupted,
                             bool until_finished) const;

private:
  void follow(const std::stop_token& stop);
  void refresh();

  leader_election election_;
  mutable std::mutex mutex_;
  election_status status_;
  std::jthread thread_;
};

} // namespace caps
