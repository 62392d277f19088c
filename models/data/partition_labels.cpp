// Data partitions that give each node only some of the classes.

#include "models/data/partition_schemes.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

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
    stream.shuffle(std::span{members});
    shards result(nodes);
    for (size_t i = 0; i < members.size(); ++i) {
      auto& shard = result[i % nodes];
      shard.insert(shard.end(), members[i].begin(), members[i].end());
    }
    require_nonempty_shards(result, scheme);
    if (equal_sizes_)
      truncate_to_smallest(result, stream);
    return result;
  }

private:
  static void truncate_to_smallest(shards& parts, random_stream& stream) {
    auto smallest = parts.front().size();
    for (const auto& shard : parts)
      smallest = std::min(smallest, shard.size());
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
        result[nodes[i]].insert(result[nodes[i]].end(), parts[i].begin(),
                                parts[i].end());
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

} // namespace

std::unique_ptr<partition_factory> make_labels_partition() {
  return std::make_unique<labels_partition>(/*equal_sizes=*/true);
}

std::unique_ptr<partition_factory> make_labels_unscaled_partition() {
  return std::make_unique<labels_partition>(/*equal_sizes=*/false);
}

std::unique_ptr<partition_factory> make_class_windows_partition() {
  return std::make_unique<class_windows_partition>();
}

} // namespace caps
