#pragma once

#include "actors/node/node.hpp"
#include "messages/error_code.hpp"
#include "models/base/errors.hpp"
#include "models/base/exception_message.hpp"

#include <fmt/format.h>

#include <exception>
#include <utility>

// Event handling templates of `node`; internal to its implementation.

namespace caps {

/// Placeholder origin for untraced events.
inline const event_origin unknown_origin;

/// Placeholder content for events that are not messages from other nodes.
inline const caf::message no_message;

template <class F>
void node::handle(const event_origin& origin, const caf::message& content,
                  F f) {
  events_.begin(origin, content, clock().now().time_since_epoch(), step());
  if (auto state = events_.pending_snapshot())
    save_for_run_snapshot(state);
  const auto& weights = parameters().weights();
  auto version = weights.version();
  if (applied_config_ != environment_->changed)
    apply_config_change();
  if (phase_ != phase::finished)
    f();
  if (std::exchange(ends_, false))
    report_end();
  lent_.reset();
  events_.end(origin, content, step(), weights, weights.version() != version);
  if (entered_)
    process_deferred();
}

template <class F>
void node::guarded(F f) {
  auto give_up = [this](error_code code, const std::exception& e) {
    fail(code, fmt::format("node {} at step {}: {}", id(), step() + 1,
                           message_of(e)));
  };
  try {
    f();
  } catch (const error& e) {
    give_up(e.code() == exit_code::diverged ? error_code::diverged
                                            : error_code::fault,
            e);
  } catch (const std::exception& e) {
    give_up(error_code::fault, e);
  }
}

inline void node::handle(const observed_message& x) {
  auto own = x.origin.stamp.source == id();
  auto msg = x.content; // the protocol may move from it
  handle(x.origin, own ? no_message : x.content, [&] { dispatch(msg); });
}

} // namespace caps
