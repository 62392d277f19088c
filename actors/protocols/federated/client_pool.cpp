#include "actors/protocols/federated/client_pool.hpp"

#include "actors/protocols/federated/round_messages.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

// -- assignments --------------------------------------------------------------

bool client_pool::is_available(node_id client) const {
  return !pending_.contains(client) && !lost_.contains(client);
}

std::vector<node_id> client_pool::sample(int64_t count) {
  const auto& members = node_.in_neighbors();
  auto available = live() - pending();
  count = std::min(count, available);
  std::set<node_id> result;
  for (size_t i = 0; std::ssize(result) < count; ++i) {
    // Rejection sampling, unless every available client is needed.
    auto index = count == available ? i : node_.stream().below(members.size());
    if (is_available(members[index].id))
      result.insert(members[index].id);
  }
  return {result.begin(), result.end()};
}

int64_t client_pool::assign(node_id client) {
  pending_[client] = {++issued_, node_.round(), node_.now()};
  return issued_;
}

bool client_pool::is_open(node_id client, int64_t number) const {
  auto i = pending_.find(client);
  return i != pending_.end() && i->second.number == number;
}

int64_t client_pool::accept(node_id client) {
  auto closed = pending_.extract(client).mapped();
  accepted_[client] = closed.number;
  return closed.round;
}

int64_t client_pool::last_accepted(node_id client) const {
  auto i = accepted_.find(client);
  return i != accepted_.end() ? i->second : 0;
}

std::vector<waiting> client_pool::waits() const {
  std::vector<waiting> result;
  for (const auto& [client, x] : pending_)
    result.push_back(
      {client, fmt::format("the upload of round {}", x.round + 1), x.since});
  return result;
}

// -- failure detection --------------------------------------------------------

void client_pool::heard_from(node_id client) {
  if (auto i = pending_.find(client); i != pending_.end())
    i->second.polls = 0;
  if (lost_.erase(client) == 0)
    return;
  changed_ = true;
  node_.note(fmt::format("server {}: client {} is responding again", node_.id(),
                         client));
}

void client_pool::poll() {
  for (auto client : lost_)
    node_.send(client, control_message(round_message::poll, 0));
  for (auto i = pending_.begin(); i != pending_.end();) {
    auto& [client, x] = *i++; // it may be erased
    if (node_.now() - x.since >= node_.communication().timeout)
      poll(client, x);
  }
}

void client_pool::poll(node_id client, assignment& x) {
  const auto& policy = node_.communication();
  if (x.polls > 0)
    node_.count_missed(client);
  if (x.polls < std::max<int64_t>(1, policy.missed_max)) {
    ++x.polls;
    node_.send(client, control_message(round_message::poll, x.number));
    return;
  }
  auto reason = fmt::format("it answered none of {} polls within "
                            "communication.timeout ({})",
                            x.polls, to_text(policy.timeout));
  if (policy.missed_max > 0)
    give_up(client, reason);
  else
    node_.fail(error_code::deadline_passed,
               fmt::format("server {} timed out waiting for client {}: {}, and "
                           "communication.max_missed is 0",
                           node_.id(), client, reason));
}

void client_pool::give_up(node_id client, const std::string& reason) {
  if (!has_neighbor(node_.in_neighbors(), client)
      || !lost_.insert(client).second)
    return;
  pending_.erase(client);
  changed_ = true;
  if (lost_.size() < node_.in_neighbors().size())
    node_.degrade(fmt::format("server {} continues without client {}: {}",
                              node_.id(), client, reason));
  else
    node_.fail(error_code::deadline_passed,
               fmt::format("server {} has lost its last client, node {}, in "
                           "round {}: {}",
                           node_.id(), client, node_.round() + 1, reason));
}

void client_pool::neighbors_changed(const edge_changes& x) {
  const auto& members = node_.in_neighbors();
  auto is_gone = [&](node_id client) {
    auto i = std::ranges::lower_bound(members, client, {}, &neighbor::id);
    return i == members.end() || i->id != client
           || !x.in[static_cast<size_t>(i - members.begin())];
  };
  std::erase_if(pending_, [&](const auto& y) { return is_gone(y.first); });
  std::erase_if(lost_, is_gone);
  changed_ = true;
}

// -- snapshots ----------------------------------------------------------------

void client_pool::visit_retained_state(state_visitor& visitor) {
  visit_value(visitor, "issued", issued_);
  visit_value(visitor, "accepted", accepted_);
}

void client_pool::visit_state(state_visitor& visitor) {
  visit_map(visitor, "pending", pending_, [&](assignment& x) {
    visit_value(visitor, "number", x.number);
    visit_value(visitor, "round", x.round);
    visit_value(visitor, "since", x.since);
    visit_value(visitor, "polls", x.polls);
  });
  node_.visit_serialized(visitor, "lost", lost_);
  visit_value(visitor, "membership_changed", changed_);
}

} // namespace caps
