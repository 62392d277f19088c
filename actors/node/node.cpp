#include "actors/node/node.hpp"

#include "actors/node/node_events.hpp"
#include "actors/node/payload_tensor.hpp"
#include "actors/observation/start_sequence.hpp"
#include "messages/error_code.hpp"
#include "models/base/errors.hpp"
#include "models/tensor/random_state.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/actor_clock.hpp>
#include <caf/actor_ostream.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// Progress messages per node and run.
constexpr int64_t progress_reports = 100;

/// Whether a paused node defers this message.
bool waits_for_resume(const caf::type_erased_tuple& content) {
  return !content.match_elements<resume_node>()
         && !content.match_elements<crash_now>()
         && !content.match_elements<part_links>()
         && !content.match_elements<join_links>()
         && !content.match_elements<stop_training>();
}

} // namespace

node::node(caf::actor_config& config,
           std::shared_ptr<const node_environment> environment, node_config own)
  : caf::event_based_actor(config), environment_(std::move(environment)),
    own_(complete(std::move(own), *environment_)), trained_(environment_, own_),
    gradients_(environment_, own_.id, own_.role, std::move(own_.shard)),
    outbox_(*this, own_.id, environment_->seed),
    events_(environment_->events, own_.id, own_.role),
    stream_(environment_->seed, own_.id, "protocol") {}

caf::behavior node::make_behavior() {
  protocol_.make(environment_->protocol, *this);
  own_messages_ = {
    [this](const peer_table& x) { introduce(x); },
    [this](const start_training& x) { start(x); },
    [this](stop_training) { stop(); },
    [this](const crash_due& x) { crash(x); },
    [this](const node_visit& x) { x.visit(*this); },
    [this](const node_finished& x) {
      if (environment_->events != nullptr)
        environment_->events->end_edge(x.stamp.source, id());
    },
    [this](const state_mark& x) { save_after_finish(x.number); },
  };
  if (environment_->has_views)
    own_messages_ = own_messages_.or_else(membership_messages());
  // Messages that the node does not handle go to the protocol.
  set_default_handler(
    [this](caf::scheduled_actor*,
           caf::message_view& x) -> caf::result<caf::message> {
      auto& content = x.content();
      if (paused_ && waits_for_resume(content)) {
        held_.push_back(x.move_content_to_message());
        return caf::message{};
      }
      if (!has_cached_protocol_type(content) && own_messages_(content))
        return caf::message{};
      // Other nodes may start earlier; leave their messages in the mailbox.
      if (phase_ == phase::idle)
        return caf::skip();
      if (phase_ != phase::finished)
        receive(x.move_content_to_message());
      return caf::message{};
    });
  return {[this](const computed&) {
    if (paused_)
      held_.push_back(computed_message());
    else
      handle_computed();
  }};
}

void node::on_exit() {
  outbox_.close();
  coordinator_ = nullptr;
  evaluator_ = nullptr;
  membership_ = nullptr;
  resolve_peer_ = nullptr;
  protocol_.close();
}

std::vector<waiting> node::waits() const {
  if (phase_ != phase::training)
    return {};
  return protocol_.waits();
}

bool node::visit_state(state_visitor& visitor) {
  gradients_.wait();
  visit_value(visitor, "phase", phase_);
  visit_value(visitor, "sequence", sequence_);
  visit_value(visitor, "started", started_);
  visit_value(visitor, "reported", reported_);
  events_.visit_state(visitor);
  trained_.visit_state(visitor);
  visit_random(visitor, "protocol stream", stream_);
  gradients_.visit_state(visitor, home_system(), parameters());
  outbox_.visit_state(visitor);
  batch_metrics_.visit_state(visitor);
  // Pending views and their deferred messages are not saved.
  return protocol_.visit_state(visitor) && !environment_->has_views;
}

bool node::is_config_current() const noexcept {
  return phase_ == phase::finished
         || (phase_ == phase::training
             && applied_config_ == environment_->changed);
}

// -- lifecycle ----------------------------------------------------------------

void node::introduce(const peer_table& x) {
  coordinator_ = x.coordinator;
  evaluator_ = x.evaluator;
  membership_ = x.membership;
  resolve_peer_ = x.way;
  outbox_.open(x.neighbors, own_.links);
}

void node::start(const start_training& x) {
  if (phase_ != phase::idle)
    return;
  phase_ = phase::training;
  event_origin order{.kind = event_kind::start};
  order.stamp.sequence = own_.absent ? offline_start_sequence : 0;
  order.stamp.step = x.step;
  handle(order, {}, [&] {
    started_ = events_.time() - duration{x.elapsed};
    if (x.step > 0) {
      trained_.set_step(x.step);
      reported_ = trained_.epoch();
    }
    if (own_.absent) {
      go_offline({});
      return;
    }
    record_weights(snapshot_reason::start);
    auto content = caf::make_message(start_training{});
    guarded([&] { protocol_.handle_local(content); });
  });
  if (own_.crash_at)
    schedule_crash();
}

void node::apply_config_change() {
  applied_config_ = environment_->changed;
  const auto& next = applied_config_->at(static_cast<size_t>(own_.id));
  own_.compute = next.compute;
  outbox_.change(next.links);
  trained_.change_optimizer();
  guarded(
    [this] { protocol_.change(environment_->protocol, *this, device()); });
  if (next.crash_at != own_.crash_at) {
    own_.crash_at = next.crash_at;
    if (own_.crash_at)
      schedule_crash();
  }
}

// -- events -------------------------------------------------------------------

bool node::has_cached_protocol_type(
  const caf::type_erased_tuple& content) const {
  return content.size() == 1 && content.type(0).second == protocol_type_
         && protocol_type_ != nullptr;
}

void node::receive(caf::message content) {
  if (has_cached_protocol_type(content)) {
    handle_protocol_message(std::move(content));
    return;
  }
  if (content.match_elements<sent_in_view>()) {
    const auto& x = content.get_as<sent_in_view>(0);
    receive_in_view({x.content, {.stamp = x.stamp}});
    return;
  }
  if (content.match_elements<observed_message>()) {
    receive(content.get_as<observed_message>(0));
    return;
  }
  if (content.size() == 1)
    protocol_type_ = content.type(0).second;
  handle_protocol_message(std::move(content));
}

void node::receive(const observed_message& x) {
  if (environment_->has_views) {
    receive_in_view(x);
    return;
  }
  handle(x);
}

void node::handle_protocol_message(caf::message msg) {
  // An offline node may still receive timers set earlier.
  if (environment_->has_views && phase_ != phase::training)
    return;
  auto handle_from = [&](const event_origin& origin) {
    handle(origin, no_message, [&] { dispatch(msg); });
  };
  if (environment_->events == nullptr)
    handle_from(unknown_origin);
  else
    handle_from({.kind = message_kind(msg)});
}

void node::dispatch(caf::message& msg) {
  guarded([&] {
    if (!protocol_.handle(msg))
      fail(error_code::fault,
           fmt::format(
             "node {} received a message that its protocol does not handle: {}",
             id(), caf::to_string(msg)));
  });
}

void node::handle_computed() {
  if (phase_ == phase::finished) {
    // The result is unused, but later snapshots need the node's state to be
    // final.
    gradients_.wait();
    return;
  }
  // The next computation may reuse the job before this event ends.
  auto origin = std::move(gradients_.in_progress()->origin);
  handle(origin, no_message, [&] {
    if (gradients_.in_progress()->abandoned) {
      gradients_.drop();
      compute_if_held();
    } else {
      guarded([&] { use_gradient(); });
    }
  });
}

void node::use_gradient() {
  auto job = gradients_.take();
  auto summary = job->summary;
  if (!std::isfinite(summary.loss)) {
    diverge(fmt::format("training loss is {} at step {}", to_text(summary.loss),
                        step() + 1));
    return;
  }
  job->commit(parameters());
  gradients_.recycle(std::move(job));
  if (events_.is_traced())
    events_.add_gradient(summary.loss, parameters().gradient().read());
  batch_metrics_.add(summary.loss, summary.correct, summary.samples);
  protocol_.handle(
    gradient_ready{summary.loss, summary.correct, summary.samples});
}

// -- training -----------------------------------------------------------------

void node::compute() {
  // A job started before the node went offline may still be pending.
  compute_held_ = views_.holds(step()) || gradients_.in_progress() != nullptr;
  if (compute_held_)
    return;
  auto& job = gradients_.start(this, parameters(), own_.compute);
  events_.begin_computation(step(), job.origin);
}

void node::recover(int64_t step, const at::Tensor& weights) {
  trained_.resume_from(step, weights, parameters().buffers().read());
}

void node::compute_if_held() {
  if (compute_held_ && phase_ == phase::training)
    compute();
}

bool node::finish_step() {
  trained_.count_step();
  if (environment_->has_views)
    stalls_.updated(now());
  report_round();
  if (step() == steps_total()) {
    end_training();
    return false;
  }
  auto measured = trained_.ends_epoch(environment_->snapshot_every);
  if (measured) {
    if (!ensure_finite(fmt::format("after step {}", step())))
      return false;
    send_snapshot(moment::end_of_epoch);
  }
  record_weights_if_due();
  if (environment_->states && trained_.ends_epoch(1))
    save_own_state();
  // A worker restarts from its last reported step and must not report an epoch
  // twice.
  if (step() % std::max<int64_t>(1, steps_total() / progress_reports) == 0
      || (measured && role() == node_role::worker))
    caf::anon_send(coordinator_, progress{next_stamp()});
  enter_views();
  return phase_ == phase::training;
}

void node::count_gradient(const gradient& x) {
  if (events_.is_traced())
    events_.add_loss(x.loss);
  batch_metrics_.add(x.loss, x.correct, x.samples);
}

} // namespace caps
