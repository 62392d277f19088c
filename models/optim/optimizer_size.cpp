// Measures the size of an optimizer's state by taking one step on a tiny model.

#include "models/optim/optimizer_size.hpp"

#include "models/io/state_probe.hpp"

namespace caps {

double optimizer_vectors(const optimizer_maker& make,
                         std::shared_ptr<const parameter_layout> layout) {
  if (layout == nullptr)
    layout = probe_layout();
  auto weights = probe_vector(*layout);
  auto rule = make(layout, weights.options());
  rule->step(weights, probe_vector(*layout), weights);
  return vectors_in(*rule, weights);
}

} // namespace caps
