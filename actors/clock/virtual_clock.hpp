#pragma once

#include <caf/actor_clock.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/mailbox_element.hpp>

#include <cstddef>
#include <cstdint>
#include <vector>

namespace caps {

/// A clock that stands still until somebody has it go on to what is due next.
/// What is due at the same time comes in the order in which it was asked for.
/// Knows no groups of actors.
class virtual_clock final : public caf::actor_clock {
public:
  /// Something on its way into the mailbox of an actor.
  struct delivery {
    time_point due;
    /// Puts those of the same time in order.
    uint64_t number = 0;
    caf::strong_actor_ptr to;
    caf::mailbox_element_ptr element;
  };

  time_point now() const noexcept override { return now_; }

  /// Sets the time.
  void now(time_point x) noexcept { now_ = x; }

  /// Delivers what is due next, at its time. Returns false if nothing is.
  bool go_on();

  /// All that is to come, in that order; valid until there is more or less.
  std::vector<const delivery*> schedule() const;

  // -- implementation of caf::actor_clock -------------------------------------

  void schedule_message(time_point due, caf::strong_actor_ptr to,
                        caf::mailbox_element_ptr content) override;

  /// Throws `std::logic_error`.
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
  /// When a delivery comes, and where it is until then.
  struct turn {
    time_point due;
    uint64_t number;
    size_t place;

    friend bool operator>(const turn& x, const turn& y) noexcept {
      return x.due != y.due ? x.due > y.due : x.number > y.number;
    }
  };

  /// Takes out what is due next.
  delivery take_first();

  time_point now_{std::chrono::nanoseconds{1}}; // CAF takes 0 for no time
  uint64_t asked_ = 0;
  /// A heap whose first is due next. What is delivered stays where it is.
  std::vector<turn> turns_;
  std::vector<delivery> deliveries_;
  std::vector<size_t> free_places_;
  /// Those that may be taken back: few, in no order.
  std::vector<delivery> timeouts_;
};

} // namespace caps
