#include "models/kernels/fused_pass.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

flat_view::flat_view(const at::Tensor& x) : tensor_(&x), device_(at::kCPU) {
  if (!x.defined())
    throw error("an update got an undefined tensor");
  if (x.dim() != 1 || !x.is_contiguous())
    throw error(fmt::format("an update requires a flat contiguous tensor, got "
                            "{} dimensions and {} elements",
                            x.dim(), x.numel()));
  numel_ = x.numel();
  dtype_ = x.scalar_type();
  device_ = x.device();
  if (device_.is_cpu())
    elements_ = x.data_ptr();
}

namespace fused {

void refuse(element_range range, const flat_view& first, const flat_view* begin,
            const flat_view* end) {
  auto text = [](const flat_view& x) {
    return fmt::format("{} elements of {} on {}", x.numel(),
                       c10::toString(x.tensor().scalar_type()),
                       x.tensor().device().str());
  };
  auto other = std::find_if(
    begin, end, [&](const flat_view& x) { return !first.is_compatible(x); });
  auto last = range.offset + range.numel;
  if (range.offset < 0 || range.numel < 0 || last > first.numel()
      || other == end)
    throw error(fmt::format(
      "update range {} to {} is out of bounds for vectors of {} elements",
      range.offset, last, first.numel()));
  throw error("an update mixes vectors of " + text(first) + " and "
              + text(*other));
}

void store(element_range range, std::span<const flat_view> outs,
           std::vector<at::Tensor> results) {
  // A rule may return an input unchanged, which another output overwrites.
  for (auto& result : results)
    if (std::ranges::any_of(outs, [&](const flat_view& out) {
          return result.is_alias_of(out.tensor());
        }))
      result = result.clone();
  for (size_t i = 0; i < outs.size(); ++i)
    part_of(outs[i], range).copy_(results[i]);
}

} // namespace fused

} // namespace caps
