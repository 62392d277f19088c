#include "runtime/engine/planning/parameter_shards.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace caps {

namespace {

void align_to_tensors(std::vector<int64_t>& boundaries,
                      const parameter_layout& layout) {
  std::vector<int64_t> starts;
  for (const auto& x : layout.entries())
    if (x.numel > 0)
      starts.push_back(x.offset);
  auto servers = std::ssize(boundaries) - 1;
  if (servers > std::ssize(starts))
    throw input_error(
      fmt::format("protocol.servers: an optimizer or compressor needs whole "
                  "tensors, so this model allows at most {} servers",
                  starts.size()));
  auto start = starts.begin();
  for (int64_t i = 1; i < servers; ++i) {
    auto& boundary = boundaries[static_cast<size_t>(i)];
    auto later_servers = servers - 1 - i; // each needs a tensor
    start = std::ranges::min_element(
      start + 1, starts.end() - later_servers, {},
      [&](int64_t x) { return std::abs(x - boundary); });
    boundary = *start;
  }
}

} // namespace

std::vector<int64_t> shard_boundaries(const parameter_layout& layout,
                                      int64_t servers, bool whole_tensors) {
  if (servers == 1) // also without shared parameters
    return {0, layout.numel()};
  if (servers > layout.numel())
    throw input_error(fmt::format(
      "protocol.servers: cannot shard {} parameters across {} servers",
      layout.numel(), servers));
  std::vector<int64_t> result;
  for (int64_t i = 0; i <= servers; ++i)
    result.push_back(layout.numel() * i / servers);
  if (whole_tensors)
    align_to_tensors(result, layout);
  return result;
}

} // namespace caps
