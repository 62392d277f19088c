#include "tests/support/catch.hpp"

#include "models/data/orphans.hpp"

using caps::inherited_samples;
using caps::shards;
using samples = std::vector<int64_t>;

namespace {

const shards five{{10, 11}, {20, 21, 22}, {30}, {40, 41, 42, 43}, {50}};

samples inherited(const samples& living, int64_t heir) {
  return inherited_samples(five, living, heir);
}

} // namespace

TEST_CASE("who is gone leaves samples to all who live", "[orphans]") {
  CHECK(inherited({0, 2, 3, 4}, 0) == samples{20});
  CHECK(inherited({0, 2, 3, 4}, 2) == samples{21});
  CHECK(inherited({0, 2, 3, 4}, 3) == samples{22});
  CHECK(inherited({0, 2, 3, 4}, 4).empty());
  // Two are gone: 20 21 22 40 41 42 43, dealt one by one.
  CHECK(inherited({0, 2, 4}, 0) == samples{20, 40, 43});
  CHECK(inherited({0, 2, 4}, 2) == samples{21, 41});
  CHECK(inherited({0, 2, 4}, 4) == samples{22, 42});
  CHECK(inherited({4}, 4).size() == 10);
}

TEST_CASE("nobody inherits while all live, nor who does not", "[orphans]") {
  CHECK(inherited({0, 1, 2, 3, 4}, 1).empty());
  CHECK(inherited({0, 2}, 1).empty());
  CHECK(inherited({}, 1).empty());
}

TEST_CASE("redistributed sizes count the inherited samples", "[orphans]") {
  auto living
    = GENERATE(samples{0, 2, 4, 5}, samples{0, 1, 2, 3, 4}, samples{5});
  auto sizes = caps::redistributed_sizes({2, 3, 1, 4, 1}, living);
  for (size_t i = 0; i < five.size(); ++i)
    CHECK(sizes[i]
          == std::ssize(five[i])
               + std::ssize(inherited(living, static_cast<int64_t>(i))));
}

TEST_CASE("servers neither leave nor inherit samples", "[orphans]") {
  CHECK(inherited({0, 2, 3, 4, 5, 6}, 4) == inherited({0, 2, 3, 4}, 4));
  CHECK(inherited({0, 2, 5, 6}, 5).empty());
}
