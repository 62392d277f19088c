// Splits the parameters into maximal ranges with and without weight decay, so
// that an optimizer needs one pass per range instead of one per tensor.

#include "models/optim/decay_ranges.hpp"

namespace caps {

std::vector<decay_range> decay_ranges(const parameter_layout& layout,
                                      bool weights_only) {
  std::vector<decay_range> result;
  for (const auto& entry : layout.entries()) {
    auto decays = !weights_only || is_weight(entry.role);
    if (result.empty() || result.back().decays != decays)
      result.push_back({{entry.offset, 0}, decays});
    result.back().range.numel += entry.numel;
  }
  return result;
}

} // namespace caps
