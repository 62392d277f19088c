// Lets a parameter server receive its workers' pushes, update the parameters
// and reply. The node's parameters are this server's slice, and its step is
// their version. The group also tracks lost workers, and recovers the slice
// from the workers after a restart. Its phases are ordered: recovering,
// training, last_step, over. A view is a numbered list of the live nodes.

#include "actors/protocols/groups/servers/worker_group.hpp"

#include "actors/protocols/core/buffer_fields.hpp"
#include "actors/protocols/core/gradient_fields.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "models/kernels/norms.hpp"
#include "models/optim/update.hpp"
#include "models/training/gradient.hpp"

#include <ATen/ops/clone.h>

#include <fmt/format.h>

#include <iterator>
#include <optional>
#include <utility>

namespace caps {

worker_group::worker_group(role_base& owner,
                           const parameter_server_options& options,
                           std::string on_push, std::string on_change,
                           push_content content)
  : owner_(owner), options_(options), on_push_(std::move(on_push)),
    on_change_(std::move(on_change)), codecs_(owner.node(), options_, content) {
  const auto& node = owner.node();
  if (node.role() != node_role::parameter_server)
    throw error("only a parameter server can have a group of workers");
  for (node_id id = 0; id < node.servers().front().server; ++id) {
    // A late joiner counts as lost until its first message.
    auto is_absent = !has_neighbor(node.in_neighbors(), id);
    workers_.push_back({.id = id, .is_lost = is_absent, .was_away = is_absent});
  }
  initial_workers_ = std::ranges::count(workers_, false, &worker::is_lost);
  for (auto kind : {"pull", "gradient"})
    owner.on_message(kind, [this](const event& e) { take_request(e); });
  owner.on_message("finished", [this](const event& e) {
    owner_.reply(e.request);
    neighbor_finished(e.from);
  });
  owner.declare_message("parameters", {.codec = codecs_.pulls.get()});
  owner.on("workers.recovered", [this](const event& e) { recover(e); });
  owner.on("workers.changed", [this] {
    if (phase_ != phase::recovering)
      serve_deferred();
    if (phase_ == phase::training)
      owner_.resume(continuation_of(on_change_));
    finish_if_done();
  });
  owner.declared_state().add_visited(
    "workers", [this](state_visitor& visitor) { visit_state(visitor); });
  owner.attach(*this);
}

worker_group::worker_group(role& owner, const parameter_server_options& options,
                           handler_for<incoming<worker_push>> on_push,
                           handler_for<void> on_change, push_content content)
  : worker_group(owner, options, "", "", content) {
  on_push_ = std::move(on_push);
  on_change_ = std::move(on_change);
}

continuation worker_group::continuation_of(const handler_id& handler) const {
  if (const auto* name = std::get_if<std::string>(&handler))
    return *name;
  return owner_.resolve(std::get<member_continuation>(handler));
}

const worker_group::worker& worker_group::operator[](node_id id) const {
  if (id < 0 || id >= std::ssize(workers_))
    throw error(fmt::format("node {} is not a worker", id));
  return workers_[static_cast<size_t>(id)];
}

worker_group::worker& worker_group::member(node_id id) {
  return workers_[static_cast<size_t>((*this)[id].id)];
}

int64_t worker_group::steps_per_worker() const {
  auto total = owner_.node().steps_total();
  return options_.shared_steps ? total : total / std::ssize(workers_);
}

// -- requests -----------------------------------------------------------------

void worker_group::take_request(const event& request) {
  // A worker that was cut off during the recovery may hold newer parameters
  // than those that answered.
  auto is_ahead = owner_.is_late_joiner() && !options_.only_gathers
                  && request.version > static_cast<uint64_t>(owner_.step());
  if ((must_recover_again_ || is_ahead) && phase_ == phase::training)
    begin_recovery();
  if (phase_ == phase::recovering) {
    deferred_[member(request.from).id] = request;
    return;
  }
  deferred_.erase(request.from);
  serve(request);
  finish_if_done();
}

void worker_group::serve(event request) {
  auto& node = owner_.node();
  auto& from = member(request.from);
  auto is_push = request.values.contains("gradient");
  revive(from);
  if (is_push && phase_ == phase::training && !decode(from, request)) {
    owner_.reply(request.request, {}, "resend");
    watch(from);
    return;
  }
  // Record the worker's progress, and keep the request for `reply`.
  from.request = request.request;
  from.steps = request.step + (is_push ? 1 : 0);
  from.is_done
    = is_push && options_.asynchronous && from.steps >= steps_per_worker();
  if (std::exchange(from.was_away, false))
    skip_missed_steps(from);
  if (!is_push && codecs_.pulls) // the worker may have restarted
    codecs_.pulls->restart(from.id);
  // A server that was evicted while it held back its last step has forgotten
  // that. It can tell from a worker's last push, which it has already applied.
  if (is_push && phase_ == phase::training && !options_.asynchronous
      && owner_.is_late_joiner() && node.is_last_step()
      && from.steps >= node.steps_total()
      && request.version < static_cast<uint64_t>(node.step()))
    phase_ = phase::last_step;
  // A pull, or a push after the end of training, needs no decision of the role.
  if (!is_push || phase_ != phase::training) {
    send_parameters(from);
    return;
  }
  // Check the push, and record the buffers and metrics that came with it.
  const auto& fields = request.values;
  require_like(fields["gradient"], owner_.weights(), "the pushed vector");
  note_buffers(from, fields);
  if (codecs_.pulls)
    codecs_.pulls->observe_batches(from.id, fields);
  fields.count("steps"); // throws if it is negative
  node.count_gradient(fields.scalar("loss"), fields.count("correct"),
                      fields.count("samples"));
  take_gradient_fields(from, request.values);
  // The role's handler decides when to update and when to reply.
  ++from.replies_owed;
  auto handler = continuation_of(on_push_);
  handler.request = request.request;
  owner_.resume(std::move(handler), std::move(request));
}

void worker_group::note_buffers(worker& from, const named_values& fields) {
  auto& node = owner_.node();
  if (auto buffers = fields.find(buffers_field)) {
    require_like(*buffers, node.parameters().buffers().read(),
                 "the pushed buffers");
    from.buffers = *buffers;
  }
  // Counters are buffers that are not averaged, such as BatchNorm's batch
  // count.
  if (auto counters = fields.find(counters_field)) {
    require_like(*counters, node.parameters().counters(),
                 "the pushed counters");
    from.counters = *counters;
  }
}

void worker_group::take_progress(const message& reply) {
  const auto& fields = reply.values;
  if (!fields.contains("@samples"))
    return;
  note_buffers(member(reply.from), fields);
  if (auto samples = fields.count("@samples"); samples > 0)
    owner_.node().count_gradient(fields.scalar("@loss"),
                                 fields.count("@correct"), samples);
}

/// Decompresses a push. Returns false if it is a delta to earlier pushes that
/// this server has lost in a restart.
bool worker_group::decode(worker& from, message& push) {
  if (push.values.contains("first")) { // the worker has begun its deltas anew
    codecs_.restart_pushes(from.id);
    from.has_stream = true;
  }
  if (codecs_.pushes_are_deltas && !from.has_stream)
    return false;
  if (auto pushes = codecs_.pushes())
    pushes->decode(push);
  return true;
}

void worker_group::take_gradient_fields(worker& from, named_values& fields) {
  auto& node = owner_.node();
  // `missing` marks the tensors for which the worker has no gradient.
  from.missing = missing_in(fields, node.parameters().layout());
  node.optimizer().missing_gradients(from.missing);
  if (options_.weights_by_count())
    from.count = count_in(fields);
  fields.erase(missing_field);
  fields.erase(count_field);
}

/// Lets a worker that was outside the view skip to the step of the slowest
/// other one. Otherwise it would train alone at the end, which biases the
/// model.
void worker_group::skip_missed_steps(worker& returned) {
  const auto& node = owner_.node();
  // All servers see the same pushes, so the first decides.
  if (!options_.asynchronous || options_.shared_steps
      || node.servers().front().server != node.id())
    return;
  std::optional<int64_t> slowest;
  for (const auto& other : workers_)
    if (other.id != returned.id && other.is_active())
      slowest
        = std::min(other.next_step(), slowest.value_or(other.next_step()));
  if (auto missed = slowest.value_or(0) - returned.next_step(); missed > 0) {
    returned.skip_to = *slowest;
    returned.skipped += missed;
  }
}

void worker_group::reply(node_id id, named_values fields) {
  auto& to = member(id);
  // A restarted server may have retained pushes that this group does not know.
  if (to.replies_owed > 0)
    --to.replies_owed;
  else if (to.is_active() && phase_ == phase::training
           && !owner_.is_late_joiner())
    throw error(fmt::format(
      "second reply to one push of worker {}, or a reply before its push; "
      "reply once per push, or only to the workers that are waiting",
      id));
  send_parameters(to, std::move(fields));
}

/// Answers the worker's push or pull, if one is open.
void worker_group::send_parameters(worker& to, named_values fields) {
  if (!to.request)
    return;
  auto is_over = phase_ > phase::training;
  to.is_done = to.is_done || is_over;
  // A server that has lost updates in a restart lags behind its workers' steps.
  // It must not wait for a worker that finishes with this reply.
  if (owner_.is_late_joiner() && to.steps >= owner_.node().steps_total()
      && !options_.asynchronous && !std::exchange(to.is_done, true))
    report_change();
  if (!to.is_done && to.skip_to > to.steps)
    fields.set({"skip_to", static_cast<double>(to.skip_to)});
  if (codecs_.pushed_updates)
    add_rate(owner_.node(), codecs_.server_rule, fields);
  fields.set({"parameters", owner_.weights()});
  owner_.reply(std::exchange(to.request, {}), std::move(fields), "parameters",
               {.version = is_over ? final_version
                                   : static_cast<uint64_t>(owner_.step())});
  to.replied_at = owner_.node().now();
  if (keeps_parameters_)
    to.parameters = codecs_.pulls ? at::clone(codecs_.pulls->replica_at(to.id))
                                  : owner_.weights();
  watch(to);
}

// -- updates ------------------------------------------------------------------

std::vector<int64_t> worker_group::weights() const {
  return aggregation_weights(owner_.node(), options_.weighting);
}

at::Tensor worker_group::weighted(node_id from,
                                  const at::Tensor& gradient) const {
  auto all = weights();
  auto weight_of = [&](const worker& sender) {
    return static_cast<double>(all[static_cast<size_t>(sender.id)]);
  };
  double total = 0;
  double live = 0;
  for (const auto& each : workers_)
    if (!each.is_lost || each.id == from) {
      total += weight_of(each);
      ++live;
    }
  auto scale = weight_of((*this)[from]) * live / total;
  return scale == 1 ? gradient : gradient.mul(scale);
}

const at::Tensor& worker_group::aggregate(std::span<const at::Tensor> vectors) {
  if (vectors.size() != workers_.size())
    throw error(fmt::format("cannot aggregate {} vectors for {} workers",
                            vectors.size(), workers_.size()));
  auto& node = owner_.node();
  const auto& layout = node.parameters().layout();
  auto& result = node.parameters().gradient();
  if (options_.weights_by_count())
    average_by_count(vectors);
  else
    options_.aggregation.aggregate(vectors, weights(), result);
  // The optimizer skips a tensor only if no contributing worker has a gradient
  // for it.
  tensor_mask missing(layout.entries().size(), true);
  for (size_t i = 0; i < vectors.size(); ++i)
    if (vectors[i].defined())
      intersect(missing, workers_[i].missing);
  // Centered clipping leaves a part of the previous result in those tensors.
  if (options_.aggregation.needs_center() && has_any(missing))
    zero_tensors(missing, layout, result.writable());
  node.optimizer().missing_gradients(std::move(missing));
  if (options_.max_grad_norm > 0)
    clip_gradient_norm(result.writable(), options_.max_grad_norm);
  return result.read();
}

void worker_group::average_by_count(std::span<const at::Tensor> vectors) {
  owner_.node().parameters().gradient().renew([&](const at::Tensor& mean) {
    mean.zero_();
    double total = 0;
    for (size_t i = 0; i < vectors.size(); ++i)
      if (vectors[i].defined()) {
        mean.add_(vectors[i], workers_[i].count);
        total += workers_[i].count;
      }
    mean.div_(total > 0 ? total : 1);
  });
}

bool worker_group::update(optimizer& rule, const at::Tensor& gradient,
                          int64_t steps, double rate_factor) {
  caps::update(rule, owner_.node().parameters().weights(), gradient,
               rate_factor);
  last_gradient_ = gradient;
  return finish_update(steps);
}

void worker_group::keep_own_buffers() {
  const auto& own = owner_.node().parameters();
  initial_buffers_ = own.buffers().read().clone();
  initial_counters_ = own.counters();
}

/// Buffers, such as the statistics of normalization layers, have no gradient.
/// The server instead aggregates the newest buffers of the live workers.
void worker_group::take_buffers() {
  auto& own = owner_.node().parameters();
  std::vector<at::Tensor> newest;
  for (const auto& each : workers_)
    newest.push_back(each.is_lost ? at::Tensor{} : each.buffers);
  auto before
    = initial_buffers_.defined() ? own.buffers().read() : at::Tensor{};
  options_.aggregation.for_buffers().aggregate(newest, weights(),
                                               own.buffers());
  if (before.defined() && before.numel() > 0) {
    auto is_unused = before.new_ones(before.sizes(), at::kBool);
    for (const auto& theirs : newest)
      if (theirs.defined())
        is_unused.logical_and_(theirs.eq(initial_buffers_));
    own.buffers().commit(before.where(is_unused, own.buffers().read()));
  }
  auto source = std::ranges::find_if(workers_, [](const auto& each) {
    return !each.is_lost && each.counters.defined();
  });
  if (source == workers_.end())
    return;
  const auto& theirs = source->counters;
  own.set_counters(
    initial_counters_.defined()
      ? theirs.where(theirs.ne(initial_counters_), own.counters())
      : theirs);
}

bool worker_group::finish_update(int64_t steps) {
  auto& node = owner_.node();
  take_buffers();
  // Advance the version. If messages may be lost, hold back the last step, so
  // that the server stays up until every worker has learned of the end.
  for (; steps > 0 && phase_ == phase::training; --steps) {
    has_steps_to_count_ = steps > 1;
    if (node.is_last_step() && node.communication().loses_messages)
      phase_ = phase::last_step;
    else if (!owner_.finish_step())
      phase_ = phase::over;
  }
  has_steps_to_count_ = false;
  if (phase_ != phase::training)
    finish_if_done();
  return phase_ == phase::training;
}

void worker_group::finish_if_done() {
  // If all workers are lost, they may still rejoin.
  if (phase_ == phase::training
      && std::ranges::none_of(workers_, &worker::is_active)
      && std::ranges::any_of(workers_, &worker::is_done))
    phase_ = phase::over;
  if (phase_ <= phase::training)
    return;
  for (auto& each : workers_)
    send_parameters(each);
  // On a lossy network, only replies are sure to arrive. So wait for the next
  // request of each busy worker, and announce the end in the reply.
  if (owner_.node().communication().loses_messages && !owner_.is_finished()
      && std::ranges::any_of(workers_, &worker::is_active))
    return;
  if (std::exchange(phase_, phase::over) == phase::last_step)
    owner_.finish_step();
  owner_.finish();
  for (auto& each : workers_)
    if (!std::exchange(each.is_done, true)
        && owner_.peers().is_reachable(each.id))
      owner_.send(each.id, "finished");
}

// -- liveness -----------------------------------------------------------------

void worker_group::start() {
  continuation_of(on_change_); // fails now, and not at the first lost worker
  for (const auto& each : workers_)
    watch(each);
  if (owner_.is_late_joiner() && owner_.node().view().value_or(0) > 0)
    begin_recovery();
  else if (replaces_start())
    owner_.start();
}

/// After a restart, the workers still have this server's last replies. So it
/// asks them for the parameters before it serves any request.
void worker_group::begin_recovery() {
  phase_ = phase::recovering;
  owner_.gather(owner_.node().out_neighbors(), "recover", {},
                "workers.recovered");
}

void worker_group::recover(const event& replies) {
  auto& node = owner_.node();
  phase_ = phase::training;
  auto has_lost_copy
    = [](const message& reply) { return reply.values.contains("lost"); };
  if (node.step() == 0 && replies.received.size() == workers_.size()
      && std::ranges::all_of(replies.received, has_lost_copy))
    return owner_.fail(
      error_code::node_lost,
      fmt::format("server {} restarted without the model, and all its workers "
                  "have lost their copies too",
                  node.id()));
  // If all workers are cut off, ask again when the first one is back. Serving
  // it the initial parameters would discard all training so far.
  must_recover_again_ = replies.received.empty();
  for (const auto& known : replies.received) {
    if (known.version == final_version) {
      phase_ = phase::over;
    } else if (known.version > static_cast<uint64_t>(node.step())) {
      require_like(known["parameters"], owner_.weights(),
                   "the recovered slice");
      node.recover(static_cast<int64_t>(known.version), known["parameters"]);
    }
  }
  if (!must_recover_again_)
    node.note(
      fmt::format("server {} recovered version {} from its workers{}",
                  node.id(), node.step(),
                  replies.received.size() < workers_.size()
                    ? "; some did not answer, so later updates may be lost"
                    : ""));
  serve_deferred();
  finish_if_done();
  if (replaces_start() && phase_ == phase::training && !must_recover_again_)
    owner_.start();
}

/// Serves the requests that arrived during recovery. The request of a worker
/// outside the membership view waits for that worker's return.
void worker_group::serve_deferred() {
  if (must_recover_again_ && phase_ == phase::training) {
    if (std::ranges::any_of(workers_, [this](const worker& each) {
          return (options_.only_gathers || deferred_.contains(each.id))
                 && owner_.peers().is_available(each.id);
        }))
      begin_recovery();
    return;
  }
  for (const auto& each : workers_)
    if (deferred_.contains(each.id) && owner_.peers().is_reachable(each.id))
      serve(std::move(deferred_.extract(each.id).mapped()));
}

/// Waits for a worker's next message, so that `lose` is called if that worker
/// fails.
void worker_group::watch(const worker& awaited) {
  if (awaited.is_active() && !awaited.request)
    owner_.expect(awaited.id, "a gradient");
}

/// Excludes the workers that have left, and readmits those that are back. The
/// membership layer has already checked that enough workers remain.
void worker_group::enter_view(const edge_changes& changes) {
  const auto& present = owner_.node().in_neighbors();
  for (auto& each : workers_) {
    auto i = std::ranges::find(present, each.id, &neighbor::id);
    if (i == present.end()) {
      each.was_away = true;
      exclude(each, "it is not a member or is unreachable");
    } else if (!changes.in[static_cast<size_t>(i - present.begin())]) {
      // A worker that awaits a reply, or never pushes, sends no new request.
      if (each.is_lost
          && (each.request || deferred_.contains(each.id)
              || options_.only_gathers))
        regain(each.id);
      else
        watch(each);
    }
  }
}

bool worker_group::lose(node_id peer, const std::string& reason,
                        error_code code) {
  if (peer >= std::ssize(workers_))
    return false;
  const auto& node = owner_.node();
  auto left = std::ranges::count(workers_, false, &worker::is_lost) - 1;
  // Probes may find a silent worker before elastic membership does. The outcome
  // must not depend on which is first, so both apply the same minimum.
  auto needed
    = std::max(options_.min_workers, node.communication().elastic_nodes_min);
  auto key = needed > options_.min_workers ? "membership.min_nodes"
                                           : "protocol.min_workers";
  if (needed == 0)
    needed = initial_workers_;
  if (!member(peer).is_active() || phase_ > phase::training || left >= needed) {
    exclude(member(peer), reason);
    return true;
  }
  // Too few workers remain. If the worker has simply run out of steps, the
  // cause is a bug in the protocol, so report that instead.
  member(peer).is_lost = true;
  if (!options_.asynchronous && !member(peer).request
      && member(peer).steps >= node.steps_total()) {
    owner_.fail(
      code, fmt::format(
              "worker {} has taken all its {} steps, but server {} is only at "
              "version {} and waits for its next push; a synchronous server "
              "must count one step for each step of a worker, so count them "
              "with finish_update, or declare the protocol asynchronous",
              peer, node.steps_total(), node.id(), node.step()));
    return true;
  }
  owner_.fail(
    code,
    fmt::format("server {} cannot continue at version {} without worker {} "
                "({}): {} of {} workers are left, {} is {}",
                node.id(), node.step(), peer, reason, left, workers_.size(),
                key, needed));
  return true;
}

void worker_group::exclude(worker& lost, const std::string& reason) {
  if (!lost.is_active())
    return;
  lost.is_lost = true;
  auto& node = owner_.node();
  auto text = fmt::format("server {} continues without worker {}: {}",
                          node.id(), lost.id, reason);
  // If a view removed the worker, that view says whether it was a failure.
  if (has_neighbor(node.in_neighbors(), lost.id))
    node.degrade(text, lost.id);
  else
    node.note(text);
  report_change();
}

bool worker_group::regain(node_id peer) {
  if (peer >= std::ssize(workers_))
    return false;
  revive(member(peer));
  watch(member(peer));
  report_change();
  return true;
}

void worker_group::revive(worker& returned) {
  if (std::exchange(returned.is_lost, false))
    owner_.node().note(fmt::format("server {}: worker {} is responding again",
                                   owner_.node().id(), returned.id));
}

void worker_group::neighbor_finished(node_id peer) {
  if (peer < std::ssize(workers_) && !std::exchange(member(peer).is_done, true))
    report_change();
}

/// Runs the role's `on_change` handler in a later event. The handler may update
/// the parameters, which must not happen while the node enters a view.
void worker_group::report_change() {
  owner_.after({}, "workers.changed");
}

// -- metrics and state --------------------------------------------------------

void worker_group::add_metrics(std::vector<metric_value>& metrics) {
  auto steps = static_cast<double>(owner_.step());
  metrics.push_back({"server_version", "", 0, steps});
  if (auto time = to_seconds(owner_.node().now()); time > 0)
    metrics.push_back({"server_steps_per_second", "", 0, steps / time});
  if (last_gradient_.defined()) {
    flat_view gradient{last_gradient_};
    metrics.push_back(
      {"gradient_norm", "", 0, caps::norm(gradient, {0, gradient.numel()})});
  }
  for (const auto& each : workers_) {
    auto id = std::to_string(each.id);
    if (each.is_lost)
      metrics.push_back({"lost", id, 0, 1});
    if (each.skipped > 0)
      metrics.push_back(
        {"skipped_steps", id, 0, static_cast<double>(each.skipped)});
  }
}

void worker_group::visit_state(state_visitor& visitor) {
  for (auto& each : workers_) {
    visitor.enter(std::to_string(each.id));
    visit_value(visitor, "is_lost", each.is_lost);
    visit_value(visitor, "is_done", each.is_done);
    visit_value(visitor, "steps", each.steps);
    visit_value(visitor, "skip_to", each.skip_to);
    visit_value(visitor, "skipped", each.skipped);
    visit_nested(visitor, "request", each.request);
    visit_value(visitor, "replies_owed", each.replies_owed);
    visit_value(visitor, "replied_at", each.replied_at);
    visit_value(visitor, "parameters", each.parameters);
    visit_value(visitor, "buffers", each.buffers);
    visit_value(visitor, "counters", each.counters);
    visit_value(visitor, "missing", each.missing);
    if (options_.weights_by_count())
      visit_value(visitor, "count", each.count);
    visit_value(visitor, "was_away", each.was_away);
    visit_value(visitor, "has_stream", each.has_stream);
    visitor.leave();
  }
  visit_value(visitor, "initial_workers", initial_workers_);
  visit_value(visitor, "phase", phase_);
  visit_value(visitor, "must_recover_again", must_recover_again_);
  visit_map(visitor, "deferred", deferred_, [&](event& request) {
    visit_value(visitor, "from", request.from);
    visit_value(visitor, "step", request.step);
    visit_value(visitor, "version", request.version);
    visit_nested(visitor, "values", request.values);
    visit_nested(visitor, "request", request.request);
  });
  visit_value(visitor, "last_gradient", last_gradient_);
  codecs_.visit_state(visitor);
}

} // namespace caps
