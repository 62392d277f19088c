#pragma once

#include "actors/clock/virtual_clock.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <deque>

namespace caps {

/// The CAF scheduler of simulations. It runs on one thread and processes one
/// message at a time, so the order of events is the same in every execution.
///
/// Nothing runs on its own. The owner calls `run_one` until no actor is ready,
/// and then advances the `virtual_clock` to the next scheduled message.
class virtual_scheduler final : public caf::scheduler::abstract_coordinator {
public:
  /// Installs this scheduler in actor systems created from `config`.
  static void configure(caf::actor_system_config& config) {
    config.load<virtual_scheduler>();
  }

  /// Returns the scheduler of `system`, or null if it has a different type.
  static virtual_scheduler* of(caf::actor_system& system);

  /// Module factory required by CAF.
  static caf::actor_system::module* make(caf::actor_system& system,
                                         caf::detail::type_list<>);

  /// Runs the next ready actor for one message. Returns false if no actor is
  /// ready.
  bool run_one();

  /// Runs actors until none is ready, without advancing the clock.
  void run_ready();

  // -- implementation of caf::scheduler::abstract_coordinator -----------------

  void enqueue(caf::resumable* job) override { ready_.push_back(job); }

  virtual_clock& clock() noexcept override { return clock_; }

  bool detaches_utility_actors() const override { return false; }

  /// Installs a printer that discards actor output, such as notices of
  /// unhandled exceptions. Monitors still receive those errors.
  void start() override;

  /// Lets the remaining actors terminate and discards scheduled messages.
  void stop() override;

private:
  /// The execution context passed to running actors.
  class serial_execution_unit final : public caf::execution_unit {
  public:
    explicit serial_execution_unit(virtual_scheduler& scheduler)
      : caf::execution_unit(&scheduler.system()), scheduler_(scheduler) {}

    void exec_later(caf::resumable* job) override { scheduler_.enqueue(job); }

  private:
    virtual_scheduler& scheduler_;
  };

  explicit virtual_scheduler(caf::actor_system& system)
    : abstract_coordinator(system), thread_(*this) {}

  /// The ready queue; each entry owns a reference to its actor.
  std::deque<caf::resumable*> ready_;
  serial_execution_unit thread_;
  virtual_clock clock_;
};

} // namespace caps
