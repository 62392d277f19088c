#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/row_dataset.hpp"
#include "tests/models/data/partition_support.hpp"

#include <ATen/ops/zeros.h>

#include <algorithm>
#include <limits>
#include <set>

namespace partition_test {

using caps::input_error;
using caps::random_stream;
using caps::shards;
using namespace caps::test;

TEST_CASE("iid shards are even, random and complete", "[partition]") {
  auto data = labeled(1'000, 10);
  auto node_shards = partition_data("iid", data, 3);
  CHECK(sizes(node_shards) == std::vector<int64_t>{334, 333, 333});
  CHECK(disjoint_and_complete(node_shards, data));
  CHECK(partition_data("iid", data, 3) == node_shards);
  CHECK(partition_data("iid", data, 3, {}, 2) != node_shards);
  for (const auto& x : node_shards)
    CHECK(classes_in(data, x).size() == 10);
  CHECK(partition_data("iid", labeled(3, 2), 3).size() == 3);
}

TEST_CASE("contiguous shards keep the order", "[partition]") {
  caps::row_dataset data{at::zeros({7, 2}), at::zeros({7})};
  CHECK(partition_data("contiguous", data, 3)
        == shards{{0, 1, 2}, {3, 4}, {5, 6}});
}

TEST_CASE("the shared partition gives every node all samples", "[partition]") {
  auto data = labeled(7, 3);
  CHECK(partition_data("shared", data, 12) == shards(12, all_of(data)));
  CHECK_THROWS_AS(partition_data("shared", data, 0), input_error);
  CHECK_THROWS_AS(partition_data("shared", labeled(0, 3), 2), input_error);
}

TEST_CASE("label shards hold few classes", "[partition]") {
  auto data = labeled(1'000, 10);
  auto node_shards
    = partition_data("shards", data, 10); // runs of 50, classes of 100
  CHECK(sizes(node_shards) == std::vector<int64_t>(10, 100));
  CHECK(disjoint_and_complete(node_shards, data));
  for (const auto& x : node_shards)
    CHECK(classes_in(data, x).size() <= 2);
  CHECK(partition_data("shards", data, 10) == node_shards);
  CHECK(partition_data("shards", data, 10, {}, 2) != node_shards);
  auto one
    = partition_data("shards", data, 10, {{"shards_per_node", int64_t{1}}});
  std::set<int64_t> seen;
  for (const auto& shard : one) {
    CHECK(classes_in(data, shard).size() == 1);
    seen.merge(classes_in(data, shard));
  }
  CHECK(seen.size() == 10);
}

TEST_CASE("a partition assigns only the given samples", "[partition]") {
  auto data = labeled(100, 10);
  const std::vector<int64_t> samples{3, 50, 51, 70, 71, 99};
  for (auto name : {"iid", "contiguous", "shards"}) {
    random_stream stream{1};
    auto xs = configured(caps::built_in_partitions(), name)
                ->make({data, samples, 2}, stream);
    CHECK(joined(xs) == samples);
  }
}

TEST_CASE("more shards than samples are refused", "[partition]") {
  auto data = labeled(5, 5);
  auto partition_error = [&](const std::string& name, int64_t nodes,
                             const option_values& options = {}) {
    return message_of<input_error>(
      [&] { partition_data(name, data, nodes, options); });
  };
  CHECK(partition_error("iid", 6)
        == "partition 'iid' cannot make 6 shards from 5 samples");
  CHECK(contains(partition_error("contiguous", 6), "6 shards from 5"));
  CHECK(contains(partition_error("iid", 0), "at least one node, not 0"));
  CHECK(contains(partition_error("shards", 0), "at least one node, not 0"));
  CHECK(contains(partition_error("shards", 3),
                 "3 nodes x 2 shards from 5 samples"));
  CHECK(contains(
    partition_error("shards", 3, {{"shards_per_node", caps::count_max}}),
    "from 5 samples"));
  caps::row_dataset rows{at::zeros({7, 2}), at::zeros({7})};
  CHECK_THROWS_AS(partition_data("shards", rows, 2), input_error);
}

TEST_CASE("the validation split is disjoint and deterministic", "[partition]") {
  random_stream stream{4}, same{4}, other{5};
  auto split = caps::hold_out(100, 20, stream);
  CHECK(split.validation.size() == 20);
  CHECK(split.train.size() == 80);
  CHECK(std::is_sorted(split.train.begin(), split.train.end()));
  CHECK(std::is_sorted(split.validation.begin(), split.validation.end()));
  auto all = split.train;
  all.insert(all.end(), split.validation.begin(), split.validation.end());
  std::sort(all.begin(), all.end());
  CHECK(std::unique(all.begin(), all.end()) == all.end());
  CHECK(all.back() == 99);
  CHECK(caps::hold_out(100, 20, same).validation == split.validation);
  CHECK(caps::hold_out(100, 20, other).validation != split.validation);
  CHECK(caps::hold_out(3, 0, stream).train == std::vector<int64_t>{0, 1, 2});
  CHECK_THROWS_AS(caps::hold_out(10, 10, stream), input_error);
  CHECK_THROWS_AS(caps::hold_out(10, -1, stream), input_error);
}

TEST_CASE("each sample is held out in one fold", "[partition]") {
  std::vector<int64_t> all;
  for (int64_t fold = 0; fold < 3; ++fold) {
    caps::random_stream stream{7};
    auto split = caps::hold_out_fold(100, 3, fold, stream);
    CHECK(std::ssize(split.train) + std::ssize(split.validation) == 100);
    CHECK((split.validation.size() == 33 || split.validation.size() == 34));
    all.insert(all.end(), split.validation.begin(), split.validation.end());
  }
  std::ranges::sort(all);
  for (int64_t i = 0; i < 100; ++i)
    CHECK(all[static_cast<size_t>(i)] == i);
  caps::random_stream stream{7};
  CHECK_THROWS_AS(caps::hold_out_fold(100, 3, 3, stream), input_error);
  CHECK_THROWS_AS(caps::hold_out_fold(2, 3, 0, stream), input_error);
}

TEST_CASE("a histogram counts the classes of a shard", "[partition]") {
  auto data = labeled(10, 4); // labels 0 3 2 1 0 3 2 1 0 3
  CHECK(caps::class_histogram(data, std::vector<int64_t>{0, 1, 4, 8})
        == std::vector<int64_t>{3, 0, 0, 1});
  caps::row_dataset rows{at::zeros({7, 2}), at::zeros({7})};
  CHECK(caps::class_histogram(rows, std::vector<int64_t>{0}).empty());
}

} // namespace partition_test
