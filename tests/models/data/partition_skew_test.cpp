#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/row_dataset.hpp"
#include "tests/models/data/partition_support.hpp"

#include <ATen/ops/zeros.h>

#include <cmath>
#include <limits>

namespace partition_skew_test {

using caps::input_error;
using caps::shards;
using namespace caps::test;

namespace {

std::string partition_error(const std::string& name, const caps::dataset& data,
                            int64_t nodes, const option_values& options = {}) {
  return message_of<input_error>(
    [&] { partition_data(name, data, nodes, options); });
}

/// Returns the mean total variation distance between each node's class
/// distribution and the global one: 0 for IID, near 1 for disjoint classes.
double skew(const caps::dataset& data, const shards& node_shards) {
  auto shares = [&](const std::vector<int64_t>& shard) {
    std::vector<double> result;
    for (auto count : caps::class_histogram(data, shard))
      result.push_back(static_cast<double>(count)
                       / static_cast<double>(shard.size()));
    return result;
  };
  auto overall = shares(all_of(data));
  double sum = 0;
  for (const auto& x : node_shards) {
    auto own = shares(x);
    for (size_t c = 0; c < own.size(); ++c)
      sum += std::abs(own[c] - overall[c]) / 2;
  }
  return sum / static_cast<double>(node_shards.size());
}

double size_deviation(const shards& node_shards) {
  double sum = 0, squares = 0;
  for (auto size : sizes(node_shards)) {
    sum += static_cast<double>(size);
    squares += static_cast<double>(size * size);
  }
  auto n = static_cast<double>(node_shards.size());
  return std::sqrt(squares / n - sum / n * sum / n) / (sum / n);
}

} // namespace

TEST_CASE("labels gives every node its own classes", "[partition_skew]") {
  auto data = labeled(1'003, 10); // some classes have 101 samples
  for (auto name : {"labels", "labels_unscaled"})
    for (int64_t nodes : {1, 2, 5, 10}) {
      auto node_shards = partition_data(name, data, nodes);
      std::set<int64_t> seen;
      for (const auto& x : node_shards) {
        auto classes = classes_in(data, x);
        CHECK(std::cmp_equal(classes.size(), 10 / nodes));
        seen.merge(classes);
        CHECK(classes.empty()); // disjoint from all earlier shards
      }
      CHECK(seen.size() == 10);
      CHECK(partition_data(name, data, nodes) == node_shards);
    }
  CHECK(classes_in(data, partition_data("labels", data, 5)[0])
        != classes_in(data, partition_data("labels", data, 5, {}, 2)[0]));
}

TEST_CASE("labels truncates to the smallest shard", "[partition_skew]") {
  auto data = labeled(1'003, 10);
  auto whole = partition_data("labels_unscaled", data, 5);
  CHECK(disjoint_and_complete(whole, data));
  auto cut = partition_data("labels", data, 5);
  auto counts = sizes(whole);
  auto smallest = *std::min_element(counts.begin(), counts.end());
  CHECK(sizes(cut) == std::vector<int64_t>(5, smallest));
  auto all = joined(cut);
  CHECK(std::adjacent_find(all.begin(), all.end()) == all.end());
}

TEST_CASE("labels requires a class count divisible by the node count",
          "[partition_skew]") {
  auto data = labeled(100, 10);
  CHECK(partition_error("labels", data, 3)
        == "partition 'labels' cannot divide 10 classes evenly among 3 nodes");
  CHECK(
    contains(partition_error("labels_unscaled", data, 20), "among 20 nodes"));
  CHECK(contains(partition_error("labels", data, 0), "not 0"));
  // Five samples of classes 0 to 4 out of 10: some nodes get nothing.
  CHECK(
    contains(partition_error("labels", labeled(5, 10), 5), "without a sample"));
}

TEST_CASE("class windows overlap as published", "[partition_skew]") {
  // Three nodes, windows of 8 of 10 classes, 4 apart: places 0-7, 4-11, 8-15.
  auto data = labeled(10'000, 10);
  auto node_shards = partition_data("class_windows", data, 3);
  CHECK(disjoint_and_complete(node_shards, data));
  std::vector<std::set<int64_t>> held;
  for (const auto& x : node_shards)
    held.push_back(classes_in(data, x));
  for (const auto& classes : held)
    CHECK(classes.size() == 8);
  auto common = [&](size_t i, size_t j) {
    int result = 0;
    for (auto c : held[i])
      result += held[j].contains(c);
    return result;
  };
  CHECK(common(0, 1) == 6); // places 4-7 and 0, 1
  CHECK(common(1, 2) == 6); // places 8, 9, 0, 1 and 4, 5
  CHECK(common(0, 2) == 6); // places 0-5
  CHECK(partition_data("class_windows", data, 3) == node_shards);
  CHECK(partition_data("class_windows", data, 3, {}, 2) != node_shards);
}

TEST_CASE("a shared class is divided with weights", "[partition_skew]") {
  auto data = labeled(10'000, 10);
  double least = 1, most = 0;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    auto node_shards = partition_data(
      "class_windows", data, 2,
      {{"classes_per_node", int64_t{10}}, {"lambda", 0.2}}, seed);
    for (auto count : caps::class_histogram(data, node_shards[0])) {
      least = std::min(least, static_cast<double>(count) / 1'000);
      most = std::max(most, static_cast<double>(count) / 1'000);
    }
  }
  // Weights lie in (0.8, 1]: a share in [0.8 / 1.8, 1 / 1.8].
  CHECK(least >= 0.4444 - 0.001);
  CHECK(least < 0.46);
  CHECK(most <= 0.5556 + 0.001);
  CHECK(most > 0.54);
  auto even
    = partition_data("class_windows", data, 4,
                     {{"classes_per_node", int64_t{10}}, {"lambda", 0.0}});
  for (const auto& x : even)
    CHECK(caps::class_histogram(data, x) == std::vector<int64_t>(10, 250));
}

TEST_CASE("class window options are validated", "[partition_skew]") {
  auto data = labeled(1'000, 10);
  CHECK(partition_error("class_windows", data, 3,
                        {{"classes_per_node", int64_t{11}}})
        == "partition 'class_windows' cannot give a node 11 of 10 classes; "
           "decrease classes_per_node");
  CHECK(contains(partition_error("class_windows", labeled(20, 10), 20),
                 "without a sample"));
  // With one class per node, two classes are unassigned.
  auto node_shards
    = partition_data("class_windows", data, 8,
                     {{"classes_per_node", int64_t{1}}, {"shift", int64_t{1}}});
  CHECK(sizes(node_shards) == std::vector<int64_t>(8, 100));
  constexpr auto huge = caps::count_max;
  CHECK(partition_data("class_windows", data, 8, {{"shift", huge}}).size()
        == 8);
}

TEST_CASE("Dirichlet skew grows as alpha falls", "[partition_skew]") {
  auto data = labeled(20'000, 10);
  auto mean_skew = [&](double alpha) {
    double sum = 0;
    for (uint64_t seed = 0; seed < 5; ++seed)
      sum += skew(
        data, partition_data("dirichlet", data, 8, {{"alpha", alpha}}, seed));
    return sum / 5;
  };
  auto even = mean_skew(1'000);
  auto mild = mean_skew(10);
  auto strong = mean_skew(0.5);
  auto extreme = mean_skew(0.05);
  CHECK(even < 0.02);
  CHECK(even < mild);
  CHECK(mild < strong);
  CHECK(strong < extreme);
  CHECK(extreme > 0.6);
  auto node_shards = partition_data("dirichlet", data, 8);
  CHECK(disjoint_and_complete(node_shards, data));
  CHECK(partition_data("dirichlet", data, 8) == node_shards);
  CHECK(partition_data("dirichlet", data, 8, {}, 2) != node_shards);
}

TEST_CASE("quantity skew changes sizes, not classes", "[partition_skew]") {
  auto data = labeled(20'000, 10);
  auto even = partition_data("quantity_skew", data, 8, {{"alpha", 1'000.0}});
  auto uneven = partition_data("quantity_skew", data, 8, {{"alpha", 0.5}});
  CHECK(disjoint_and_complete(even, data));
  CHECK(disjoint_and_complete(uneven, data));
  CHECK(size_deviation(even) < 0.1);
  CHECK(size_deviation(uneven) > 0.5);
  CHECK(skew(data, even) < 0.05);
  caps::row_dataset rows{at::zeros({50, 2}), at::zeros({50})};
  CHECK(disjoint_and_complete(partition_data("quantity_skew", rows, 3), rows));
}

TEST_CASE("skewed shards respect min_samples", "[partition_skew]") {
  auto data = labeled(1'000, 10);
  for (auto name : {"dirichlet", "quantity_skew"}) {
    for (uint64_t seed = 0; seed < 20; ++seed)
      for (auto size : sizes(partition_data(
             name, data, 8, {{"alpha", 1.0}, {"min_samples", int64_t{20}}},
             seed)))
        CHECK(size >= 20);
    CHECK(
      contains(partition_error(name, data, 8, {{"min_samples", int64_t{126}}}),
               "each of 8 nodes 126 of 1000 samples"));
    // A tiny alpha assigns whole classes, or all data, to one node.
    CHECK(
      contains(partition_error(name, data, 40, {{"alpha", 1e-9}}),
               "with alpha 1e-09 leaves one of 40 nodes with fewer than 1"));
    for (auto bad : {0.0, -1.0, std::nan("")})
      CHECK_THROWS_AS(partition_data(name, data, 2, {{"alpha", bad}}),
                      input_error);
    CHECK(contains(partition_error(name, data, 0), "not 0"));
    CHECK(
      contains(partition_error(name, data, 1'001), "1001 shards from 1000"));
  }
  caps::row_dataset rows{at::zeros({50, 2}), at::zeros({50})};
  for (auto name : {"labels", "labels_unscaled", "class_windows", "dirichlet"})
    CHECK(contains(partition_error(name, rows, 2), "requires class labels"));
}

} // namespace partition_skew_test
