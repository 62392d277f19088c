// Tests the log that is replicated to the standby head.

#include "tests/support/catch.hpp"

#include "runtime/cluster/failover/chronicle.hpp"

#include <limits>

namespace chronicle_test {

using namespace caps;
using namespace std::chrono_literals;

namespace {

class counter final : public run_observer {
public:
  int started = 0, rows = 0, edges = 0, rounds = 0, views = 0, said = 0,
      lost = 0, metrics = 0, finished = 0, taken_over = 0;

private:
  void notify(const run_event& event) override {
    match(
      event, [&](const run_started&) { ++started; },
      [&](const metrics_row&) { ++rows; }, [&](const edge_row&) { ++edges; },
      [&](const round_row&) { ++rounds; }, [&](const view_row&) { ++views; },
      [&](const node_event&) { ++said; }, [&](const node_loss&) { ++lost; },
      [&](const node_metrics&) { ++metrics; },
      [&](const node_done&) { ++finished; },
      [&](const head_takeover&) { ++taken_over; });
  }
};

metrics_row row_of(node_id node, int64_t position) {
  metrics_row result;
  result.node = node;
  result.position = position;
  result.train.set(loss_metric, std::numeric_limits<double>::quiet_NaN());
  result.bytes_sent = 100 * static_cast<uint64_t>(position);
  return result;
}

/// Reports one observation of each kind for the end of an epoch.
void report_results(run_observer& to, int64_t position) {
  auto number = static_cast<uint64_t>(10 * position);
  for (node_id node : {0, 1})
    to.notify(row_of(node, position));
  to.notify(edge_row{position, 0, 1, 0.5, 70, 7, 2});
  to.notify(round_row{5 * position, 0.1, 0.25});
  to.notify(node_event{{0, 5, number, 0}, 8, "a word"});
  to.notify(node_metrics{
    {1, 5, number + 1, 0}, position, 8, {{"waited", "2", 3, 0.5}}});
  to.notify(reports_complete{position, 5 * position});
}

} // namespace

TEST_CASE("a new head replays the log without duplicates", "[chronicle]") {
  counter first;
  chronicle before{first};
  before.notify(run_started{});
  report_results(before, 1);
  view_row view{3, 2s, 1s, 17, {0, 1}, "node 1 is back"};
  view.begun = {1};
  view.donors = {{1, 0}};
  before.notify(view);
  before.notify(traffic_reset{1, {40, 4, {{0, 40, 4, 1}}}});
  auto [some, told] = before.letter(0);
  before.notify(node_done{0});
  auto [rest, all] = before.letter(told);

  chronicle after;
  after.add(some);
  after.add(rest);
  CHECK(after.size() == all);
  CHECK(after.letter(0).first == before.letter(0).first);
  CHECK(after.heard().position == 1);
  counter second;
  after.resume(second);
  CHECK(second.started == 1);
  CHECK(second.rows == first.rows);
  CHECK(second.edges == first.edges);
  CHECK(second.rounds == first.rounds);
  CHECK(second.views == first.views);
  CHECK(second.said == first.said);
  CHECK(second.metrics == first.metrics);
  CHECK(second.finished == 1);
  CHECK(second.taken_over == 1);

  // Resent observations are dropped; new ones are forwarded.
  report_results(after, 1);
  after.notify(node_done{0});
  CHECK(second.rows == 2);
  CHECK(second.edges == 1);
  CHECK(second.rounds == 1);
  CHECK(second.said == 1);
  CHECK(second.metrics == 1);
  CHECK(second.finished == 1);
  report_results(after, 2);
  CHECK(second.rows == 4);
  CHECK(second.said == 2);
}

TEST_CASE("a new head recovers the progress of the run", "[chronicle]") {
  null_observer nobody;
  chronicle all{nobody};
  all.notify(run_started{});
  report_results(all, 1);
  report_results(all, 2);
  all.notify(traffic_reset{1, {40, 4, {}}});
  all.notify(view_row{1, 2s, 1s, 17, {0}, "node 1 gone"});
  all.notify(node_done{0});
  auto past = all.past();
  CHECK(past.started > 0s);
  CHECK(past.position == 2);
  CHECK(past.round == 10);
  CHECK(past.members.ended == std::set<node_id>{0});
  REQUIRE(past.members.views.size() == 1);
  CHECK(past.members.views[0].from_step == 17);
  CHECK(past.sent[0].bytes == 200);
  REQUIRE(past.sent[0].edges.size() == 1);
  CHECK(past.sent[0].edges[0].bytes_sent == 70);
  // Missed messages are counted at the receiver.
  REQUIRE(past.sent[1].edges.size() == 1);
  CHECK(past.sent[1].edges[0].missed == 2);
  CHECK(past.forgotten[1].bytes == 40);
}

} // namespace chronicle_test
