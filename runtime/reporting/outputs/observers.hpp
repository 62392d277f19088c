#pragma once

#include "actors/observation/run_observer.hpp"

#include <exception>
#include <memory>
#include <utility>
#include <vector>

namespace caps {

/// Delivers the events of a run to all of its outputs, in the order in which
/// they were added. If an observer throws, the others still get the event, and
/// the first exception is then rethrown.
class observers : public run_observer {
public:
  /// Adds an observer and returns it.
  template <class Observer, class... Args>
  Observer& add(Args&&... args) {
    auto observer = std::make_unique<Observer>(std::forward<Args>(args)...);
    auto& result = *observer;
    all_.push_back(std::move(observer));
    return result;
  }

  /// Adds a shared observer.
  void add(std::shared_ptr<run_observer> observer) {
    all_.push_back(std::move(observer));
  }

  /// Adds an observer made of lambdas. Each lambda takes one type of event, and
  /// events of other types are ignored.
  template <class... Handlers>
  void subscribe(Handlers... handlers) {
    add<lambda_observer<Handlers...>>(std::move(handlers)...);
  }

  void notify(const run_event& event) override {
    std::exception_ptr failure;
    for (auto& observer : all_) {
      try {
        observer->notify(event);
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
