// The members of a ring and their progress, from which `ring_replica` decides
// who copies from whom. The list is rebuilt after each membership change. Each
// node lists itself first, and then its predecessors. A member is in phase if
// its role has started or has copied another's pending operations. `terms` sums
// the ring sizes of all operations that it has applied, so more terms mean a
// newer model. A member has `abstained` if it has copied its pending operation,
// as on joining, and so has no input for it.

#include "actors/protocols/groups/ring/ring_roster.hpp"

#include "models/tensor/state_values.hpp"

#include <algorithm>
#include <tuple>
#include <type_traits>

namespace caps {

namespace {

/// Calls `f(name, value)` for each field of a `ring_member`.
template <class Member, class F>
void for_each_member_field(Member& member, F f) {
  f("id", member.id);
  f("terms", member.version.terms);
  f("last_view", member.version.view);
  f("last_ring", member.version.ring);
  f("stage", member.stage);
  f("abstained", member.abstained);
}

} // namespace

void replica_version::visit_state(state_visitor& visitor) {
  visit_value(visitor, "terms", terms);
  visit_value(visitor, "view", view);
  visit_value(visitor, "ring", ring);
}

named_values ring_member::to_values() const {
  named_values result;
  for_each_member_field(*this, [&](const char* name, auto value) {
    result.set({name, static_cast<double>(value)});
  });
  if (edges > 1)
    result.set({"edges", static_cast<double>(edges)});
  return result;
}

ring_member ring_member::from_values(const named_values& values) {
  ring_member result;
  for_each_member_field(result, [&](const char* name, auto& value) {
    value = static_cast<std::remove_reference_t<decltype(value)>>(
      values.count(name));
  });
  if (values.contains("edges"))
    result.edges = values.count("edges");
  return result;
}

void ring_member::visit_state(state_visitor& visitor) {
  for_each_member_field(*this, [&](const char* name, auto& value) {
    visit_value(visitor, name, value);
  });
}

int64_t ring_roster::rank() const {
  return std::ranges::min_element(members, {}, &ring_member::id)
         - members.begin();
}

int64_t ring_roster::lowest_id() const {
  return members.at(static_cast<size_t>(rank())).id;
}

bool ring_roster::is_complete_graph() const {
  return size() > 2
         && std::ranges::count(members, size() - 1, &ring_member::edges)
              == size();
}

const ring_member& ring_roster::source() const {
  return *std::ranges::max_element(members, {}, [](const ring_member& member) {
    return std::tuple{member.is_in_phase(), member.version.terms, -member.id};
  });
}

/// Whether all roles must start over, because no member with the newest model
/// has an input of its own for the next operation.
bool ring_roster::must_start() const {
  auto newest = source().version;
  return std::ranges::none_of(members, [&](const ring_member& member) {
    return member.is_in_phase() && member.version == newest
           && !member.abstained;
  });
}

bool ring_roster::is_outdated(const ring_member& member) const {
  if (must_start())
    return member.id != source().id;
  return !member.is_in_phase() || member.version != source().version;
}

void ring_roster::visit_state(state_visitor& visitor) {
  visit_list(visitor, "members", members, {},
             [&](const std::string& index, ring_member& member) {
               visit_nested(visitor, index, member);
               visit_value(visitor, index + ".edges", member.edges);
             });
}

} // namespace caps
