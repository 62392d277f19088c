// The non-template parts of fused passes, which apply an element-wise rule to
// several vectors in one pass over memory. These are the checks of the
// operands, and the storing of results when a rule runs as tensor operations,
// as on a GPU.

#include "models/kernels/fused_pass.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

flat_view::flat_view(const at::Tensor& source)
  : tensor_(&source), device_(at::kCPU) {
  if (!source.defined())
    throw error("an update got an undefined tensor");
  if (source.dim() != 1 || !source.is_contiguous())
    throw error(fmt::format("an update requires a flat contiguous tensor, got "
                            "{} dimensions and {} elements",
                            source.dim(), source.numel()));
  numel_ = source.numel();
  dtype_ = source.scalar_type();
  device_ = source.device();
  if (device_.is_cpu())
    elements_ = source.data_ptr();
}

namespace fused {

void refuse(element_range range, const flat_view& first, const flat_view* begin,
            const flat_view* end) {
  auto text = [](const flat_view& view) {
    return fmt::format("{} elements of {} on {}", view.numel(),
                       c10::toString(view.tensor().scalar_type()),
                       view.tensor().device().str());
  };
  auto other = std::find_if(begin, end, [&](const flat_view& view) {
    return !first.is_compatible(view);
  });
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
