// The worker's update in elastic averaging SGD (EASGD), which is unrelated to
// elastic membership. The worker and the center move toward each other by the
// fraction `alpha` of their difference. `center` has already moved, so the
// factor here is alpha / (1 - alpha).

#include "models/rules/elastic.hpp"

#include "models/kernels/fused_pass.hpp"

#include <fmt/format.h>

namespace caps {

void elastic_pull(const at::Tensor& weights, const at::Tensor& center,
                  double alpha, const at::Tensor& next) {
  if (!(alpha > 0 && alpha < 1))
    throw input_error(fmt::format("elastic averaging: alpha is {}, but must be "
                                  "above 0 and below 1",
                                  alpha));
  fused_pass(into(next), from(weights, center),
             [c = coefficient{alpha / (1 - alpha)}](auto x, auto moved) {
               return x - c * (x - moved);
             });
}

} // namespace caps
