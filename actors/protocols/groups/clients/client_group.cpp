// Lets a federated server or a site aggregator sample its clients, call them
// and average their uploads. A site aggregator is a node between a block of
// clients and the server. Here, "private" means client-level differential
// privacy: the group then samples in secret, and its role sees only a noised
// mean.

#include "actors/protocols/groups/clients/client_group.hpp"

#include "actors/protocols/core/state_table.hpp"
#include "actors/protocols/core/update_codec.hpp"
#include "actors/protocols/groups/clients/round_fields.hpp"
#include "actors/protocols/groups/servers/parameter_server_options.hpp"
#include "messages/base/options.hpp"
#include "models/io/state_archive.hpp"
#include "models/rules/distance.hpp"

#include <ATen/ops/empty.h>
#include <ATen/ops/scalar_tensor.h>
#include <ATen/ops/zeros_like.h>

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <numeric>
#include <set>

namespace caps {

namespace {

hierarchy hierarchy_of(const node_context& node) {
  auto clients = node.servers().front().server;
  return {clients, node.nodes() - clients - 1};
}

/// Returns where centered clipping, a robust aggregation rule, starts in the
/// first round: at the global model if most values are models, and at zero if
/// they are differences.
at::Tensor first_center(const std::vector<at::Tensor>& values,
                        const at::Tensor& weights) {
  auto zeros = at::zeros_like(values.front());
  if (zeros.sizes() != weights.sizes() || zeros.dtype() != weights.dtype())
    return zeros;
  auto models = std::ranges::count_if(values, [&](const at::Tensor& value) {
    return distance(value, weights) < distance(value, zeros);
  });
  return 2 * models > std::ssize(values) ? weights : zeros;
}

/// Fails the run because noise at the server needs `client`. In which round a
/// client is lost depends on the speed of all others.
void fail_without(role_base& server, node_id client, std::string_view reason) {
  server.fail(
    error_code::node_lost,
    fmt::format("server {} has lost client {}: {}; with noise at the server, "
                "no round may go without it; continue with `caps_runtime "
                "resume`, or set privacy.noise_at = \"clients\"",
                server.node().id(), client, reason));
}

/// Fails a run with noise at the server if a membership view has removed a
/// client, or one is `missing`. A client may finish by itself.
/// @returns whether the run continues
bool require_all_clients(role_base& server,
                         const std::vector<node_id>& missing = {}) {
  if (!awaits_all_clients(server.node().privacy()))
    return true;
  for (node_id id = 0; id < server.node().id() && !server.is_finished(); ++id)
    if (auto peer = server.peers().find(id);
        (peer == nullptr || !peer->is_closed)
        && (!server.peers().is_available(id)
            || std::ranges::binary_search(missing, id)))
      fail_without(server, id, "it has left the run");
  return !server.is_finished();
}

/// Whether a `missing` client is neither lost nor offline.
bool is_only_late(node_id client, const event& replies, const channel& peers) {
  return peers.is_available(client)
         && !std::ranges::binary_search(replies.dropouts, client);
}

} // namespace

int64_t count_late(const event& replies, const channel& peers) {
  return std::ranges::count_if(replies.missing, [&](node_id client) {
    return is_only_late(client, replies, peers);
  });
}

client_group::client_group(role_base& owner, const federated_options& options)
  : owner_(owner), node_(owner.node()), options_(options) {
  if (node_.servers().empty() || tier_of(node_) == tier::client)
    throw error("only a federated server or a site aggregator has clients");
  if (tier_below() == tier::client)
    rule_ = options.aggregation;
  if (protects_clients(node_.privacy()))
    privacy_.emplace(*node_.privacy(), hierarchy_of(node_).clients);
  if (const auto* times = node_.availability()) {
    auto [first, last] = hierarchy_of(node_).block_of(node_.id());
    online_.emplace(*times, first, last);
  }
  owner.attach(*this);
  owner.on("clients.take",
           [this](const event& replies) { take_replies(replies); });
  owner.declared_state().add_visited(
    "gathers", [this](state_visitor& visitor) { visit_gathers(visitor); });
  owner.declared_state().add_visited(
    "clients", [this](state_visitor& visitor) { visit_retained(visitor); },
    {.retained = true});
  if (!options.compression.none())
    owner.declare_message(
      upload_kind(tier_below()),
      {.codec = &codec_.emplace(node_, options.compression.factory())});
}

// -- members ------------------------------------------------------------------

bool client_group::is_server() const {
  return node_.role() == node_role::parameter_server;
}

tier client_group::tier_below() const {
  return is_server() && hierarchy_of(node_).sites > 0 ? tier::site
                                                      : tier::client;
}

std::span<const neighbor> client_group::neighbors_below() const {
  std::span all{node_.in_neighbors()};
  auto ends_with_server
    = !all.empty() && all.back().id == hierarchy_of(node_).server();
  return all.first(all.size() - (ends_with_server ? 1 : 0));
}

bool client_group::is_available(node_id client) const {
  if (!is_online(client))
    return false;
  auto peer = owner_.peers().find(client);
  // A private run also counts busy clients as available, because leaving them
  // out would reveal the secret sample.
  return owner_.peers().is_available(client)
         && (is_private() || peer == nullptr || peer->awaited.empty());
}

std::vector<node_id> client_group::members() const {
  std::vector<node_id> result;
  for (const auto& client : neighbors_below())
    result.push_back(client.id);
  return result;
}

std::vector<node_id> client_group::available() const {
  auto result = members();
  std::erase_if(result, [this](node_id id) { return !is_available(id); });
  return result;
}

std::vector<node_id> client_group::sample(int64_t count) {
  auto all = neighbors_below();
  if (privacy_) {
    if (options_.concurrency > 0 ? count != options_.concurrency
                                 : count < std::ssize(all))
      throw error(fmt::format("cannot sample {} clients under client-level "
                              "privacy; sample protocol.clients_per_round",
                              count));
    return available();
  }
  // Look for count + 1 available clients. If there are fewer, take them all.
  // Otherwise, the random draws below are sure to terminate.
  std::vector<node_id> first;
  for (auto i = all.begin(); i != all.end() && std::ssize(first) <= count; ++i)
    if (is_available(i->id))
      first.push_back(i->id);
  if (std::ssize(first) <= count)
    return first;
  std::set<node_id> drawn; // by rejection sampling
  while (std::ssize(drawn) < count)
    if (auto id = all[node_.stream().below(all.size())].id; is_available(id))
      drawn.insert(id);
  return {drawn.begin(), drawn.end()};
}

double client_group::weight(node_id client) const {
  auto tree = hierarchy_of(node_);
  if (privacy_ && client == tree.server())
    return 1; // of the noised mean
  if (client < 0 || client >= node_.nodes() || client == tree.server())
    throw error(fmt::format("node {} is not a client", client));
  if (weights_.empty()) {
    auto sizes = aggregation_weights(node_, options_.weighting);
    auto total = std::accumulate(sizes.begin(), sizes.end(), 0.0);
    weights_.resize(static_cast<size_t>(node_.nodes()));
    for (size_t i = 0; i < sizes.size(); ++i) {
      weights_[i] = static_cast<double>(sizes[i]) / total;
      auto parent = tree.parent_of(static_cast<int64_t>(i));
      weights_[static_cast<size_t>(parent)] += weights_[i];
    }
  }
  return weights_[static_cast<size_t>(client)];
}

// -- availability -------------------------------------------------------------

/// @pre online_
const online_clients& client_group::online_now() const {
  online_->advance(node_.now());
  return *online_;
}

bool client_group::is_online(node_id client) const {
  if (!online_)
    return true;
  const auto& online = online_now();
  return online.contains(client) ? online.is_online(client)
                                 : online.is_anyone_online();
}

/// Returns how long a gather without clients waits for some to return.
role_base::duration client_group::pause_length() const {
  auto timeout = node_.communication().timeout;
  if (!online_)
    return timeout;
  // The role may have found no client in a sample from before the last change.
  auto change = std::min(unseen_change_, online_now().next_change());
  // A lost client may respond again at any time, and the server awaits a site.
  // Otherwise only a change helps; without any, wait for the end of the run.
  role_base::duration limit = online_now().is_anyone_online() || !is_server()
                                ? timeout
                                : std::chrono::years{30};
  return std::clamp(change - node_.now(), role_base::duration{0}, limit);
}

/// Fails a run that counts rounds if the clients' availability keeps it from
/// ever completing them.
void client_group::require_reachable_end() {
  constexpr int64_t periods_max = 100;
  if (!is_server() || node_.steps_total() == count_max)
    return;
  auto fail = [this](const std::string& reason, std::string_view advice) {
    owner_.fail(error_code::deadline_passed,
                fmt::format("round {} of {} cannot end: {}; {}, or set "
                            "training.duration instead of training.rounds",
                            node_.round() + 1, node_.steps_total(), reason,
                            advice));
  };
  if (!online_now().is_anyone_online()
      && online_now().next_change() == online_times::never)
    return fail(
      fmt::format("no client is online after {}", to_text(node_.now())),
      "give the intervals in availability.file a period");
  // After the last change, only a lost client can return. The server looks for
  // one after each timeout.
  const auto& times = *node_.availability();
  auto repeats = times.longest_period().count() > 0;
  auto period
    = repeats ? times.longest_period() : node_.communication().timeout;
  auto since = std::max(answered_at_, times.repeats_from());
  // A client that is awaited for longer than a period is slow, but stays
  // online.
  if (node_.now() - since < periods_max * std::chrono::duration<double>{period}
      || std::ranges::any_of(
        owner_.peers().waits(),
        [&](const waiting& wait) { return node_.now() - wait.since > period; }))
    return;
  if (repeats)
    fail(fmt::format("in {} periods of availability.file, no client has stayed "
                     "online until its upload arrived",
                     periods_max),
         "shorten the rounds, check availability.unit");
  else
    fail(fmt::format("all clients that are online after {} are lost",
                     to_text(since)),
         "give the intervals in availability.file a period");
}

// -- calling clients ----------------------------------------------------------

void client_group::gather(std::vector<node_id> clients, std::string handler,
                          named_values values, continuation then,
                          wait_options options, bool sends_model) {
  require_own_fields(values);
  if (privacy_ && !sends_model)
    throw error("client-level privacy protects updates of the model, so a "
                "request must carry it");
  // Without clients, continue after a pause, when some may have returned.
  auto is_pause = std::ranges::none_of(
    clients, [this](node_id client) { return is_online(client); });
  // Only in a trace that repeats can clients drop out forever.
  if (online_ && !owner_.is_finished()
      && (is_pause || node_.availability()->longest_period().count() > 0))
    require_reachable_end();
  if (privacy_ && (owner_.is_finished() || !require_all_clients(owner_)))
    return;
  auto pause = is_pause ? pause_length() : role_base::duration{0};
  if (online_)
    unseen_change_
      = is_pause ? online_times::never : online_now().next_change();
  if (privacy_) {
    clients = sample_privately(clients, options);
    // Availability is public, so no budget need be spent on a round of nobody.
    is_pause = is_pause && online_;
    privacy_->extend(values);
    // With a minimum, one client would decide whether another is included.
    options = {.deadline = options.deadline};
  }
  auto number = pending_.empty() ? 0 : pending_.rbegin()->first + 1;
  auto& pending = pending_[number] = {.then = owner_.bind(std::move(then))};
  if (saves_only_released(node_.privacy())) {
    pending.handler = handler;
    pending.values = values;
    pending.deadline = options.deadline.value_or(role_base::duration{0});
  }
  auto is_offline = [this](node_id client) { return !is_online(client); };
  std::ranges::copy_if(clients, std::back_inserter(pending.offline),
                       is_offline);
  std::erase_if(clients, is_offline);
  if (clients.empty()) {
    pending.is_pause = is_pause;
    pending.wait = owner_.after(pause, take_replies_of(number));
    return;
  }
  if (sends_model && !values.contains("weights"))
    values.set({"weights", owner_.weights()});
  send_requests(number, clients, std::move(handler), std::move(values),
                options);
}

/// Calls the clients of the pending gather `number`.
void client_group::send_requests(int64_t number,
                                 const std::vector<node_id>& clients,
                                 std::string handler, named_values values,
                                 const wait_options& options) {
  add_buffers(node_, values);
  // A site has no outer optimizer.
  if (!options_.compression.none() && tier_of(node_) == tier::server)
    add_rate(node_, applied_by::outer, values);
  // Tell each client which of its uploads was last used, so that it can undo
  // the state of a round that missed its deadline.
  std::vector<addressed_values> group;
  for (auto client : clients) {
    node_.count_contribution({client, contribution::kind::sampled});
    auto last = accepted_.find(client);
    auto request = last != accepted_.end() ? last->second : 0;
    group.push_back({client, {{"@accepted", static_cast<double>(request)}}});
    // The client stops at that time, and the server no longer waits for it.
    if (const auto* times = node_.availability())
      if (auto time = times->offline_from(client, node_.now());
          time != online_times::never)
        group.back().values.set(
          {"@offline_at", at::scalar_tensor(time.count(), at::kLong)});
  }
  pending_.at(number).wait
    = owner_.gather_each(std::move(group), std::move(handler),
                         std::move(values), take_replies_of(number), options,
                         {.version = static_cast<uint64_t>(node_.round()),
                          .permit = privacy_permit{}});
}

continuation client_group::take_replies_of(int64_t number) {
  return {"clients.take", {{"number", static_cast<double>(number)}}};
}

void client_group::cancel() {
  if (awaits_all_clients(node_.privacy()) && !pending_.empty())
    throw error(
      "with noise at the server, a round must wait for all sampled clients; do "
      "not cancel it, or set privacy.noise_at = \"clients\"");
  for (const auto& [number, pending] : std::exchange(pending_, {}))
    owner_.cancel(pending.wait);
}

/// Treats an upload beyond `protocol.max_staleness` like one that has missed a
/// deadline: its client counts as missing, and undoes the round's state.
void client_group::discard_stale_uploads(event& replies) const {
  auto is_stale = [this](const message& reply) {
    auto staleness = node_.round() - static_cast<int64_t>(reply.version);
    return options_.max_staleness >= 0 && staleness > options_.max_staleness
           && reply.values.contains("@steps");
  };
  for (const auto& reply : replies.received)
    if (is_stale(reply))
      replies.missing.insert(
        std::ranges::lower_bound(replies.missing, reply.from), reply.from);
  std::erase_if(replies.received, is_stale);
}

void client_group::count_contributions(const event& replies) {
  for (const auto& reply : replies.received) {
    auto is_upload = reply.values.contains("@steps");
    node_.count_contribution(
      {.node = reply.from,
       .what = contribution::kind::accepted,
       .steps = is_upload ? reply.values.count("@steps") : 0,
       .round = node_.round(),
       .staleness = node_.round() - static_cast<int64_t>(reply.version),
       .weight = is_upload ? weight(reply.from) : 0});
  }
  for (auto client : replies.missing)
    node_.count_contribution(
      {client, is_only_late(client, replies, owner_.peers())
                 ? contribution::kind::late
                 : contribution::kind::lost});
}

void client_group::take_replies(const event& replies) {
  if (!require_all_clients(owner_, replies.missing))
    return;
  auto result = replies;
  discard_stale_uploads(result);
  count_contributions(result);
  // Only uploads have "@steps". Accept them, and count their training metrics.
  for (const auto& reply : result.received) {
    const auto& values = reply.values;
    if (!values.empty())
      answered_at_ = node_.now();
    if (!values.contains("@steps"))
      continue;
    accepted_[reply.from] = reply.round; // the number of its request
    gradient_ready mean{values.scalar("@loss"), values.count("@correct"),
                        values.count("@samples")};
    node_.count_gradient(mean.loss, mean.correct, mean.samples);
    result.batches += {values.count("@steps"), mean.samples, mean.correct,
                       mean.loss * static_cast<double>(mean.samples)};
  }
  auto number = replies.kept.count("number");
  auto gather = std::move(pending_.at(number));
  pending_.erase(number);
  dropouts_ += std::ssize(replies.dropouts);
  result.missing.insert(result.missing.end(), gather.offline.begin(),
                        gather.offline.end());
  std::ranges::sort(result.missing);
  if (privacy_ && !gather.is_pause)
    result = aggregate_privately(replies);
  owner_.resume(std::move(gather.then), std::move(result));
}

// -- client-level privacy -----------------------------------------------------

std::vector<node_id>
client_group::sample_privately(const std::vector<node_id>& clients,
                               const wait_options& options) const {
  if (!pending_.empty())
    throw error("client-level privacy allows one gather per round; wait for "
                "the pending one");
  if (clients != available() && clients != members())
    throw error("client-level privacy chooses the clients; pass the result of "
                "sample to gather");
  if (options.quorum > 0 || options.required)
    throw error("under client-level privacy, a round must not depend on who "
                "answers; remove 'quorum' and 'required'");
  if (options.deadline && awaits_all_clients(node_.privacy()))
    throw error(
      "with noise at the server, a deadline would let one client make the "
      "others late; remove it, or set privacy.noise_at = \"clients\"");
  return privacy_->sample(available(), node_.round());
}

/// Begins the round that a snapshot has interrupted again, with a new sample.
/// The server has released nothing of the old one.
void client_group::repeat_gathers() {
  if (!require_all_clients(owner_))
    return;
  for (auto& [number, pending] : pending_) {
    auto clients = pending.is_pause
                     ? std::vector<node_id>{}
                     : privacy_->sample(available(), node_.round());
    if (clients.empty()) {
      pending.wait = owner_.after({}, take_replies_of(number));
      continue;
    }
    auto values = pending.values;
    if (!values.contains("weights"))
      values.set({"weights", owner_.weights()});
    wait_options options;
    if (pending.deadline.count() > 0)
      options.deadline = pending.deadline;
    send_requests(number, clients, pending.handler, std::move(values), options);
  }
}

event client_group::aggregate_privately(const event& replies) {
  answered_at_ = node_.now(); // the round counts even without an upload
  uploads_ += std::ssize(replies.received);
  late_clients_ += count_late(replies, owner_.peers());
  auto delta = privacy_->aggregate(replies, node_.round(), owner_.weights());
  event result;
  result.received.push_back({.from = node_.id(),
                             .version = static_cast<uint64_t>(node_.round()),
                             .values = {{"delta", delta}}});
  return result;
}

void client_group::add_metrics(std::vector<metric_value>& metrics) {
  if (online_ && tier_below() == tier::client)
    metrics.push_back({"dropouts", "", 0, static_cast<double>(dropouts_)});
  if (!privacy_)
    return;
  metrics.push_back({"clip_norm", "", 0, privacy_->clip_norm()});
  metrics.push_back({"uploads", "", 0, static_cast<double>(uploads_)});
  metrics.push_back(
    {"late_clients", "", 0, static_cast<double>(late_clients_)});
}

// -- aggregation --------------------------------------------------------------

at::Tensor client_group::mean(std::span<const message> replies,
                              const std::string& field) {
  std::vector<node_id> clients;
  std::vector<at::Tensor> values;
  for (const auto& reply : replies) {
    clients.push_back(reply.from);
    values.push_back(reply.values.real(field));
  }
  return mean(clients, values, field);
}

at::Tensor client_group::mean(std::span<const node_id> clients,
                              std::span<const at::Tensor> values,
                              const std::string& name) {
  if (privacy_ && values.size() == 1)
    return values.front().clone();
  if (!rule_.needs_center())
    return combine(rule_, clients, values, {});
  auto last = centers_.find(name);
  auto result = combine(rule_, clients, values, last ? *last : at::Tensor{});
  centers_.set({name, result.clone()}); // the caller may modify the result
  return result;
}

void client_group::average_buffers(std::span<const message> uploads) {
  if (privacy_) // such a model has none
    return;
  // Integer counters cannot be averaged, so take those of the lowest id.
  if (auto& vectors = node_.parameters();
      vectors.layout().counter_numel() > 0 && !uploads.empty()) {
    const auto& first = *std::ranges::min_element(uploads, {}, &message::from);
    require_like(first[counters_field], vectors.counters(),
                 fmt::format("the counters of node {}", first.from));
    vectors.set_counters(first[counters_field]);
  }
  auto& own = node_.parameters().buffers();
  if (own.read().numel() == 0)
    return;
  std::vector<node_id> clients;
  std::vector<at::Tensor> values;
  for (const auto& upload : uploads) {
    require_like(upload[buffers_field], own.read(),
                 fmt::format("the buffers of node {}", upload.from));
    clients.push_back(upload.from);
    values.push_back(upload[buffers_field]);
  }
  own.adopt(combine(rule_.for_buffers(), clients, values, own.read()));
}

/// @param center where clipping starts; undefined in the first round
at::Tensor client_group::combine(const aggregation_rule& rule,
                                 std::span<const node_id> clients,
                                 std::span<const at::Tensor> values,
                                 const at::Tensor& center) const {
  if (values.size() != clients.size() || values.empty())
    throw error(fmt::format("mean needs one tensor per upload and at least "
                            "one, but got {} for {} uploads",
                            values.size(), clients.size()));
  const auto& first = values.front();
  if (!first.defined()
      || (first.scalar_type() != at::kFloat
          && first.scalar_type() != at::kDouble))
    throw error(fmt::format("mean needs float32 or float64 values, not {}",
                            describe_tensor(first)));
  // Normalize the weights over the clients that have uploaded. If none of them
  // has samples, they count equally.
  double total = 0;
  std::vector<at::Tensor> flat;
  for (size_t i = 0; i < values.size(); ++i) {
    require_like(values[i], first, "each argument of mean");
    flat.push_back(values[i].contiguous().view(-1));
    total += weight(clients[i]);
  }
  std::vector<double> shares;
  for (auto client : clients)
    shares.push_back(total > 0 ? weight(client) / total
                               : 1 / static_cast<double>(clients.size()));
  auto result = at::empty({first.numel()}, first.options());
  if (center.defined()) {
    require_like(center, first, "the result of mean in the previous round");
    result.copy_(center.view(-1));
  } else if (rule.needs_center()) {
    result.copy_(first_center(flat, owner_.weights()));
  }
  rule.aggregate(flat, shares, result, result);
  return first.dim() == 1 ? result : result.view(first.sizes());
}

// -- failures -----------------------------------------------------------------

void client_group::start() {
  if (std::exchange(is_restored_, false))
    return repeat_gathers();
  if (!std::exchange(has_started_, true) && owner_.is_late_joiner()
      && is_server())
    owner_.fail(error_code::node_lost,
                fmt::format("server {} restarted without the global model, of "
                            "which clients keep no copy; continue the run with "
                            "`caps_runtime resume`",
                            node_.id()));
}

void client_group::enter_view(const edge_changes&) {
  weights_.clear();
  // A new membership view may have brought clients back, so end the pauses
  // early.
  for (auto& [number, pending] : pending_)
    if (pending.is_pause) {
      owner_.cancel(pending.wait);
      pending.wait = owner_.after({}, take_replies_of(number));
    }
}

bool client_group::lose(node_id client, const std::string& reason,
                        error_code code) {
  if (client == hierarchy_of(node_).server())
    return false;
  auto who = fmt::format("{} {}", is_server() ? "server" : "site", node_.id());
  auto whom = tier_below() == tier::site ? "site" : "client";
  auto has_others
    = std::ranges::any_of(neighbors_below(), [this](const neighbor& other) {
        auto peer = owner_.peers().find(other.id);
        return peer == nullptr || !(peer->is_lost || peer->is_closed);
      });
  auto last = fmt::format("{} has lost its last {}, node {}, in round {}: {}",
                          who, whom, client, node_.round() + 1, reason);
  if (awaits_all_clients(node_.privacy())) {
    fail_without(owner_, client, reason);
  } else if (node_.communication().missed_max == 0) {
    owner_.fail(error_code::deadline_passed,
                fmt::format("{} timed out waiting for {} {}: {}, and "
                            "communication.max_missed is 0",
                            who, whom, client, reason));
  } else if (has_others) {
    auto text = fmt::format("{} continues without {} {}: {}", who, whom, client,
                            reason);
    // A lost process, or a site without clients, has been reported already.
    if (code == error_code::node_lost)
      node_.note(text);
    else
      node_.degrade(text, client);
  } else if (is_server()) {
    owner_.fail(error_code::deadline_passed, last);
  } else {
    node_.degrade(last, client);
    owner_.finish();
  }
  return true;
}

void client_group::neighbor_finished(node_id client) {
  if (tier_below() == tier::site)
    lose(client, "it has no clients left", error_code::node_lost);
}

bool client_group::regain(node_id client) {
  if (tier_below() == tier::site || !is_server())
    return false;
  node_.note(fmt::format("server {}: client {} is responding again", node_.id(),
                         client));
  return true;
}

void client_group::visit_gathers(state_visitor& visitor) {
  auto repeats = saves_only_released(node_.privacy());
  visit_map(visitor, "pending", pending_, [&](pending_gather& gather) {
    visit_value(visitor, "wait", gather.wait);
    visit_nested(visitor, "then", gather.then);
    visit_value(visitor, "is_pause", gather.is_pause);
    if (online_)
      node_.visit_serialized(visitor, "offline", gather.offline);
    if (!repeats)
      return;
    visitor.bytes("handler", gather.handler);
    visit_nested(visitor, "values", gather.values);
    visit_value(visitor, "deadline", gather.deadline);
  });
  if (repeats && is_state_reader(visitor))
    is_restored_ = true;
  else if (repeats && owner_.peers().copy_waits().size() != pending_.size())
    throw error("client-level privacy cannot save the timer that is pending");
}

/// Visits the state that a node keeps if it is evicted from the membership
/// without having crashed. It includes the server's model, of which the clients
/// keep no copy.
void client_group::visit_retained(state_visitor& visitor) {
  visit_value(visitor, "has_started", has_started_);
  if (!saves_only_released(node_.privacy())) // it shows who was sampled
    visit_value(visitor, "accepted", accepted_);
  visit_nested(visitor, "centers", centers_);
  if (online_) {
    visit_value(visitor, "unseen_change", unseen_change_);
    visit_value(visitor, "answered_at", answered_at_);
    visit_value(visitor, "dropouts", dropouts_);
  }
  if (privacy_)
    visit_nested(visitor, "privacy", *privacy_);
  if (privacy_
      && (!saves_only_released(node_.privacy())
          || node_.privacy()->config().mode == privacy_mode::clients)) {
    visit_value(visitor, "uploads", uploads_);
    visit_value(visitor, "late_clients", late_clients_);
  }
  if (!is_server() || !node_.view())
    return;
  visit_value(visitor, "weights", node_.parameters().weights());
  visit_value(visitor, "buffers", node_.parameters().buffers());
  auto completed = node_.round();
  visit_value(visitor, "round", completed);
  if (completed != node_.round())
    node_.skip_to(completed);
}

} // namespace caps
