#include "tests/support/catch.hpp"

#include "actors/node/membership/view_tracker.hpp"

namespace view_keeper_test {

using namespace caps;

namespace {

using verdict = view_tracker::verdict;

/// Node 1 of a ring of three.
node_config middle() {
  node_config result;
  result.id = 1;
  result.in_neighbors = {{0, 0.25}, {2, 0.25}};
  result.out_neighbors = {0, 2};
  return result;
}

message_stamp sent_by(node_id source, uint64_t view) {
  return {source, 0, view * view_tracker::sequences_per_view + 5, 0};
}

node_view view(int64_t number, int64_t from_step,
               const std::vector<node_id>& neighbors,
               const std::vector<node_id>& reset_peers = {}) {
  node_view made;
  made.number = number;
  made.from_step = from_step;
  for (auto id : neighbors)
    made.in.push_back({id, 0.5});
  made.out = neighbors;
  made.reset_peers = reset_peers;
  return made;
}

} // namespace

TEST_CASE("a node pauses at its promised step", "[view_tracker]") {
  view_tracker views;
  CHECK_FALSE(views.holds(100));
  CHECK(views.promise(1, 5) == 5);
  CHECK_FALSE(views.holds(4));
  CHECK(views.holds(5));
  // A repeated proposal gets the same bound.
  CHECK(views.promise(1, 8) == 5);
  // Receiving the proposed view releases the bound.
  views.add(view(1, 6, {0}));
  CHECK_FALSE(views.holds(6));
  CHECK_FALSE(views.take_next(5));
  CHECK(views.take_next(6));
  CHECK_FALSE(views.take_next(7));
}

TEST_CASE("a message is classified by the view it was sent in",
          "[view_tracker]") {
  view_tracker views;
  auto own = middle();
  CHECK(views.classify(sent_by(0, 0), own, false) == verdict::deliver);
  CHECK(views.classify(sent_by(0, 1), own, false) == verdict::defer);
  // Node 2 leaves and rejoins.
  auto lost = views.enter(view(1, 3, {0}), own);
  CHECK((lost.in == edge_changes::positions{0}));
  CHECK(views.classify(sent_by(0, 0), own, false) == verdict::deliver);
  CHECK(views.classify(sent_by(2, 0), own, false) == verdict::drop);
  auto back = views.enter(view(2, 9, {0, 2}), own);
  CHECK((back.in == edge_changes::positions{0, std::nullopt}));
  CHECK((back.out == edge_changes::positions{0, std::nullopt}));
  CHECK(own.in_neighbors.size() == 2);
  CHECK(own.in_neighbors[1].weight == 0.5);
  // Messages that it sent before leaving are dropped.
  CHECK(views.classify(sent_by(2, 0), own, false) == verdict::drop);
  CHECK(views.classify(sent_by(2, 2), own, false) == verdict::deliver);
  CHECK(views.classify(sent_by(0, 0), own, false) == verdict::deliver);
}

TEST_CASE("an edge to a rejoining node is reset", "[view_tracker]") {
  view_tracker views;
  auto own = middle();
  auto changes = views.enter(view(1, 3, {0, 2}, {2}), own);
  CHECK((changes.in == edge_changes::positions{0, std::nullopt}));
  CHECK((changes.out == edge_changes::positions{0, std::nullopt}));
}

TEST_CASE("a joining node buffers messages for its first view",
          "[view_tracker]") {
  view_tracker views;
  auto own = middle();
  CHECK(views.classify(sent_by(0, 3), own, true) == verdict::drop);
  auto first = view(3, 7, {0, 2});
  first.begins = true;
  views.add(first);
  REQUIRE(views.joining_view() != nullptr);
  CHECK(views.joining_view()->number == 3);
  CHECK(views.classify(sent_by(0, 2), own, true) == verdict::drop);
  CHECK(views.classify(sent_by(0, 3), own, true) == verdict::defer);
  views.clear();
  CHECK(views.joining_view() == nullptr);
}

TEST_CASE("nodes are marked lost until the view that removes them",
          "[view_tracker]") {
  view_tracker views;
  auto own = middle();
  views.lose(2, {0});
  views.lose(3, {2, 0});
  CHECK((views.lost() == std::set<node_id>{0, 2}));
  views.enter(view(1, 3, {0, 2}), own);
  CHECK((views.lost() == std::set<node_id>{0, 2}));
  views.enter(view(2, 5, {2}), own);
  CHECK((views.lost() == std::set<node_id>{0, 2}));
  views.enter(view(3, 7, {}), own);
  CHECK(views.lost().empty());
}

} // namespace view_keeper_test
