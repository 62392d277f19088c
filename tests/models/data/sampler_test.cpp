#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "models/data/sampler.hpp"
#include "tests/support/memory_state.hpp"

#include <algorithm>
#include <numeric>
#include <vector>

namespace sampler_test {

using caps::random_stream;
using caps::sampler;

namespace {

std::vector<int64_t> shard(int64_t size) {
  std::vector<int64_t> result;
  for (int64_t i = 0; i < size; ++i)
    result.push_back(3 * i + 1);
  return result;
}

std::vector<int64_t> step(sampler& x) {
  auto batch = x.next();
  return {batch.begin(), batch.end()};
}

std::vector<int64_t> epoch(sampler& batches) {
  std::vector<int64_t> result;
  for (int64_t i = 0; i < batches.steps_per_epoch(); ++i) {
    auto batch = step(batches);
    result.insert(result.end(), batch.begin(), batch.end());
  }
  return result;
}

std::vector<int64_t> sorted(std::vector<int64_t> values) {
  std::sort(values.begin(), values.end());
  return values;
}

} // namespace

TEST_CASE("an epoch visits every sample once, in a new order", "[sampler]") {
  sampler batches{shard(10), {.batch_size = 4}, random_stream{1}};
  CHECK(batches.steps_per_epoch() == 3);
  CHECK(step(batches).size() == 4);
  CHECK(step(batches).size() == 4);
  CHECK(batches.epochs() == 0);
  CHECK(step(batches).size() == 2); // partial last batch
  CHECK(batches.epochs() == 1);
  CHECK(batches.steps() == 3);
  auto first = epoch(batches);
  auto second = epoch(batches);
  CHECK(first != second);
  CHECK(sorted(first) == shard(10));
  CHECK(sorted(second) == shard(10));
}

TEST_CASE("all sample orders are equally likely", "[sampler]") {
  sampler batches{shard(3), {.batch_size = 1}, random_stream{2}};
  std::vector<int> count(10);
  for (int i = 0; i < 6'000; ++i) {
    auto order = epoch(batches);
    ++count[static_cast<size_t>(order[0] + (order[1] > order[2]))];
  }
  for (auto c : count)
    CHECK((c == 0 || std::abs(c - 1'000) < 120));
  CHECK(std::count(count.begin(), count.end(), 0) == 4);
}

TEST_CASE("the sample order depends only on the random stream", "[sampler]") {
  sampler batches{shard(50), {}, random_stream{1}};
  sampler same{shard(50), {}, random_stream{1}};
  sampler other{shard(50), {}, random_stream{2}};
  auto order = epoch(batches);
  CHECK(epoch(same) == order);
  CHECK(epoch(other) != order);
}

TEST_CASE("samples_per_node draws samples once", "[sampler]") {
  sampler batches{
    shard(100), {.batch_size = 8, .samples_per_node = 20}, random_stream{3}};
  CHECK(batches.samples_per_epoch() == 20);
  CHECK(batches.steps_per_epoch() == 3);
  auto chosen = sorted(epoch(batches));
  CHECK(chosen.size() == 20);
  CHECK(std::adjacent_find(chosen.begin(), chosen.end()) == chosen.end());
  CHECK(chosen.back() > 100); // not simply the first ones
  CHECK(sorted(epoch(batches)) == chosen);
  sampler whole{shard(5), {.samples_per_node = 20}, random_stream{3}};
  CHECK(whole.samples_per_epoch() == 5);
}

TEST_CASE("a full batch keeps the order of the shard", "[sampler]") {
  for (int64_t batch : {0, 10, 11}) {
    sampler batches{shard(10), {.batch_size = batch}, random_stream{1}};
    CHECK(batches.steps_per_epoch() == 1);
    CHECK(step(batches) == shard(10));
    CHECK(step(batches) == shard(10));
  }
}

TEST_CASE("a restored sampler yields the same batches", "[sampler]") {
  const caps::sampler_options options{.batch_size = 4, .samples_per_node = 14};
  for (int taken : {0, 1, 3, 4, 7, 8, 9}) {
    sampler batches{shard(30), options, random_stream{6}};
    for (int i = 0; i < taken; ++i)
      batches.next();
    caps::test::memory_state state;
    state.save(batches);
    std::vector<std::vector<int64_t>> expected;
    for (int i = 0; i < 10; ++i)
      expected.push_back(step(batches));
    // Restore into the same sampler and into a new one.
    state.load(batches);
    sampler fresh{shard(30), options, random_stream{6}};
    state.load(fresh);
    CHECK(fresh.steps() == taken);
    for (const auto& batch : expected) {
      CHECK(step(batches) == batch);
      CHECK(step(fresh) == batch);
    }
  }
}

TEST_CASE("a sampler rejects an empty shard and invalid options", "[sampler]") {
  CHECK_THROWS_AS((sampler{{}, {}, random_stream{1}}), caps::input_error);
  CHECK_THROWS_AS((sampler{{1}, {.batch_size = -1}, random_stream{1}}),
                  caps::input_error);
  CHECK_THROWS_AS((sampler{{1}, {.samples_per_node = -1}, random_stream{1}}),
                  caps::input_error);
}

} // namespace sampler_test
