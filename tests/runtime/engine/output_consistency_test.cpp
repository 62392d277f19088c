// End-to-end tests that all output files of a run are consistent, also with
// faults and interrupts.

#include "tests/support/catch.hpp"

#include "tests/runtime/support/program.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <csignal>
#include <random>
#include <tuple>

namespace output_consistency_test {

using caps::test::cli_sandbox;
using caps::test::csv_table;
using caps::test::read_csv;
using caps::test::read_text;
using caps::test::tiny_scenario;
using caps::test::wait_until;

namespace {

using row = std::map<std::string, std::string>;

int64_t parse_integer(const std::string& x) {
  return std::stoll(x);
}

const std::string random_timing = R"([compute]
step_time = "10ms"
step_time_std = "3ms"
[communication]
timeout = "40ms"
)";

/// The parsed output files in "out".
struct results {
  explicit results(const cli_sandbox& sandbox)
    : summary(nlohmann::json::parse(read_text(sandbox / "out/summary.json"))),
      metrics(read_csv(sandbox / "out/metrics.csv").rows),
      edges(read_csv(sandbox / "out/edges.csv").rows),
      recording((sandbox / "out/run.caps").string()) {
    if (std::filesystem::exists(sandbox / "out/rounds.csv"))
      rounds = read_csv(sandbox / "out/rounds.csv").rows;
    if (std::filesystem::exists(sandbox / "out/protocol.csv"))
      protocol = read_csv(sandbox / "out/protocol.csv").rows;
    for (const auto& line : metrics) {
      auto node = parse_integer(line.at("node"));
      last[node] = line;
      if (line.at("train_loss") != "")
        last_train_loss[node] = std::stod(line.at("train_loss"));
    }
  }

  /// The first column of the first row.
  SQLite::Column ask(const std::string& sql) {
    SQLite::Statement q{recording, sql};
    REQUIRE(q.executeStep());
    return q.getColumn(0);
  }

  nlohmann::json summary;
  std::vector<row> metrics, edges, rounds, protocol;
  std::map<int64_t, row> last;
  /// A last row without new samples has none of its own.
  std::map<int64_t, double> last_train_loss;
  SQLite::Database recording;
};

void check_epochs(const results& outputs, int64_t nodes,
                  int64_t steps_per_epoch) {
  std::map<int64_t, row> before;
  for (const auto& now : outputs.metrics) {
    auto node = parse_integer(now.at("node"));
    auto epoch = parse_integer(now.at("epoch"));
    auto step = parse_integer(now.at("step"));
    if (before.count(node) > 0) {
      CHECK(epoch > parse_integer(before[node].at("epoch")));
      CHECK(step >= parse_integer(before[node].at("step")));
    }
    // An asynchronous server counts every gradient as a step.
    auto per_epoch = node < nodes ? steps_per_epoch : 0;
    if (per_epoch > 0) {
      CHECK(step >= (epoch - 1) * per_epoch);
      CHECK(step <= epoch * per_epoch);
      if (now != outputs.last.at(node))
        CHECK(step == epoch * per_epoch);
    }
    before[node] = now;
  }
}

void check_summary(const results& outputs, int64_t nodes) {
  REQUIRE(outputs.summary["nodes"].size() == outputs.last.size());
  int64_t bytes = 0, messages = 0, steps = 0;
  double time = 0, accuracy = 0;
  size_t measured = 0;
  for (const auto& own : outputs.summary["nodes"]) {
    const auto& line = outputs.last.at(own["node"]);
    for (auto name : {"epoch", "step", "bytes_sent"})
      CHECK(own[name] == parse_integer(line.at(name)));
    if (own["train_loss"].is_null())
      CHECK(line.at("train_loss") == "");
    else
      CHECK(own["train_loss"] == outputs.last_train_loss.at(own["node"]));
    for (auto name : {"test_loss", "test_acc", "lr"})
      CHECK((own[name].is_null() ? line.at(name) == ""
                                 : own[name] == std::stod(line.at(name))));
    bytes += own["bytes_sent"].get<int64_t>();
    messages += own["messages_sent"].get<int64_t>();
    if (own["node"] < nodes)
      steps += own["step"].get<int64_t>();
    time = std::max(time, std::stod(line.at("virtual_time")));
    if (own["test_acc"].is_null())
      continue;
    ++measured;
    accuracy += own["test_acc"].get<double>();
  }
  CHECK(outputs.summary["bytes_sent"] == bytes);
  CHECK(outputs.summary["messages_sent"] == messages);
  CHECK(outputs.summary["steps"] == steps);
  CHECK(outputs.summary["virtual_seconds"] == time);
  if (measured > 0)
    CHECK(outputs.summary["mean_test_acc"].get<double>()
          == Approx(accuracy / static_cast<double>(measured)));
  for (auto name : {"consensus_distance", "mean_model_test_acc"}) {
    std::string text;
    for (const auto& line : outputs.metrics)
      if (line.at(name) != "")
        text = line.at(name);
    CHECK((text == "" ? outputs.summary[name].is_null()
                      : outputs.summary[name] == std::stod(text)));
  }
}

/// Checks that per-edge traffic sums to per-node traffic in every epoch.
void check_edges(const results& outputs) {
  std::map<std::pair<int64_t, int64_t>, int64_t> bytes;
  std::map<std::pair<int64_t, int64_t>, int64_t> messages;
  for (const auto& edge : outputs.edges) {
    std::pair place{parse_integer(edge.at("from")),
                    parse_integer(edge.at("epoch"))};
    bytes[place] += parse_integer(edge.at("bytes_sent"));
    messages[place] += parse_integer(edge.at("messages_sent"));
  }
  for (const auto& line : outputs.metrics)
    CHECK(
      bytes[{parse_integer(line.at("node")), parse_integer(line.at("epoch"))}]
      == parse_integer(line.at("bytes_sent")));
  for (const auto& own : outputs.summary["nodes"])
    CHECK(messages[{own["node"], own["epoch"]}] == own["messages_sent"]);
}

void check_protocol(const results& outputs) {
  for (const auto& line : outputs.protocol) {
    auto same = [&](const row& other) {
      return other.at("node") == line.at("node")
             && other.at("epoch") == line.at("epoch");
    };
    auto i = std::ranges::find_if(outputs.metrics, same);
    // The first server reports once all servers have sent their slices.
    if (i == outputs.metrics.end())
      continue;
    CHECK(i->at("step") == line.at("step"));
    CHECK(i->at("virtual_time") == line.at("virtual_time"));
    if (*i != outputs.last.at(parse_integer(line.at("node")))
        || line.at("of") != "")
      continue;
    auto told
      = outputs.summary["protocol_metrics"][line.at("node")][line.at("name")];
    if (told.is_number())
      CHECK(told == std::stod(line.at("value")));
  }
}

void check_rounds(const results& outputs) {
  for (const auto& round : outputs.rounds) {
    CHECK(round.at("consensus_distance") != "");
    std::map<std::string, std::vector<row>> epochs;
    for (const auto& line : outputs.metrics)
      epochs[line.at("epoch")].push_back(line);
    for (const auto& [epoch, lines] : epochs)
      if (std::ranges::all_of(lines, [&](const row& other) {
            // A node that is stopped may have averaged once more.
            return other.at("step") == round.at("step")
                   && other != outputs.last.at(parse_integer(other.at("node")));
          }))
        CHECK(lines.front().at("consensus_distance")
              == round.at("consensus_distance"));
  }
}

void check_recording(results& outputs, bool copies) {
  for (auto name : {"train_loss", "test_acc", "lr", "consensus_distance",
                    "mean_model_test_acc", "bytes_sent"}) {
    int64_t count = 0;
    for (const auto& line : outputs.metrics) {
      if (line.at(name) == "")
        continue;
      ++count;
      auto value = outputs.ask(fmt::format(
        "SELECT value FROM metric WHERE name = '{}' AND node = {} AND epoch = "
        "{} AND step = {}",
        name, line.at("node"), line.at("epoch"), line.at("step")));
      CHECK(value.getDouble() == std::stod(line.at(name)));
    }
    CHECK(
      outputs
        .ask(fmt::format("SELECT count(*) FROM metric WHERE name = '{}' AND "
                         "epoch IS NOT NULL",
                         name))
        .getInt64()
      == count);
  }
  CHECK(outputs.ask("SELECT count(*) FROM event WHERE staleness < 0").getInt()
        == 0);
  for (const auto& [node, line] : outputs.last) {
    CHECK(outputs
            .ask(fmt::format("SELECT max(node_step) FROM event WHERE "
                             "destination = {}",
                             node))
            .getInt64()
          == parse_integer(line.at("step")));
    // Dropped and late messages produce no event.
    auto came
      = outputs.ask(fmt::format("SELECT coalesce(sum(bytes), 0) FROM event "
                                "WHERE source = {0} AND destination <> {0}",
                                node));
    if (!copies)
      CHECK(came.getInt64() <= parse_integer(line.at("bytes_sent")));
  }
  const auto& lost = outputs.summary["lost_nodes"];
  CHECK(
    outputs.ask("SELECT count(*) FROM event WHERE kind = 'crash'").getInt64()
    == static_cast<int64_t>(lost.size()));
  for (const auto& one : lost) {
    auto of = fmt::format(" FROM event WHERE kind = 'crash' AND destination = "
                          "{}",
                          one["node"].get<int64_t>());
    CHECK(outputs.ask("SELECT time" + of).getInt64()
          == std::llround(one["virtual_seconds"].get<double>() * 1e9));
    CHECK(outputs.ask("SELECT node_step" + of).getInt64() == one["step"]);
    CHECK(parse_integer(outputs.last.at(one["node"]).at("step"))
          == one["step"]);
  }
}

void check_all(const cli_sandbox& sandbox, int64_t nodes, bool copies) {
  results outputs{sandbox};
  // 300 samples in batches of 20; the largest shard sets the epoch length.
  auto shard = (300 + nodes - 1) / nodes;
  check_epochs(outputs, nodes, (shard + 19) / 20);
  check_summary(outputs, nodes);
  check_edges(outputs);
  check_protocol(outputs);
  check_rounds(outputs);
  check_recording(outputs, copies);
}

struct subject {
  const char* protocol;
  bool served;
  std::vector<std::string> more;
};

const std::vector<subject> subjects{
  {"dsgd", false, {}},
  {"gossip_sgd", false, {}},
  {"pdmm_sgd", false, {}},
  {"admm_sgd", false, {}},
  {"pdmm_isvr", false, {}},
  {"admm_isvr", false, {"protocol.piw=1"}},
  {"c_admm", false, {}},
  {"push_sum", false, {}},
  {"choco_sgd", false, {}},
  {"d_squared", false, {"topology.lazy=true"}},
  {"gradient_tracking", false, {}},
  {"local_sgd", false, {"protocol.local_steps=3"}},
  {"diloco", false, {"protocol.local_steps=2"}},
  {"diloco",
   true,
   {"protocol.servers=1", "protocol.local_steps=3", "protocol.min_workers=1"}},
  {"slowmo", false, {"protocol.local_steps=3"}},
  {"sparta", false, {"protocol.ratio=0.1"}},
  {"exact_diffusion", false, {}},
  {"ad_psgd", false, {}},
  {"easgd", true, {"protocol.local_steps=4"}},
  {"async_diloco", true, {"protocol.local_steps=4"}},
  {"diloco",
   true,
   {"protocol.servers=2", "protocol.local_steps=2", "protocol.min_workers=1"}},
  {"sync_sgd", true, {"protocol.min_workers=1"}},
  {"async_sgd", true, {}},
  {"async_sgd", true, {"protocol.servers=2"}},
};

std::vector<std::string> with(const subject& tested, int64_t nodes) {
  std::vector<std::string> result{
    fmt::format("--set=nodes.count={}", nodes),
    fmt::format("--set=protocol.name={}", tested.protocol)};
  for (const auto& setting : tested.more)
    result.push_back("--set=" + setting);
  if (!tested.served)
    result.emplace_back("--set=evaluation.rounds=1");
  return result;
}

} // namespace

TEST_CASE("all outputs of a run agree", "[output_consistency]") {
  std::mt19937 random{20};
  auto draw = [&](int64_t below) {
    return static_cast<int64_t>(random() % static_cast<uint32_t>(below));
  };
  std::vector<std::tuple<std::vector<std::string>, int64_t, bool>> runs;
  for (const auto& tested : subjects)
    for (int i = 0; i < 3; ++i) {
      auto nodes = 3 + draw(3);
      auto settings = with(tested, nodes);
      auto copies = draw(4) == 0;
      settings.push_back(fmt::format("--set=training.epochs={}", 2 + draw(3)));
      settings.push_back(fmt::format("--set=evaluation.every={}", 1 + draw(2)));
      settings.push_back(fmt::format("--seed={}", 1 + draw(1000)));
      settings.emplace_back(draw(2) == 0 ? "--set=link.message_loss=0"
                                         : "--set=link.message_loss=0.05");
      if (copies)
        settings.emplace_back("--set=link.duplicate=0.1");
      std::string faults;
      for (int64_t node = 0; node < nodes; ++node)
        if (draw(3) == 0)
          faults += fmt::format("{{node={}, at=\"{}ms\"}},", node, draw(200));
      settings.push_back("--set=fault=[" + faults + "]");
      runs.emplace_back(settings, nodes, copies);
    }
  for (const auto& [settings, nodes, copies] : matrix_cases(8, runs)) {
    cli_sandbox sandbox{tiny_scenario + random_timing};
    auto got = sandbox.train(settings);
    INFO(fmt::format("{}", fmt::join(settings, " ")));
    INFO(got.err);
    REQUIRE((got.code == 0 || got.code == 4 || got.code == 5));
    check_all(sandbox, nodes, copies);
  }
}

TEST_CASE("all outputs of an interrupted run agree", "[output_consistency]") {
  for (const auto& tested : matrix_cases(21, subjects)) {
    cli_sandbox sandbox{tiny_scenario + random_timing};
    auto settings = with(tested, 4);
    settings.emplace_back("--set=training.epochs=100000");
    settings.emplace_back("--set=fault=[{node=1, at=\"70ms\"}]");
    auto run = sandbox.start(settings);
    CHECK(wait_until([&] {
      return read_text(sandbox / "out/metrics.csv").find("\n0,3,")
             != std::string::npos;
    }));
    run->send_signal(SIGINT);
    auto got = run->wait();
    INFO(tested.protocol);
    INFO(got.err);
    CHECK((got.code == 130 || got.code == 4));
    check_all(sandbox, 4, false);
  }
}

} // namespace output_consistency_test
