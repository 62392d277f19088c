// Reads a table of measured round times, for `caps_runtime calibrate`. Each row
// names a scenario and the time that one of its rounds took in reality, and
// becomes a plan that can be simulated.

#include "runtime/experiments/calibration/measured_rounds.hpp"

#include "messages/base/csv_records.hpp"
#include "runtime/reporting/timing/timing_run.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>

#include <set>

namespace caps {

namespace {

using csv_fields = std::vector<std::string>;

void check_round_header(const csv_fields& header) {
  std::set<std::string> names{header.begin(), header.end()};
  if (!names.contains("scenario") || !names.contains("round_time")
      || names.size() < header.size())
    throw input_error(
      "expected a header with the columns scenario and round_time, and any "
      "keys, each once, such as scenario,nodes.count,round_time");
}

measured_round read_round(const csv_fields& header, const csv_records& row,
                          const std::filesystem::path& folder,
                          const std::vector<std::string>& settings,
                          const components& registry) {
  const auto& fields = row.fields();
  if (fields.size() != header.size())
    throw input_error(fmt::format("expected {} fields, found {}", header.size(),
                                  fields.size()));
  std::filesystem::path file;
  double seconds = 0;
  std::vector<std::string> overrides;
  for (size_t i = 0; i < fields.size(); ++i)
    if (header[i] == "scenario")
      file = folder / fields[i];
    else if (header[i] == "round_time")
      seconds = to_seconds(parse_duration(fields[i]));
    else if (!fields[i].empty())
      overrides.push_back(header[i] + '=' + fields[i]);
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
  return {for_timing(std::move(plan)), seconds, row.line()};
}

} // namespace

std::vector<measured_round>
read_measured_rounds(const std::filesystem::path& file,
                     const std::vector<std::string>& settings,
                     const components& registry) {
  auto text = read_config_file(file, "table", "a CSV file");
  csv_fields header;
  std::vector<measured_round> result;
  for (csv_records row{text, file.string()}; row.next();) {
    try {
      if (header.empty())
        check_round_header(header = row.fields());
      else
        result.push_back(
          read_round(header, row, file.parent_path(), settings, registry));
    } catch (const input_error& e) {
      throw input_error(
        fmt::format("{}:{}: {}", file.string(), row.line(), e.what()));
    }
  }
  if (result.empty())
    throw input_error(
      fmt::format("{}: expected a header such as "
                  "scenario,nodes.count,round_time, and a row per measurement",
                  file.string()));
  return result;
}

} // namespace caps
