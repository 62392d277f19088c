#include "runtime/bridge/python_optimizer.hpp"

#include "models/io/safetensors_header.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"
#include "runtime/bridge/method_call.hpp"

#include <ATen/ops/from_blob.h>

#include "models/tensor/memory_traffic.hpp"
#include <algorithm>
#include <cmath>
#include <map>
#include <sstream>
#include <utility>

namespace caps {

nlohmann::json parameter_names(const parameter_layout* layout) {
  auto result = nlohmann::json::array();
  if (layout != nullptr)
    for (const auto& entry : layout->entries())
      result.push_back(entry.name);
  return result;
}

nlohmann::json vector_transfer::put(const at::Tensor& vector) {
  constexpr size_t alignment = 64;
  auto offset = (end_ + alignment - 1) / alignment * alignment;
  end_ = offset + vector.nbytes();
  nlohmann::json result{dtype_name(vector.scalar_type()), vector.numel(),
                        offset};
  is_unchanged_ &= !copy_if_different(view(result), vector);
  return result;
}

at::Tensor vector_transfer::view(const nlohmann::json& place) {
  auto dtype = parse_dtype(place.at(0)).value();
  auto numel = place.at(1).get<int64_t>();
  auto bytes = static_cast<size_t>(numel) * c10::elementSize(dtype);
  return at::from_blob(arena_.at(place.at(2), bytes), {numel}, dtype);
}

/// What all instances of an optimizer share.
struct optimizer_recipe {
  worker_runner run;
  /// The field of `Task`: "optimizer" or "outer_optimizer".
  std::string field;
  double base_rate = 1;
  bool is_plain = false;
  /// See `task_optimizer::state_vectors` and `optimizer::state_names`.
  double state_vectors = 0;
  std::set<std::string> state_names{};
  /// By schedule position: the factor on `base_rate`, and the hyperparameters
  /// that the scheduler has set, which only workers interpret.
  std::vector<double> factors{1};
  std::vector<std::string> hyperparameters{"[]"};

  /// The schedule stays at its last position.
  size_t index(int64_t position) const noexcept {
    return std::min(static_cast<size_t>(position), factors.size() - 1);
  }
};

python_optimizer::python_optimizer(
  std::shared_ptr<const optimizer_recipe> recipe,
  std::shared_ptr<const parameter_layout> layout)
  : optimizer(recipe->base_rate), recipe_(std::move(recipe)),
    layout_(std::move(layout)) {}

nlohmann::json python_optimizer::lend(vector_transfer& transfer) const {
  auto offset = transfer.end();
  auto vectors = nlohmann::json::object();
  for (const auto& [name, vector] : vectors_)
    vectors[name] = transfer.put(vector);
  return {
    {"field", recipe_->field}, {"parameters", parameter_names(layout_.get())},
    {"structure", structure_}, {"vectors", std::move(vectors)},
    {"offset", offset},        {"is_unchanged", transfer.is_unchanged()}};
}

nlohmann::json python_optimizer::rates() const {
  auto index = recipe_->index(schedule_position());
  auto scheduled = recipe_->base_rate * recipe_->factors[index];
  return {{"position", schedule_position()},
          {"hyperparameters", recipe_->hyperparameters[index]},
          {"factor", scheduled != 0 ? learning_rate() / scheduled : 1.0},
          {"learning_rate", learning_rate()}};
}

void python_optimizer::call(python_worker& worker, const std::string& method,
                            nlohmann::json fields) {
  vector_transfer transfer{worker};
  worker_message request;
  request.fields = std::move(fields);
  request.fields["loan"] = lend(transfer);
  auto reply = worker.call(method, std::move(request));
  if (reply.fields.contains("state"))
    take_back(reply.fields.at("state"), transfer);
}

void python_optimizer::step(const at::Tensor& weights,
                            const at::Tensor& gradient,
                            const at::Tensor& next) {
  auto skipped = skipped_tensors(*layout_, gradient);
  recipe_->run({gradient, weights}, [&](python_worker& worker) {
    worker.write(worker.weights(), *layout_, weights);
    worker.write(worker.gradient(), *layout_, gradient);
    call(worker, "optimizer_step", {{"rates", rates()}, {"skipped", skipped}});
    next.copy_(worker.read(worker.weights(), *layout_));
  });
  count_step(weights.element_size());
}

void python_optimizer::count_step(int64_t element_size) const {
  auto bytes = static_cast<double>(layout_->numel() * element_size);
  count_memory_traffic(std::round((3 + 2 * recipe_->state_vectors) * bytes));
}

bool python_optimizer::is_plain() const noexcept {
  return recipe_->is_plain;
}

std::set<std::string> python_optimizer::state_names() {
  return recipe_->state_names;
}

void python_optimizer::read_state(const std::string& name,
                                  const at::Tensor& result) {
  recipe_->run({}, [&](python_worker& worker) {
    call(worker, "read_optimizer_state", {{"name", name}});
    result.copy_(worker.read(worker.gradient(), *layout_));
  });
}

void python_optimizer::write_state(const std::string& name,
                                   const at::Tensor& value) {
  recipe_->run({}, [&](python_worker& worker) {
    worker.write(worker.gradient(), *layout_, value);
    call(worker, "write_optimizer_state", {{"name", name}});
  });
}

void python_optimizer::visit_state(state_visitor& visitor) {
  optimizer::visit_state(visitor);
  visit_value(visitor, "applied_rate", applied_rate_);
  std::string names;
  for (const auto& [name, vector] : vectors_)
    names += name + '\n';
  visitor.bytes("structure", structure_);
  visitor.bytes("names", names);
  if (dynamic_cast<state_reader*>(&visitor) != nullptr) {
    vectors_.clear();
    std::istringstream lines{names};
    for (std::string name; std::getline(lines, name);)
      vectors_[name];
  }
  for (auto& [name, vector] : vectors_) {
    visitor.tensor("state." + name, vector);
    if (!vector.defined() || vector.dim() != 1)
      throw input_error("snapshot field '" + name + "' is not a vector");
  }
}

void python_optimizer::take_back(const nlohmann::json& state,
                                 vector_transfer& transfer) {
  auto before = std::exchange(vectors_, {});
  for (const auto& entry : state.at("vectors").items()) {
    auto source = transfer.view(entry.value());
    auto& own = before[entry.key()];
    // A snapshot or another optimizer may hold the old version.
    auto is_reusable
      = own.defined() && own.use_count() == 1 && own.storage().use_count() == 1
        && own.dtype() == source.dtype() && own.numel() == source.numel();
    vectors_[entry.key()] = is_reusable ? own.copy_(source) : source.clone();
  }
  state.at("structure").get_to(structure_);
  if (const auto& rate = state.at("rate"); !rate.is_null())
    applied_rate_ = rate.get<double>();
}

namespace {

class python_optimizer_factory final : public optimizer_factory {
public:
  explicit python_optimizer_factory(
    std::shared_ptr<const optimizer_recipe> recipe)
    : recipe_(std::move(recipe)) {}

  std::unique_ptr<optimizer>
  make(std::shared_ptr<const parameter_layout> layout,
       at::TensorOptions) const override {
    return std::make_unique<python_optimizer>(recipe_, std::move(layout));
  }

private:
  std::shared_ptr<const optimizer_recipe> recipe_;
};

/// Has a worker run the scheduler, if there is one, through all its steps.
scheduled_optimizer tabulate_schedule(const optimizer_recipe& unscheduled,
                                      std::optional<schedule_unit> unit,
                                      int64_t length) {
  auto recipe = std::make_shared<optimizer_recipe>(unscheduled);
  scheduled_optimizer result{
    std::make_shared<python_optimizer_factory>(recipe)};
  if (!unit)
    return result;
  recipe->run({}, [&](python_worker& worker) {
    worker_message request;
    request.fields = {{"field", recipe->field}, {"steps", length}};
    auto reply = worker.call("optimizer_schedule", request).fields;
    reply.at("factors").get_to(recipe->factors);
    reply.at("hyperparameters").get_to(recipe->hyperparameters);
    reply.at("is_plain").get_to(recipe->is_plain);
  });
  result.rates.emplace(*unit, warm_up{}, [recipe](int64_t position) {
    return recipe->factors[recipe->index(position)];
  });
  return result;
}

std::optional<task_optimizer>
described_optimizer(const worker_message& description, const std::string& field,
                    const worker_runner& run) {
  const auto& all = description.fields.at("optimizers");
  if (!all.contains(field))
    return std::nullopt;
  const auto& x = all.at(field);
  std::optional<schedule_unit> unit;
  if (const auto& interval = x.at("interval"); !interval.is_null())
    unit = interval == "epoch"     ? schedule_unit::epoch
           : interval == "percent" ? schedule_unit::percent
                                   : schedule_unit::step;
  optimizer_recipe recipe{run,
                          field,
                          x.at("rate"),
                          x.at("is_plain"),
                          x.at("state_vectors"),
                          x.at("state_names")};
  return task_optimizer{
    x.at("name"),
    x.at("state_vectors"),
    x.at("couples_tensors"),
    unit,
    std::bind_front(tabulate_schedule, std::move(recipe), unit),
    x.at("sgd_momentum")};
}

} // namespace

task_optimizers python_optimizers(const worker_message& description,
                                  const worker_runner& run) {
  return {described_optimizer(description, "optimizer", run),
          described_optimizer(description, "outer_optimizer", run)};
}

} // namespace caps
