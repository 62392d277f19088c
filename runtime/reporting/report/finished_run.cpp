#include "runtime/reporting/report/finished_run.hpp"

#include "models/base/errors.hpp"
#include "models/base/file_text.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/reporting/report/csv_reader.hpp"
#include "runtime/scenario/aliases.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <sstream>

namespace caps {

namespace {

namespace fs = std::filesystem;

std::chrono::nanoseconds nanoseconds_of(std::optional<double> seconds) {
  return std::chrono::nanoseconds{std::llround(seconds.value_or(0) * 1e9)};
}

uint64_t count_of(const csv_reader& file, std::string_view column) {
  return static_cast<uint64_t>(std::max<int64_t>(0, file.integer(column)));
}

node_id node_of(const csv_reader& file, std::string_view column) {
  return static_cast<node_id>(file.integer(column));
}

void read_rows(const fs::path& file, finished_run& to) {
  csv_reader in{file, {"node", "epoch", "step", "virtual_time"}};
  std::optional<double> wall;
  while (in.next()) {
    metrics_row x;
    x.node = node_of(in, "node");
    x.epoch = in.integer("epoch");
    x.step = in.integer("step");
    x.time = in.real("virtual_time").value_or(0);
    x.train = {in.real("train_loss"), in.real("train_acc")};
    x.train_samples = in.integer("train_samples");
    x.validation = {in.real("val_loss"), in.real("val_acc")};
    x.test = {in.real("test_loss"), in.real("test_acc")};
    x.consensus_distance = in.real("consensus_distance");
    x.mean_model_accuracy = in.real("mean_model_test_acc");
    x.learning_rate = in.real("lr");
    x.bytes_sent = count_of(in, "bytes_sent");
    wall = in.real("wall_time");
    to.rows.push_back(x);
  }
  if (!to.wall_seconds)
    to.wall_seconds = wall;
}

void read_edges(const fs::path& file, finished_run& to) {
  csv_reader in{file, {"epoch", "from", "to", "bytes_sent"}};
  while (in.next())
    to.edges.push_back({in.integer("epoch"), node_of(in, "from"),
                        node_of(in, "to"), in.real("distance"),
                        count_of(in, "bytes_sent"),
                        count_of(in, "messages_sent"), count_of(in, "missed")});
}

void read_rounds(const fs::path& file, finished_run& to) {
  csv_reader in{file, {"step", "virtual_time", "consensus_distance"}};
  while (in.next())
    to.rounds.push_back({in.integer("step"),
                         in.real("virtual_time").value_or(0),
                         in.real("consensus_distance").value_or(0)});
}

void read_views(const fs::path& file, finished_run& to) {
  csv_reader in{file, {"view", "virtual_time", "living", "cause"}};
  while (in.next()) {
    view_row x;
    x.number = in.integer("view");
    x.time = nanoseconds_of(in.real("virtual_time"));
    x.happened = nanoseconds_of(in.real("happened"));
    x.caused = nanoseconds_of(in.real("noticed"));
    x.from_step = in.integer("from_step");
    std::istringstream live_nodes{in.text("living")};
    for (node_id node = 0; live_nodes >> node;)
      x.live_nodes.push_back(node);
    x.cause = in.text("cause");
    to.views.push_back(std::move(x));
  }
}

void read_protocol_metrics(const fs::path& file, finished_run& to) {
  csv_reader in{file, {"node", "epoch", "name", "value"}};
  while (in.next())
    to.numbers.push_back(
      {node_of(in, "node"), in.integer("epoch"), in.integer("step"),
       in.real("virtual_time").value_or(0), in.text("name"), in.text("of"),
       in.integer("at"), in.real("value").value_or(0)});
}

/// Adds the nodes that a fault targets.
void read_nodes(const toml::table& x, std::set<node_id>& to) {
  auto add = [&](const toml::node& id) {
    to.insert(static_cast<node_id>(id.value_or(int64_t{no_node})));
  };
  if (auto one = x.get("node"))
    add(*one);
  if (auto all = x["nodes"].as_array())
    for (const auto& id : *all)
      add(id);
}

/// Reads the fields that only summary.json has.
void read_summary(const fs::path& file, finished_run& to) {
  if (!fs::exists(file)) {
    to.problem
      = "the run is in progress or was killed: summary.json is missing";
    return;
  }
  try {
    auto x = nlohmann::json::parse(text_of_file(file));
    to.version = x.value("version", "");
    to.wall_seconds = x.at("wall_seconds").get<double>();
    to.processes = x.value("processes", int64_t{1});
    if (x.contains("arithmetic"))
      to.arithmetic = parse_cpu_kernels(x.at("arithmetic").dump()).text();
    auto code = x.at("exit_code").get<int>();
    to.ended = true;
    // Older versions wrote neither status nor warnings.
    auto lost_nodes = !x.value("lost_nodes", nlohmann::json{}).empty();
    to.status
      = x.value("status", run_status(static_cast<exit_code>(code), lost_nodes));
    to.warnings = x.value("warnings", std::vector<std::string>{});
    if (code != 0)
      to.problem = fmt::format("the run ended with code {}: {}", code,
                               x.at("error").is_string()
                                 ? x.at("error").get<std::string>()
                                 : "unknown error");
  } catch (const nlohmann::json::exception& e) {
    throw data_error(
      fmt::format("{}: corrupt file: {}", file.string(), e.what()));
  }
}

} // namespace

finished_run read_run_folder(const fs::path& folder) {
  finished_run result;
  result.source = folder;
  auto needed = [&](const char* name) {
    auto file = folder / name;
    if (!fs::exists(file))
      throw data_error(fmt::format("{}: not a run directory: {} is missing",
                                   folder.string(), name));
    return file;
  };
  auto scenario = needed("scenario.toml");
  result.scenario = text_of_file(scenario);
  read_scenario_metadata(scenario.string(), result);
  auto metrics = needed("metrics.csv");
  read_summary(folder / "summary.json", result);
  read_rows(metrics, result);
  auto read
    = [&](const char* name, void (*how)(const fs::path&, finished_run&)) {
        if (fs::exists(folder / name))
          how(folder / name, result);
      };
  read("edges.csv", read_edges);
  read("rounds.csv", read_rounds);
  read("views.csv", read_views);
  read("protocol.csv", read_protocol_metrics);
  if (fs::exists(folder / "run.caps"))
    result.recording = folder / "run.caps";
  return result;
}

void read_scenario_metadata(const std::string& origin, finished_run& to) {
  toml::table table;
  try {
    table = parse_recorded_toml(to.scenario, origin);
  } catch (const input_error& e) {
    throw data_error(e.what());
  }
  auto text = [&](const char* in, const char* key) {
    return table[in][key].value_or(std::string{"?"});
  };
  to.name = table["name"].value_or(std::string{"?"});
  to.protocol = text("protocol", "name");
  to.model = text("model", "name");
  to.data = text("data", "name");
  to.topology = text("topology", "kind");
  to.topology_rows = table["topology"]["rows"].value_or(int64_t{0});
  to.clock = text("clock", "kind");
  to.seed = table["seed"].value_or(int64_t{0});
  to.nodes = table["nodes"]["count"].value_or(int64_t{0});
  to.epochs = table["training"]["epochs"].value_or(int64_t{0});
  if (auto faults = table["fault"].as_array())
    for (auto& x : *faults)
      if (auto one = x.as_table(); one && one->at_path("kind") == "join")
        read_nodes(*one, to.joining);
}

} // namespace caps
