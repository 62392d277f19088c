#include "models/kernels/device/shared_memory.hpp"

#include "messages/base/checksums.hpp"

#include <ATen/cuda/CUDAContext.h>
#include <ATen/ops/from_blob.h>
#include <c10/cuda/CUDAException.h>
#include <c10/cuda/CUDAGuard.h>

#include <cuda_runtime_api.h>

#include <bit>
#include <span>

namespace caps {

namespace {

using c10::cuda::CUDAGuard;

class cuda_ipc_mapping final : public device_ipc_mapping {
public:
  cuda_ipc_mapping(c10::Device device, const device_ipc_handle& name)
    : device_(device) {
    CUDAGuard here{device_};
    C10_CUDA_CHECK(cudaIpcOpenMemHandle(&data_,
                                        std::bit_cast<cudaIpcMemHandle_t>(name),
                                        cudaIpcMemLazyEnablePeerAccess));
  }

  ~cuda_ipc_mapping() override {
    CUDAGuard here{device_};
    // The exporting process may have exited.
    C10_CUDA_IGNORE_ERROR(cudaIpcCloseMemHandle(data_));
  }

  cuda_ipc_mapping(const cuda_ipc_mapping&) = delete;
  cuda_ipc_mapping& operator=(const cuda_ipc_mapping&) = delete;

  void copy_to(const at::Tensor& to) const override {
    CUDAGuard here{device_};
    auto stream = at::cuda::getCurrentCUDAStream(device_.index());
    C10_CUDA_CHECK(cudaMemcpyAsync(to.data_ptr(), data_, to.nbytes(),
                                   cudaMemcpyDeviceToDevice, stream));
    stream.synchronize();
  }

private:
  c10::Device device_;
  void* data_ = nullptr;
};

class cuda_sharing final : public memory_sharing {
public:
  uint64_t identity(c10::Device device) const override {
    const auto& id = at::cuda::getDeviceProperties(device.index())->uuid;
    return checksum(std::as_bytes(std::span{id.bytes}));
  }

  shared_memory make(c10::Device device, int64_t bytes) const override {
    CUDAGuard here{device};
    void* data = nullptr;
    C10_CUDA_CHECK(cudaMalloc(&data, static_cast<size_t>(bytes)));
    auto release = [device](void* x) {
      CUDAGuard there{device};
      C10_CUDA_IGNORE_ERROR(cudaFree(x)); // CUDA may be shut down
    };
    shared_memory result;
    result.memory = at::from_blob(data, {bytes}, release,
                                  at::device(device).dtype(at::kByte));
    cudaIpcMemHandle_t name;
    C10_CUDA_CHECK(cudaIpcGetMemHandle(&name, data));
    result.name = std::bit_cast<device_ipc_handle>(name);
    return result;
  }

  std::unique_ptr<device_ipc_mapping> open(c10::Device device,
                                           const device_ipc_handle& name,
                                           int64_t) const override {
    return std::make_unique<cuda_ipc_mapping>(device, name);
  }
};

} // namespace

std::unique_ptr<memory_sharing> make_cuda_sharing() {
  return std::make_unique<cuda_sharing>();
}

} // namespace caps
