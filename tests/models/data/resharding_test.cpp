#include "tests/support/catch.hpp"

#include "models/data/resharding.hpp"

namespace resharding_test {

using caps::reassigned_samples;
using caps::shards;
using samples = std::vector<int64_t>;

namespace {

const shards five{{10, 11}, {20, 21, 22}, {30}, {40, 41, 42, 43}, {50}};

samples inherited(const samples& live_nodes, int64_t recipient) {
  return reassigned_samples(five, live_nodes, recipient);
}

} // namespace

TEST_CASE("samples of departed nodes are redistributed to live nodes",
          "[resharding]") {
  CHECK(inherited({0, 2, 3, 4}, 0) == samples{20});
  CHECK(inherited({0, 2, 3, 4}, 2) == samples{21});
  CHECK(inherited({0, 2, 3, 4}, 3) == samples{22});
  CHECK(inherited({0, 2, 3, 4}, 4).empty());
  // Two nodes have left: 20 21 22 40 41 42 43 are assigned round-robin.
  CHECK(inherited({0, 2, 4}, 0) == samples{20, 40, 43});
  CHECK(inherited({0, 2, 4}, 2) == samples{21, 41});
  CHECK(inherited({0, 2, 4}, 4) == samples{22, 42});
  CHECK(inherited({4}, 4).size() == 10);
}

TEST_CASE("resharding requires a departed node and a live recipient",
          "[resharding]") {
  CHECK(inherited({0, 1, 2, 3, 4}, 1).empty());
  CHECK(inherited({0, 2}, 1).empty());
  CHECK(inherited({}, 1).empty());
}

TEST_CASE("redistributed sizes count the inherited samples", "[resharding]") {
  auto live_nodes
    = GENERATE(samples{0, 2, 4, 5}, samples{0, 1, 2, 3, 4}, samples{5});
  auto sizes = caps::redistributed_sizes({2, 3, 1, 4, 1}, live_nodes);
  for (size_t i = 0; i < five.size(); ++i)
    CHECK(sizes[i]
          == std::ssize(five[i])
               + std::ssize(inherited(live_nodes, static_cast<int64_t>(i))));
}

TEST_CASE("resharding ignores parameter servers", "[resharding]") {
  CHECK(inherited({0, 2, 3, 4, 5, 6}, 4) == inherited({0, 2, 3, 4}, 4));
  CHECK(inherited({0, 2, 5, 6}, 5).empty());
}

} // namespace resharding_test
