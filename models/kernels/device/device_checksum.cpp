#include "models/kernels/device/device_checksum.hpp"

#include "messages/base/checksums.hpp"
#include "models/kernels/device/kernel_source.hpp"
#include "models/kernels/device/kernels.hpp"

#include <ATen/ops/empty.h>

#define XXH_STATIC_LINKING_ONLY // exposes XXH3_state_t
#include <xxhash.h>

#include <fmt/format.h>

#include <array>
#include <bit>
#include <cstring>
#include <iterator>
#include <span>
#include <string>

namespace caps {

namespace {

/// XXH3 processes long inputs in blocks of 16 stripes, each with one 64-bit
/// word for each of 8 accumulators. Accumulators are scrambled only between
/// blocks, so block sums can be computed in parallel.
constexpr int64_t sums_numel = 8;
constexpr int64_t stripes = 16;
constexpr int64_t block_bytes = stripes * sums_numel * 8;

/// Minimum tail left to the library, which treats the end of the input
/// specially. Exceeds its internal buffer.
constexpr int64_t rest_min = block_bytes;

/// The XXH3 secret words for accumulation and for scrambling.
struct xxh3_secret {
  std::array<uint64_t, stripes + sums_numel - 1> block;
  std::array<uint64_t, sums_numel> scramble;
};

xxh3_secret secret_of(const XXH3_state_t& fresh) {
  xxh3_secret result;
  std::memcpy(result.block.data(), fresh.extSecret, sizeof result.block);
  std::memcpy(result.scramble.data(), fresh.extSecret + fresh.secretLimit,
              sizeof result.scramble);
  return result;
}

XXH3_state_t fresh_state() {
  XXH3_state_t result{};
  XXH3_64bits_reset(&result);
  return result;
}

/// Returns the kernel in which thread i computes accumulator i % 8 of block i /
/// 8.
std::string checksum_kernel_source() {
  std::string numbers;
  for (auto x : secret_of(fresh_state()).block)
    fmt::format_to(std::back_inserter(numbers), "{:#x}ull, ", x);
  return fmt::format(R"(
static __device__ const uint64 secret[] = {{{}}};

extern "C" __global__ void compute(int64 numel, const uint64* from, uint64* sums) {{
  const int64 i = blockIdx.x * int64({}) + threadIdx.x;
  if (i >= numel) return;
  const int lane = i % 8;
  const uint64* block = from + i / 8 * 128;
  uint64 sum = 0;
  #pragma unroll
  for (int stripe = 0; stripe < 16; ++stripe) {{
    const uint64 key = block[stripe * 8 + lane] ^ secret[stripe + lane];
    sum += block[stripe * 8 + (lane ^ 1)] + (key & 0xffffffffull) * (key >> 32);
  }}
  sums[i] = sum;
}}
)",
                     numbers, kernel_threads);
}

/// Returns the accumulator increments of the first `blocks` blocks.
at::Tensor accumulate_blocks(const at::Tensor& x, int64_t blocks) {
  static auto& kernel = *new jit_kernel{checksum_kernel_source()};
  auto numel = blocks * sums_numel;
  auto sums = at::empty({numel}, x.options().dtype(at::kLong));
  auto from = x.data_ptr();
  auto to = sums.data_ptr();
  std::array<void*, 3> arguments{&numel, &from, &to};
  kernel.on(x.device())
    .launch((numel + kernel_threads - 1) / kernel_threads, arguments.data());
  return sums.cpu();
}

/// Combines the block sums and the tail into the checksum.
uint64_t finish(std::span<const int64_t> sums,
                std::span<const std::byte> rest) {
  auto state = fresh_state();
  static const auto scramble = secret_of(state).scramble;
  for (size_t i = 0; i < sums.size(); ++i) {
    auto lane = i % sums_numel;
    auto& sum = state.acc[lane];
    sum += static_cast<uint64_t>(sums[i]);
    sum = (sum ^ (sum >> 47) ^ scramble[lane]) * 0x9e3779b1U;
  }
  state.totalLen = sums.size() / sums_numel * block_bytes;
  XXH3_64bits_update(&state, rest.data(), rest.size());
  return XXH3_64bits_digest(&state);
}

std::span<const std::byte> bytes_of(const at::Tensor& x) {
  return {static_cast<const std::byte*>(x.data_ptr()), x.nbytes()};
}

} // namespace

uint64_t checksum_of(const at::Tensor& x) {
  if (x.is_cpu())
    return checksum(bytes_of(x));
  auto size = static_cast<int64_t>(x.nbytes());
  auto blocks = (size - rest_min) / block_bytes;
  auto is_aligned = std::bit_cast<uintptr_t>(x.data_ptr()) % 8 == 0;
  if (blocks <= 0 || !is_aligned
      || kernel_compiler_for(x.device().type()) == nullptr)
    return checksum(bytes_of(x.cpu()));
  auto width = static_cast<int64_t>(x.element_size());
  auto numel = blocks * block_bytes / width;
  auto rest = x.view({-1}).narrow(0, numel, x.numel() - numel).cpu();
  auto sums = accumulate_blocks(x, blocks);
  return finish({sums.data_ptr<int64_t>(), static_cast<size_t>(sums.numel())},
                bytes_of(rest));
}

} // namespace caps
