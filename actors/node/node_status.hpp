#pragma once

#include "actors/node/model/training_state.hpp"
#include "actors/node/reports/event_tracer.hpp"
#include "actors/node/reports/release_policy.hpp"
#include "messages/base/errors.hpp"
#include "messages/call_site.hpp"
#include "messages/error_code.hpp"
#include "messages/types.hpp"

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <utility>

namespace caps {

/// A node's lifecycle phase, and the failure that ended it, if any.
///
///     idle --> training <--> offline
///                 |             |
///                 +-> finished <+
///
/// A node that is offline or finished handles no messages from other nodes.
class node_status {
public:
  /// `idle` means not yet started, and `offline` that the node is out of an
  /// elastic run but may join it. The values are part of the snapshot format.
  enum class phase : uint8_t { idle, training, offline, finished };

  /// The referenced objects must outlive this one.
  node_status(node_id id, const release_policy& disclosures,
              const training_state& training, event_tracer& events)
    : id_(id), disclosures_(disclosures), training_(training), events_(events) {
  }

  bool is_idle() const noexcept { return phase_ == phase::idle; }
  bool is_training() const noexcept { return phase_ == phase::training; }
  bool is_offline() const noexcept { return phase_ == phase::offline; }
  bool is_finished() const noexcept { return phase_ == phase::finished; }

  /// Changes the phase without a report.
  void enter(phase next) noexcept { phase_ = next; }

  /// Whether the node buffers incoming messages until `resume_node`. A "pause"
  /// fault causes that, as does restoring the node from a snapshot.
  bool is_paused() const noexcept { return is_paused_; }
  void set_paused(bool value) noexcept { is_paused_ = value; }

  /// Ends training. The report is deferred to the end of the current event, so
  /// that it counts the messages the protocol still sends.
  void conclude() noexcept;

  /// Like `conclude`, with an error. Does nothing if the node has finished, so
  /// only the first error is reported.
  void fail(error_code code, const std::string& text);

  /// Fails the node even if it has already ended without an error. Use it for
  /// errors while building a report, since the last report follows `conclude`.
  void fail_in_report(const std::string& text,
                      error_code code = error_code::fault);

  /// Like `fail_in_report`, for an error of work that the node began earlier.
  /// @param prefix precedes the message of `problem`
  void fail_late(const std::exception& problem, const std::string& prefix = {});

  /// Ends the node at once; the caller sends the last reports.
  void crash(const std::string& text);

  /// Fails with a divergence error; `cause` is the symptom, such as "training
  /// loss is nan".
  void diverge(const std::string& cause) {
    fail(error_code::diverged, divergence_text(cause));
  }

  std::string divergence_text(const std::string& cause) const;

  /// Runs `work`, turning an exception into a failure of the node.
  template <class F>
  void guarded(F work) {
    try {
      work();
    } catch (const std::exception& problem) {
      fail(problem);
    }
  }

  /// Like `guarded`, for a `function` of the protocol that a report calls.
  template <class F>
  void guarded_in_report(const char* function, F work) {
    call_scope scope{function};
    try {
      work();
    } catch (const std::exception& problem) {
      fail_in_report(failure_text(std::string{"in "} + function + ": "
                                  + message_of(problem)));
    }
  }

  /// Returns true once, if the current event has ended training.
  bool take_end() noexcept { return std::exchange(ends_, false); }

  const std::optional<node_failed>& failure() const noexcept {
    return failure_;
  }

  void visit_state(state_visitor& visitor);

private:
  void fail(const std::exception& problem);
  std::string failure_text(const std::string& cause) const;
  void set_failure(error_code code, const std::string& text);

  node_id id_;
  const release_policy& disclosures_;
  const training_state& training_;
  event_tracer& events_;
  phase phase_ = phase::idle;
  bool is_paused_ = false;
  bool ends_ = false;
  std::optional<node_failed> failure_;
};

} // namespace caps
