// Applies the averaging step of gossip SGD (reference implementation of Niwa et
// al., KDD 2020): w = (w + received[j]) / 2 for each neighbor j in turn.
// `sent[j]` receives w as it is after averaging with neighbor j.

#include "models/rules/gossip.hpp"

#include "models/rules/degree_dispatch.hpp"

#include <fmt/format.h>

#include <tuple>
#include <vector>

namespace caps {

void gossip(const at::Tensor& weights, std::span<const at::Tensor> received,
            std::span<const at::Tensor> sent, const at::Tensor& next) {
  if (received.size() != sent.size())
    throw error(fmt::format("gossip got {} vectors from neighbors, but {} to "
                            "send",
                            received.size(), sent.size()));
  flat_view own{weights};
  flat_view result{next};
  auto middle
    = [half = coefficient{0.5}](auto w, auto r) { return half * (w + r); };
  // With few neighbors, one fused kernel writes all intermediate averages.
  auto in_one_pass = [&](auto count) {
    fused_pass(joined(into(next), for_each_neighbor<count()>([&](size_t j) {
                        return flat_view{sent[j]};
                      })),
               joined(from(own), for_each_neighbor<count()>([&](size_t j) {
                        return flat_view{received[j]};
                      })),
               [=](auto w, auto... others) {
                 std::array means{(w = middle(w, others))...};
                 return std::tuple_cat(std::tuple{w}, means);
               });
  };
  if (dispatch_degree(sent.size(), in_one_pass))
    return;
  // Otherwise, work block by block. Each average is written straight into its
  // neighbor's output, from which the next one reads.
  std::vector<flat_view> others(received.begin(), received.end());
  std::vector<flat_view> outputs(sent.begin(), sent.end());
  for_each_block(result, [&](element_range block) {
    const auto* current = &own;
    for (size_t j = 0; j < others.size(); ++j) {
      fused_pass(block, into(outputs[j]), from(*current, others[j]), middle);
      current = &outputs[j];
    }
    fused_pass(block, into(result), from(*current), [](auto w) { return w; });
  });
}

} // namespace caps
