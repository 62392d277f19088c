#include "runtime/experiments/study/study_tables.hpp"

#include "messages/base/options.hpp"
#include "runtime/reporting/report/report_table.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <limits>
#include <numeric>

namespace caps {

namespace {

sample scaled(const std::vector<double>& values, double scale) {
  sample result;
  for (auto value : values)
    result.add(scale * value);
  return result;
}

/// "81.20 ± 0.31, 1 NC"
std::string text_of_runs(const sample& values, size_t diverged, double scale,
                         int64_t digits) {
  if (values.empty())
    return diverged > 0 ? "NC" : "-";
  auto result = values.text(scale, static_cast<int>(digits));
  return diverged > 0 ? fmt::format("{}, {} NC", result, diverged) : result;
}

/// The first warning of a cell, and how many follow.
std::string warning_line(const study_cell& cell,
                         const std::vector<std::string>& warnings) {
  auto result = fmt::format("Warning in {}: {}", cell.name, warnings.front());
  if (warnings.size() > 1)
    result += fmt::format(" (and {} more)", warnings.size() - 1);
  return result;
}

} // namespace

void study_tables::add(const study_cell& x, const study_outcome& outcome) {
  auto& to = result_of(x);
  for (const auto& text : outcome.warnings)
    if (std::ranges::find(to.warnings, text) == to.warnings.end())
      to.warnings.push_back(text);
  if (outcome.degraded)
    ++to.degraded;
  if (!outcome.value) {
    ++(outcome.diverged ? to.diverged : to.failed);
    to.last_error = outcome.failure;
    return;
  }
  to.values.add(*outcome.value);
  for (size_t i = 0; i < outcome.secondary_metrics.size(); ++i)
    if (outcome.secondary_metrics[i])
      to.secondary_metrics[i].add(*outcome.secondary_metrics[i]);
}

void study_tables::add(const study_cell& x, const study_stop& stop) {
  result_of(x).stopped.push_back(stop);
}

cell_result& study_tables::result_of(const study_cell& x) {
  auto& result = results_[&x];
  result.secondary_metrics.resize(study_->secondary_metrics.size());
  return result;
}

const cell_result* study_tables::find(const study_cell& x) const {
  auto i = results_.find(&x);
  return i != results_.end() ? &i->second : nullptr;
}

std::optional<double> study_tables::mean_of(const study_cell& x) const {
  auto result = find(x);
  if (result == nullptr || result->values.empty() || result->diverged > 0
      || !result->stopped.empty())
    return std::nullopt;
  return result->values.mean();
}

std::pair<double, double> study_tables::rank_of(const study_cell& x) const {
  constexpr auto never = std::numeric_limits<double>::infinity();
  if (auto mean = mean_of(x))
    return {never, study_->smallest ? -*mean : *mean};
  auto result = find(x);
  if (result == nullptr || result->stopped.empty())
    return {-never, 0};
  sample positions, values;
  for (const auto& run : result->stopped) {
    positions.add(static_cast<double>(run.position));
    values.add(run.value);
  }
  return {positions.mean(), study_->objective.score(values.mean())};
}

std::vector<size_t> study_tables::rows_of(const study_table& x) const {
  std::vector<size_t> result(x.rows.size());
  std::iota(result.begin(), result.end(), size_t{0});
  if (x.is_search)
    std::ranges::stable_sort(result, [&](size_t a, size_t b) {
      return rank_of(x.cell(a, 0)) > rank_of(x.cell(b, 0));
    });
  return result;
}

const study_cell* study_tables::best_of(const study_table& x) const {
  const auto& cell = x.cell(rows_of(x).front(), 0);
  return mean_of(cell) ? &cell : nullptr;
}

std::vector<formatted_study_table>
study_tables::shown(const study_table& x) const {
  formatted_study_table empty;
  for (const auto& column : x.columns)
    empty.columns.push_back(column.name);
  std::vector<formatted_study_table> result(
    1 + study_->secondary_metrics.size(), empty);
  result[0].title = x.title;
  for (size_t i = 0; i < study_->secondary_metrics.size(); ++i)
    result[i + 1].title = study_->secondary_metrics[i].title;
  for (auto row : rows_of(x)) {
    for (auto& to : result)
      to.rows.push_back({x.rows[row].name, {}});
    for (size_t column = 0; column < x.columns.size(); ++column) {
      const auto& cell = x.cell(row, column);
      result[0].rows.back().cells.push_back(text_of(cell));
      if (auto runs = find(cell); runs != nullptr && !runs->warnings.empty())
        result[0].warnings.push_back(warning_line(cell, runs->warnings));
      for (size_t i = 0; i < study_->secondary_metrics.size(); ++i)
        result[i + 1].rows.back().cells.push_back(text_of(cell, i));
    }
  }
  return result;
}

std::string study_tables::markdown() const {
  std::string result;
  auto to = std::back_inserter(result);
  for (const auto& table : study_->tables) {
    std::string level = "##";
    for (const auto& x : shown(table)) {
      fmt::format_to(to, "{} {}\n\n|  | {} |\n|---|", level, x.title,
                     fmt::join(x.columns, " | "));
      for (size_t i = 0; i < x.columns.size(); ++i)
        result += "---|";
      for (const auto& row : x.rows)
        fmt::format_to(to, "\n| {} | {} |", row.name,
                       fmt::join(row.cells, " | "));
      result += "\n\n";
      if (!x.warnings.empty())
        fmt::format_to(to, "- {}\n\n", fmt::join(x.warnings, "\n- "));
      level = "###";
    }
  }
  return result;
}

std::string study_tables::csv(const study_table& x) const {
  std::vector<report_column> header;
  for (auto key : {"row", "column", "metric", "mean", "std", "published",
                   "runs", "diverged", "failed", "degraded", "stopped"})
    header.push_back({key, key});
  report_table result{"results", x.title, header};
  for (auto row : rows_of(x))
    for (size_t column = 0; column < x.columns.size(); ++column) {
      const auto& cell = x.cell(row, column);
      auto runs = find(cell);
      if (runs == nullptr)
        continue;
      auto add_metric = [&](const std::string& name, const sample& values,
                            const sample& published) {
        std::vector line{
          cell_of(x.rows[row].name),
          cell_of(x.columns[column].name),
          cell_of(name),
          cell_of(values.empty() ? "" : to_text(values.mean())),
          cell_of(values.size() < 2 ? "" : to_text(values.deviation())),
          cell_of(published.empty() ? "" : to_text(published.mean()))};
        for (auto count : {values.size(), runs->diverged, runs->failed,
                           runs->degraded, runs->stopped.size()})
          line.push_back(cell_of(static_cast<int64_t>(count)));
        result.add(std::move(line));
      };
      add_metric(study_->metric, scaled(runs->values.values(), study_->scale),
                 scaled(cell.published.values, 1));
      for (size_t i = 0; i < runs->secondary_metrics.size(); ++i) {
        const auto& secondary = study_->secondary_metrics[i];
        add_metric(secondary.name,
                   scaled(runs->secondary_metrics[i].values(), secondary.scale),
                   {});
      }
    }
  return result.csv();
}

std::vector<std::string> study_tables::findings(const study_table& x) const {
  std::vector<std::string> result;
  for (size_t column = 0; column < x.columns.size(); ++column) {
    std::vector<std::pair<double, std::string>> means;
    std::map<std::string, std::vector<std::string>> rows_by_remark;
    for (auto row : rows_of(x)) {
      const auto& cell = x.cell(row, column);
      const auto& name = x.rows[row].name;
      auto runs = find(cell);
      if (runs == nullptr)
        continue;
      if (auto mean = mean_of(cell))
        means.emplace_back(
          study_->scale * *mean,
          fmt::format(
            "{} ({})",
            text_of_runs(runs->values, 0, study_->scale, study_->digits),
            name));
      if (runs->diverged > 0)
        rows_by_remark["Diverged"].push_back(name);
      if (runs->failed > 0)
        rows_by_remark["Failed"].push_back(name);
      if (differs(*runs, cell.published))
        rows_by_remark["Differs from the published value"].push_back(name);
    }
    std::ranges::sort(means);
    auto text = x.columns.size() > 1 ? x.columns[column].name + ": " : "";
    if (means.empty())
      text += "No complete results.";
    else if (means.size() == 1)
      text += fmt::format("{} is {}.", study_->metric, means[0].second);
    else
      text += fmt::format("{} ranges from {} to {}.", study_->metric,
                          means.front().second, means.back().second);
    for (const auto& [remark, names] : rows_by_remark)
      text += fmt::format(" {}: {}.", remark, fmt::join(names, "; "));
    result.push_back(text);
  }
  return result;
}

json_object study_tables::json() const {
  auto tables = json_object::array();
  for (const auto& table : study_->tables) {
    auto rows = json_object::array();
    for (size_t row = 0; row < table.rows.size(); ++row) {
      auto cells = json_object::array();
      for (size_t column = 0; column < table.columns.size(); ++column)
        cells.push_back(json(table.cell(row, column)));
      rows.push_back({{"name", table.rows[row].name}, {"cells", cells}});
    }
    auto columns = json_object::array();
    for (const auto& x : table.columns)
      columns.push_back(x.name);
    tables.push_back(
      {{"title", table.title}, {"columns", columns}, {"rows", rows}});
  }
  return tables;
}

json_object study_tables::json(const study_cell& cell) const {
  cell_result x;
  if (auto known = find(cell))
    x = *known;
  auto stopped = json_object::array();
  for (const auto& run : x.stopped)
    stopped.push_back({{position_key(run.unit), run.position},
                       {"value", study_->scale * run.value}});
  auto secondary_metrics = json_object::object();
  for (size_t i = 0; i < x.secondary_metrics.size(); ++i) {
    const auto& what = study_->secondary_metrics[i];
    secondary_metrics[what.name]
      = json_sample(scaled(x.secondary_metrics[i].values(), what.scale));
  }
  return {{"name", cell.name},
          {"value", json_sample(scaled(x.values.values(), study_->scale))},
          {"also", secondary_metrics},
          {"stopped", stopped},
          {"diverged", x.diverged},
          {"failed", x.failed},
          {"degraded", x.degraded},
          {"warnings", x.warnings},
          {"published",
           {{"values", cell.published.values},
            {"diverged", cell.published.diverged}}},
          {"differs", differs(x, cell.published)}};
}

std::string study_tables::text_of(const study_cell& cell) const {
  auto published
    = cell.published.empty()
        ? ""
        : fmt::format(" ({})",
                      text_of_runs(scaled(cell.published.values, 1),
                                   cell.published.diverged, 1, study_->digits));
  auto known = find(cell);
  if (known == nullptr)
    return "-" + published;
  const auto& x = *known;
  auto result
    = text_of_runs(x.values, x.diverged, study_->scale, study_->digits);
  if (x.degraded > 0)
    result += fmt::format(", {} degraded", x.degraded);
  if (x.failed > 0)
    result += fmt::format(", {} failed", x.failed);
  if (!x.stopped.empty())
    result = x.values.empty()
               ? stop_text(x)
               : fmt::format("{}, {} stopped", result, x.stopped.size());
  return result + published + (differs(x, cell.published) ? " *" : "");
}

std::string study_tables::text_of(const study_cell& cell, size_t figure) const {
  auto known = find(cell);
  if (known == nullptr || known->values.empty())
    return "-";
  const auto& what = study_->secondary_metrics[figure];
  const auto& x = known->secondary_metrics[figure];
  auto without = known->values.size() - x.size();
  auto lacks = what.needs_target() ? "never" : "-";
  if (x.empty())
    return lacks;
  auto result = x.text(what.scale, static_cast<int>(what.digits));
  return without > 0 ? fmt::format("{}, {} {}", result, without, lacks)
                     : result;
}

std::string study_tables::stop_text(const cell_result& x) const {
  sample values;
  for (const auto& run : x.stopped)
    values.add(run.value);
  auto [first, last]
    = std::ranges::minmax(x.stopped, {}, &study_stop::position);
  auto when = first.position == last.position
                ? std::to_string(first.position)
                : fmt::format("{} to {}", first.position, last.position);
  return fmt::format(
    "stopped after {} {}: {}", unit_name(first.unit), when,
    values.text(study_->scale, static_cast<int>(study_->digits)));
}

bool study_tables::differs(const cell_result& x,
                           const published_runs& published) const {
  if (published.empty() || (x.values.empty() && x.diverged == 0))
    return false;
  if (published.values.empty() || x.values.empty())
    return published.values.empty() != x.values.empty();
  auto ours = scaled(x.values.values(), study_->scale);
  auto theirs = scaled(published.values, 1);
  auto difference = std::abs(ours.mean() - theirs.mean());
  return difference >= study_->tolerance
         && difference > 2 * pooled_standard_error(ours, theirs);
}

} // namespace caps
