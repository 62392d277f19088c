#include "actors/protocols/federated/server_runner.hpp"

#include "actors/protocols/federated/round_messages.hpp"
#include "actors/protocols/server/parameter_server_options.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace caps {

namespace {

/// Checks `x` against the first message of its kind.
void check_schema(std::optional<message_schema>& schema,
                  const named_values& x) {
  if (!schema)
    schema.emplace(x);
  schema->check(x);
}

} // namespace

server_runner::server_runner(node_context& node,
                             const federated_algorithm& algorithm)
  : federated_server(node, algorithm.server_state()), algorithm_(algorithm),
    options_(algorithm.common_options()),
    asynchronous_(algorithm.traits().asynchronous),
    optimizer_(
      options_.outer.make(node.parameters().layout_ptr(), weights().options())),
    pool_(node), poll_timer_(node, node.communication().timeout),
    round_timer_(node, options_.deadline) {
  aggregation_ = options_.aggregation;
}

caf::behavior server_runner::behavior() {
  return {
    [this](const start_training& x) { start(x.elapsed > 0); },
    [this](const generic_message& x) { take(x); },
    [this](deadline_tick) { tick(); },
    [this](const worker_lost& x) {
      pool_.give_up(x.worker, x.text);
      proceed();
    },
  };
}

std::vector<metric_value> server_runner::metrics() {
  auto uploads = static_cast<double>(aggregated_);
  std::vector<metric_value> result{
    {"uploads", "", 0, uploads},
    {"repeated_assignments", "", 0, static_cast<double>(repeated_)}};
  if (!asynchronous_)
    result.push_back({"late_clients", "", 0, static_cast<double>(late_)});
  else if (uploads > 0)
    result.push_back(
      {"mean_staleness", "", 0, static_cast<double>(staleness_sum_) / uploads});
  return result;
}

// -- events -------------------------------------------------------------------

void server_runner::start(bool rejoins) {
  if (!std::exchange(has_started_, true) && rejoins) {
    context_.fail(
      error_code::node_lost,
      fmt::format("server {} restarted without the global model, of "
                  "which clients keep no copy; continue the run with "
                  "`caps_runtime resume`",
                  id()));
    return;
  }
  state().initialize(context_.parameters());
  if (rejoins) // clients may have restarted meanwhile
    pool_.note_membership_change();
  poll_timer_.arm();
  proceed();
}

bool server_runner::neighbors_changed(const edge_changes& x) {
  pool_.neighbors_changed(x);
  proceed();
  return true;
}

void server_runner::tick() {
  if (poll_timer_.passed()) {
    poll_timer_.arm();
    pool_.poll();
  }
  if (round_timer_.passed()) {
    round_timer_.disarm();
    overdue_ = true;
  }
  proceed();
}

void server_runner::take(const generic_message& x) {
  auto client = x.stamp.source;
  pool_.heard_from(client);
  // Other messages are duplicates, late, or answers of a lost client.
  if (pool_.is_open(client, integer_header(x, "assignment"))) {
    if (x.kind == round_message::upload) {
      take_upload(x);
    } else if (x.kind == round_message::idle) {
      ++repeated_;
      send_broadcast({client});
    }
  }
  proceed();
}

void server_runner::take_upload(const generic_message& x) {
  client_upload upload{.id = x.stamp.source,
                       .steps = integer_header(x, "steps"),
                       .staleness = round() - pool_.accept(x.stamp.source)};
  attributed(algorithm_.name(), "upload", [&] {
    upload.message = algorithm_values(x, context_);
    check_schema(upload_schema_, upload.message);
  });
  // A fast attacker could otherwise hold the majority of a buffer.
  if (!aggregation_.is_mean())
    std::erase_if(buffered_,
                  [&](const auto& y) { return y.upload.id == upload.id; });
  buffered_.push_back({std::move(upload), sender_buffers(x, context_)});
  context_.count_gradient({x.stamp,
                           real_header(x, "loss"),
                           integer_header(x, "correct"),
                           integer_header(x, "samples"),
                           {},
                           {}});
}

// -- rounds -------------------------------------------------------------------

bool server_runner::is_round_complete() const {
  auto count = std::ssize(buffered_);
  if (count == 0)
    return false;
  if (!asynchronous_)
    return pool_.pending() == 0
           || (overdue_ && count >= aggregation_.min_inputs());
  return count >= options_.buffer_size
         || (!aggregation_.is_mean() && count >= pool_.live());
}

void server_runner::proceed() {
  if (is_round_complete()) {
    aggregate();
    if (!context_.finish_step())
      return;
  }
  if (!asynchronous_ && pool_.pending() > 0)
    return;
  auto wanted = options_.concurrency > 0 ? options_.concurrency : clients();
  auto sampled = pool_.sample(wanted - pool_.pending());
  if (sampled.empty())
    return;
  overdue_ = false;
  if (options_.deadline.count() > 0)
    round_timer_.arm(options_.deadline);
  send_broadcast(sampled);
}

void server_runner::send_broadcast(const std::vector<node_id>& sampled) {
  generic_message common;
  call(algorithm_.name(), "broadcast", [&] {
    auto values = algorithm_.broadcast(*this);
    require_like(values["weights"], weights(), "message field 'weights'");
    check_schema(broadcast_schema_, values);
    common = model_message(round_message::broadcast, values, context_);
  });
  add_header(common, "round", round());
  add_header(common, "generation", generation_);
  for (auto client : sampled) {
    auto own = common;
    add_header(own, "assignment", pool_.assign(client));
    add_header(own, "accepted", pool_.last_accepted(client));
    context_.send(client, std::move(own), static_cast<uint64_t>(round()));
  }
}

std::vector<at::Tensor> server_runner::take_buffered() {
  // The order of arrival must not affect the rounding.
  std::ranges::stable_sort(buffered_, {},
                           [](const auto& x) { return x.upload.id; });
  auto sizes = aggregation_weights(context_, options_.weighting);
  auto total = std::accumulate(sizes.begin(), sizes.end(), 0.0);
  std::vector<at::Tensor> result;
  for (auto& [upload, buffers] : std::exchange(buffered_, {})) {
    upload.weight
      = static_cast<double>(sizes.at(static_cast<size_t>(upload.id))) / total;
    ++aggregated_;
    staleness_sum_ += upload.staleness;
    guard_.watch(upload.message);
    uploads_.push_back(std::move(upload));
    result.push_back(std::move(buffers));
  }
  return result;
}

void server_runner::aggregate() {
  if (!asynchronous_) {
    late_ += pool_.pending();
    pool_.cancel_all();
    round_timer_.disarm();
  }
  auto buffers = take_buffered();
  call(algorithm_.name(), "aggregate", [&] { algorithm_.aggregate(*this); });
  if (round() == 0)
    require_optimizer_use();
  if (std::exchange(means_, 0) == 0 && !aggregation_.is_mean())
    throw error(fmt::format("protocol '{}' did not call mean in aggregate, so "
                            "it would ignore protocol.aggregation",
                            algorithm_.name()));
  if (buffers.front().defined())
    context_.parameters().buffers().adopt(
      combine(aggregation_.for_buffers(), buffers,
              context_.parameters().buffers().read()));
  uploads_.clear();
  if (pool_.take_membership_change()) {
    ++generation_;
    state().enter_view(context_.parameters());
  }
}

void server_runner::require_optimizer_use() const {
  if (!used_optimizer_ && !(optimizer_->is_plain() && learning_rate() == 1))
    throw error(fmt::format(
      "protocol '{}' did not call optimizer_step in aggregate, so it would "
      "ignore protocol.outer and its options; call it, or remove these keys",
      algorithm_.name()));
}

// -- snapshots ----------------------------------------------------------------

void server_runner::visit_training_state(state_visitor& visitor) {
  visit_value(visitor, "has_started", has_started_);
  visit_nested(visitor, "state", state());
  visitor.enter("outer");
  visit_state_except_lr(visitor, *optimizer_);
  visitor.leave();
  pool_.visit_retained_state(visitor);
  visit_value(visitor, "centers", centers_);
  visit_value(visitor, "generation", generation_);
  visit_value(visitor, "aggregated", aggregated_);
  visit_value(visitor, "staleness_sum", staleness_sum_);
  visit_value(visitor, "late", late_);
  visit_value(visitor, "repeated", repeated_);
  visit_list(visitor, "buffered", buffered_, {},
             [&](const std::string& index, buffered_upload& x) {
               visitor.enter(index);
               visit_value(visitor, "id", x.upload.id);
               visit_value(visitor, "steps", x.upload.steps);
               visit_value(visitor, "staleness", x.upload.staleness);
               visit_nested(visitor, "message", x.upload.message);
               visit_value(visitor, "buffers", x.buffers);
               visitor.leave();
             });
}

/// Includes the model, because a server in a restarted process is a new node.
void server_runner::visit_retained_state(state_visitor& visitor) {
  visit_training_state(visitor);
  visit_value(visitor, "weights", context_.parameters().weights());
  visit_value(visitor, "buffers", context_.parameters().buffers());
  auto completed = round();
  visit_value(visitor, "round", completed);
  if (completed != round())
    context_.skip_to(completed);
}

bool server_runner::visit_state(state_visitor& visitor) {
  visit_training_state(visitor);
  pool_.visit_state(visitor);
  visit_nested(visitor, "poll_timer", poll_timer_);
  visit_nested(visitor, "round_timer", round_timer_);
  visit_value(visitor, "overdue", overdue_);
  return true;
}

} // namespace caps
