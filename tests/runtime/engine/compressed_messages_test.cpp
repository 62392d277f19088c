#include "tests/support/catch.hpp"

#include "actors/node/payload_tensor.hpp"
#include "runtime/engine/execution/run.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/scenario/plugin/components.hpp"
#include "runtime/scenario/writer.hpp"

#include <ATen/TensorOperators.h>
#include <ATen/ops/equal.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace compressed_messages_test {

using namespace caps;

namespace {

using settings_list = std::vector<std::string>;

settings_list operator+(settings_list x, const settings_list& y) {
  x.insert(x.end(), y.begin(), y.end());
  return x;
}

/// A small model on synthetic images; `settings` override keys.
run_plan plan_of(const settings_list& settings) {
  constexpr auto text = R"(
seed = 5
nodes.count = 3
data.name = "synthetic"
data.train = 240
data.test = 40
model.name = "mlp"
model.hidden = [12]
training.batch_size = 10
training.epochs = 3
optimizer.lr = 0.1
optimizer.momentum = 0.5
protocol.name = "dsgd"
)";
  return make_plan(
    parse_scenario(text, "test", settings, built_in_components()));
}

class recorder final : public run_observer {
public:
  void notify(const run_event& event) override {
    match(
      event, [&](const node_metrics& x) { metrics[x.stamp.source] = x; },
      [&](const evaluation_report& report) {
        if (report.final)
          weights[report.stamp.source] = to_tensor(report.weights).clone();
      },
      [&](const metrics_row& line) {
        bytes[line.node] = line.bytes_sent;
        loss[line.node] = line.train.get(loss_metric).value_or(0);
      });
  }

  /// Returns a metric's values, keyed by their `of` label.
  std::map<std::string, double> metric(node_id node, const std::string& name) {
    std::map<std::string, double> result;
    for (const auto& entry : metrics[node].values)
      if (entry.name == name)
        result[entry.subject] = entry.value;
    return result;
  }

  run_end end;
  std::map<node_id, node_metrics> metrics;
  std::map<node_id, at::Tensor> weights;
  std::map<node_id, uint64_t> bytes;
  std::map<node_id, double> loss;
};

recorder execute(const settings_list& settings) {
  auto plan = plan_of(settings);
  recorder result;
  run_settings run_settings;
  run_settings.threads = 2;
  result.end = plan.scenario.clock == "virtual"
                 ? run_virtual(plan, run_settings, {result})
                 : run_real(plan, run_settings, {result});
  INFO(result.end.text);
  REQUIRE(result.end.code == exit_code::success);
  return result;
}

/// Skips only what did not change at all.
const settings_list exact{
  "protocol.compressor=caps",   "protocol.round_factor=-1",
  "protocol.block=0",           "protocol.precision=full",
  "protocol.unchange_rate=100", "protocol.adjust_rate=0"};

/// Skips aggressively.
const settings_list rounded{
  "protocol.compressor=caps",  "protocol.round_factor=2",
  "protocol.block=0",          "protocol.precision=full",
  "protocol.unchange_rate=50", "protocol.adjust_rate=0"};

void check_equal(const recorder& one, const recorder& other) {
  REQUIRE(!one.weights.empty());
  REQUIRE(one.weights.size() == other.weights.size());
  for (const auto& [node, weights] : one.weights) {
    INFO("node " << node);
    CHECK(at::equal(weights, other.weights.at(node)));
  }
}

void check_rejected(const settings_list& settings,
                    const std::string& expected) {
  INFO(expected);
  try {
    plan_of(settings);
    FAIL("accepted");
  } catch (const input_error& e) {
    CHECK_THAT(e.what(), contains(expected));
  }
}

} // namespace

TEST_CASE("lossless CaPS skipping does not change the result",
          "[compressed_messages]") {
  auto setting = GENERATE(
    settings_list{}, settings_list{"protocol.mix=fresh"},
    settings_list{"communication.mode=overlap", "link.latency=15ms",
                  "link.jitter=14ms", "link.reorder=0.2",
                  "link.reorder_delay=40ms"},
    settings_list{"protocol.name=sync_sgd"},
    settings_list{"protocol.name=sync_sgd", "protocol.servers=2"},
    settings_list{"protocol.name=async_sgd", "compute.delay_std=20ms"},
    settings_list{"protocol.name=async_sgd", "protocol.servers=3",
                  "compute.delay_std=20ms"},
    settings_list{"protocol.name=async_sgd", "protocol.compensation=0.5",
                  "compute.delay_std=20ms", "optimizer.name=adam",
                  "optimizer.lr=0.001"});
  INFO(fmt::format("{}", fmt::join(setting, " ")));
  if (std::ranges::find(setting, "optimizer.name=adam") != setting.end())
    std::erase(setting, "optimizer.momentum=0.5");
  auto block = GENERATE(0, 50);
  auto blocks = settings_list{fmt::format("protocol.block={}", block)};
  auto whole = execute(setting);
  check_equal(execute(setting + exact + blocks), whole);
  // Servers can compress both directions.
  if (setting.empty() || !setting.front().starts_with("protocol.name"))
    return;
  check_equal(execute(setting + exact + blocks
                      + settings_list{"protocol.compress_pulls=true"}),
              whole);
}

TEST_CASE("compressors save the bytes that they report",
          "[compressed_messages]") {
  auto protocol = GENERATE(as<std::string>{}, "sync_sgd", "async_sgd", "dsgd");
  auto name = settings_list{"protocol.name=" + protocol};
  auto whole = execute(name);
  struct setting {
    settings_list options;
    double share;
  };
  auto compression = GENERATE(
    setting{{"protocol.compressor=top_k", "protocol.ratio=0.05"}, 0.07},
    setting{{"protocol.compressor=random_k", "protocol.ratio=0.1"}, 0.11},
    setting{{"protocol.compressor=quantize8"}, 0.27},
    setting{{"protocol.compressor=half"}, 0.51},
    setting{rounded + settings_list{"protocol.precision=half"}, 0.4},
    setting{rounded, 0.8});
  INFO(protocol << " " << compression.options.front());
  auto less = execute(name + compression.options);
  for (node_id node = 0; node < 3; ++node) {
    auto before = static_cast<double>(whole.bytes[node]);
    auto now = static_cast<double>(less.bytes[node]);
    // The overhead per message is below 250 bytes.
    auto messages = 3 * 8 * (protocol == "dsgd" ? 2 : 1);
    CHECK(now < compression.share * before + 250 * messages);
    auto saved = less.metric(node, "bytes_saved").at("");
    if (protocol == "dsgd")
      saved *= 2; // two neighbors
    CHECK(saved > 0.1 * before);
    CHECK(std::abs(before - now - saved) < 250 * messages);
  }
  // The model still learns: random guessing has a loss of log 10.
  CHECK(less.loss[protocol == "dsgd" ? 0 : 3] < 2.3);
}

TEST_CASE("CaPS reports skipped fractions and its threshold",
          "[compressed_messages]") {
  auto protocol = GENERATE(as<std::string>{}, "sync_sgd", "dsgd");
  auto moving
    = settings_list{"protocol.name=" + protocol, "protocol.compressor=caps",
                    "protocol.round_factor=3",   "protocol.block=0",
                    "protocol.precision=full",   "protocol.unchange_rate=40",
                    "protocol.adjust_rate=5",    "protocol.scheduling_freq=3",
                    "protocol.history_length=2"};
  auto result = execute(moving);
  auto shares = result.metric(0, "skipped_share");
  REQUIRE(shares.size() == 4);
  for (const auto& [layer, share] : shares) {
    INFO(layer);
    CHECK((share >= 0 && share <= 1));
  }
  auto [low, high] = std::ranges::minmax_element(
    shares, {}, [](const auto& x) { return x.second; });
  CHECK(high->second > low->second);
  CHECK(result.metric(0, "skip_threshold").at("") != 40);
}

TEST_CASE("dropped pulls are resent in full", "[compressed_messages]") {
  auto protocol = GENERATE(as<std::string>{}, "sync_sgd", "async_sgd");
  auto lossy = settings_list{"protocol.name=" + protocol,
                             "link.message_loss=0.05",
                             "link.jitter=3ms",
                             "link.duplicate=0.1",
                             "communication.timeout=200ms",
                             "communication.max_missed=30"};
  if (protocol == "sync_sgd") {
    lossy.push_back("protocol.min_workers=1");
    lossy.push_back("communication.timeout=2s");
  }
  auto more = exact + settings_list{"protocol.compress_pulls=true"};
  // Mistaking a partial update for the full vector would change the gradients.
  check_equal(execute(lossy + more), execute(lossy));
}

TEST_CASE("compressed runs are deterministic", "[compressed_messages]") {
  auto compression = GENERATE(
    settings_list{"protocol.compressor=random_k", "protocol.ratio=0.1"},
    settings_list{"protocol.compressor=quantize8",
                  "protocol.rounding=stochastic"},
    rounded + settings_list{"protocol.detection=random", "protocol.sample=0.5"},
    rounded + settings_list{"protocol.precision=half"});
  auto protocol = GENERATE(as<std::string>{}, "async_sgd", "dsgd");
  auto settings
    = compression
      + settings_list{"protocol.name=" + protocol, "compute.delay_std=10ms"};
  check_equal(execute(settings), execute(settings));
}

TEST_CASE("compressors work on the real clock", "[compressed_messages]") {
  auto settings = rounded + settings_list{"protocol.name=sync_sgd"};
  check_equal(execute(settings + settings_list{"clock.kind=real"}),
              execute(settings));
}

TEST_CASE("peers compress with any symmetric schedule and initial weights",
          "[compressed_messages]") {
  auto settings = GENERATE(
    settings_list{"communication.kind=round", "communication.steps=4"},
    settings_list{"communication.kind=random_matching"},
    settings_list{"model.shared_init=false"});
  settings.emplace_back("protocol.mix=fresh");
  check_equal(execute(exact + settings), execute(settings));
}

TEST_CASE("invalid compressor settings are rejected", "[compressed_messages]") {
  check_rejected(exact
                   + settings_list{"nodes.count=4", "topology.kind=full",
                                   "communication.kind=one_peer_exponential"},
                 "every_step");
  check_rejected({"protocol.compressor=random_k", "protocol.unbiased=true"},
                 "error_feedback = false");
  check_rejected({"protocol.name=sync_sgd", "protocol.compressor=caps",
                  "protocol.block=0", "protocol.adjust_rate=1"},
                 "max_bound");
  check_rejected({"protocol.name=sync_sgd", "protocol.compress_pulls=true"},
                 "needs a compressor");
  check_rejected({"protocol.compressor=top_q"}, "did you mean 'top_k'");
}

TEST_CASE("overriding the compressor drops the original's options",
          "[compressed_messages]") {
  auto registry = built_in_components();
  constexpr auto text
    = "[protocol]\ncompressor = \"caps\"\nround_factor = 3\nmix = \"fresh\"\n";
  auto parsed
    = parse_scenario(text, "file", {"protocol.compressor=top_k"}, registry)
        .scenario;
  auto resolved = to_toml(parsed);
  CHECK_THAT(resolved, contains("compressor = \"top_k\""));
  CHECK_THAT(resolved, contains("mix = \"fresh\""));
  CHECK_THROWS_WITH(
    parse_scenario(text, "file",
                   {"protocol.compressor=top_k", "protocol.block=3"}, registry),
    contains("--set protocol.block=3"));
}

} // namespace compressed_messages_test
