#include "runtime/bridge/python_training.hpp"

#include "models/optim/update.hpp"
#include "models/tensor/memory_traffic.hpp"
#include "models/training/accumulation.hpp"
#include "runtime/bridge/python_optimizer.hpp"
#include "runtime/bridge/remote_dataset.hpp"

#include <chrono>
#include <cmath>
#include <utility>

namespace caps {

namespace {

/// Where a node's batches come from. Finding out may need a worker, so
/// construct it before taking one.
struct batch_origin {
  batch_origin(const dataset* data, int64_t node) {
    if (data == nullptr)
      return;
    fields["split"] = dynamic_cast<const remote_dataset&>(*data).split();
    if (node < 0)
      return;
    fields["node"] = node;
    // Each worker builds a private dataset itself, and must get the same one.
    if (data->is_private())
      fields["data_digest"] = data->load_node(node).digest;
    if (data->loading().lookahead > 0 || data->is_stream(node))
      affinity = node;
  }

  /// Also keeps the node on one device, if that saves transfers.
  void prefer_device(python_worker_pool& pool, int64_t node,
                     const gradient_tensors& tensors) {
    if (pool.device_affinity(node, {tensors.weights, tensors.gradient}))
      affinity = node;
  }

  nlohmann::json fields = nlohmann::json::object();
  /// The node, if one worker should serve all its batches, because it holds an
  /// open stream or prefetched batches.
  std::optional<int64_t> affinity;
};

/// Returns the worker's `Step`, which refers to samples by index.
nlohmann::json describe_step(const step_request& request,
                             const batch_origin& origin,
                             const unshared_parameters& unshared) {
  auto batches = nlohmann::json::array();
  for (const auto& batch : request.batches) {
    auto& fields = batches.emplace_back(origin.fields);
    fields["seed"] = batch.dropout_seed;
    fields["samples"] = batch.samples;
    for (const auto& later : batch.upcoming)
      fields["upcoming"].push_back({later.samples, later.dropout_seed});
  }
  return {{"batches", std::move(batches)},
          {"number", request.step},
          {"max_grad_norm", request.max_grad_norm},
          {"measures_norm", request.measures_norm},
          {"personal", parameter_names(unshared.personal)},
          {"frozen", parameter_names(unshared.frozen)}};
}

/// Reads the worker's `StepResult`. Its `missing` is for the whole model.
step_record read_step(const worker_message& reply) {
  const auto* values = reply.tensor("values").data_ptr<double>();
  step_record result{.norm = *values++};
  for (auto is_first = true; const auto& fields : reply.fields.at("batches")) {
    auto batch = read_scores<gradient_summary>(fields, values);
    auto count = fields.at("count").get<double>();
    batch.samples = static_cast<int64_t>(std::ceil(count));
    if (count != batch.weight())
      batch.fractional_count = count;
    if (std::exchange(is_first, false))
      result.summary = std::move(batch);
    else
      add_batch_summary(result.summary, batch);
  }
  reply.fields.at("missing").get_to(result.missing);
  return result;
}

/// Copies the buffers from shared memory, and the weights if they have changed.
void take_model(const python_worker& worker, gradient_tensors& tensors) {
  if (worker.buffers().numel() > 0)
    tensors.buffers.copy_(worker.buffers());
  if (!have_same_bits(worker.weights(), tensors.weights))
    tensors.weights = worker.weights().clone().to(tensors.weights.options());
}

class python_session final : public training_session {
public:
  python_session(python_worker& worker, const task_description& model,
                 gradient_tensors& tensors, const training_request& request,
                 const batch_origin& origin)
    : worker_(worker), model_(model), tensors_(tensors), request_(request),
      origin_(origin), transfer_(worker), parts_(request.optimizers()) {
    for (const auto& part : parts_)
      if (auto* own = dynamic_cast<python_optimizer*>(part.rule))
        lent_.push_back(own);
    worker.assign(tensors.weights, tensors.buffers);
    worker_message message;
    auto& fields = message.fields;
    const auto& [center, mu, drift] = request.correction;
    if (center.defined() && !lent_.empty())
      fields = {{"center", transfer_.put(center)}, {"mu", mu}};
    if (drift.defined() && !lent_.empty())
      fields["drift"] = transfer_.put(drift);
    for (const auto* own : lent_)
      fields["loans"].push_back(own->lend(transfer_));
    worker.call("begin_training", std::move(message));
  }

  step_record step(const step_request& request, bool is_last) override {
    auto start = std::chrono::steady_clock::now();
    auto message = message_for(request);
    message.fields["is_last"] = is_last;
    auto result = read_step(worker_.call("train_step", std::move(message),
                                         std::ssize(request.batches) + 1));
    {
      memory_traffic_scope counted{&result.memory_traffic};
      if (lent_.empty())
        update_in_shared_memory(result.missing);
      else
        count_update_in_worker();
    }
    result.missing = mask_of(*parts_.front().layout, result.missing);
    result.time = std::chrono::steady_clock::now() - start;
    return result;
  }

  std::pair<function_result, gradient_summary>
  call(const model_function& function, const step_request& request,
       uint64_t seed) override {
    auto message = message_for(request);
    message.fields.update(
      {{"locator", function.locator},
       {"node", request_.node},
       {"seed", seed},
       {"learning_rate", parts_.front().rule->learning_rate()}});
    for (const auto& [name, value] : function.arguments) {
      message.fields["names"].push_back(name);
      message.tensors.push_back(
        {std::to_string(message.tensors.size()), value});
    }
    auto batches = std::ssize(request.batches) + 1;
    auto reply = worker_.call("compute", std::move(message), batches);
    while (reply.fields.contains("update")) {
      update_in_shared_memory(reply.fields.at("update").get<tensor_mask>());
      reply = worker_.call("updated", {}, batches);
    }
    function_result result{.has_stepped = reply.fields.at("has_stepped")};
    for (const auto& name : reply.fields.at("names"))
      result.values.push_back(
        {name, reply.tensor(std::to_string(result.values.size()))});
    auto record = read_step(reply);
    tensors_.norm = record.norm;
    return {std::move(result), std::move(record.summary)};
  }

  /// Takes the model and the optimizers' state back.
  void finish() {
    auto reply = worker_.call("end_training", {});
    for (size_t i = 0; i < lent_.size(); ++i)
      lent_[i]->take_back(reply.fields.at("states").at(i), transfer_);
    if (tensors_.gradient.defined())
      tensors_.gradient.copy_(worker_.gradient());
    take_model(worker_, tensors_);
  }

private:
  worker_message message_for(const step_request& request) const {
    worker_message result;
    result.fields["step"] = describe_step(request, origin_, request_.unshared);
    result.fields["rates"]
      = lent_.empty() ? nlohmann::json{} : lent_.front()->rates();
    return result;
  }

  /// Selects the flags of `part`, whose tensors are in the model's order.
  tensor_mask mask_of(const parameter_layout& part,
                      const tensor_mask& whole) const {
    tensor_mask result;
    for (size_t i = 0;
         i < whole.size() && result.size() < part.entries().size(); ++i)
      if (model_.layout->entries()[i].name
          == part.entries()[result.size()].name)
        result.push_back(whole[i]);
    return result;
  }

  void update_in_shared_memory(const tensor_mask& missing) {
    auto terms = request_.correction;
    auto like = tensors_.weights.options();
    for (const auto& [rule, layout] : parts_) {
      auto weights = worker_.read(worker_.weights(), *layout).to(like);
      auto gradient = worker_.read(worker_.gradient(), *layout).to(like);
      rule->missing_gradients(mask_of(*layout, missing));
      counted_step(*rule, weights, terms.direction(weights, gradient), weights);
      if (terms.drift.defined())
        weights.sub_(terms.drift.mul(rule->learning_rate()));
      worker_.write(worker_.weights(), *layout, weights);
      terms = {}; // they are only for the shared parameters
    }
  }

  void count_update_in_worker() const {
    auto size = tensors_.weights.element_size();
    if (model_.has_custom_step) // as `counted_step` does
      count_memory_traffic(
        static_cast<double>(3 * size * parts_.front().layout->numel()));
    else
      for (const auto* own : lent_)
        own->count_step(size);
  }

  python_worker& worker_;
  const task_description& model_;
  gradient_tensors& tensors_;
  const training_request& request_;
  const batch_origin& origin_;
  vector_transfer transfer_;
  std::vector<optimizer_part> parts_;
  /// The same optimizers if they are the task's own; otherwise empty.
  std::vector<python_optimizer*> lent_;
};

} // namespace

gradient_summary compute_in_worker(python_worker_pool& pool,
                                   gradient_tensors& tensors,
                                   const step_request& request) {
  const auto& first = request.batches.front();
  batch_origin origin{&first.data, first.node};
  origin.prefer_device(pool, first.node, tensors);
  auto* custom = dynamic_cast<python_optimizer*>(request.optimizer);
  step_record record;
  pool.run("gradient", origin.affinity, [&](python_worker& worker) {
    worker.assign(tensors.weights, tensors.buffers);
    vector_transfer transfer{worker};
    worker_message message;
    message.fields["step"] = describe_step(request, origin, request.unshared);
    if (request.only_evaluates) {
      record = read_step(worker.call("evaluate_step", std::move(message),
                                     std::ssize(request.batches)));
      return;
    }
    if (first.clip_norm > 0)
      message.fields["clip_norm"] = first.clip_norm;
    if (custom != nullptr)
      message.fields.update(
        {{"loan", custom->lend(transfer)}, {"rates", custom->rates()}});
    auto reply = worker.call("gradient", std::move(message),
                             std::ssize(request.batches));
    if (custom != nullptr)
      custom->take_back(reply.fields.at("state"), transfer);
    record = read_step(reply);
    auto sum = reply.tensor("clipped_sum");
    tensors.gradient.copy_(sum.defined() ? sum : worker.gradient());
    take_model(worker, tensors);
  });
  tensors.missing = std::move(record.missing);
  tensors.norm = record.norm;
  return std::move(record.summary);
}

void train_in_worker(python_worker_pool& pool, const task_description& model,
                     gradient_tensors& tensors,
                     const training_request& request) {
  batch_origin origin{request.data, request.node};
  origin.prefer_device(pool, request.node, tensors);
  pool.run(request.is_speculative ? "train ahead" : "train", origin.affinity,
           [&](python_worker& worker) {
             python_session session{worker, model, tensors, request, origin};
             request.work(session);
             session.finish();
           });
}

} // namespace caps
