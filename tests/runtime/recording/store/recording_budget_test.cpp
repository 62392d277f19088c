#include "tests/support/catch.hpp"

#include "models/kernels/digest.hpp"
#include "runtime/recording/format/query.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"
#include "runtime/recording/store/recording_budget.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <fmt/format.h>

namespace recording_budget_test {

using namespace caps;
using namespace caps::test;

namespace {

/// Enough parameters for snapshots to be compressed.
const std::vector<std::string> wide{"data.features=200", "data.rows=60",
                                    "training.epochs=30",
                                    "recording.snapshot_every=auto"};

std::vector<std::string> wide_and(const std::string& more) {
  auto result = wide;
  result.push_back(more);
  return result;
}

int64_t vectors_in(const recorded_run& run) {
  return SQLite::Database{run.file.string()}
    .execAndGet("SELECT count(*) FROM snapshot WHERE kind = 'parameters'")
    .getInt64();
}

} // namespace

TEST_CASE("snapshots are thinned to stay within the budget",
          "[recording_budget]") {
  constexpr size_t bytes = 100;
  recording_budget budget{10'000, 0};
  size_t used = 0;
  std::vector<int64_t> kept;
  for (int64_t epoch = 1; epoch <= 2000; ++epoch) {
    budget.use(used);
    if (budget.admit_snapshot(0, epoch, epoch, snapshot_reason::epoch, bytes)) {
      used += bytes;
      kept.push_back(epoch);
    }
  }
  CHECK(used <= 10'000);
  CHECK(used > 8'000);
  CHECK(kept.at(20) == 21);
  // Late epochs are covered too.
  CHECK(kept.back() > 1000);
  CHECK(budget.skipped_snapshots() == 2000 - static_cast<int64_t>(kept.size()));
}

TEST_CASE("snapshots respect the minimum step interval", "[recording_budget]") {
  recording_budget budget{10'000, 10};
  auto keeps = [&](node_id node, int64_t step, snapshot_reason reason) {
    return budget.admit_snapshot(node, step, step, reason, 1);
  };
  CHECK(keeps(0, 0, snapshot_reason::start));
  CHECK_FALSE(keeps(0, 9, snapshot_reason::epoch));
  CHECK(keeps(0, 10, snapshot_reason::epoch));
  CHECK(keeps(1, 9, snapshot_reason::epoch));
  CHECK_FALSE(keeps(0, 19, snapshot_reason::epoch));
  CHECK(keeps(0, 19, snapshot_reason::end));
  CHECK(budget.skipped_snapshots() == 2);
}

TEST_CASE("compressed snapshots match the digests of their events",
          "[recording_budget]") {
  auto type = GENERATE("float32", "float64");
  temporary_folder folder;
  auto run = record(folder / "run.caps",
                    wide_and(fmt::format("model.dtype='{}'", type)), 1);
  REQUIRE(run.end.text == "");
  recording_file file{run.file};
  // With max, SQLite takes the other columns from the last update's row.
  query rows{file, "SELECT s.id, e.state, max(e.sequence) FROM snapshot s JOIN "
                   "event e ON e.destination = s.node AND e.sequence <= "
                   "s.sequence WHERE e.state IS NOT NULL AND s.kind = "
                   "'parameters' AND s.encoding LIKE '%/zstd/%' GROUP BY s.id"};
  int found = 0;
  while (rows.next()) {
    auto snapshot = read_snapshot(file, *rows.integer(0));
    CHECK(snapshot.content == type);
    CHECK(static_cast<int64_t>(
            tensor_digest(std::as_bytes(std::span{snapshot.bytes})))
          == rows.integer(1));
    ++found;
  }
  CHECK(found > 3 * 20);
}

TEST_CASE("the budget drops snapshots but never events", "[recording_budget]") {
  temporary_folder folder;
  auto all = record(folder / "all.caps", wide, 1);
  auto some
    = record(folder / "some.caps", wide_and("recording.budget=300000"), 1);
  auto none = record(folder / "none.caps", wide_and("recording.budget=0"), 1);
  CHECK(all.outcome.snapshots_left_out == 0);
  CHECK(vectors_in(all) == 3 * (1 + 30));
  CHECK(some.outcome.snapshots_left_out > 0);
  CHECK(vectors_in(some) > 3);
  CHECK(vectors_in(some) + some.outcome.snapshots_left_out == vectors_in(all));
  CHECK(some.outcome.bytes < all.outcome.bytes);
  CHECK(vectors_in(none) == 0);
  CHECK(contents(some, "event") == contents(all, "event"));
  CHECK(contents(none, "event") == contents(all, "event"));
  // A fork from the remaining snapshots reproduces the run.
  auto at = some.outcome.events * 9 / 10;
  auto same = fork(some, folder / "same.caps", at, {});
  CHECK(same.from > 0);
  for (auto table : {"event", "metric", "snapshot"})
    CHECK(contents(same, table) == contents(some, table));
}

TEST_CASE("snapshot_every = 0 keeps only the first and last snapshots",
          "[recording_budget]") {
  temporary_folder folder;
  auto run
    = record(folder / "run.caps", wide_and("recording.snapshot_every=0"), 1);
  CHECK(vectors_in(run) == 3 * 2);
}

TEST_CASE("snapshots follow an interval in any unit", "[recording_budget]") {
  temporary_folder folder;
  auto every = [&](std::string interval) {
    return record(folder / (interval + ".caps"),
                  wide_and("recording.snapshot_every=" + interval), 1);
  };
  // 15 updates of 10 ms in each of 30 epochs; the last ends the run.
  CHECK(vectors_in(every("1 epoch")) == 3 * (1 + 29 + 1));
  CHECK(vectors_in(every("1 step")) == 3 * (1 + 449 + 1));
  // At most one snapshot per update.
  CHECK(vectors_in(every("1ms")) == 3 * (1 + 449 + 1));
  auto timed = every("75ms");
  CHECK(vectors_in(timed) == 3 * (1 + 59 + 1));
  recording_file file{timed.file};
  query rows{file, "SELECT step FROM snapshot WHERE node = 1 AND kind = "
                   "'parameters' ORDER BY id LIMIT 5"};
  std::vector<int64_t> steps;
  while (rows.next())
    steps.push_back(*rows.integer(0));
  CHECK(steps == std::vector<int64_t>{0, 8, 15, 23, 30});
  // A fork starts from one of the snapshots, and reproduces the others.
  auto same = fork(timed, folder / "same.caps", timed.outcome.events / 2, {});
  CHECK(same.from > 0);
  for (auto table : {"event", "snapshot"})
    CHECK(contents(same, table) == contents(timed, table));
}

} // namespace recording_budget_test
