// Sends requests to one Python process that has loaded the user's task (model,
// data and loss). Vectors pass through a heap in shared memory, so requests
// name them by offset. A `part` is a subset of the model's parameters, such as
// a server's slice; `scatter` and `gather` convert between it and the whole
// vector.

#include "runtime/bridge/python_executor.hpp"

#include "messages/base/checked_arithmetic.hpp"

#include <c10/util/accumulate.h>

namespace caps {

python_executor::python_executor(const python_executor_config& config,
                                 size_t index)
  : timeout_(config.timeout), heap_(config.heap), residents_(config.residents),
    index_(index),
    channel_(executor_role::task, heap_->file(), config.sources) {
  // Loading may download models and data, so only a hang counts as a failure.
  channel_.call_while_active(task_wire::load{config.settings}, timeout_);
  // Describing takes up to this many forward passes.
  constexpr int dry_run_passes = 10;
  channel_.post(task_wire::describe{}, time_limit(dry_run_passes));
  auto reply = channel_.next_message();
  description_ = reply.as<task_wire::description>();
  description_hash_ = std::hash<std::string_view>{}(reply.bytes());
  is_private_ = config.settings.privacy_level != "none"
                || description_.privacy.has_value();
  for (int64_t count = 0; const auto& parameter : description_.parameters) {
    positions_[parameter.name] = {count++, numel_};
    numel_ += c10::multiply_integers(parameter.shape);
  }
  buffer_numel_ = description_.attribute_numel;
  for (const auto& buffer : description_.buffers)
    buffer_numel_ += c10::multiply_integers(buffer.shape);
  no_buffers_ = heap_->empty(0, dtype());
}

std::chrono::nanoseconds python_executor::time_limit(int64_t batches) const {
  return bounded_duration(timeout_ * static_cast<double>(batches));
}

void python_executor::begin_job(const std::vector<uint64_t>& failed_passes) {
  if (!description_.is_on_device)
    return;
  job_ = task_wire::begin_job{.failed_passes = failed_passes};
  for (const auto& vector : residents_->held_by(index_))
    job_->kept.push_back(heap_->find(vector).value().offset);
}

void python_executor::fetch(const shared_vector& result) {
  if (description_.is_on_device)
    call(task_wire::fetch{{result.offset}});
}

void python_executor::keep(const shared_vector& result,
                           std::optional<resident_vectors::series> kind) {
  if (!description_.is_on_device)
    return;
  // A private run must survive the loss of this GPU; see `failed_pass_error`.
  auto is_fetched = is_private_ || (kind && residents_->is_usually_read(*kind));
  if (is_fetched)
    fetch(result);
  residents_->add(result.tensor, index_, !is_fetched, std::move(kind));
}

void python_executor::keep_input(const at::Tensor& vector) {
  if (description_.is_on_device && heap_->find(vector))
    residents_->add(vector, index_, /*is_only_copy=*/false);
}

heap_model python_executor::fetch_model() {
  heap_model result{new_vector(), heap_->empty(buffer_numel_, dtype())};
  call(task_wire::store_model{result.offsets()});
  return result;
}

heap_model python_executor::share(const at::Tensor& weights,
                                  const at::Tensor& buffers) const {
  return {heap_->input(weights, dtype()),
          buffer_numel_ > 0 ? heap_->copy_of(buffers, dtype()) : no_buffers_};
}

heap_model python_executor::copy_of(const at::Tensor& weights,
                                    const at::Tensor& buffers) {
  return share(copy_of(weights, dtype()).tensor, buffers);
}

shared_vector python_executor::copy_of(const at::Tensor& vector,
                                       at::ScalarType type) {
  auto result = heap_->empty(vector.numel(), type);
  copy(result, vector);
  return result;
}

void python_executor::copy(const shared_vector& target,
                           const at::Tensor& source) {
  auto found = job_ ? heap_->find(source) : std::nullopt;
  if (found && source.dtype() == target.tensor.dtype())
    job_->copies.push_back({wire_place(*found), wire_place(target)});
  else
    heap_->copy(target.tensor, source);
}

std::vector<int64_t>
python_executor::indices_of(const parameter_layout* part) const {
  std::vector<int64_t> result;
  if (part != nullptr)
    for (const auto& entry : part->entries())
      result.push_back(positions_.at(entry.name).index);
  return result;
}

void python_executor::scatter(const parameter_layout& part,
                              const at::Tensor& values,
                              const at::Tensor& whole) const {
  if (is_whole(part))
    return heap_->copy(whole, values);
  for (const auto& entry : part.entries())
    heap_->copy(whole.narrow(0, positions_.at(entry.name).offset, entry.numel),
                values.narrow(0, entry.offset, entry.numel));
}

at::Tensor python_executor::gather(const parameter_layout& part,
                                   const at::Tensor& whole) const {
  if (is_whole(part))
    return whole;
  auto result = whole.new_empty({part.numel()});
  for (const auto& entry : part.entries())
    heap_->copy(result.narrow(0, entry.offset, entry.numel),
                whole.narrow(0, positions_.at(entry.name).offset, entry.numel));
  return result;
}

} // namespace caps
