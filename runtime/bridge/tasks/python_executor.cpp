// Sends requests to one Python executor that has loaded the user's task (model,
// data and loss). Vectors pass through a heap, so requests name them by offset.
// A `part` is a subset of the model's parameters, such as a server's slice;
// `scatter` and `gather` convert between it and the whole vector.

#include "runtime/bridge/tasks/python_executor.hpp"

#include "messages/base/checked_arithmetic.hpp"

#include <ATen/ops/empty.h>
#include <c10/core/Event.h>
#include <c10/core/impl/DeviceGuardImplInterface.h>
#include <c10/util/accumulate.h>

#include <dlfcn.h>

namespace caps {

namespace {

/// Offers the task to run within this process, on the devices that it has.
task_wire::load load_or_embed(const task_wire::settings& settings) {
  Dl_info library{};
  ::dladdr(reinterpret_cast<void*>(&c10::DeviceTypeName), &library);
  task_wire::load result{.settings = settings,
                         .runtime_library = library.dli_fname};
  for (auto type : {c10::kCUDA, c10::kPrivateUse1})
    if (c10::impl::hasDeviceGuardImpl(type))
      result.runtime_devices.push_back(
        c10::DeviceTypeName(type, /*lower_case=*/true));
  return result;
}

} // namespace

python_executor::python_executor(const python_executor_config& config,
                                 bool may_embed)
  : timeout_(config.timeout), heap_(config.heap),
    channel_(std::make_unique<executor_channel>(
      executor_role::task, config.heap->file(), config.sources)) {
  // Only the task's code tells its device, so it first runs in a forked
  // process. Loading may download models and data, so only a hang counts as a
  // failure.
  task_wire::load load{config.settings};
  loaded_ = channel_->call_while_active(
    may_embed ? load_or_embed(config.settings) : load, timeout_);
  is_embedded_ = !loaded_.python_library.empty();
  if (is_embedded_) {
    channel_->close(); // it exits while the other one starts
    auto forked = std::exchange(
      channel_,
      std::make_unique<executor_channel>(
        embeddable_python{loaded_.python_program, loaded_.python_library},
        config.sources));
    auto has_unchecked_split = loaded_.has_unchecked_split;
    loaded_ = channel_->call_while_active(load, timeout_);
    loaded_.has_unchecked_split = has_unchecked_split; // checked only once
    device_ = c10::Device{loaded_.device};
    heap_ = std::make_shared<device_heap>(device_);
  }
  // Describing takes up to this many forward passes.
  constexpr int dry_run_passes = 10;
  channel_->post(task_wire::describe{}, time_limit(dry_run_passes));
  auto reply = channel_->next_message();
  description_ = reply.as<task_wire::description>();
  description_hash_ = std::hash<std::string_view>{}(reply.bytes());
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

void python_executor::take_turn() {
  if (turn_owner_ == std::this_thread::get_id())
    return;
  turn_.lock();
  turn_owner_ = std::this_thread::get_id();
}

void python_executor::end_turn() noexcept {
  if (turn_owner_ != std::this_thread::get_id())
    return;
  turn_owner_ = std::thread::id{};
  turn_.unlock();
}

void python_executor::await(const task_wire::lane_work& work) {
  lanes_ = work.lanes;
  c10::Event done{device_.type()};
  done.record(
    c10::Stream::unpack3(work.stream, device_.index(), device_.type()));
  end_turn();
  // CUDA's own wait would keep a core busy for each lane.
  while (!done.query())
    std::this_thread::sleep_for(std::chrono::microseconds{50});
}

at::Tensor python_executor::new_scores(size_t steps) const {
  if (!device_.is_cuda())
    return {};
  return at::empty(
    {static_cast<int64_t>(steps), task_wire::lane_work::row_size},
    at::dtype(at::kDouble).pinned_memory(true));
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
                                    const at::Tensor& buffers) const {
  return share(heap_->copy_of(weights, dtype()).tensor, buffers);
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
