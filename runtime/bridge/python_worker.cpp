#include "runtime/bridge/python_worker.hpp"

#include "messages/base/checked_arithmetic.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <ATen/ops/from_blob.h>
#include <c10/util/accumulate.h>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/mman.h>

namespace caps {

bool have_same_bits(const at::Tensor& host, const at::Tensor& other) {
  return host.numel() == 0
         || std::memcmp(host.data_ptr(),
                        other.to(host.options()).contiguous().data_ptr(),
                        host.nbytes())
              == 0;
}

bool copy_if_different(const at::Tensor& host, const at::Tensor& source) {
  auto values = source.to(host.options());
  if (values.numel() == host.numel() && have_same_bits(host, values))
    return false;
  host.copy_(values);
  return true;
}

python_worker::python_worker(const python_worker_config& config)
  : timeout_(config.timeout), memory_("Python task"),
    channel_(worker_role::task, memory_.file(), config.sources) {
  // Loading has no time limit, because it may download models and data.
  channel_.call("load", {config.settings}, {});
  // Describing takes up to this many forward passes.
  constexpr int trial_passes = 8;
  description_ = channel_.call("describe", {}, trial_passes * timeout_);
  map_vectors();
}

void python_worker::map_vectors() {
  const auto& fields = description_.fields;
  auto dtype = fields.at("dtype") == "float64" ? at::kDouble : at::kFloat;
  auto numel = fields.at("numel").get<int64_t>();
  auto total = 2 * numel + fields.at("buffer_numel").get<int64_t>();
  auto bytes = static_cast<size_t>(total) * c10::elementSize(dtype);
  arena_start_ = bytes;
  auto* address = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED,
                         memory_.file(), 0);
  if (address == MAP_FAILED)
    throw error(fmt::format("cannot share {} bytes with a Python worker: {}",
                            bytes, std::strerror(errno)));
  auto all = at::from_blob(
    address, {total}, [bytes](void* x) { ::munmap(x, bytes); },
    at::dtype(dtype));
  weights_ = all.slice(0, 0, numel);
  gradient_ = all.slice(0, numel, 2 * numel);
  buffers_ = all.slice(0, 2 * numel, total);
  for (int64_t offset = 0; const auto& parameter : fields.at("parameters")) {
    offsets_[parameter.at("name")] = offset;
    offset += c10::multiply_integers(
      parameter.at("shape").get<std::vector<int64_t>>());
  }
}

void python_worker::assign(const at::Tensor& weights,
                           const at::Tensor& buffers) {
  if (copy_if_different(weights_, weights))
    written_.insert("weights");
  if (buffers_.numel() > 0)
    buffers_.copy_(buffers);
}

void python_worker::write(const at::Tensor& shared,
                          const parameter_layout& part,
                          const at::Tensor& values) {
  auto has_changed = false;
  if (part.numel() == shared.numel())
    has_changed
      = values.is_alias_of(shared) || copy_if_different(shared, values);
  else
    for (const auto& entry : part.entries())
      has_changed |= copy_if_different(
        shared.narrow(0, offsets_.at(entry.name), entry.numel),
        values.narrow(0, entry.offset, entry.numel));
  if (has_changed)
    written_.insert(shared.is_same(weights_) ? "weights" : "gradient");
}

at::Tensor python_worker::read(const at::Tensor& shared,
                               const parameter_layout& part) const {
  if (part.numel() == shared.numel())
    return shared.alias();
  auto result = shared.new_empty({part.numel()});
  for (const auto& entry : part.entries())
    result.narrow(0, entry.offset, entry.numel)
      .copy_(shared.narrow(0, offsets_.at(entry.name), entry.numel));
  return result;
}

worker_message python_worker::call(const std::string& method,
                                   worker_message request, int64_t batches) {
  if (!written_.empty())
    request.fields["written"] = std::exchange(written_, {});
  return channel_.call(
    method, request, bounded_duration(timeout_ * static_cast<double>(batches)));
}

std::unique_ptr<python_worker>
start_python_worker(const python_worker_config& config) {
  std::unique_ptr<python_worker> result;
  retry_on_worker_exit(
    [&] { result = std::make_unique<python_worker>(config); });
  return result;
}

} // namespace caps
