// Selects the model that `node_reporter` sends for evaluation and saving: the
// current one, or that of the last complete round (`kept_`).
//
// A node that `idles` is a client or a site aggregator of a federated run, and
// holds no model between its rounds. `reset` only treats the current model as
// complete, and changes no weights.

#include "actors/node/model/model_selector.hpp"

#include "messages/base/errors.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace caps {

namespace {

bool are_equal_vectors(const at::Tensor& a, const at::Tensor& b) {
  return a.is_same(b) || (a.defined() && b.defined() && a.equal(b));
}

bool are_equal_models(const reported_model& a, const reported_model& b) {
  return a.step == b.step && are_equal_vectors(a.weights, b.weights)
         && are_equal_vectors(a.buffers, b.buffers)
         && are_equal_vectors(a.local, b.local);
}

/// Copies a protocol's tensor, which the protocol may later modify in place.
at::Tensor copy_of_reported(std::string_view name, const at::Tensor& reported,
                            const at::Tensor& own) {
  if (reported.sizes() != own.sizes() || reported.dtype() != own.dtype())
    throw error(fmt::format("{}: expected {} elements of the model's dtype in "
                            "one dimension",
                            name, own.numel()));
  return reported.clone(at::MemoryFormat::Contiguous);
}

/// Returns the steps between two rounds' ends, or 1 if their number varies.
int64_t declared_round_length(const protocol_factory& declared) {
  auto timing = declared.timing();
  return timing.fragments > 1 || timing.overlaps_steps ? 1
                                                       : declared.local_steps();
}

} // namespace

model_selector::model_selector(const node_environment& environment,
                               const node_config& config,
                               const training_state& training,
                               running_protocol& running)
  : environment_(environment), config_(config), training_(training),
    protocol_(running), is_server_(config.role == node_role::parameter_server),
    has_outer_model_(config.role == node_role::peer
                     && environment.protocol->has_outer_model()),
    is_synchronous_(environment.is_synchronous()) {}

bool model_selector::keeps_model() const {
  const auto& duties = config_.duties;
  if (environment_.model == nullptr || !protocol_
      || !(duties.reports_model || duties.reports_own_model))
    return false;
  if (has_outer_model_ || (is_server_ && !environment_.has_idle_nodes))
    return true;
  return environment_.times.is_enabled()
         && (is_synchronous_ || environment_.has_idle_nodes);
}

reported_model model_selector::current_model() const {
  const auto& vectors = training_.vectors();
  return {config_.duties.reports_model ? vectors.weights().handle()
                                       : at::Tensor{},
          vectors.buffers().read(), vectors.local().read(), training_.step()};
}

reported_model model_selector::own_model() const {
  auto result = current_model();
  training_.fetch(result.weights);
  return result;
}

reported_model model_selector::with_reported_tensors(reported_model model) {
  if (!protocol_
      || !(config_.duties.reports_model || config_.duties.has_personal_model))
    return model;
  auto weights = protocol_->reported_weights();
  if (weights.defined())
    model.weights = copy_of_reported("reported_weights", weights,
                                     training_.stored_weights().handle());
  if (auto buffers = protocol_->reported_buffers(); buffers.defined())
    model.buffers
      = copy_of_reported("reported_buffers", buffers, model.buffers);
  else if (weights.defined() && !has_outer_model_
           && environment_.layout().averaged_numel() > 0)
    throw error("the model of reported_weights needs buffers of its own, such "
                "as BatchNorm statistics; name them in reported_buffers, as "
                "the example ditto.py does");
  return model;
}

reported_model model_selector::model_to_keep() {
  if (!has_outer_model_)
    return with_reported_tensors(current_model());
  auto model = current_model();
  if (protocol_->reported_weights().defined()) // the protocol keeps them
    model.weights = at::Tensor{};
  return model;
}

void model_selector::reset() {
  kept_.reset();
  earlier_.reset();
  if (!training_.idles() && keeps_model())
    kept_ = model_to_keep();
}

void model_selector::begin_client_round() {
  if (kept_ || !keeps_model())
    return;
  kept_ = model_to_keep();
  // The node's own count of steps includes those of lost rounds.
  if (training_.idles() && training_.units_begun() == 0
      && !config_.is_restarted)
    kept_->step = -1;
}

void model_selector::count_step() {
  if (training_.idles() || !keeps_model())
    return;
  auto step = training_.step() - training_.steps_to_repeat();
  // Replace the kept model only at the end of a round, or of the run.
  if (step < training_.steps_total()) {
    if (protocol_->is_within_round())
      return;
    int64_t length
      = is_server_ ? 1 : declared_round_length(*environment_.protocol);
    if (kept_ && length > 1 && step / length == kept_->step / length)
      return;
  }
  if (environment_.keeps_earlier_models() && kept_ && kept_->step < step)
    earlier_ = std::move(kept_);
  kept_ = model_to_keep();
  kept_->step = step;
}

std::optional<reported_model> model_selector::earlier_model() const {
  if (!earlier_ || !earlier_->weights.defined())
    return std::nullopt;
  training_.fetch(earlier_->weights);
  return earlier_;
}

reported_model model_selector::select(bool is_by_time) {
  auto result = choose(is_by_time);
  training_.fetch(result.weights);
  return result;
}

reported_model model_selector::choose(bool is_by_time) {
  // A protocol that has finished has no round in progress.
  auto uses_kept = kept_ && keeps_model() && !protocol_->is_finished()
                   && (is_by_time || has_outer_model_
                       || (is_server_ && protocol_->is_within_round()));
  if (!uses_kept)
    return with_reported_tensors(current_model());
  if (!has_outer_model_)
    return *kept_;
  auto model = with_reported_tensors(*kept_);
  return model.weights.defined() ? model : current_model();
}

bool model_selector::omits_undeclared_round(const reported_model& model) const {
  return config_.role == node_role::peer
         && training_.step() - model.step
              > std::max(model.step, environment_.protocol->local_steps());
}

void model_selector::visit_state(state_visitor& visitor) {
  // To save space, a snapshot omits the kept model if it equals the current
  // model. `reset` then recreates it.
  auto is_restoring = is_state_reader(visitor);
  training_.fetch(training_.stored_weights().handle());
  for (const auto& model : {kept_, earlier_})
    if (model)
      training_.fetch(model->weights);
  if (is_restoring)
    reset();
  if (is_restoring
      || (kept_ && keeps_model()
          && (training_.idles() || !are_equal_models(*kept_, model_to_keep()))))
    visit_model(visitor, "last_round", kept_);
  if (is_restoring || earlier_)
    visit_model(visitor, "earlier_round", earlier_);
}

void model_selector::visit_model(state_visitor& visitor, std::string_view name,
                                 std::optional<reported_model>& model) {
  visit_added(visitor, name, [&] {
    if (is_state_reader(visitor)) { // it compares the shapes with these
      model = current_model();
      model->weights = training_.stored_weights().handle();
    }
    visit_value(visitor, "weights", model->weights);
    visit_value(visitor, "buffers", model->buffers);
    visit_value(visitor, "local", model->local);
    visit_value(visitor, "step", model->step);
    if (!model->buffers.defined() || !model->local.defined())
      throw input_error("invalid snapshot: a round's model has no buffers");
  });
}

} // namespace caps
