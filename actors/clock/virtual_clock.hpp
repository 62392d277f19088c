#pragma once

#include <caf/actor_clock.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/mailbox_element.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// Simulated time at which a run starts.
inline constexpr std::chrono::nanoseconds virtual_start{1};

/// A discrete-event clock for CAF actors: simulated time advances only when the
/// owner delivers the next scheduled message. Messages due at the same time are
/// delivered in the order they were scheduled. CAF groups are not supported.
class virtual_clock final : public caf::actor_clock {
public:
  /// A scheduled message.
  struct delivery {
    time_point due;
    /// Breaks ties between deliveries due at the same time.
    uint64_t number = 0;
    caf::strong_actor_ptr to;
    caf::mailbox_element_ptr element;
  };

  time_point now() const noexcept override { return now_; }

  /// Sets the time.
  void now(time_point time) noexcept { now_ = time; }

  /// Advances to the next scheduled message and delivers it. Returns false if
  /// there is none.
  bool deliver_next();

  /// Whether the next scheduled message is due after `time`. Returns false if
  /// no message is scheduled, so that periodic ticks do not keep a finished or
  /// deadlocked run going.
  bool is_idle_through(time_point time) const;

  /// Returns all pending deliveries in order. Adding or removing a delivery
  /// invalidates the pointers.
  std::vector<const delivery*> pending_deliveries() const;

  // -- implementation of caf::actor_clock -------------------------------------

  void schedule_message(time_point due, caf::strong_actor_ptr to,
                        caf::mailbox_element_ptr content) override;

  /// @throws std::logic_error always: groups are not supported
  void schedule_message(time_point due, caf::group to,
                        caf::strong_actor_ptr sender,
                        caf::message content) override;

  void set_ordinary_timeout(time_point due, caf::abstract_actor* self,
                            caf::atom_value type, uint64_t id) override;
  void set_multi_timeout(time_point due, caf::abstract_actor* self,
                         caf::atom_value type, uint64_t id) override;
  void set_request_timeout(time_point due, caf::abstract_actor* self,
                           caf::message_id id) override;
  void cancel_ordinary_timeout(caf::abstract_actor* self,
                               caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* self,
                              caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* self) override;
  void cancel_all() override;

private:
  /// The sort key of a delivery and its index in `deliveries_`.
  struct heap_entry {
    time_point due;
    uint64_t number;
    size_t place;

    friend bool operator>(const heap_entry& x, const heap_entry& y) noexcept {
      return x.due != y.due ? x.due > y.due : x.number > y.number;
    }
  };

  /// Removes and returns the earliest delivery.
  delivery pop_next();

  time_point now_{virtual_start};
  uint64_t last_number_ = 0;
  /// Min-heap by due time. It holds indices, so heap operations do not move the
  /// deliveries.
  std::vector<heap_entry> heap_;
  std::vector<delivery> deliveries_;
  std::vector<size_t> free_slots_;
  /// Cancelable deliveries. There are few, so they are unordered.
  std::vector<delivery> timeouts_;
};

} // namespace caps
