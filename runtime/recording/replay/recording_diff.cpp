// Compares two recordings: finds their first differing event, lists their
// training curves side by side, and formats both as text or JSON. A position
// numbers an evaluation, such as by its epoch.

#include "runtime/recording/replay/recording_diff.hpp"

#include "runtime/engine/planning/run_outline.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/recording/format/recorded_gpu.hpp"
#include "runtime/recording/format/recorded_rows.hpp"
#include "runtime/recording/replay/divergence.hpp"
#include "runtime/recording/store/integrity.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <set>

namespace caps {

namespace {

/// The columns to compare: the nodes' metrics, their consensus distance and
/// their privacy loss. The many edge and protocol metrics are omitted.
std::set<std::string> compared_curves(const recording_file& a,
                                      const recording_file& b) {
  std::set<std::string> result;
  for (auto file : {&a, &b})
    for (const auto& name : file->metrics())
      if (auto column = parse_metric_column(name))
        for (auto compared :
             {&csv_columns::train, &csv_columns::validation, &csv_columns::test,
              &csv_columns::consensus_distance, &csv_columns::epsilon})
          if (column->declaration == compared)
            result.insert(name);
  return result;
}

/// Returns a column's aggregate over the nodes, by position.
std::map<int64_t, double> curve_of(recording_file& file,
                                   const std::string& name) {
  auto column = parse_metric_column(name).value();
  std::map<int64_t, double> result;
  for (const auto& [position, aggregate] :
       file.roles().metrics().by_position(read_column(file, column)))
    if (auto value = aggregate.get(column))
      result[position] = *value;
  return result;
}

std::string number(const std::optional<double>& value) {
  return value ? fmt::format("{:.6g}", *value) : "-";
}

json_object to_json(const std::optional<event_row>& event) {
  if (!event)
    return nullptr;
  return {{"sequence", event->sequence},
          {"time", event->time},
          {"kind", event->kind},
          {"source", event->source},
          {"destination", event->destination},
          {"step", event->step}};
}

} // namespace

recording_diff diff(recording_file& a, recording_file& b) {
  recording_diff result;
  auto of_a = a.meta("arithmetic"), of_b = b.meta("arithmetic");
  if (of_a && of_b && *of_a != *of_b)
    result.kernels = {parse_cpu_kernels(*of_a), parse_cpu_kernels(*of_b)};
  if (hardware_of(a) != hardware_of(b))
    result.hardware = {hardware_of(a), hardware_of(b)};
  for (auto* file : {&a, &b})
    if (auto reason = describe_nondeterminism(*file))
      result.nondeterminism.push_back(
        fmt::format("{}: {}", file->path().string(), *reason));
  event_reader rows_a{a};
  event_reader rows_b{b};
  event_row event, counterpart;
  for (;;) {
    auto more_a = rows_a.next(event);
    auto more_b = rows_b.next(counterpart);
    if (more_a && more_b) {
      result.differences = differences(event, counterpart);
      if (result.differences.empty()) {
        ++result.equal;
        continue;
      }
    }
    if (more_a)
      result.a = event;
    if (more_b)
      result.b = counterpart;
    break;
  }
  result.unit = a.report_unit();
  if (b.report_unit() == result.unit
      && a.meta("interval") == b.meta("interval"))
    for (const auto& name : compared_curves(a, b)) {
      for (auto [position, value] : curve_of(a, name))
        result.metrics[name][position].a = value;
      for (auto [position, value] : curve_of(b, name))
        result.metrics[name][position].b = value;
    }
  return result;
}

std::string recording_diff::text() const {
  auto result = fmt::format("{} events are equal", equal);
  if (same_events())
    result += ", and there are no others\n";
  else if (!a || !b)
    result += fmt::format("; only the {} recording continues, with {}\n",
                          a ? "first" : "second", event_text(a ? *a : *b));
  else {
    result
      += fmt::format("; the next event differs (first, second):\n  {}\n  {}\n",
                     event_text(*a), event_text(*b));
    for (const auto& difference : differences)
      result += fmt::format("    {}\n", difference);
  }
  if (kernels)
    result += fmt::format(
      "the first run used {} and the second {}, which round differently\n",
      kernels->first.text(), kernels->second.text());
  if (hardware)
    result += fmt::format("the first run computed on {} and the second on {}, "
                          "which may round differently\n",
                          hardware->first, hardware->second);
  for (const auto& line : nondeterminism)
    result += line + "\n";
  for (const auto& [name, pairs] : metrics) {
    result += fmt::format("\n{:>20}  {:>12}  {:>12}  {:>12}\n", name, "first",
                          "second", "difference");
    for (const auto& [position, pair] : pairs)
      result += fmt::format("{:>20}  {:>12}  {:>12}  {:>12}\n",
                            fmt::format("{} {}", unit_name(unit), position),
                            number(pair.a), number(pair.b),
                            pair.a && pair.b ? number(*pair.b - *pair.a) : "-");
  }
  return result;
}

std::string recording_diff::json() const {
  json_object result{{"equal_events", equal},
                     {"first", to_json(a)},
                     {"second", to_json(b)},
                     {"differences", differences}};
  result["arithmetic"]
    = kernels
        ? json_object::array({kernels->first.text(), kernels->second.text()})
        : nullptr;
  if (hardware)
    result["gpu"] = json_object::array({hardware->first, hardware->second});
  auto& curves_json = result["metrics"] = json_object::object();
  for (const auto& [name, pairs] : metrics)
    for (const auto& [position, pair] : pairs)
      curves_json[name].push_back({{position_key(unit), position},
                                   {"first", json_or_null(pair.a)},
                                   {"second", json_or_null(pair.b)}});
  return result.dump(2) + "\n";
}

} // namespace caps
