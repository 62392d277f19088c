// A discrete-event clock for CAF actors: simulated time advances only when the
// owner delivers the next scheduled message. Messages wait in a heap. Timeouts,
// which can be canceled, are few and wait in an unordered list. Deliveries that
// are due at the same time keep the order in which they were scheduled.

#include "actors/clock/virtual_clock.hpp"

#include <caf/abstract_actor.hpp>
#include <caf/group.hpp>
#include <caf/sec.hpp>
#include <caf/system_messages.hpp>

#include <algorithm>
#include <functional>
#include <stdexcept>
#include <tuple>
#include <utility>

namespace caps {

namespace {

using delivery = virtual_clock::delivery;

bool is_earlier(const delivery& x, const delivery& y) {
  return std::tie(x.due, x.number) < std::tie(y.due, y.number);
}

/// Creates a timeout message from an actor to itself.
template <class T>
delivery timeout_of(virtual_clock::time_point due, uint64_t number,
                    caf::abstract_actor* self, caf::message_id id, T content) {
  caf::strong_actor_ptr to{self->ctrl()};
  return {due, number, to,
          caf::make_mailbox_element(to, id, {}, std::move(content))};
}

} // namespace

bool virtual_clock::deliver_next() {
  if (heap_.empty() && timeouts_.empty())
    return false;
  auto next = pop_next();
  now_ = std::max(now_, next.due);
  next.to->enqueue(std::move(next.element), nullptr);
  return true;
}

bool virtual_clock::is_idle_through(time_point time) const {
  if (heap_.empty() ? timeouts_.empty() : heap_.front().due <= time)
    return false;
  return std::ranges::all_of(timeouts_,
                             [&](const delivery& x) { return x.due > time; });
}

virtual_clock::delivery virtual_clock::pop_next() {
  auto timeout = std::ranges::min_element(timeouts_, is_earlier);
  if (timeout != timeouts_.end()
      && (heap_.empty()
          || is_earlier(*timeout, deliveries_[heap_.front().place]))) {
    auto result = std::move(*timeout);
    timeouts_.erase(timeout);
    return result;
  }
  std::ranges::pop_heap(heap_, std::greater{});
  auto place = heap_.back().place;
  heap_.pop_back();
  free_slots_.push_back(place);
  return std::move(deliveries_[place]);
}

std::vector<const delivery*> virtual_clock::pending_deliveries() const {
  std::vector<const delivery*> result;
  for (const auto& entry : heap_)
    result.push_back(&deliveries_[entry.place]);
  for (const auto& timeout : timeouts_)
    result.push_back(&timeout);
  std::ranges::sort(result, [](const delivery* x, const delivery* y) {
    return is_earlier(*x, *y);
  });
  return result;
}

void virtual_clock::schedule_message(time_point due, caf::strong_actor_ptr to,
                                     caf::mailbox_element_ptr content) {
  if (free_slots_.empty()) {
    free_slots_.push_back(deliveries_.size());
    deliveries_.emplace_back();
  }
  auto place = free_slots_.back();
  free_slots_.pop_back();
  deliveries_[place] = {due, ++last_number_, std::move(to), std::move(content)};
  heap_.push_back({due, last_number_, place});
  std::ranges::push_heap(heap_, std::greater{});
}

void virtual_clock::schedule_message(time_point, caf::group,
                                     caf::strong_actor_ptr, caf::message) {
  throw std::logic_error("the virtual clock does not support actor groups");
}

void virtual_clock::set_ordinary_timeout(time_point due,
                                         caf::abstract_actor* self,
                                         caf::atom_value type, uint64_t id) {
  cancel_ordinary_timeout(self, type);
  set_multi_timeout(due, self, type, id);
}

void virtual_clock::set_multi_timeout(time_point due, caf::abstract_actor* self,
                                      caf::atom_value type, uint64_t id) {
  timeouts_.push_back(timeout_of(due, ++last_number_, self,
                                 caf::make_message_id(),
                                 caf::timeout_msg{type, id}));
}

void virtual_clock::set_request_timeout(time_point due,
                                        caf::abstract_actor* self,
                                        caf::message_id id) {
  timeouts_.push_back(
    timeout_of(due, ++last_number_, self, id, caf::sec::request_timeout));
}

void virtual_clock::cancel_ordinary_timeout(caf::abstract_actor* self,
                                            caf::atom_value type) {
  std::erase_if(timeouts_, [&](const delivery& timeout) {
    const auto& content = timeout.element->content();
    return timeout.to->get() == self
           && content.match_elements<caf::timeout_msg>()
           && content.get_as<caf::timeout_msg>(0).type == type;
  });
}

void virtual_clock::cancel_request_timeout(caf::abstract_actor* self,
                                           caf::message_id id) {
  std::erase_if(timeouts_, [&](const delivery& timeout) {
    return timeout.to->get() == self && timeout.element->mid == id;
  });
}

void virtual_clock::cancel_timeouts(caf::abstract_actor* self) {
  std::erase_if(timeouts_, [&](const delivery& timeout) {
    return timeout.to->get() == self;
  });
}

void virtual_clock::cancel_all() {
  heap_.clear();
  free_slots_.clear();
  // Destroying a delivery may destroy its receiver, which then reenters this
  // clock to cancel its timeouts.
  auto deliveries = std::exchange(deliveries_, {});
  auto timeouts = std::exchange(timeouts_, {});
}

} // namespace caps
