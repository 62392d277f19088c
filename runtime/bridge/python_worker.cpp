#include "runtime/bridge/python_worker.hpp"

#include "runtime/os/file_descriptors.hpp"

#include <ATen/ops/from_blob.h>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <sys/mman.h>

namespace caps {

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
}

void python_worker::assign(const at::Tensor& weights,
                           const at::Tensor& buffers) {
  weights_.copy_(weights);
  if (buffers_.numel() > 0)
    buffers_.copy_(buffers);
}

std::unique_ptr<python_worker>
start_python_worker(const python_worker_config& config) {
  std::unique_ptr<python_worker> result;
  retry_on_worker_exit(
    [&] { result = std::make_unique<python_worker>(config); });
  return result;
}

} // namespace caps
