// The built-in data partitions, which divide the training samples among the
// nodes, and the table from which a scenario selects one by name.

#include "messages/base/errors.hpp"
#include "models/data/partition.hpp"
#include "models/tensor/memory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>
#include <string_view>
#include <utility>

namespace caps {

namespace {

/// Splits `samples` into consecutive shards whose sizes differ by at most one,
/// larger ones first.
/// @pre parts > 0
shards split_evenly(std::span<const int64_t> samples, int64_t parts) {
  auto count = static_cast<size_t>(parts);
  shards result;
  size_t first = 0;
  for (size_t i = 0; i < count; ++i) {
    auto size = samples.size() / count + (i < samples.size() % count ? 1 : 0);
    auto part = samples.subspan(first, size);
    result.emplace_back(part.begin(), part.end());
    first += size;
  }
  return result;
}

/// Splits `samples` into consecutive shards proportional to `weights`.
/// @pre the weights are non-negative with a positive sum
shards split_by_weights(std::span<const int64_t> samples,
                        const std::vector<double>& weights) {
  auto total = std::accumulate(weights.begin(), weights.end(), 0.0);
  auto size = static_cast<double>(samples.size());
  shards result;
  size_t first = 0;
  double sum = 0;
  for (size_t i = 0; i < weights.size(); ++i) {
    sum += weights[i];
    // Round the cumulative boundaries instead of the sizes, so that every
    // sample lands in exactly one shard.
    auto cut = static_cast<size_t>(std::round(size * sum / total));
    auto last
      = i + 1 < weights.size() ? std::min(cut, samples.size()) : samples.size();
    auto part = samples.subspan(first, last - first);
    result.emplace_back(part.begin(), part.end());
    first = last;
  }
  return result;
}

/// The samples of each class, in the order of the request.
shards samples_by_class(const partition_request& request) {
  auto labels = request.data.labels();
  shards result(label_count(request.data));
  for (auto i : request.samples)
    result[static_cast<size_t>(labels[static_cast<size_t>(i)])].push_back(i);
  return result;
}

void add_samples(std::vector<int64_t>& shard,
                 const std::vector<int64_t>& samples) {
  shard.insert(shard.end(), samples.begin(), samples.end());
}

/// Shuffles `pieces`, and deals them out to the nodes round-robin.
shards deal_at_random(shards pieces, size_t nodes, random_stream& stream) {
  stream.shuffle(std::span{pieces});
  shards result(nodes);
  for (size_t i = 0; i < pieces.size(); ++i)
    add_samples(result[i % nodes], pieces[i]);
  return result;
}

size_t smallest_size(const shards& parts) {
  return std::ranges::min_element(parts, {}, std::ranges::size)->size();
}

/// Throws `input_error` unless there is at least one node and `parts` samples.
void require_samples(const partition_request& request, int64_t parts,
                     std::string_view scheme) {
  if (request.nodes < 1)
    throw input_error(fmt::format("partition '{}' needs at least one node, not "
                                  "{}",
                                  scheme, request.nodes));
  if (std::cmp_less(request.samples.size(), parts))
    throw input_error(
      fmt::format("partition '{}' cannot make {} shards from {} samples",
                  scheme, parts, request.samples.size()));
}

void require_classes(const partition_request& request,
                     std::string_view scheme) {
  if (request.data.labels().empty())
    throw input_error(
      fmt::format("partition '{}' requires class labels, but the dataset has "
                  "none (a Python task provides them as Task.labels)",
                  scheme));
}

void require_nonempty_shards(const shards& parts, std::string_view scheme) {
  for (size_t i = 0; i < parts.size(); ++i)
    if (parts[i].empty())
      throw input_error(fmt::format("partition '{}' leaves node {} of {} "
                                    "without a sample",
                                    scheme, i, parts.size()));
}

// -- equal sizes, regardless of the labels ------------------------------------

class iid_partition : public partition_factory {
public:
  bool is_iid() const override { return true; }

  shards make(const partition_request& request,
              random_stream& stream) const override {
    require_samples(request, request.nodes, "iid");
    std::vector<int64_t> order{request.samples.begin(), request.samples.end()};
    stream.shuffle(std::span{order});
    return split_evenly(order, request.nodes);
  }
};

class contiguous_partition : public partition_factory {
public:
  shards make(const partition_request& request, random_stream&) const override {
    require_samples(request, request.nodes, "contiguous");
    return split_evenly(request.samples, request.nodes);
  }
};

/// Every node trains on all samples, shuffled independently.
class shared_partition : public partition_factory {
public:
  bool is_iid() const override { return true; }

  shards make(const partition_request& request, random_stream&) const override {
    require_samples(request, 1, "shared");
    require_memory(static_cast<double>(request.nodes)
                     * static_cast<double>(request.samples.size_bytes()),
                   "nodes.count: the shards of partition 'shared'");
    return shards(
      static_cast<size_t>(request.nodes),
      std::vector<int64_t>{request.samples.begin(), request.samples.end()});
  }
};

// -- only some classes per node -----------------------------------------------

/// Sorts the samples by label, splits them into nodes x `shards_per_node`
/// shards, and assigns these at random (McMahan et al. 2017).
class shards_partition : public partition_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer(
      "shards_per_node", shards_per_node_, at_least(1),
      "the samples are sorted by label and cut into equal pieces, of which "
      "each node gets this many. Fewer pieces give each node fewer classes");
  }

  shards make(const partition_request& request,
              random_stream& stream) const override {
    require_classes(request, "shards");
    if (request.nodes > 0
        && shards_per_node_ > std::ssize(request.samples) / request.nodes)
      throw input_error(
        fmt::format("partition 'shards' cannot make {} nodes x {} shards from "
                    "{} samples; decrease shards_per_node",
                    request.nodes, shards_per_node_, request.samples.size()));
    auto parts = request.nodes * shards_per_node_;
    require_samples(request, parts, "shards");
    // After sorting by label, each consecutive run holds only a few classes.
    std::vector<int64_t> order;
    for (const auto& members : samples_by_class(request))
      add_samples(order, members);
    return deal_at_random(split_evenly(order, parts),
                          static_cast<size_t>(request.nodes), stream);
  }

private:
  int64_t shards_per_node_ = 2;
};

/// Assigns disjoint classes to the nodes, round-robin after a shuffle.
/// `equal_sizes` subsamples all shards to the smallest size, as in the
/// published parameter server experiments.
class labels_partition : public partition_factory {
public:
  explicit labels_partition(bool equal_sizes) : equal_sizes_(equal_sizes) {}

  shards make(const partition_request& request,
              random_stream& stream) const override {
    auto scheme = equal_sizes_ ? "labels" : "labels_unscaled";
    require_classes(request, scheme);
    require_samples(request, request.nodes, scheme);
    auto members = samples_by_class(request);
    auto nodes = static_cast<size_t>(request.nodes);
    if (members.size() % nodes != 0)
      throw input_error(fmt::format(
        "partition '{}' cannot divide {} classes evenly among {} nodes", scheme,
        members.size(), nodes));
    auto result = deal_at_random(std::move(members), nodes, stream);
    require_nonempty_shards(result, scheme);
    if (equal_sizes_)
      truncate_to_smallest(result, stream);
    return result;
  }

private:
  static void truncate_to_smallest(shards& parts, random_stream& stream) {
    auto smallest = smallest_size(parts);
    for (auto& shard : parts) {
      stream.shuffle(std::span{shard});
      shard.resize(smallest);
    }
  }

  bool equal_sizes_;
};

/// Gives each node a window of consecutive classes, as the published
/// peer-to-peer experiments do. After the classes are shuffled, node k gets
/// `classes_per_node` of them starting at k * `shift`, with wraparound. A class
/// in several windows is split among those nodes with weights 1 - u * `lambda`,
/// for u uniform in [0, 1). A class in no window is unused.
class class_windows_partition : public partition_factory {
public:
  void describe(option_visitor& visitor) override {
    visitor.integer(
      "classes_per_node", classes_per_node_, at_least(1),
      "classes per node (node_per_classes in the reference code)");
    visitor.integer(
      "shift", shift_, at_least(0),
      "number of classes by which each node's window is shifted from that of "
      "the previous node (nshift_of_nodes in the reference code)");
    visitor.real(
      "lambda", lambda_, between_open(0, 1),
      "imbalance when several nodes share a class: each gets a part in "
      "proportion to a random weight between 1 - lambda and 1; 0: equal parts");
  }

  shards make(const partition_request& request,
              random_stream& stream) const override {
    require_classes(request, "class_windows");
    require_samples(request, request.nodes, "class_windows");
    auto members = samples_by_class(request);
    if (std::cmp_greater(classes_per_node_, members.size()))
      throw input_error(
        fmt::format("partition 'class_windows' cannot give a node {} of {} "
                    "classes; decrease classes_per_node",
                    classes_per_node_, members.size()));
    stream.shuffle(std::span{members});
    shards result(static_cast<size_t>(request.nodes));
    for (size_t place = 0; place < members.size(); ++place) {
      auto nodes = holders(place, members.size(), result.size());
      if (nodes.empty())
        continue;
      std::vector<double> weights;
      for (size_t i = 0; i < nodes.size(); ++i)
        weights.push_back(1 - stream.uniform() * lambda_);
      stream.shuffle(std::span{members[place]});
      auto parts = split_by_weights(members[place], weights);
      for (size_t i = 0; i < nodes.size(); ++i)
        add_samples(result[nodes[i]], parts[i]);
    }
    require_nonempty_shards(result, "class_windows");
    return result;
  }

private:
  /// The nodes whose window covers the class at `place`.
  std::vector<size_t> holders(size_t place, size_t classes,
                              size_t nodes) const {
    // Modulo first: the product of two large options must not overflow.
    auto shift = static_cast<size_t>(shift_) % classes;
    std::vector<size_t> result;
    for (size_t node = 0; node < nodes; ++node) {
      auto first = node % classes * shift % classes;
      auto distance = (place + classes - first) % classes;
      if (std::cmp_less(distance, classes_per_node_))
        result.push_back(node);
    }
    return result;
  }

  int64_t classes_per_node_ = 8;
  int64_t shift_ = 4;
  double lambda_ = 0.2;
};

// -- skew drawn from a symmetric Dirichlet distribution -----------------------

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
      best = std::max(best, smallest_size(result));
      if (std::cmp_greater_equal(smallest_size(result), min_samples_))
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
    auto most = std::ssize(request.samples) / request.nodes;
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
        add_samples(result[i], parts[i]);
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

registry<partition_factory> built_in_partitions() {
  registry<partition_factory> result{"partition"};
  result.add({"iid", "IID: random disjoint shards of equal size",
              [] { return std::make_unique<iid_partition>(); }});
  result.add({"contiguous", "disjoint shards of equal size, in dataset order",
              [] { return std::make_unique<contiguous_partition>(); }});
  result.add({"shared", "every node holds all samples",
              [] { return std::make_unique<shared_partition>(); }});
  result.add({"shards",
              "non-IID: randomly assigned shards of the label-sorted data "
              "(McMahan et al. 2017)",
              [] { return std::make_unique<shards_partition>(); }});
  result.add(
    {"labels",
     "non-IID: disjoint classes per node, truncated to equal shard sizes",
     [] { return std::make_unique<labels_partition>(/*equal_sizes=*/true); }});
  result.add(
    {"labels_unscaled", "non-IID: disjoint classes per node",
     [] { return std::make_unique<labels_partition>(/*equal_sizes=*/false); }});
  result.add({"class_windows",
              "non-IID: overlapping windows of classes, as in the published "
              "peer-to-peer experiments",
              [] { return std::make_unique<class_windows_partition>(); }});
  result.add({"dirichlet",
              "non-IID: splits each class in proportions drawn from "
              "Dirichlet(alpha) (Yurochkin et al. 2019)",
              [] { return std::make_unique<dirichlet_partition>(); }});
  result.add({"quantity_skew",
              "random shards with sizes drawn from Dirichlet(alpha) (Li et al. "
              "2022)",
              [] { return std::make_unique<quantity_skew_partition>(); }});
  return result;
}

} // namespace caps
