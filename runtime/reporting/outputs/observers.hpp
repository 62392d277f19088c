#pragma once

#include "actors/observation/run_observer.hpp"

#include <exception>
#include <memory>
#include <utility>
#include <vector>

namespace caps {

/// Forwards events to several observers in order. If any throw, rethrows the
/// first exception after notifying all of them.
class observers : public run_observer {
public:
  /// Adds an observer and returns it.
  template <class Observer, class... Args>
  Observer& add(Args&&... args) {
    auto x = std::make_unique<Observer>(std::forward<Args>(args)...);
    auto& result = *x;
    all_.push_back(std::move(x));
    return result;
  }

  /// Adds a shared observer.
  void add(std::shared_ptr<run_observer> x) { all_.push_back(std::move(x)); }

  /// Adds handlers as for `match`.
  template <class... Handlers>
  void subscribe(Handlers... handlers) {
    add<lambda_observer<Handlers...>>(std::move(handlers)...);
  }

  void notify(const run_event& event) override {
    std::exception_ptr failure;
    for (auto& x : all_) {
      try {
        x->notify(event);
      } catch (...) {
        if (!failure)
          failure = std::current_exception();
      }
    }
    if (failure)
      std::rethrow_exception(failure);
  }

private:
  std::vector<std::shared_ptr<run_observer>> all_;
};

} // namespace caps
