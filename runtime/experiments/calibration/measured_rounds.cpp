// Reads a table of measured round times, for `caps_runtime calibrate`. Each row
// names a scenario and the time that one of its rounds took in reality, and
// becomes a plan that can be simulated.

#include "runtime/experiments/calibration/measured_rounds.hpp"

#include "messages/base/csv_rows.hpp"
#include "runtime/reporting/timing/timing_run.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <set>

namespace caps {

namespace {

void check_round_header(const csv_table& table) {
  const auto& header = table.columns();
  std::set<std::string> names{header.begin(), header.end()};
  if (!table.find("scenario") || !table.find("round_time")
      || names.size() < header.size() || table.rows() == 0)
    throw input_error(
      "expected a header with the columns scenario and round_time, and any "
      "keys, each once, such as scenario,nodes.count,round_time, and a row per "
      "measurement");
}

measured_round read_round(const csv_table& table, size_t row,
                          const std::filesystem::path& folder,
                          const std::vector<std::string>& settings,
                          const components& registry) {
  std::filesystem::path file;
  double seconds = 0;
  std::vector<std::string> overrides;
  for (size_t c = 0; c < table.columns().size(); ++c)
    if (auto field = table.field(row, c); c == table.column("scenario"))
      file = folder / field;
    else if (c == table.column("round_time"))
      seconds = to_seconds(parse_duration(field));
    else if (!field.empty() && !table.is_index(c))
      overrides.push_back(fmt::format("{}={}", table.columns()[c], field));
  if (seconds == 0)
    throw input_error("round_time: expected more than 0s");
  overrides.insert(overrides.end(), settings.begin(), settings.end());
  // A timeout would hide the costs that are being tried.
  overrides.insert(overrides.end(),
                   {"clock.kind=virtual", "communication.timeout=1000h"});
  auto plan = make_plan(load_scenario(file, overrides, registry));
  plan.facts.require_model("a table of measured times");
  if (!plan.scenario.faults.empty()
      || plan.training.communication.loses_messages)
    throw input_error("faults and message loss make rounds differ; remove them "
                      "from the scenario");
  return {for_timing(std::move(plan)), seconds, table.line(row)};
}

} // namespace

std::vector<measured_round>
read_measured_rounds(const std::filesystem::path& file,
                     const std::vector<std::string>& settings,
                     const components& registry) {
  auto text = read_config_file(file, "table", "a CSV file");
  auto table = read_input_table(text, file.string(),
                                {.known_columns = {"scenario", "round_time"}});
  auto line = table.first_line();
  std::vector<measured_round> result;
  try {
    check_round_header(table);
    for (size_t row = 0; row < table.rows(); ++row) {
      line = table.line(row);
      result.push_back(
        read_round(table, row, file.parent_path(), settings, registry));
    }
  } catch (const input_error& e) {
    throw input_error(fmt::format("{}:{}: {}", file.string(), line, e.what()));
  }
  return result;
}

} // namespace caps
