// The step that the primal-dual methods share (PDMM and ADMM, with SGD or
// ISVR). The header gives the equations. z is the dual variable last received
// from a neighbor, and `prepared` the next one to send to it.

#include "models/rules/dual_edge.hpp"

#include "models/kernels/linear_sum.hpp"
#include "models/rules/degree_dispatch.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

namespace caps {

namespace {

void update_averages(const dual_step& step, element_range block) {
  for (const auto& edge : step.edges)
    fused_pass(block, into(edge.average), from(edge.average, edge.received),
               [half = coefficient{0.5}](auto mean, auto z) {
                 return half * (mean + z);
               });
}

void prepare_duals(const dual_step& step, element_range block) {
  for (const auto& edge : step.edges)
    if (edge.prepared.defined())
      fused_pass(block, into(edge.prepared), from(edge.received, step.next),
                 [twice = coefficient{2 * edge.sign}](auto z, auto w) {
                   return z - twice * w;
                 });
}

/// The fused element-wise form of `run` for a node of degree `Edges`.
template <size_t Edges, bool averaging, bool reads_parameters>
struct fused_dual_rule {
  coefficient weights, gradient, parameters;
  std::array<coefficient, Edges> duals, twice;
  coefficient half = 0.5;

  /// @param per_edge the received dual of each edge, followed by the averages
  ///   and the parameters if they are used
  template <class T, class... More>
  auto operator()(const T& w, const T& g, const More&... per_edge) const {
    std::array<T, sizeof...(More)> inputs{per_edge...};
    // Primal update: the gradient step, plus each edge's dual and proximal
    // term.
    auto next = weights * w + gradient * g;
    constexpr size_t averaged = averaging ? Edges : 0;
    auto means = for_each_neighbor<averaged>(
      [&](size_t j) { return half * (inputs[Edges + j] + inputs[j]); });
    for (size_t j = 0; j < Edges; ++j)
      if constexpr (averaging)
        next = next + duals[j] * means[j];
      else
        next = next + duals[j] * inputs[j];
    if constexpr (reads_parameters)
      for (size_t j = 0; j < Edges; ++j)
        next = next + parameters * inputs[inputs.size() - Edges + j];
    // Dual update: it uses the new parameters, and is sent to the neighbor.
    auto prepared = for_each_neighbor<Edges>(
      [&](size_t j) { return inputs[j] - twice[j] * next; });
    return std::tuple_cat(std::tuple{next}, means, prepared);
  }
};

template <size_t Edges, bool averaging, bool reads_parameters>
void run_in_one_pass(const dual_step& step, element_range range,
                     const dual_factors& f) {
  auto vectors = [&]<bool wanted>(std::bool_constant<wanted>,
                                  at::Tensor dual_edge::* which) {
    constexpr size_t count = wanted ? Edges : 0;
    return for_each_neighbor<count>(
      [&](size_t j) { return flat_view{step.edges[j].*which}; });
  };
  auto means = vectors(std::bool_constant<averaging>{}, &dual_edge::average);
  fused_pass(range,
             joined(std::array{step.next}, means,
                    vectors(std::true_type{}, &dual_edge::prepared)),
             joined(std::array{step.weights, step.gradient},
                    vectors(std::true_type{}, &dual_edge::received), means,
                    vectors(std::bool_constant<reads_parameters>{},
                            &dual_edge::parameters)),
             fused_dual_rule<Edges, averaging, reads_parameters>{
               f.weights, f.gradient, f.parameters,
               for_each_neighbor<Edges>([&](size_t j) {
                 return coefficient{f.dual * step.edges[j].sign};
               }),
               for_each_neighbor<Edges>([&](size_t j) {
                 return coefficient{2 * step.edges[j].sign};
               })});
}

/// Returns false if no fused kernel covers this step.
bool run_in_one_pass(const dual_step& step, element_range range,
                     const dual_factors& f) {
  if (!std::ranges::all_of(step.edges, &at::Tensor::defined,
                           &dual_edge::prepared))
    return false;
  // Turn the options into template arguments, so that the loop over the
  // elements has no branches.
  return dispatch_degree(step.edges.size(), [&](auto edges) {
    auto dispatch = [&](auto averaging, auto parameters) {
      run_in_one_pass<edges(), averaging(), parameters()>(step, range, f);
    };
    std::true_type yes;
    std::false_type no;
    if (step.averaging)
      f.parameters != 0 ? dispatch(yes, yes) : dispatch(yes, no);
    else
      f.parameters != 0 ? dispatch(no, yes) : dispatch(no, no);
  });
}

} // namespace

void run(const dual_step& step, element_range range, const dual_factors& f) {
  if (run_in_one_pass(step, range, f))
    return;
  // The general case runs the three updates on one block at a time, while that
  // block is in the cache.
  std::vector<linear_term> terms{{f.weights, step.weights},
                                 {f.gradient, step.gradient}};
  for (const auto& edge : step.edges)
    terms.push_back(
      {f.dual * edge.sign, step.averaging ? edge.average : edge.received});
  if (f.parameters != 0)
    for (const auto& edge : step.edges)
      terms.push_back({f.parameters, edge.parameters});
  for_each_block(step.next, range, [&](element_range block) {
    if (step.averaging)
      update_averages(step, block);
    linear_sum(block, step.next, terms);
    prepare_duals(step, block);
  });
}

} // namespace caps
