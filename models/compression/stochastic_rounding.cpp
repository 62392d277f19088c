#include "models/compression/stochastic_rounding.hpp"

#include "models/kernels/device/kernel_source.hpp"
#include "models/kernels/device/kernels.hpp"

#include <ATen/ops/tensor.h>

#include <fmt/format.h>

#include <string>
#include <vector>

namespace caps {

namespace {

/// A matrix over GF(2) that advances a generator by some number of draws; one
/// column per state bit.
using jump_matrix = std::array<uint32_t, 32>;

uint32_t apply(const jump_matrix& x, uint32_t state) {
  uint32_t result = 0;
  for (size_t i = 0; i < x.size(); ++i)
    result ^= (state >> i & 1) != 0 ? x[i] : 0;
  return result;
}

/// Returns the jump that applies `x`, then `y`.
jump_matrix compose_jumps(const jump_matrix& x, const jump_matrix& y) {
  jump_matrix result;
  std::ranges::transform(x, result.begin(),
                         [&](uint32_t state) { return apply(y, state); });
  return result;
}

jump_matrix jump_by(int64_t draws) {
  jump_matrix result, power;
  for (size_t i = 0; i < result.size(); ++i) {
    result[i] = uint32_t{1} << i;
    power[i] = stochastic_rounding::next_of(result[i]);
  }
  for (; draws > 0; draws /= 2, power = compose_jumps(power, power))
    if (draws % 2 != 0)
      result = compose_jumps(result, power);
  return result;
}

/// Returns the jump matrices for 1, 2, 4, ... blocks, up to `blocks`.
std::vector<int64_t> block_jumps(int64_t block, int64_t blocks) {
  constexpr auto batch_size = stochastic_rounding::batch_size;
  std::vector<int64_t> result;
  auto next = jump_by((block + batch_size - 1) / batch_size);
  for (; blocks > 0; blocks /= 2, next = compose_jumps(next, next))
    result.insert(result.end(), next.begin(), next.end());
  return result;
}

/// Each block is rounded by 32 threads, one per generator.
std::string rounding_kernel_source() {
  return fmt::format(R"(
typedef unsigned char uint8;

extern "C" __global__ void compute(int64 numel, int64 block, const int64* leaps, const int64* first, const real* from, const real* steps, uint8* levels) {{
  const int64 i = blockIdx.x * int64({}) + threadIdx.x;
  const int64 own = i / 32;
  const int generator = i % 32;
  const int64 begin = own * block;
  if (begin >= numel) return;
  const int64 end = begin + block < numel ? begin + block : numel;
  unsigned state = first[generator];
  for (int j = 0; (own >> j) != 0; ++j) {{
    if ((own >> j & 1) == 0) continue;
    unsigned next = 0;
    for (int k = 0; k < 32; ++k)
      next ^= (state >> k & 1) != 0 ? unsigned(leaps[j * 32 + k]) : 0;
    state = next;
  }}
  const real factor = steps[own];
  for (int64 at = begin + generator; at - generator < end; at += 64) {{
    state ^= state << 13;
    state ^= state >> 17;
    state ^= state << 5;
    if (at < end)
      levels[at] = int(from[at] * factor + (128 + real(state >> 16) / 65536));
    if (at + 32 < end)
      levels[at + 32] = int(from[at + 32] * factor + (128 + real(state & 0xffff) / 65536));
  }}
}}
)",
                     kernel_threads);
}

} // namespace

void round_on_device(const at::Tensor& x, int64_t block,
                     const at::Tensor& steps,
                     const stochastic_rounding::seeds& first,
                     const at::Tensor& levels) {
  static auto& kernel = *new jit_kernel{rounding_kernel_source()};
  auto numel = x.numel();
  auto there = [&](const std::vector<int64_t>& numbers) {
    return at::tensor(numbers).to(x.device());
  };
  auto leaps = there(block_jumps(block, steps.numel()));
  auto seeds = there({first.begin(), first.end()});
  std::array vectors{leaps.data_ptr(), seeds.data_ptr(), x.data_ptr(),
                     steps.data_ptr(), levels.data_ptr()};
  std::array<void*, 7> arguments{&numel,      &block,      &vectors[0],
                                 &vectors[1], &vectors[2], &vectors[3],
                                 &vectors[4]};
  constexpr auto blocks_at_once
    = kernel_threads / stochastic_rounding::generators;
  kernel.on(x.device(), x.scalar_type())
    .launch((steps.numel() + blocks_at_once - 1) / blocks_at_once,
            arguments.data());
}

} // namespace caps
