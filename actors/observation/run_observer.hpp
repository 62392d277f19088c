#pragma once

#include "actors/observation/run_event.hpp"

#include <functional>
#include <tuple>
#include <utility>
#include <variant>

namespace caps {

/// Receives the progress and results of a run, for output files, the progress
/// bar and tests. The coordinator and the evaluator may call it from different
/// threads.
class run_observer {
public:
  virtual ~run_observer() = default;

  virtual void notify(const run_event& event) = 0;
};

/// Deduces a handler's event type; for use in `decltype` only.
template <class Event>
Event handled_event(const std::function<void(const Event&)>&);

/// Calls the handler, if any, for the type of `event`. Each handler has the
/// signature `void(const T&)`; a `T` that is not a `run_event` does not
/// compile.
template <class... Handlers>
void match(const run_event& event, Handlers&&... handlers) {
  auto offer = [&event](auto& handler) {
    using type = decltype(handled_event(std::function{handler}));
    if (auto matched = std::get_if<type>(&event))
      handler(*matched);
  };
  (offer(handlers), ...);
}

/// An observer made of handlers as for `match`:
///
///     lambda_observer last{[&](const metrics_row& x) { row = x; }};
template <class... Handlers>
class lambda_observer final : public run_observer {
public:
  explicit lambda_observer(Handlers... handlers)
    : handlers_(std::move(handlers)...) {}

  void notify(const run_event& event) override {
    std::apply([&](auto&... each) { match(event, each...); }, handlers_);
  }

private:
  std::tuple<Handlers...> handlers_;
};

/// Ignores all events.
class null_observer final : public run_observer {
public:
  void notify(const run_event&) override {}
};

} // namespace caps
