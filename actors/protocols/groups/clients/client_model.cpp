// The client's side of a federated round: loads the model from the server's
// request, and answers with an upload. To save memory, the node has a model
// only in between. A site aggregator, a node between clients and the server,
// uses it too. `privacy_` is set if clients add the noise of differential
// privacy.

#include "actors/protocols/groups/clients/client_model.hpp"

#include "actors/node/online_times.hpp"
#include "actors/protocols/core/state_table.hpp"
#include "actors/protocols/groups/clients/round_fields.hpp"
#include "models/io/state_archive.hpp"

#include <ATen/ops/zeros_like.h>

namespace caps {

namespace {

/// Returns when the receiver of a request goes offline.
node_context::duration offline_time_in(const named_values& request) {
  if (!request.contains("@offline_at"))
    return online_times::never;
  return node_context::duration{request.integer("@offline_at")};
}

} // namespace

client_model::client_model(role_base& owner, const federated_options& options)
  : owner_(owner), options_(options) {
  owner.attach(*this);
  owner.declared_state().add("model", progress_,
                             {.retained = true, .undone_with_round = false});
  if (owner.node().availability() != nullptr) {
    owner.declared_state().add("model.before", before_,
                               {.undone_with_round = false});
    owner.on("model.release", [this] { end_lost_round(); });
  }
  owner.on("model.load", [this](const event& stopped) {
    load(stopped.kept, stopped.request, stopped.kept.count("@round"));
  });
  if (auto* budget = owner.node().privacy();
      budget != nullptr && budget->config().mode == privacy_mode::clients) {
    privacy_ = std::make_unique<private_uploader>(*budget);
    owner.declared_state().add("model.privacy", *privacy_,
                               {.undone_with_round = false});
  }
  if (options.compression.none())
    return;
  codec_ = std::make_unique<update_codec>(owner.node(),
                                          options.compression.factory());
  codec_->send_to_servers(applied_by::outer);
  if (options.aggregation.is_mean())
    codec_->declare("delta", update_kind::pseudo_gradient);
  owner.declare_message(upload_kind(tier_of(owner.node())),
                        {.codec = codec_.get()});
  // Only an upload changes a residual, so a lost round needs no copy of it.
  owner.declared_state().add("upload_codec", *codec_,
                             {.retained = true, .undone_with_round = false});
}

event client_model::as_event(const message_origin& origin,
                             named_values content) {
  for (const auto& field : origin.group_fields_.fields())
    content.set(field);
  event result{{origin.from, origin.step, origin.version, origin.round,
                std::move(content)}};
  result.request = origin.request;
  return result;
}

event client_model::end_of_round(const batch_totals& batches) const {
  event done;
  done.batches = batches;
  done.request = owner_.current_request();
  return done;
}

void client_model::begin_round(const event& request, continuation then) {
  if (!request.request || !request.values.contains("@accepted"))
    throw error("begin_round needs the event of a request from the server");
  // On the real clock, the server may be the first to see that the client has
  // been offline since its last request.
  if (before_ && before_->offline_at < offline_time_in(request.values))
    go_offline();
  // A new request means that the server has stopped waiting for the last one.
  if (progress_.request != 0)
    owner_.abandon({request.from, progress_.request});
  progress_.then = owner_.bind(std::move(then));
  auto round = static_cast<int64_t>(request.version);
  if (!owner_.is_computing()) {
    load(request.values, request.request, round);
    return;
  }
  // A running computation still uses the model, so load after it has stopped.
  auto kept = request.values;
  kept.set({"@round", static_cast<double>(round)});
  owner_.interrupt({"model.load", std::move(kept)});
}

void client_model::load(const named_values& values, const request_id& request,
                        int64_t round) {
  auto& node = owner_.node();
  end_lost_round();
  auto offline_at = offline_time_in(values);
  if (node.now() >= offline_at) // the request has taken too long
    return;
  if (offline_at != online_times::never)
    save(request.from, offline_at);
  auto has_model = values.contains("weights");
  if (!has_model && progress_.request != 0) // an unanswered round has left one
    node.end_round();
  node.begin_round(round);
  if (has_model) {
    require_like(values["weights"], owner_.weights(),
                 "message field 'weights'");
    owner_.set_weights(values["weights"]);
  }
  // Without the model, a client takes the buffers unless it keeps its own.
  if (auto& own = node.parameters().buffers();
      (has_model || own.version() == 0) && own.read().numel() > 0) {
    require_like(values[buffers_field], own.read(), "the received buffers");
    own.adopt(values[buffers_field]);
  }
  if (codec_)
    codec_->read_rate(request.from, values);
  progress_.request = request.number;
  progress_.batches = {};
  // "@accepted" is the last request whose upload reached the server in time. If
  // that is not the last one trained, the role may have to undo that round.
  progress_.was_accepted
    = values.count("@accepted") == progress_.trained_request;
  if (privacy_)
    privacy_->begin_round(values, local_steps());
  event begun;
  begun.from = request.from;
  begun.version = static_cast<uint64_t>(round);
  begun.values = own_fields(values);
  owner_.resume(std::exchange(progress_.then, {}), std::move(begun));
}

int64_t client_model::local_steps() const {
  return options_.local_steps > 0
           ? options_.local_steps
           : options_.local_epochs * owner_.node().steps_per_pass();
}

void client_model::begin_gradient() {
  if (progress_.request == 0 || progress_.batches.steps > 0)
    return;
  const auto& weights = owner_.node().parameters().weights();
  if (weights.version() == 0 && weights.read().numel() > 0)
    throw error(
      "the request has no model, and a client keeps none between requests; "
      "send it, or set the weights from the client's state");
}

void client_model::observe(const gradient_ready& batch) {
  progress_.batches.add(batch);
  progress_.step = owner_.step() + 1;
  note_training();
  if (privacy_)
    privacy_->count_gradient();
}

void client_model::end_event() {
  if (privacy_ && !owner_.is_computing() && !owner_.is_finished())
    privacy_->check_idle();
}

void client_model::note_training() {
  progress_.trained_request = progress_.request;
  progress_.trained_round = owner_.node().round();
}

void client_model::upload(const event& done, named_values values) {
  require_own_fields(values);
  note_training();
  const auto& batches
    = owner_.node().has_data() ? progress_.batches : done.batches;
  if (privacy_)
    values = privacy_->privatize(values, done.batches.steps, owner_.weights());
  add_buffers(owner_.node(), values);
  if (const auto& own = owner_.node().parameters();
      own.layout().counter_numel() > 0)
    values.set({counters_field, own.counters()});
  values.set({"@steps", static_cast<double>(batches.steps)});
  values.set({"@loss", batches.reported_loss()});
  values.set({"@correct", static_cast<double>(batches.correct)});
  values.set({"@samples", static_cast<double>(batches.samples)});
  if (codec_) // an adaptive compressor sees the round as one batch
    codec_->observe(
      {batches.reported_loss(), batches.correct, batches.samples});
  answer(done, std::move(values), upload_kind(tier_of(owner_.node())),
         privacy_permit{});
}

/// Answers with values that the server does not aggregate as an upload: no
/// statistics, buffers or noise are added, and only a codec that the role has
/// declared for `kind` compresses them.
void client_model::reply(const event& done, named_values values,
                         std::string kind) {
  require_own_fields(values);
  answer(done, std::move(values), std::move(kind), std::nullopt);
}

void client_model::answer(const event& done, named_values values,
                          std::string kind,
                          std::optional<privacy_permit> permit) {
  if (progress_.request == 0 || owner_.has_computation())
    throw error("a client can answer only once after begin_round, and not "
                "while it computes");
  if (owner_.step() < progress_.step && !owner_.finish_step())
    return;
  before_.reset();
  auto& node = owner_.node();
  // A compressor sees the parameters, which have no noise, so erase them.
  if (privacy_ && codec_)
    owner_.set_weights(at::zeros_like(owner_.weights()));
  owner_.reply(
    done.request, std::move(values), std::move(kind),
    {.version = static_cast<uint64_t>(node.round()), .permit = permit});
  // The node reports a round once, so one without training must not count.
  if (std::exchange(progress_.request, 0) != progress_.trained_request)
    node.begin_round(progress_.trained_round);
  node.end_round();
}

// -- going offline ------------------------------------------------------------

void client_model::save(node_id server, node_context::duration offline_at) {
  auto& vectors = owner_.node().parameters();
  before_ = {.offline_at = offline_at,
             .server = server,
             .trained_request = progress_.trained_request,
             .trained_round = progress_.trained_round,
             .local = vectors.local().read(),
             .buffers = vectors.buffers().read()};
  state_writer writer;
  owner_.declared_state().visit_undone_with_round(writer);
  if (auto contents = writer.contents();
      !contents.tensors.empty() || !contents.metadata.empty())
    before_->declared = to_safetensors(contents);
}

/// The client notices only at its next event that it is offline. A timer would
/// cost an event per round, and keep a Python executor from taking the local
/// steps in one call.
void client_model::begin_event() {
  if (before_ && owner_.node().now() >= before_->offline_at)
    go_offline();
}

void client_model::go_offline() {
  if (progress_.request == 0) // the round is lost already
    return;
  owner_.abandon({before_->server, std::exchange(progress_.request, 0)});
  owner_.interrupt("model.release");
  progress_.trained_request = before_->trained_request;
  progress_.trained_round = before_->trained_round;
  if (privacy_)
    privacy_->cancel_round();
  // The node reports a round once, so the lost one must not count. The run may
  // end before the interrupted computation does.
  owner_.node().begin_round(progress_.trained_round);
  restore_vectors();
  if (!before_->declared.empty()) {
    std::string origin = "the state from before a lost round";
    state_reader reader{from_safetensors(before_->declared, origin), origin,
                        owner_.weights().device()};
    reader.accept_any_shape(); // a role's state may change its shape
    owner_.declared_state().visit_undone_with_round(reader);
    reader.finish();
  }
  owner_.lose_round();
}

void client_model::restore_vectors() {
  auto& vectors = owner_.node().parameters();
  for (auto [own, saved] : {std::pair{&vectors.local(), &before_->local},
                            std::pair{&vectors.buffers(), &before_->buffers}}) {
    require_like(*saved, own->read(), "a vector from before a lost round");
    if (!saved->is_same(own->read()))
      own->adopt(*saved);
  }
}

/// Releases the model of a lost round, if there is one.
/// @pre no computation of that round is running
void client_model::end_lost_round() {
  if (!before_ || progress_.request != 0)
    return;
  restore_vectors(); // the interrupted step may have changed them again
  before_.reset();
  owner_.node().end_round();
}

// -- snapshots ----------------------------------------------------------------

void client_model::savepoint::visit_state(state_visitor& visitor) {
  visit_value(visitor, "offline_at", offline_at);
  visit_value(visitor, "server", server);
  visit_value(visitor, "trained_request", trained_request);
  visit_value(visitor, "trained_round", trained_round);
  visit_value(visitor, "local", local);
  visit_value(visitor, "buffers", buffers);
  visitor.bytes("declared", declared);
}

void client_model::progress::visit_state(state_visitor& visitor) {
  auto was_called = request > 0 || trained_request > 0 || step > 0
                    || !was_accepted || !then.handler.empty();
  visit_value(visitor, "was_called", was_called);
  if (!was_called)
    return;
  visit_value(visitor, "request", request);
  visit_value(visitor, "trained_request", trained_request);
  visit_value(visitor, "trained_round", trained_round);
  visit_value(visitor, "step", step);
  visit_value(visitor, "was_accepted", was_accepted);
  visit_nested(visitor, "batches", batches);
  visit_nested(visitor, "then", then);
}

} // namespace caps
