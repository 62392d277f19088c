#include "tests/runtime/recording/debugger/synthetic_recording.hpp"

#include "runtime/recording/format/row_digest.hpp"
#include "runtime/recording/format/schema.hpp"

#include <cstdlib>
#include <span>
#include <stdexcept>

namespace caps::test {

namespace {

void fill(SQLite::Statement& to, int at, const std::optional<int64_t>& x) {
  x ? to.bind(at, *x) : to.bind(at);
}

void fill(SQLite::Statement& to, int at, const std::optional<double>& x) {
  x ? to.bind(at, *x) : to.bind(at);
}

constexpr auto layout = R"([
  {"name": "a", "shape": [3], "offset": 0, "numel": 3, "kind": "weight"},
  {"name": "b", "shape": [1, 2], "offset": 3, "numel": 2, "kind": "weight"},
  {"name": "mean", "shape": [2], "offset": 0, "numel": 2, "kind": "buffer"}])";

constexpr auto scenario = R"(
name = "ring"
[communication]
kind = "round"
steps = 2
[optimizer]
name = "sgd"
lr = 0.01
[[node]]
id = 1
slowdown = 2.0
)";

} // namespace

synthetic_recording::synthetic_recording()
  : file_(folder_ / "run.caps"),
    database_(file_.string(), SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE) {
  database_.exec("PRAGMA synchronous = OFF");
  database_.exec("BEGIN");
  for (const auto& table : recording_tables())
    database_.exec(std::string{table.definition});
  meta("schema", std::to_string(recording_version));
  meta("version", "test");
  meta("level", "events");
  meta("layout", layout);
  meta("scenario", scenario);
  execute("INSERT INTO node VALUES (0, 'peer', 'node 0', '[1, 2]'), (1, "
          "'peer', 'node 1', '[0, 2]'), (2, 'peer', 'node 2', '[0, 1]')");
}

void synthetic_recording::meta(const std::string& key,
                               const std::string& value) {
  SQLite::Statement put{database_, "INSERT OR REPLACE INTO meta VALUES (?, ?)"};
  put.bind(1, key);
  put.bind(2, value);
  put.exec();
}

void synthetic_recording::event(const event_row& entry) {
  if (!put_event_)
    put_event_.emplace(database_,
                       "INSERT INTO event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, "
                       "?, ?, ?, ?, ?, ?, ?, ?, ?, 0)");
  auto& put = *put_event_;
  put.reset();
  int i = 0;
  for (auto value : {entry.sequence, entry.time, entry.wall})
    put.bind(++i, value);
  put.bind(++i, entry.kind);
  for (auto node : {entry.source, entry.destination})
    put.bind(++i, node);
  for (auto value : {entry.message, entry.step, entry.version})
    put.bind(++i, value);
  fill(put, ++i, entry.staleness);
  put.bind(++i, entry.bytes);
  put.bind(++i, entry.digest);
  fill(put, ++i, entry.state);
  put.bind(++i, entry.node_step);
  fill(put, ++i, entry.loss);
  fill(put, ++i, entry.norm);
  fill(put, ++i, entry.cause);
  fill(put, ++i, entry.sent);
  put.exec();
}

void synthetic_recording::metric(int64_t sequence, int64_t time, int64_t node,
                                 int64_t epoch, const std::string& name,
                                 std::optional<double> value) {
  SQLite::Statement put{
    database_, "INSERT INTO metric VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, 0)"};
  put.bind(1, sequence);
  put.bind(2, time);
  put.bind(3, node);
  put.bind(4, epoch);
  put.bind(5, 2 * epoch);
  put.bind(6, name);
  fill(put, 7, value);
  put.exec();
}

void synthetic_recording::snapshot(int64_t sequence, int64_t node, int64_t step,
                                   const std::string& kind,
                                   const std::vector<float>& values,
                                   int64_t epoch) {
  auto raw = std::as_bytes(std::span{values});
  row_digest digest{static_cast<uint64_t>(snapshot_chain_)};
  digest.add(sequence).add(node).add(step).add(epoch);
  digest.add(std::string_view{kind}).add(std::string_view{"float32"});
  snapshot_chain_ = static_cast<int64_t>(digest.add(raw).result());
  SQLite::Statement put{database_, "INSERT INTO snapshot VALUES (NULL, ?, ?, "
                                   "?, ?, ?, 'float32', ?, ?)"};
  put.bind(1, sequence);
  put.bind(2, node);
  put.bind(3, step);
  put.bind(4, epoch);
  put.bind(5, kind);
  put.bind(6, raw.data(), static_cast<int>(raw.size()));
  put.bind(7, snapshot_chain_);
  put.exec();
}

void synthetic_recording::execute(const std::string& sql) {
  put_event_.reset();
  database_.exec(sql);
}

void synthetic_recording::commit() {
  put_event_.reset();
  database_.exec("COMMIT");
  database_.exec("BEGIN");
}

void make_ring(synthetic_recording& to, int64_t steps) {
  constexpr int64_t nodes = 3;
  constexpr int64_t step_time = 10'000'000;
  constexpr int64_t link_time = 2'000'000;
  int64_t sequence = 0;
  for (node_id i = 0; i < nodes; ++i) {
    event_row start;
    start.sequence = ++sequence;
    start.kind = "start";
    start.source = -1;
    start.destination = i;
    to.event(start);
    to.snapshot(sequence, i, 0, "parameters", std::vector<float>(5, 0));
  }
  for (int64_t k = 0; k < steps; ++k) {
    auto ready = 9 * k + 4;
    for (node_id i = 0; i < nodes; ++i) {
      event_row entry;
      entry.sequence = ++sequence;
      entry.time = (k + 1) * step_time;
      entry.kind = "gradient_ready";
      entry.source = entry.destination = i;
      entry.message = entry.step = entry.version = k;
      entry.state = 1000 * i + k;
      entry.node_step = k + 1;
      entry.loss = 1.0 / static_cast<double>(k + 1);
      entry.norm = 2;
      entry.cause = k == 0 ? i + 1 : ready - 9 + i;
      entry.sent = k * step_time;
      to.event(entry);
    }
    for (node_id i = 0; i < nodes; ++i)
      for (node_id j = 0; j < nodes; ++j) {
        if (i == j)
          continue;
        event_row entry;
        entry.sequence = ++sequence;
        entry.time = (k + 1) * step_time + link_time;
        entry.kind = "parameters";
        entry.source = i;
        entry.destination = j;
        entry.message = 2 * k + (j > i ? j - 1 : j);
        entry.step = entry.version = k + 1;
        entry.staleness = k % 3;
        entry.bytes = 40;
        entry.node_step = k + 1;
        entry.cause = ready + i;
        entry.sent = (k + 1) * step_time;
        to.event(entry);
      }
    if (k % 2 == 1)
      for (node_id i = 0; i < nodes; ++i) {
        auto epoch = (k + 1) / 2;
        to.metric(sequence, (k + 1) * step_time + link_time, i, epoch,
                  "test_loss", 1.0 / static_cast<double>(epoch));
      }
  }
  for (node_id i = 0; i < nodes; ++i)
    to.snapshot(sequence, i, steps, "parameters",
                std::vector<float>(5, static_cast<float>(i + 1)));
}

} // namespace caps::test
