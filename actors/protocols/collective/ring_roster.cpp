#include "actors/protocols/collective/ring_roster.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <utility>

namespace caps {

namespace {

constexpr auto member_kind = "member";

/// Calls `f(name, value)` for each field of a `ring_member`.
template <class Member, class F>
void for_each_member_field(Member& x, F f) {
  f("id", x.id);
  f("terms", x.version.terms);
  f("last_view", x.version.view);
  f("last_ring", x.version.ring);
  f("next_step", x.next_step);
}

generic_message member_message(const ring_member& x) {
  generic_message result{.kind = member_kind};
  for_each_member_field(x, [&](const char* name, int64_t value) {
    result.scalars.push_back({name, static_cast<double>(value)});
  });
  return result;
}

ring_member member_in(const generic_message& x) {
  ring_member result;
  for_each_member_field(result, [&](const char* name, int64_t& value) {
    value = count_in(x, name);
  });
  return result;
}

} // namespace

void replica_version::visit_state(state_visitor& visitor) {
  visit_value(visitor, "terms", terms);
  visit_value(visitor, "view", view);
  visit_value(visitor, "ring", ring);
}

void ring_roster::start(const ring_member& own) {
  members_ = {own};
  is_complete_ = channel_.is_alone();
  if (!is_complete_)
    channel_.send(member_message(own));
}

bool ring_roster::collect() {
  while (!is_complete_) {
    auto next = channel_.take(member_kind);
    if (!next)
      return false;
    auto member = member_in(*next);
    is_complete_ = member.id == members_.front().id;
    if (!is_complete_)
      channel_.send(member_message(members_.emplace_back(member)));
  }
  return true;
}

int64_t ring_roster::rank() const {
  return std::ranges::min_element(members_, {}, &ring_member::id)
         - members_.begin();
}

int64_t ring_roster::lowest_id() const {
  return members_[static_cast<size_t>(rank())].id;
}

const ring_member& ring_roster::source() const {
  return *std::ranges::max_element(members_, {}, [](const ring_member& x) {
    return std::pair{x.version.terms, -x.id};
  });
}

int64_t ring_roster::next_step() const {
  return std::ranges::max(members_, {}, &ring_member::next_step).next_step;
}

void ring_roster::visit_state(state_visitor& visitor) {
  visit_list(visitor, "members", members_, {},
             [&](const std::string& index, ring_member& x) {
               for_each_member_field(x, [&](const char* name, int64_t& value) {
                 visit_value(visitor, index + "." + name, value);
               });
             });
  visit_value(visitor, "complete", is_complete_);
}

} // namespace caps
