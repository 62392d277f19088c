#include "actors/protocols/collective/ring_channel.hpp"

#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

void ring_channel::reset() {
  sent_ = 0;
  taken_ = 0;
  queued_.clear();
}

void ring_channel::send(generic_message x) {
  x.scalars.push_back(
    {"view", static_cast<double>(context_.view().value_or(0))});
  x.scalars.push_back({"index", static_cast<double>(sent_++)});
  context_.send(context_.out_neighbors().front(), std::move(x));
}

void ring_channel::put(const generic_message& x) {
  auto index = count_in(x, "index");
  // The node defers messages of later views.
  if (count_in(x, "view") == context_.view().value_or(0) && index >= taken_)
    queued_.try_emplace(index, x);
}

std::optional<generic_message> ring_channel::take(std::string_view kind) {
  auto next = queued_.extract(taken_);
  if (next.empty())
    return std::nullopt;
  ++taken_;
  if (const auto& x = next.mapped(); x.kind != kind)
    throw error(fmt::format("expected a '{}' message from node {}, not '{}'",
                            kind, x.stamp.source, x.kind));
  return std::move(next.mapped());
}

void ring_channel::visit_state(state_visitor& visitor) {
  visit_value(visitor, "sent", sent_);
  visit_value(visitor, "taken", taken_);
  visit_map(visitor, "queued", queued_, [&](generic_message& x) {
    context_.visit_serialized(visitor, "message", x);
  });
}

int64_t count_in(const generic_message& x, std::string_view name) {
  constexpr double exact_max = 0x1p53;
  auto i = std::ranges::find(x.scalars, name, &message_field<double>::name);
  if (i == x.scalars.end() || !(i->value >= 0 && i->value <= exact_max))
    throw error(fmt::format("the '{}' message of node {} has no valid '{}'",
                            x.kind, x.stamp.source, name));
  return static_cast<int64_t>(i->value);
}

} // namespace caps
