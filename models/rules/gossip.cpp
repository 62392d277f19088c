// Applies the averaging step of gossip SGD (reference implementation of Niwa et
// al., KDD 2020): w = (w + received[j]) / 2 for each neighbor j in turn.
// `sent[j]` receives w as it is after averaging with neighbor j, unless that
// tensor is undefined.

#include "models/rules/gossip.hpp"

#include "models/rules/degree_dispatch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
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
  if (std::ranges::all_of(sent, &at::Tensor::defined)
      && dispatch_degree(sent.size(), in_one_pass))
    return;
  // Otherwise, work block by block. Each average is written straight into its
  // neighbor's output, from which the next one reads.
  std::vector<flat_view> others(received.begin(), received.end());
  std::vector<std::optional<flat_view>> copies(sent.size());
  for (size_t j = 0; j < sent.size(); ++j)
    if (sent[j].defined())
      copies[j] = flat_view{sent[j]};
  for_each_block(result, [&](element_range block) {
    const auto* current = &own;
    for (size_t j = 0; j < others.size(); ++j) {
      const auto* target = copies[j] ? &*copies[j] : &result;
      fused_pass(block, into(*target), from(*current, others[j]), middle);
      current = target;
    }
    if (current != &result)
      fused_pass(block, into(result), from(*current), [](auto w) { return w; });
  });
}

} // namespace caps
