// Reads how a run ended, from its summary.json or from the metadata of its
// recording. Also reads the metrics' directions: for which ones higher is
// better.

#include "runtime/reporting/report/run_summary.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "runtime/os/cpu_kernels.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/reporting/outputs/availability.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace caps {

namespace {

run_end parse_run_end(const nlohmann::json& object, const char* code_key,
                      const char* text_key) {
  run_end result;
  result.code = static_cast<exit_code>(object.at(code_key).get<int>());
  if (auto text = object.find(text_key);
      text != object.end() && text->is_string())
    text->get_to(result.text);
  result.degraded = object.value("status", "") == "degraded";
  result.warnings = object.value("warnings", std::vector<std::string>{});
  result.excluded_nodes
    = object.value("excluded_nodes", std::vector<node_id>{});
  std::ranges::sort(result.excluded_nodes);
  return result;
}

std::string attendance_text(const nlohmann::json& saved) {
  const auto& fields = saved.at("attendance");
  availability::costs costs;
  costs.views = std::ssize(saved.at("views"));
  fields.at("missed_updates").get_to(costs.missed_updates);
  if (const auto& goodput = fields.at("goodput"); !goodput.is_null())
    costs.goodput = goodput.get<double>();
  fields.at("longest_stall_seconds").get_to(costs.longest_stall);
  return to_text(costs);
}

[[noreturn]] void throw_corrupt_json(const std::filesystem::path& file,
                                     const nlohmann::json::exception& e) {
  throw data_error(
    fmt::format("{}: corrupt file: {}", file.string(), e.what()));
}

} // namespace

std::optional<double> run_summary::number(const std::string& key) const {
  auto i = numbers.find(key);
  return i != numbers.end() ? std::optional{i->second} : std::nullopt;
}

std::optional<run_summary>
read_run_summary(const std::filesystem::path& folder) {
  auto file = folder / "summary.json";
  if (!std::filesystem::exists(file))
    return std::nullopt;
  try {
    auto object = nlohmann::json::parse(text_of_file(file));
    run_summary result;
    result.end = parse_run_end(object, "exit_code", "error");
    result.wall_seconds = object.at("wall_seconds").get<double>();
    result.version = object.value("version", "");
    result.directions
      = object.value(metric_directions_key, metric_directions{});
    if (object.contains("arithmetic"))
      result.arithmetic
        = parse_cpu_kernels(object.at("arithmetic").dump()).text();
    if (object.contains("attendance"))
      result.attendance = attendance_text(object);
    if (auto value = object.find("first_abnormal_value"); value != object.end())
      result.first_abnormal_value = abnormal_value_text{
        value->at("event").get<int64_t>(), value->at("node").get<node_id>(),
        value->at("summary").get<std::string>(),
        value->at("details").get<std::vector<std::string>>()};
    for (const auto& [key, value] : object.items())
      if (value.is_number())
        result.numbers[key] = value.get<double>();
    return result;
  } catch (const nlohmann::json::exception& e) {
    throw_corrupt_json(file, e);
  }
}

std::optional<run_end> read_run_end(recording_file& file) {
  auto object = file.ending();
  if (!object.is_object())
    return std::nullopt;
  try {
    return parse_run_end(object, "code", "text");
  } catch (const nlohmann::json::exception& e) {
    throw_corrupt_json(file.path(), e);
  }
}

metric_directions read_metric_directions(recording_file& file) {
  auto text = file.meta(metric_directions_key).value_or("{}");
  try {
    return nlohmann::json::parse(text).get<metric_directions>();
  } catch (const nlohmann::json::exception& e) {
    throw_corrupt_json(file.path(), e);
  }
}

} // namespace caps
