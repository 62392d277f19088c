// Tests that no documented scenario key is silently ignored: it must change the
// run, be rejected, or cause a warning.

#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/engine/planning/built_in_components.hpp"
#include "runtime/scenario/writer.hpp"
#include "tests/runtime/support/recorded_run.hpp"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace every_key_test {

using namespace caps;

namespace {

using words = std::vector<std::string>;

/// A run that is sensitive to randomness, latency and dropped messages.
constexpr auto randomized_scenario = R"(
seed = 3
nodes.count = 4
topology.kind = "chain"
communication.timeout = "25ms"
data = {name = "synthetic", train = 96, test = 24, height = 8, width = 8}
model.name = "logistic"
training.batch_size = 8
training.epochs = 2
optimizer.lr = 0.05
compute.step_time = "10ms"
compute.step_time_std = "2ms"
compute.delay = "1ms"
compute.delay_std = "1ms"
link.latency = "3ms"
link.jitter = "2ms"
link.message_loss = 0.1
)";

/// Keys that are not meant to change what a run computes.
const std::set<std::string> neutral{
  "name",         // only a label
  "plugins.load", // adds components that other keys select
  "model.device", // results are device-independent
  "report.html",  // only affects the output files
  "data.path",    // only a location
  "report.tensorboard",
  "evaluation.metric", // only ranks results
};

/// Returns the TOML-quoted path of a timing trace that exists until exit.
std::string times_file() {
  static const test::temporary_folder folder;
  auto file = folder / "times";
  test::write_text(file, "0.004\n0.011\n0.007\n");
  return toml_string(file.string());
}

/// Alternative values that cannot be derived automatically.
const std::map<std::string, words> other_values{
  {"model.hidden", {"[5]", "[]"}},
  {"optimizer.adamw_parameters", {"[\"fc1.*\"]"}},
  {"optimizer.groups", {"[{parameters=[\"*.bias\"], lr=0.0123}]"}},
  {"model.parameter_roles", {"{\"fc.weight\"=\"other\"}"}},
  {"model.tensors", {"{\"*.bias\"=\"frozen\"}"}},
  {"data.format", {"\"bytes\""}},
  {"partition.min_samples", {"30", "50"}},
  {"partition.shift", {"1", "3"}},
  {"protocol.servers", {"2"}},
  // Clipping equals the mean if all vectors are within its radius.
  {"protocol.aggregation", {"\"median\""}},
  {"protocol.max_grad_norm", {"0.001"}},
  {"protocol.ratio", {"0.9", "0.5"}},
  {"protocol.unchange_rate", {"0", "90"}},
  // One-step rounds are equivalent to every_step.
  {"communication.kind", {"\"rotation\"", "\"random_matching\""}},
  {"evaluation.batch_size", {"1", "5"}},
  {"evaluation.every", {"2", "'3 steps'", "'20ms'"}},
  {"checkpoint.every", {"1", "'3 steps'", "'20ms'"}},
  {"recording.snapshot_every", {"0", "'3 steps'", "'20ms'"}},
  {"communication.positions", {"[0, 1, 1, 1, 2, 1, 2, 3, 1, 3, 0, 1]"}},
  {"link.bandwidth", {"\"1Mbit/s\""}},
  {"edge[0].bandwidth", {"\"1Mbit/s\""}},
  {"network.uplink", {"\"5Mbit/s\""}},
  {"network.downlink", {"\"5Mbit/s\""}},
  {"network.host_rate", {"\"5Mbit/s\""}},
  {"network.connection_rate", {"\"1Mbit/s\""}},
  {"network.compression_rates", {"{half=\"1MB/s\"}"}},
  {"host[0].uplink", {"\"5Mbit/s\""}},
  {"host[0].downlink", {"\"5Mbit/s\""}},
  {"site[0].uplink", {"\"5Mbit/s\""}},
  {"site[0].downlink", {"\"5Mbit/s\""}},
  {"topology.edges", {"[0, 1, 1, 2, 2, 3]"}},
  {"compute.memory_bandwidth", {"\"10MB/s\""}},
  {"node[0].memory_bandwidth", {"\"10MB/s\""}},
  {"compute.trace", {times_file()}},
  {"node[0].trace", {times_file()}},
  {"link.trace", {times_file()}},
  {"edge[0].trace", {times_file()}},
};

/// Settings that a key needs in order to have an effect.
const std::map<std::string, words> prerequisites{
  {"compute.trace", {"compute.step_time_std=0ms"}},
  {"node[0].trace", {"compute.step_time_std=0ms"}},
  {"compute.peak_tflops", {"compute.flops=1e9"}},
  {"compute.gpu", {"compute.flops=1e9"}},
  {"network.compression_rates", {"protocol.compressor=half"}},
  {"compute.mfu", {"compute.flops=1e9", "compute.peak_tflops=1"}},
  {"link.trace", {"link.latency=0ms", "link.jitter=0ms"}},
  {"edge[0].trace", {"link.latency=0ms", "link.jitter=0ms"}},
  {"optimizer.dampening", {"optimizer.momentum=0.9"}},
  {"optimizer.nesterov", {"optimizer.momentum=0.9"}},
  {"optimizer.decay_weights_only", {"optimizer.weight_decay=0.5"}},
  {"model.parameter_roles",
   {"optimizer.weight_decay=0.5", "optimizer.decay_weights_only=true"}},
  {"link.reorder", {"link.reorder_delay=15ms"}},
  {"link.reorder_delay", {"link.reorder=0.5"}},
  {"protocol.final_sync", {"protocol.local_steps=4"}},
  {"protocol.compress_pulls", {"protocol.compressor=half"}},
  {"protocol.unchange_rate",
   {"protocol.lower_bound=0", "protocol.max_bound=100"}},
  {"protocol.outer_decay_weights_only", {"protocol.outer_weight_decay=0.5"}},
  {"protocol.degree", {"communication.kind=round", "communication.steps=3"}},
  {"protocol.use_gcoef", {"communication.kind=round", "communication.steps=3"}},
  {"lr_schedule.length", {"lr_schedule.unit=step", "lr_schedule.length=4"}},
  {"lr_schedule.end", {"lr_schedule.unit=step", "lr_schedule.length=4"}},
  {"lr_schedule.power", {"lr_schedule.unit=step", "lr_schedule.length=4"}},
  {"lr_schedule.warmup", {"lr_schedule.unit=step", "lr_schedule.warmup=3"}},
  {"lr_schedule.warmup_start",
   {"lr_schedule.unit=step", "lr_schedule.warmup=3"}},
  {"lr_schedule.warmup_multiplier",
   {"lr_schedule.unit=step", "lr_schedule.warmup=3"}},
  {"communication.max_missed", {"link.message_loss=0.5"}},
  {"training.drop_last", {"training.batch_size=7"}},
};

/// Generates alternative TOML values for each option.
class option_changer final : public option_visitor {
public:
  explicit option_changer(std::string prefix) : prefix_(std::move(prefix)) {}

  void boolean(std::string_view name, bool& value, std::string_view) override {
    add(name, {value ? "false" : "true"});
  }

  void integer(std::string_view name, int64_t& value,
               const interval<int64_t>& range, std::string_view) override {
    words all;
    for (auto number : {value + 1, value - 1, value * 2, range.min})
      if (number != value && range.contains(number) && number >= 0)
        all.push_back(std::to_string(number));
    add(name, std::move(all));
  }

  void real(std::string_view name, double& value, const interval<double>& range,
            std::string_view) override {
    words all;
    for (auto number : {value / 2, (value + 1) / 2, (value + 3) / 4,
                        value + 0.5, value * 2 + 1})
      if (number != value && range.contains(number))
        all.push_back(fmt::format("{:.6f}", number));
    add(name, std::move(all));
  }

  void text(std::string_view name, std::string&, std::string_view) override {
    add(name, {"\"x\""});
  }

  void choice(std::string_view name, std::string& value,
              const std::vector<std::string_view>& choices,
              std::string_view) override {
    words all;
    for (auto alternative : choices)
      if (alternative != value
          && alternative != "auto") // which stands for one of the others
        all.push_back(toml_string(alternative));
    add(name, std::move(all));
  }

  void time(std::string_view name, duration& value, std::string_view) override {
    add(name, {toml_string(to_text(value / 2 + std::chrono::milliseconds{1})),
               toml_string(to_text(value + std::chrono::milliseconds{7}))});
  }

  void integers(std::string_view name, std::vector<int64_t>&,
                const interval<int64_t>&, std::string_view) override {
    add(name, {});
  }

  void reals(std::string_view name, std::vector<double>&,
             const interval<double>&, std::string_view) override {
    add(name, {});
  }

  void texts(std::string_view name, std::vector<std::string>&,
             std::string_view) override {
    add(name, {});
  }

  std::vector<std::pair<std::string, words>> found;

private:
  void add(std::string_view name, words values) {
    auto key = prefix_ + std::string{name};
    if (auto match = other_values.find(key); match != other_values.end())
      values = match->second;
    found.emplace_back(key, std::move(values));
  }

  std::string prefix_;
};

/// Collects all scenario keys with alternative values. Keys of the first entry
/// of an array have the form "edge[0].message_loss".
class scenario_changer final : public scenario_visitor {
public:
  void table(std::string_view name, std::string_view,
             const body& options) override {
    visit(name.empty() ? "" : std::string{name} + ".", options);
  }

  void
  tables(std::string_view name, std::string_view, size_t size,
         const std::function<void(size_t)>&,
         const std::function<void(size_t, option_visitor&)>& entry) override {
    if (size > 0)
      visit(std::string{name} + "[0].",
            [&](option_visitor& v) { entry(0, v); });
  }

  std::vector<std::pair<std::string, words>> found;

private:
  void visit(const std::string& prefix, const body& options) {
    option_changer changer{prefix};
    options(changer);
    found.insert(found.end(), changer.found.begin(), changer.found.end());
  }
};

/// Settings, and the tables or single keys that are tried with them.
struct key_context {
  words settings;
  std::set<std::string> tables;
  /// The first entries of arrays of tables.
  std::map<std::string, std::string> entries{};
  /// Keys that are covered by another context.
  std::set<std::string> without{};
};

std::string table_of(const std::string& key) {
  auto end = key.find_first_of(".[");
  return end == std::string::npos ? "" : key.substr(0, end);
}

/// Returns a fingerprint of a run's weights, messages and metrics.
std::string fingerprint(const run_plan& plan) {
  test::temporary_folder folder;
  auto run = test::record(folder / "run.caps", plan, 1);
  auto result = run.end.text + "\n";
  for (const auto& [node, bytes] : run.weights)
    result += fmt::format("{} {}\n", node, std::hash<std::string>{}(bytes));
  if (plan.scenario.recording == "off")
    return result;
  SQLite::Database file{run.file.string()};
  for (auto query :
       {"SELECT sequence, time, kind, source, destination, bytes, digest, "
        "node_step, loss FROM event",
        "SELECT time, node, step, name, value FROM metric",
        "SELECT time, node, kind, text FROM note",
        "SELECT sequence, node, step, kind, checksum FROM snapshot",
        "SELECT sequence, checksum FROM payload"}) {
    SQLite::Statement rows{file, query};
    while (rows.executeStep())
      for (int i = 0; i < rows.getColumnCount(); ++i)
        result += rows.getColumn(i).getString() + "|";
  }
  return result;
}

struct outcome {
  /// The run's fingerprint; empty if the scenario was rejected.
  std::string run;
  words warnings;
  std::string refusal;
};

outcome outcome_of(const words& settings) {
  outcome result;
  try {
    auto plan = make_plan(parse_scenario(randomized_scenario, "base.toml",
                                         settings, built_in_components()));
    result.warnings = plan.findings.warnings;
    result.run = fingerprint(plan);
  } catch (const input_error& e) {
    result.refusal = e.what();
  } catch (const data_error& e) { // the files belong to another dataset
    result.refusal = e.what();
  }
  return result;
}

/// Whether a warning is about a key.
bool warns(const outcome& x, const std::string& key) {
  return std::ranges::any_of(x.warnings, [&](const std::string& line) {
    return line.find(": " + key + ": ") != std::string::npos;
  });
}

words with_entries(words settings,
                   const std::map<std::string, std::string>& entries) {
  for (const auto& [table, entry] : entries)
    settings.push_back(fmt::format("{}=[{{{}}}]", table, entry));
  return settings;
}

/// Settings in which `key` of `context` has this value.
words with_value(const key_context& context, words settings,
                 const std::string& key, const std::string& value) {
  auto bracket = key.find("[0].");
  if (bracket == std::string::npos) {
    settings = with_entries(std::move(settings), context.entries);
    settings.push_back(key + "=" + value);
    return settings;
  }
  // An entry is overridden as a whole, so replace the key's previous value.
  auto entries = context.entries;
  auto name = key.substr(bracket + 4);
  auto& entry = entries.at(key.substr(0, bracket));
  auto found = entry.find(name + " = ");
  if (found == std::string::npos) {
    entry += fmt::format(", {} = {}", name, value);
  } else {
    auto end = std::min(entry.find(',', found), entry.size());
    entry.replace(found, end - found, fmt::format("{} = {}", name, value));
  }
  return with_entries(std::move(settings), entries);
}

/// Returns a value of `key` that is silently ignored; empty if there is none,
/// or if any value changes the run.
std::string silent_value(const key_context& context, const std::string& key,
                         const words& values, std::map<words, outcome>& known) {
  auto settings = context.settings;
  if (auto more = prerequisites.find(key); more != prerequisites.end())
    settings.insert(settings.end(), more->second.begin(), more->second.end());
  auto plain = with_entries(settings, context.entries);
  if (!known.contains(plain))
    known[plain] = outcome_of(plain);
  const auto& before = known[plain];
  std::string silent;
  for (const auto& value : values) {
    auto now = outcome_of(with_value(context, settings, key, value));
    if (!now.refusal.empty() || warns(now, key))
      continue;
    if (now.run != before.run)
      return "";
    silent = value;
  }
  return silent;
}

void check_keys(const key_context& context) {
  auto settings = with_entries(context.settings, context.entries);
  INFO(fmt::format("{}", fmt::join(settings, "  ")));
  auto loaded = parse_scenario(randomized_scenario, "base.toml", settings,
                               built_in_components());
  loaded.scenario.mode = make_plan(loaded).scenario.mode; // resolves "auto"
  scenario_changer changer;
  loaded.scenario.visit(changer);
  std::map<words, outcome> known;
  words silent;
  for (const auto& [key, values] : changer.found) {
    auto selected
      = context.tables.contains(table_of(key)) || context.tables.contains(key);
    if (!selected || neutral.contains(key) || context.without.contains(key))
      continue;
    if (auto value = silent_value(context, key, values, known); !value.empty())
      silent.push_back(fmt::format("{} = {}", key, value));
  }
  INFO(fmt::format("silently ignored: {}", fmt::join(silent, ", ")));
  CHECK(silent.empty());
}

const std::set<std::string> own_tables{
  "protocol",    "topology", "communication",    "optimizer",
  "lr_schedule", "training", "model.shared_init"};

} // namespace

TEST_CASE("the fingerprint identifies equivalent runs", "[every_key]") {
  auto plain = outcome_of({});
  REQUIRE(plain.refusal.empty());
  REQUIRE(plain.run.size() > 1000);
  auto is_same = [&](const words& settings) {
    return outcome_of(settings).run == plain.run;
  };
  CHECK(is_same({}));
  CHECK(is_same({"name=x"}));
  CHECK(is_same({"recording.budget=1073741825"}));
  CHECK_FALSE(is_same({"link.message_loss=0.2"}));
}

TEST_CASE("no key of a peer-to-peer run is silently ignored", "[every_key]") {
  check_keys(
    {{},
     {"",          "nodes",        "topology",   "communication", "data",
      "partition", "model",        "training",   "optimizer",     "lr_schedule",
      "protocol",  "compute",      "node",       "link",          "edge",
      "fault",     "availability", "evaluation", "recording",     "task"},
     {{"node", "id = 1, slowdown = 2"},
      {"edge", "from = 0, to = 1, message_loss = 0.5"},
      {"fault", "node = 3, at = \"35ms\""}}});
  check_keys({{"recording.level=payloads"}, {"recording"}});
  // Without waits, the timeout applies to a neighbor that was never heard.
  for (auto protocol : {"protocol.name=dsgd", "protocol.name=pdmm_sgd"})
    check_keys({{protocol, "communication.mode=overlap", "training.epochs=12",
                 "communication.timeout=200ms"},
                {"communication"},
                {{"fault", "node = 3, at = \"1ms\""}}});
  check_keys({{"communication.timeout=adaptive"}, {"communication"}});
}

TEST_CASE("no key of the network is silently ignored", "[every_key]") {
  check_keys(
    {{"data.height=40", "data.width=40", "network.uplink=20Mbit/s",
      "network.latency=2ms", "network.packet_loss=0.05"},
     {"network", "host", "site"},
     {{"host", "nodes = [0, 1], site = \"a\""}, {"site", "name = \"a\""}},
     {"host[0].name"}});
  check_keys({{}, {"network"}});
}

TEST_CASE("no key of a target is silently ignored", "[every_key]") {
  check_keys(
    {{"target={parameters=1e6, tokens_per_step=1000}", "compute.peak_tflops=1"},
     {"target.parameters", "target.dtype", "target.tokens_per_step",
      "target.flops_per_token", "target.timing_only"}});
}

TEST_CASE("no key of a parameter server run is silently ignored",
          "[every_key]") {
  for (auto protocol : matrix_cases(
         6, words{"{name=\"sync_sgd\", min_workers=1}",
                  "{name=\"async_sgd\", min_workers=1}",
                  "{name=\"diloco\", servers=1, local_steps=2, min_workers=1}",
                  "{name=\"async_diloco\", local_steps=2}",
                  "{name=\"easgd\", local_steps=2}",
                  "{name=\"ringmaster_asgd\", delay_threshold=2}"})) {
    check_keys({{fmt::format("protocol={}", protocol), "topology.kind=ring",
                 "link.message_loss=0"},
                {"", "nodes", "topology", "communication", "data", "training",
                 "optimizer", "lr_schedule", "protocol", "link", "edge",
                 "evaluation", "recording", "model.shared_init"},
                {{"edge", "from = 0, to = 4, message_loss = 0.5"}},
                {"protocol.min_workers"}});
    // Lost messages are sent again, so only a crash costs a worker.
    check_keys({{fmt::format("protocol={}", protocol), "topology.kind=ring",
                 "link.message_loss=0", "communication.timeout=10ms"},
                {"protocol.min_workers"},
                {{"fault", "node = 1, at = \"5ms\""}}});
  }
}

TEST_CASE("no protocol silently ignores a key", "[every_key]") {
  const std::map<std::string, words> more{
    {"c_admm", {"protocol.mu=500", "optimizer.lr=0.01"}},
    {"d_squared", {"topology.lazy=true"}},
    {"admm_isvr", {"protocol.piw=1"}},
    {"local_sgd", {"protocol.local_steps=2"}},
    {"diloco", {"protocol.local_steps=2"}},
    {"streaming_diloco", {"protocol.local_steps=2"}},
    {"sparseloco", {"protocol.local_steps=2"}},
    {"noloco",
     {"protocol.local_steps=2", "communication.kind=random_matching"}},
    {"slowmo", {"protocol.local_steps=2"}}};
  for (const auto& name :
       matrix_cases(7, built_in_components().protocols->names())) {
    if (name == "dsgd" || name == "sync_sgd" || name == "async_sgd"
        || name == "async_diloco" || name == "easgd"
        || name == "ringmaster_asgd" || name == "allreduce_sgd")
      continue;
    if (name == "torch_distributed" || name == "flower")
      continue; // these need a program to launch
    if (built_in_protocols().at(name).factory()->servers().rounds) {
      check_keys({{"protocol.name=" + name, "topology.kind=ring",
                   "link.message_loss=0", "training.epochs=5"},
                  own_tables});
      continue;
    }
    words settings{fmt::format("protocol.name={}", name),
                   "link.message_loss=0"};
    if (auto x = more.find(name); x != more.end())
      settings.insert(settings.end(), x->second.begin(), x->second.end());
    // These retransmit, so max_missed matters only for a dead node.
    auto tables = own_tables;
    if (name == "demo" || name == "sparseloco" || name == "noloco"
        || name == "streaming_diloco")
      tables.erase("communication");
    check_keys(
      {settings, tables, {{"edge", "from = 0, to = 1, message_loss = 0.1"}}});
  }
  check_keys({{"protocol.name=allreduce_sgd", "link.message_loss=0"},
              {"protocol", "topology", "optimizer", "lr_schedule", "training",
               "model.shared_init"}});
}

TEST_CASE("no component silently ignores a key", "[every_key][long]") {
  auto registry = built_in_components();
  for (const auto& name : registry.optimizers->names()) {
    words more{"optimizer={name=\"" + name + "\"}"};
    if (name == "muon")
      more.insert(more.end(), {"model.name=mlp", "model.hidden=[5, 5]"});
    check_keys({more, {"optimizer"}});
  }
  for (const auto& name : registry.schedules->names()) {
    words more{"lr_schedule.kind=" + name};
    if (name == "step")
      more.insert(more.end(),
                  {"lr_schedule.unit=step", "lr_schedule.step_size=2"});
    check_keys({more, {"lr_schedule"}});
  }
  for (const auto& name : registry.exchange_schedules->names()) {
    words more{"communication.kind=" + name};
    if (name == "one_peer_exponential")
      more.push_back("topology.kind=exponential");
    if (name == "base_k") // the peer count has no effect with four nodes
      more.insert(more.end(), {"topology.kind=base_k", "nodes.count=6"});
    if (name == "moshpit")
      more.push_back("topology.kind=hamming");
    check_keys({more, {"communication"}});
  }
  for (const auto& name : registry.topologies->names()) {
    words more{"topology.kind=" + name, "nodes.count=6", "partition.kind=iid"};
    if (name == "edges")
      more.push_back("topology.edges=[0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 0]");
    // All mixing rules coincide on regular graphs.
    check_keys({more, {"topology"}, {}, {"topology.mixing"}});
  }
  for (const auto& name : registry.partitions->names())
    check_keys({{"partition.kind=" + name, "nodes.count=5", "data.train=400",
                 "training.batch_size=20", "training.epochs=1"},
                {"partition"}});
  check_keys({{"data={name=\"least_squares\", groups=4}",
               "model.name=least_squares", "partition.kind=contiguous"},
              {"data"}});
  test::temporary_folder folder;
  auto text = folder / "text";
  test::write_text(text, "The number of heads matters only if there are "
                         "several tokens to attend to.");
  check_keys(
    {{fmt::format(
        "data={{name=\"text\", path={}, context_length=3, test_fraction=0.4}}",
        toml_string(text.string())),
      "model={name=\"gpt\", layers=1, heads=2, width=4}"},
     {"data", "model"},
     {},
     {"data.split_seed"}}); // the test set is the end of the text
  for (auto model : {"mlp", "alexnet", "vgg11", "resnet10_gn"})
    check_keys({{fmt::format("model.name={}", model), "data.height=32",
                 "data.width=32", "training.epochs=1", "training.batch_size=4",
                 "data.train=4", "data.test=4", "nodes.count=1",
                 "recording.level=off"}, // the weights suffice
                {"model"},
                {},
                {"model.shared_init"}});
}

TEST_CASE("no compressor silently ignores a key", "[every_key]") {
  for (const auto& name :
       matrix_cases(8, words{"none", "top_k", "random_k", "half", "quantize8",
                             "quantize4", "sign", "powersgd", "caps"}))
    for (auto protocol : {"dsgd", "sync_sgd"}) {
      words more{fmt::format("protocol.name={}", protocol),
                 "protocol.compressor=" + name, "topology.kind=ring",
                 "link.message_loss=0"};
      // A threshold that moves often, to both of its bounds.
      if (name == "caps")
        more.insert(more.end(),
                    {"protocol.block=0", "protocol.precision=full",
                     "protocol.unchange_rate=10", "protocol.round_factor=2",
                     "protocol.adjust_rate=4", "protocol.lower_bound=8",
                     "protocol.max_bound=12", "protocol.scheduling_freq=2",
                     "protocol.history_length=2", "training.epochs=6"});
      check_keys({more, {"protocol"}, {}, {"protocol.min_workers"}});
    }
}

} // namespace every_key_test
