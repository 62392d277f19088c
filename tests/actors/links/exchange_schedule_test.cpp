#include "tests/support/catch.hpp"

#include "actors/links/base_graphs.hpp"
#include "actors/links/exchange_schedule.hpp"
#include "tests/support/set_options.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace exchange_schedule_test {

using caps::exchange_schedule;

namespace {

using lists = std::vector<std::vector<int64_t>>;

const lists ring5{{1, 4}, {0, 2}, {1, 3}, {2, 4}, {0, 3}};
const lists full4{{1, 2, 3}, {0, 2, 3}, {0, 1, 3}, {0, 1, 2}};

/// Returns whether `from` sends to `to`. Accepts ids of any integer type.
template <class A, class B>
bool due(const exchange_schedule& x, int64_t step, A from, B to) {
  return x.due(step, static_cast<caps::node_id>(from),
               static_cast<caps::node_id>(to));
}

std::shared_ptr<const exchange_schedule>
make(const std::string& kind, const lists& out,
     const caps::test::option_values& options = {}, uint64_t seed = 1) {
  return caps::test::configured(caps::built_in_exchange_schedules(), kind,
                                options)
    ->make({out, false, seed});
}

/// Returns each node's exchange partners after `step`.
lists partners(const exchange_schedule& schedule, const lists& out,
               int64_t step) {
  lists result(out.size());
  for (size_t i = 0; i < out.size(); ++i)
    for (auto j : out[i])
      if (due(schedule, step, i, j))
        result[i].push_back(j);
  return result;
}

/// Both ends of an edge agree on the step.
void check_schedule_symmetry(const exchange_schedule& schedule,
                             const lists& out) {
  for (int64_t step = 0; step < 50; ++step)
    for (size_t i = 0; i < out.size(); ++i)
      for (auto j : out[i])
        REQUIRE(due(schedule, step, i, j) == due(schedule, step, j, i));
}

} // namespace

TEST_CASE("every_step exchanges on all edges", "[exchange_schedule]") {
  auto schedule = make("every_step", ring5);
  CHECK(schedule->round() == 1);
  CHECK(!schedule->averages_in_groups());
  for (int64_t step : {0, 1, 17})
    CHECK(partners(*schedule, ring5, step) == ring5);
}

TEST_CASE("a round exchanges on every edge once", "[exchange_schedule]") {
  for (int64_t steps : {1, 3, 8}) {
    auto schedule = make("round", ring5, {{"steps", steps}});
    CHECK(schedule->round() == steps);
    check_schedule_symmetry(*schedule, ring5);
    for (int64_t round = 0; round < 3; ++round)
      for (size_t i = 0; i < ring5.size(); ++i)
        for (auto j : ring5[i]) {
          int64_t count = 0;
          for (int64_t step = 0; step < steps; ++step)
            count += due(*schedule, round * steps + step, i, j);
          CHECK(count == 1);
        }
  }
}

TEST_CASE("a round exchanges at the configured positions",
          "[exchange_schedule]") {
  lists chain{{1}, {0, 2}, {1}};
  auto schedule = make("round", chain,
                       {{"steps", int64_t{4}},
                        {"positions", std::vector<int64_t>{0, 1, 3, 1, 2, 0}}});
  CHECK(partners(*schedule, chain, 0) == lists{{}, {2}, {1}});
  CHECK(partners(*schedule, chain, 1) == lists{{}, {}, {}});
  CHECK(partners(*schedule, chain, 3) == lists{{1}, {0}, {}});
  CHECK(partners(*schedule, chain, 7) == lists{{1}, {0}, {}});
  auto refuse = [&](std::vector<int64_t> positions,
                    const std::string& description) {
    CHECK_THROWS_WITH(
      make("round", chain, {{"steps", int64_t{4}}, {"positions", positions}}),
      contains(description));
  };
  refuse({0, 1}, "three");
  refuse({0, 2, 1}, "no edge");
  refuse({0, 1, 4}, "4");
}

TEST_CASE("rotation visits neighbors round-robin", "[exchange_schedule]") {
  auto schedule = make("rotation", full4, {{"interval", int64_t{2}}});
  check_schedule_symmetry(*schedule, full4);
  for (int64_t step = 0; step < 24; step += 2)
    CHECK(partners(*schedule, full4, step) == lists(4));
  // In one cycle, each node initiates one two-way exchange with every other
  // node.
  for (int64_t first : {0, 6, 12}) {
    std::map<std::pair<size_t, int64_t>, int> times;
    for (int64_t step = first; step < first + 6; ++step) {
      auto pairs = partners(*schedule, full4, step);
      for (size_t i = 0; i < pairs.size(); ++i)
        for (auto j : pairs[i])
          ++times[{i, j}];
    }
    CHECK(times.size() == 12);
    for (auto [edge, count] : times)
      CHECK((count == 1 || count == 2));
  }
}

TEST_CASE("a random matching pairs nodes along edges", "[exchange_schedule]") {
  auto schedule = make("random_matching", ring5);
  CHECK(schedule->averages_in_groups());
  check_schedule_symmetry(*schedule, ring5);
  std::map<std::pair<size_t, int64_t>, int> times;
  for (int64_t step = 0; step < 200; ++step) {
    auto pairs = partners(*schedule, ring5, step);
    for (size_t i = 0; i < pairs.size(); ++i) {
      REQUIRE(pairs[i].size() <= 1);
      for (auto j : pairs[i])
        ++times[{i, j}];
    }
  }
  // All edges are selected about equally often.
  CHECK(times.size() == 10);
  for (auto [edge, count] : times)
    CHECK(count > 40);
  // The matching depends on the seed, not on the query order.
  auto same = make("random_matching", ring5);
  auto other = make("random_matching", ring5, {}, 2);
  bool differs = false;
  for (int64_t step = 199; step >= 0; --step) {
    REQUIRE(partners(*same, ring5, step) == partners(*schedule, ring5, step));
    differs
      = differs
        || partners(*other, ring5, step) != partners(*schedule, ring5, step);
  }
  CHECK(differs);
}

TEST_CASE("moshpit reaches exact consensus in one round",
          "[exchange_schedule]") {
  const std::vector<int64_t> sides{2, 3, 2};
  // Node (a, b, c) is 6 a + 2 b + c.
  lists out(12);
  for (size_t i = 0; i < 12; ++i)
    for (size_t j = 0; j < 12; ++j) {
      auto differ
        = (i / 6 != j / 6) + (i / 2 % 3 != j / 2 % 3) + (i % 2 != j % 2);
      if (differ == 1)
        out[i].push_back(static_cast<int64_t>(j));
    }
  auto schedule = make("moshpit", out, {{"grid_shape", sides}});
  CHECK(schedule->round() == 3);
  CHECK(schedule->averages_in_groups());
  check_schedule_symmetry(*schedule, out);
  std::vector<double> values(12);
  values[5] = 12;
  for (int64_t step = 0; step < 3; ++step) {
    auto groups = partners(*schedule, out, step);
    auto next = values;
    for (size_t i = 0; i < 12; ++i) {
      CHECK(std::ssize(groups[i]) == sides[static_cast<size_t>(step)] - 1);
      for (auto j : groups[i])
        next[i] += values[static_cast<size_t>(j)];
      next[i] /= static_cast<double>(groups[i].size() + 1);
    }
    values = next;
  }
  for (auto value : values)
    CHECK(value == Approx(1));
  CHECK_THROWS_WITH(
    make("moshpit", out, {{"grid_shape", std::vector<int64_t>{5, 2}}}),
    contains("5 x 2 does not match 12"));
  CHECK_THROWS_WITH(make("moshpit", ring5), contains("hamming"));
}

TEST_CASE(
  "base_k reaches exact consensus with bounded degree for any node count",
  "[exchange_schedule]") {
  auto peers = GENERATE(int64_t{1}, int64_t{2}, int64_t{3}, int64_t{5});
  for (size_t n = 1; n <= 60; ++n) {
    INFO(n << " nodes, " << peers << " peers");
    caps::base_graphs graphs{static_cast<int64_t>(n), peers};
    auto digits = std::log(static_cast<double>(n))
                  / std::log(static_cast<double>(peers + 1));
    CHECK(static_cast<double>(graphs.steps()) <= 2 * digits + 2);
    lists out(n);
    for (size_t i = 0; i < n; ++i) {
      for (int64_t step = 0; step < graphs.steps(); ++step)
        for (const auto& x : graphs.partners(step, static_cast<int64_t>(i)))
          out[i].push_back(x.node);
      std::ranges::sort(out[i]);
      out[i].erase(std::ranges::unique(out[i]).begin(), out[i].end());
    }
    auto schedule = make("base_k", out, {{"max_degree", peers}});
    CHECK(schedule->averages_in_groups());
    std::vector<double> values(n);
    values[n / 2] = static_cast<double>(n);
    for (int64_t step = schedule->round(); step < 2 * schedule->round();
         ++step) {
      auto groups = partners(*schedule, out, step);
      auto next = values;
      for (size_t i = 0; i < n; ++i) {
        REQUIRE(std::ssize(groups[i]) <= peers);
        for (auto j : groups[i]) {
          auto share = schedule->share(step, static_cast<caps::node_id>(j),
                                       static_cast<caps::node_id>(i));
          REQUIRE(share
                  == schedule->share(step, static_cast<caps::node_id>(i),
                                     static_cast<caps::node_id>(j)));
          next[i] += *share * (values[static_cast<size_t>(j)] - values[i]);
        }
      }
      values = next;
    }
    for (auto value : values)
      REQUIRE(value == Approx(1));
  }
  CHECK_THROWS_WITH(make("base_k", ring5), contains("topology.kind"));
}

TEST_CASE("one_peer_exponential doubles the distance", "[exchange_schedule]") {
  lists out(8);
  for (int64_t i = 0; i < 8; ++i)
    for (int64_t hop : {1, 2, 4})
      out[static_cast<size_t>(i)].push_back((i + hop) % 8);
  for (auto& xs : out)
    std::ranges::sort(xs);
  auto known = caps::built_in_exchange_schedules();
  auto schedule
    = known.at("one_peer_exponential").factory()->make({out, true, 1});
  CHECK(schedule->averages_in_groups());
  for (int64_t step = 0; step < 7; ++step)
    for (int64_t i = 0; i < 8; ++i) {
      auto expected = (i + (int64_t{1} << (step % 3))) % 8;
      for (auto j : out[static_cast<size_t>(i)])
        CHECK(due(*schedule, step, i, j) == (j == expected));
    }
}

TEST_CASE("with local steps, a schedule advances once per round",
          "[exchange_schedule]") {
  auto each = make("rotation", full4);
  auto schedule = caps::with_local_steps(each, 5);
  CHECK(schedule->round() == 5 * each->round());
  check_schedule_symmetry(*schedule, full4);
  const lists nobody(full4.size());
  for (int64_t step = 0; step < 60; ++step)
    CHECK(partners(*schedule, full4, step)
          == (step % 5 == 4 ? partners(*each, full4, step / 5) : nobody));
  CHECK(!schedule->averages_in_groups());
  CHECK(!schedule->uses_all_edges());
  auto all = caps::with_local_steps(make("every_step", ring5), 3);
  CHECK(all->round() == 3);
  CHECK(all->uses_all_edges());
  CHECK(partners(*all, ring5, 2) == ring5);
  CHECK(caps::with_local_steps(make("random_matching", full4), 2)
          ->averages_in_groups());
  CHECK(caps::with_local_steps(each, 1) == each);
}

} // namespace exchange_schedule_test
