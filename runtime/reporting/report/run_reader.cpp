// Reads a finished or partial run from its directory or its recording. Reports
// and exports use the result. A position numbers an evaluation, a view is a
// numbered list of the live nodes, and the outline is a short description of
// the run that needs neither its code nor its data.

#include "runtime/reporting/report/run_reader.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "runtime/engine/planning/data_metadata.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/recording/format/recorded_rows.hpp"
#include "runtime/reporting/report/csv_reader.hpp"
#include "runtime/reporting/report/run_summary.hpp"
#include "runtime/scenario/stored_scenario.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <sstream>
#include <tuple>
#include <utility>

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
  csv_reader in{file, {"node", position_key(to.unit), "step", "virtual_time"}};
  std::optional<double> wall;
  auto names = in.columns();
  while (in.next()) {
    metrics_row row;
    row.node = node_of(in, "node");
    row.position = in.integer(position_key(to.unit));
    row.step = in.integer("step");
    row.time = in.real("virtual_time").value_or(0);
    for (const auto& name : names)
      if (auto column = parse_metric_column(name))
        column->set(row, in.real(name));
    wall = in.real("wall_time");
    to.rows.push_back(row);
  }
  if (!to.wall_seconds)
    to.wall_seconds = wall;
}

void read_edges(const fs::path& file, finished_run& to) {
  csv_reader in{file, {position_key(to.unit), "from", "to", "bytes_sent"}};
  while (in.next())
    to.edges.push_back({in.integer(position_key(to.unit)), node_of(in, "from"),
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
    view_row view;
    view.number = in.integer("view");
    view.time = nanoseconds_of(in.real("virtual_time"));
    view.happened = nanoseconds_of(in.real("happened"));
    view.caused = nanoseconds_of(in.real("noticed"));
    view.from_step = in.integer("from_step");
    std::istringstream live_nodes{in.text("living")};
    for (node_id node = 0; live_nodes >> node;)
      view.live_nodes.push_back(node);
    view.cause = in.text("cause");
    to.views.push_back(std::move(view));
  }
}

void read_protocol_metrics(const fs::path& file, finished_run& to) {
  csv_reader in{file, {"node", position_key(to.unit), "name", "value"}};
  while (in.next())
    to.numbers.push_back(
      {node_of(in, "node"), in.integer(position_key(to.unit)),
       in.integer("step"), in.real("virtual_time").value_or(0), in.text("name"),
       in.text("of"), in.integer("at"), in.real("value").value_or(0)});
}

/// Adds the nodes that a fault targets.
void read_nodes(const toml::table& table, std::set<node_id>& to) {
  auto add = [&](const toml::node& id) {
    to.insert(static_cast<node_id>(id.value_or(int64_t{no_node})));
  };
  if (auto one = table.get("node"))
    add(*one);
  if (auto all = table["nodes"].as_array())
    for (const auto& id : *all)
      add(id);
}

/// Adds the nodes that the [availability] table makes join late.
void read_late_joiners(const toml::table& table, finished_run& to) {
  try {
    source_map unused;
    table_reader reader{table, "availability", "", unused};
    availability_trace trace;
    trace.describe(reader);
    for (const auto& absence : trace.read_absences(to.nodes))
      if (absence.starts_offline())
        to.joining->insert(absence.nodes.front());
  } catch (const error&) {
    to.joining.reset(); // the late joiners are unknown
  }
}

/// Fills in the scenario fields from `to.scenario`.
/// @pre `to.outline` is set
void read_scenario_metadata(const std::string& origin, finished_run& to) {
  toml::table table;
  try {
    table = parse_toml(to.scenario, origin);
  } catch (const input_error& e) {
    throw data_error(e.what());
  }
  auto text = [&](const char* in, const char* key) {
    return table[in][key].value_or(std::string{"?"});
  };
  to.name = table["name"].value_or(std::string{"?"});
  to.protocol = text("protocol", "name");
  to.topology_rows = table["topology"]["rows"].value_or(int64_t{0});
  to.clock = text("clock", "kind");
  to.seed = table["seed"].value_or(int64_t{0});
  to.nodes = table["nodes"]["count"].value_or(int64_t{0});
  to.length = table["training"][unit_plural(to.unit)].value_or(int64_t{0});
  to.selection.name = table["evaluation"]["metric"].value_or("auto");
  // Find the nodes that join late, which the mean curves must not wait for.
  if (auto faults = table["fault"].as_array())
    for (auto& entry : *faults)
      if (auto one = entry.as_table(); one && one->at_path("kind") == "join")
        read_nodes(*one, *to.joining);
  // A federated client that is offline at first has joined nevertheless.
  if (auto trace = table["availability"].as_table();
      trace != nullptr && to.outline.roles.training_role != "client")
    read_late_joiners(*trace, to);
}

void set_outcome(const run_end& end, finished_run& to) {
  to.ended = true;
  to.status = run_status(end.code, end.degraded);
  to.warnings = end.warnings;
  to.excluded_nodes = end.excluded_nodes;
  if (end.code != exit_code::success)
    to.problem = fmt::format("the run ended with code {}: {}",
                             static_cast<int>(end.code),
                             end.text.empty() ? "unknown error" : end.text);
}

void read_summary(const fs::path& folder, finished_run& to) {
  auto saved = read_run_summary(folder);
  if (!saved) {
    to.problem
      = "the run is in progress or was killed: summary.json is missing";
    return;
  }
  set_outcome(saved->end, to);
  to.selection.directions = saved->directions;
  to.version = saved->version;
  to.attendance = saved->attendance;
  to.arithmetic = saved->arithmetic;
  to.wall_seconds = saved->wall_seconds;
  // A launched program keeps its model to itself, and reports no parameters.
  to.has_model = saved->number("parameters") != 0;
  to.epsilon = saved->number("epsilon");
  to.processes = std::llround(saved->number("processes").value_or(1));
  for (auto key : {"compute_utilization", "goodput", "tokens_per_second",
                   "bytes_between_sites"})
    if (auto value = saved->number(key))
      to.throughput[key] = *value;
  // Only a long run that was replaced by a few short ones has this key. Its
  // summary has the totals of the full length, unlike its other files.
  if (saved->number("extrapolated_seconds_min"))
    for (auto key : {"virtual_seconds", "bytes_sent"})
      to.extrapolated[key] = saved->number(key).value_or(0);
}

/// Excludes the nodes outside `members` from the final metrics. This is for an
/// unfinished run, which has no summary that lists its excluded nodes.
void exclude_all_but(const std::vector<node_id>& members, finished_run& to) {
  std::set<node_id> others;
  for (const auto& row : to.rows)
    others.insert(row.node);
  for (auto node : members)
    others.erase(node);
  to.excluded_nodes.assign(others.begin(), others.end());
}

/// Reads a run from the CSV, TOML and JSON files in its directory.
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
  result.scenario = current_scenario(text_of_file(scenario), scenario);
  auto metrics = needed("metrics.csv");
  // The header of metrics.csv reveals the unit of the evaluations.
  for (auto unit :
       {progress_unit::step, progress_unit::round, progress_unit::interval})
    if (std::ranges::contains(csv_reader{metrics, {}}.columns(),
                              position_key(unit)))
      result.unit = unit;
  auto outline = needed(outline_file);
  result.outline = run_outline::parse(text_of_file(outline), outline.string());
  read_scenario_metadata(scenario.string(), result);
  read_summary(folder, result);
  read_rows(metrics, result);
  auto read
    = [&](const char* name, void (*parse)(const fs::path&, finished_run&)) {
        if (fs::exists(folder / name))
          parse(folder / name, result);
      };
  read("edges.csv", read_edges);
  read("rounds.csv", read_rounds);
  read("views.csv", read_views);
  read("protocol.csv", read_protocol_metrics);
  if (!result.ended && !result.views.empty())
    exclude_all_but(result.views.back().live_nodes, result);
  return result;
}

node_id node_of(const recorded_metric& metric) {
  return static_cast<node_id>(metric.node);
}

uint64_t rounded_count(const std::optional<double>& value) {
  return static_cast<uint64_t>(std::llround(std::max(0., value.value_or(0))));
}

/// Rebuilds the rows of the CSV files from a recording, which stores each value
/// separately under a name.
class row_collector {
public:
  explicit row_collector(finished_run& to) : to_(to) {}

  void take(const recorded_metric& metric) {
    if (node_of(metric) == no_node)
      take_global_metric(metric);
    else if (metric.name.starts_with("edge."))
      take_edge(metric);
    else if (!rows_.add(metric))
      take_protocol_metric(metric);
  }

  void finish() && { to_.rows = std::move(rows_).take(); }

private:
  void take_global_metric(const recorded_metric& metric) {
    if (metric.name == csv_columns::consensus_distance.name)
      to_.rounds.push_back(
        {metric.step.value_or(0), metric.seconds(), metric.value.value_or(0)});
  }

  /// Parses "edge.<metric>.<neighbor>".
  void take_edge(const recorded_metric& metric) {
    auto end = metric.name.rfind('.');
    auto field = metric.name.substr(5, end > 5 ? end - 5 : 0);
    node_id other = no_node;
    std::from_chars(metric.name.data() + end + 1,
                    metric.name.data() + metric.name.size(), other);
    auto position = metric.position.value_or(0);
    auto [place, is_new] = edges_.try_emplace(
      {position, node_of(metric), other}, to_.edges.size());
    if (is_new)
      to_.edges.push_back(
        {position, node_of(metric), other, std::nullopt, 0, 0, 0});
    auto& edge = to_.edges[place->second];
    if (field == "distance")
      edge.distance = metric.value;
    else if (field == "bytes_sent")
      edge.bytes_sent = rounded_count(metric.value);
    else if (field == "messages_sent")
      edge.messages_sent = rounded_count(metric.value);
    else if (field == "missed")
      edge.missed = rounded_count(metric.value);
  }

  /// Parses "<metric>[.<subject>][.<histogram bin>]". Only staleness and
  /// steps_ahead have bins.
  void take_protocol_metric(const recorded_metric& metric) {
    protocol_metric_row result{node_of(metric),
                               metric.position.value_or(0),
                               metric.step.value_or(0),
                               metric.seconds(),
                               metric.name,
                               "",
                               0,
                               metric.value.value_or(0)};
    if (auto end = metric.name.find('.'); end != std::string::npos) {
      result.name = metric.name.substr(0, end);
      result.subject = metric.name.substr(end + 1);
    }
    if (result.name == "staleness" || result.name == "steps_ahead") {
      auto end = result.subject.rfind('.');
      if (end != std::string::npos) {
        std::from_chars(result.subject.data() + end + 1,
                        result.subject.data() + result.subject.size(),
                        result.bin);
        result.subject.resize(end);
      }
    }
    to_.numbers.push_back(std::move(result));
  }

  finished_run& to_;
  recorded_rows rows_;
  /// The index in `to_.edges` by position, sender and receiver.
  std::map<std::tuple<int64_t, node_id, node_id>, size_t> edges_;
};

/// Reads a run from its recording alone.
finished_run read_recorded_run(recording_file& file) {
  finished_run result;
  result.source = file.path();
  auto scenario = file.meta("scenario");
  if (!scenario)
    throw data_error(fmt::format("{}: the recording contains no scenario",
                                 file.path().string()));
  result.scenario = *scenario;
  result.unit = file.report_unit();
  result.has_model = file.meta("layout") != "[]";
  result.outline = run_outline::parse(file.meta(outline_key).value_or(""),
                                      file.path().string());
  read_scenario_metadata(file.path().string() + " (scenario)", result);
  if (auto end = read_run_end(file))
    set_outcome(*end, result);
  else
    result.problem
      = "the run is in progress or was killed: its recording is incomplete";
  row_collector rows{result};
  for (metric_reader metrics{file}; auto metric = metrics.next();)
    rows.take(*metric);
  std::move(rows).finish();
  return result;
}

/// Adds the recording's metadata, also to a run that was read from a directory.
void read_recorded_metadata(recording_file& file, finished_run& to) {
  to.recording = file.path();
  to.selection.directions = read_metric_directions(file);
  to.version = file.meta("version").value_or(to.version);
  to.started = file.meta("started").value_or("");
  to.has_scenario_changes = file.meta("changes").has_value();
  if (auto text = file.meta("arithmetic"))
    to.arithmetic = parse_cpu_kernels(*text).text();
}

} // namespace

run_reader::run_reader(const fs::path& source) {
  if (fs::is_directory(source)) {
    run_ = read_run_folder(source);
    if (auto file = source / "run.caps"; fs::exists(file))
      recording_ = std::make_unique<recording_file>(file);
  } else {
    recording_ = std::make_unique<recording_file>(source);
    run_ = read_recorded_run(*recording_);
  }
  if (recording_ != nullptr)
    read_recorded_metadata(*recording_, run_);
}

run_reader run_reader::without_recording(const fs::path& folder) {
  run_reader result;
  result.run_ = read_run_folder(folder);
  return result;
}

run_plan run_reader::rebuild_plan(const components& registry,
                                  setup_phase* setup) const {
  if (setup != nullptr)
    setup->begin(""); // loading plugins may prompt the user
  auto loaded = load_recorded(run_.scenario, run_.source.string(), registry);
  if (recording_ != nullptr)
    check_node_count(*recording_, loaded.scenario);
  loaded.scenario.compute_on_cpu();
  auto plan = make_plan(std::move(loaded), setup);
  if (recording_ != nullptr)
    check_data_digest(plan, recording_->meta(data_digest_key).value_or(""),
                      recording_->path().string());
  return plan;
}

} // namespace caps
