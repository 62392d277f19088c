// Trains one model with a run's initial weights, optimizer and batches, but
// without nodes or a protocol. The diagnosis uses it as a control: if this
// model fails too, the protocol is not the cause.

#include "runtime/recording/replay/interventions/single_model.hpp"

#include "actors/node/gradient_runner.hpp"
#include "actors/node/initial_weights.hpp"
#include "models/optim/update.hpp"

#include <ATen/ops/empty_like.h>

#include <algorithm>
#include <cmath>
#include <deque>

namespace caps {

namespace {

double nan_to_infinity(double value) {
  return std::isfinite(value) ? value : HUGE_VAL;
}

batch_result result_of(const gradient_job& job) {
  return {nan_to_infinity(job.summary.loss),
          nan_to_infinity(
            job.tensors.gradient.to(at::kDouble).norm().item<double>())};
}

std::shared_ptr<node_environment> lone_environment(const run_plan& plan) {
  auto result = std::make_shared<node_environment>();
  static_cast<training_config&>(*result) = plan.training;
  result->first = std::make_shared<initial_weights>();
  return result;
}

node_config lone_peer(const node_environment& environment) {
  node_config result;
  result.id = 0;
  return complete(std::move(result), environment);
}

} // namespace

double largest_magnitude(const at::Tensor& values) {
  return values.numel() > 0 ? nan_to_infinity(values.abs().max().item<double>())
                            : 0;
}

single_model::single_model(const run_plan& plan, const read_guard& guard)
  : plan_(plan), guard_(guard), environment_(lone_environment(plan)),
    state_(environment_, lone_peer(*environment_)) {}

std::vector<single_model::step_batches>
single_model::first_batches(size_t count) const {
  auto nodes = static_cast<size_t>(plan_.facts.outline.roles.training_nodes);
  std::vector<step_batches> result(count);
  for (size_t id = 0; id < std::min(nodes, count); ++id) {
    const auto& node = plan_.nodes[id];
    // Use the node's own batch source, so that the batches are those of the
    // run. Node `id` fills every `nodes`-th entry.
    gradient_runner source{environment_, node.id, /*has_data=*/true, node.shard,
                           /*privacy=*/nullptr};
    auto steps = static_cast<int64_t>((count - id + nodes - 1) / nodes);
    for (size_t step = 0; auto& batches : source.peek(steps))
      result[id + nodes * step++] = std::move(batches);
  }
  std::erase(result, step_batches{});
  return result;
}

batch_result single_model::evaluate(const at::Tensor& weights,
                                    const mini_batch& batch) {
  guard_.check();
  // Clipping would hide an extreme gradient.
  environment_->max_grad_norm = 0;
  auto buffers = vectors().all_buffers();
  gradient_job job;
  job.environment = environment_;
  job.tensors = {weights, at::empty_like(weights), buffers.clone()};
  job.batches = {batch};
  job.run();
  auto result = result_of(job);
  // Some buffers, such as a running minimum, start at infinity.
  result.buffers
    = largest_magnitude(job.tensors.buffers.masked_select(buffers.isfinite()));
  return result;
}

fork_result single_model::train(const single_training& how, size_t gradients,
                                size_t per_step) {
  environment_->max_grad_norm = plan_.training.max_grad_norm;
  fork_result result;
  at::Tensor sum;
  size_t summed = 0;
  std::deque<at::Tensor> pending;
  int64_t last_update = 0;
  for (auto& batches : first_batches(gradients)) {
    guard_.check();
    gradient_job job;
    job.environment = environment_;
    job.step = static_cast<int64_t>(result.gradients.size() / per_step);
    job.batches = std::move(batches);
    state_.set_step(job.step);
    job.bind(state_);
    job.run();
    const auto& record = result.gradients.emplace_back(
      gradient_record{result_of(job), std::ssize(result.gradients) + 1,
                      last_update, job.batches.front().node, job.step + 1});
    if (std::isinf(record.loss + record.norm))
      break;
    // Average a group of gradients per update, as synchronous nodes would.
    const auto& gradient = job.tensors.gradient;
    sum = sum.defined() ? sum.add(gradient) : gradient.clone();
    job.commit(state_.vectors(), /*updates_buffers=*/true);
    auto is_first = last_update == 0;
    if (++summed < (is_first ? how.first_group : how.group))
      continue;
    pending.push_back(std::exchange(sum, {}).div_(
      static_cast<double>(std::exchange(summed, 0))));
    // Hold back `how.delay` updates, to imitate stale gradients at a server.
    if (!is_first && pending.size() <= how.delay)
      continue;
    update(state_.optimizer(), state_.vectors().weights(), pending.front());
    pending.pop_front();
    last_update = record.event;
  }
  result.buffers = largest_magnitude(vectors().buffers().read());
  return result;
}

} // namespace caps
