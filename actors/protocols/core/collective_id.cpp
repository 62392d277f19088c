// Identifies a collective operation, such as an average, so that its nodes can
// check that they all run the same one and fail instead of hanging. The id
// travels as one integer, the tag of a message. It names the handler that gets
// the result by a hash. Its number counts operations modulo 4, to tell
// consecutive ones apart.

#include "actors/protocols/core/collective_id.hpp"

#include "messages/base/checksums.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

// From its lowest bit, a tag has the type (2 bits), the number (2), the handler
// (19), and the step plus 1 (40).
constexpr int tag_number_shift = 2;
constexpr int tag_handler_shift = 4;
constexpr int tag_step_shift = 23;
constexpr int64_t tag_handler_mask
  = (1 << (tag_step_shift - tag_handler_shift)) - 1;

std::string describe_collective(const role_base& owner,
                                const collective_id& id) {
  using type = collective_id::type;
  if (id.use == type::barrier)
    return "has finished training";
  std::string text = id.use == type::average      ? "starts an average"
                     : id.use == type::all_gather ? "starts an all_gather"
                                                  : "starts an exchange";
  if (auto name = id.handler_in(owner); !name.empty())
    text += fmt::format(" for '{}'", name);
  return id.step ? fmt::format("{} in step {}", text, *id.step) : text;
}

} // namespace

int64_t collective_id::hash(std::string_view handler_name) {
  return static_cast<int64_t>(hash_ranges(handler_name)) & tag_handler_mask;
}

collective_id collective_id::from_tag(int64_t tag) {
  collective_id id{.use = static_cast<type>(tag & 3),
                   .handler = (tag >> tag_handler_shift) & tag_handler_mask,
                   .number = (tag >> tag_number_shift) & (numbers - 1)};
  if (auto next_step = tag >> tag_step_shift; next_step > 0)
    id.step = next_step - 1;
  return id;
}

std::string collective_id::handler_in(const role_base& owner) const {
  for (const auto& name : owner.handler_names())
    if (hash(name) == handler)
      return name;
  return {};
}

int64_t collective_id::tag() const {
  return static_cast<int64_t>(use) | (number << tag_number_shift)
         | (handler << tag_handler_shift)
         | ((step.value_or(-1) + 1) << tag_step_shift);
}

void collective_id::visit_state(state_visitor& visitor) {
  auto packed = tag();
  visit_value(visitor, "tag", packed);
  *this = from_tag(packed);
}

void require_same_collective(role_base& owner, const collective_id& own,
                             node_id peer, const collective_id& theirs) {
  auto is_same = own.use == theirs.use && own.handler == theirs.handler
                 && (!own.step || !theirs.step || own.step == theirs.step);
  if (is_same || owner.is_finished())
    return;
  owner.fail(
    error_code::fault,
    fmt::format("protocol '{}': mismatched collectives: node {} {}, but node "
                "{} {}; all nodes must start the same operations, so choose "
                "them only by the step or by state that is equal on all nodes, "
                "and declare the steps of a whole round",
                owner.protocol_name(), owner.node().id(),
                describe_collective(owner, own), peer,
                describe_collective(owner, theirs)));
}

} // namespace caps
