// Non-IID partitions drawn from a symmetric Dirichlet distribution. A smaller
// concentration, the option `alpha`, gives more skew.

#include "models/data/partition_schemes.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace caps {

namespace {

constexpr int attempts_max = 100;

/// Returns `count` independent Gamma(alpha) draws. Divided by their sum, they
/// follow a Dirichlet distribution.
std::vector<double> draw_proportions(size_t count, double alpha,
                                     random_stream& stream) {
  std::vector<double> result(count);
  for (auto& proportion : result)
    proportion = stream.gamma(alpha);
  // As alpha goes to 0 one part takes everything, and all gammas underflow.
  if (std::accumulate(result.begin(), result.end(), 0.0) <= 0)
    result[stream.below(count)] = 1;
  return result;
}

/// Sets the proportion to 0 for each shard that already has the mean size,
/// `total` / nodes. Changes nothing if no positive proportion would remain.
void exclude_full_shards(const shards& parts, size_t total,
                         std::vector<double>& proportions) {
  auto rest = proportions;
  for (size_t i = 0; i < parts.size(); ++i)
    if (parts[i].size() * parts.size() >= total)
      rest[i] = 0;
  if (std::ranges::max(rest) > 0)
    proportions = std::move(rest);
}

size_t smallest(const shards& parts) {
  auto result = parts.front().size();
  for (const auto& shard : parts)
    result = std::min(result, shard.size());
  return result;
}

/// Base of the Dirichlet partitions. Redraws the partition until every node has
/// `min_samples`, at most 100 times.
class skewed_partition : public partition_factory {
public:
  explicit skewed_partition(const char* scheme, double alpha)
    : scheme_(scheme), alpha_(alpha) {}

  void describe(option_visitor& visitor) override {
    visitor.real("alpha", alpha_, {.min = 0, .max = 1e12, .min_open = true},
                 "concentration of the Dirichlet distribution. Smaller values "
                 "make the nodes' data more different: 0.1 is highly skewed, "
                 "and 100 is nearly uniform");
    visitor.integer("min_samples", min_samples_, at_least(1),
                    "minimum samples per node. The partition is drawn up to "
                    "100 times until this holds; otherwise the run is refused");
  }

  shards make(const partition_request& request,
              random_stream& stream) const override {
    require_samples(request, request.nodes, scheme_);
    require_fit(request);
    size_t best = 0;
    for (int i = 0; i < attempts_max; ++i) {
      auto result = draw_shards(request, stream);
      best = std::max(best, smallest(result));
      if (std::cmp_greater_equal(smallest(result), min_samples_))
        return result;
    }
    throw input_error(
      fmt::format("partition '{}' with alpha {} leaves one of {} nodes with "
                  "fewer than {} of {} samples in all {} attempts (at best "
                  "{}); increase alpha or decrease min_samples",
                  scheme_, to_text(alpha_), request.nodes, min_samples_,
                  request.samples.size(), attempts_max, best));
  }

protected:
  virtual shards draw_shards(const partition_request& request,
                             random_stream& stream) const = 0;

  double alpha() const noexcept { return alpha_; }

  const char* scheme() const noexcept { return scheme_; }

private:
  void require_fit(const partition_request& request) const {
    auto most = static_cast<int64_t>(request.samples.size()) / request.nodes;
    if (min_samples_ > most)
      throw input_error(fmt::format(
        "partition '{}' cannot give each of {} nodes {} of {} samples; "
        "decrease min_samples",
        scheme_, request.nodes, min_samples_, request.samples.size()));
  }

  const char* scheme_;
  double alpha_;
  int64_t min_samples_ = 1;
};

/// Label skew: splits each class across the nodes in proportions drawn
/// independently from Dirichlet(alpha) (Yurochkin et al. 2019).
class dirichlet_partition : public skewed_partition {
public:
  dirichlet_partition() : skewed_partition("dirichlet", /*alpha=*/0.5) {}

  void describe(option_visitor& visitor) override {
    skewed_partition::describe(visitor);
    visitor.boolean(
      "self_balancing", self_balancing_,
      "evens out the shard sizes, as in NIID-Bench: a node that already has "
      "the mean number of samples gets no further classes");
  }

protected:
  shards draw_shards(const partition_request& request,
                     random_stream& stream) const override {
    require_classes(request, scheme());
    shards result(static_cast<size_t>(request.nodes));
    for (auto& members : samples_by_class(request)) {
      stream.shuffle(std::span{members});
      auto proportions = draw_proportions(result.size(), alpha(), stream);
      if (self_balancing_)
        exclude_full_shards(result, request.samples.size(), proportions);
      auto parts = split_by_weights(members, proportions);
      for (size_t i = 0; i < result.size(); ++i)
        result[i].insert(result[i].end(), parts[i].begin(), parts[i].end());
    }
    return result;
  }

private:
  bool self_balancing_ = false;
};

/// Quantity skew: IID shards with sizes drawn from Dirichlet(alpha) (Li et al.
/// 2022).
class quantity_skew_partition : public skewed_partition {
public:
  quantity_skew_partition() : skewed_partition("quantity_skew", /*alpha=*/1) {}

  /// Only the sizes differ, so a protocol that favors some nodes gets no
  /// warning.
  bool is_iid() const override { return true; }

protected:
  shards draw_shards(const partition_request& request,
                     random_stream& stream) const override {
    std::vector<int64_t> order{request.samples.begin(), request.samples.end()};
    stream.shuffle(std::span{order});
    auto nodes = static_cast<size_t>(request.nodes);
    return split_by_weights(order, draw_proportions(nodes, alpha(), stream));
  }
};

} // namespace

std::unique_ptr<partition_factory> make_dirichlet_partition() {
  return std::make_unique<dirichlet_partition>();
}

std::unique_ptr<partition_factory> make_quantity_skew_partition() {
  return std::make_unique<quantity_skew_partition>();
}

} // namespace caps
