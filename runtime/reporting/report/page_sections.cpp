#include "runtime/reporting/report/page_sections.hpp"

#include "runtime/reporting/outputs/availability.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/reporting/report/confusion_figure.hpp"
#include "runtime/reporting/report/final_metrics.hpp"
#include "runtime/reporting/report/markup.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace caps {

namespace {

/// Longer tables are collapsed.
constexpr size_t open_rows_max = 24;

std::string collapsible(const std::string& title, const std::string& content) {
  return fmt::format("<details><summary>{}</summary>\n{}</details>\n",
                     escaped(title), content);
}

std::string figure(const std::string& svg) {
  return "<figure>\n" + svg + "</figure>\n";
}

std::string tile(const std::string& name, const report_cell& x,
                 const std::string& unit = "") {
  if (x.exact.empty())
    return "";
  return fmt::format("<div class=\"tile\"><span>{}</span><b>{}{}</b></div>\n",
                     escaped(name), escaped(x.shown), unit);
}

/// Shows the primary metric in detail, then the mean of each other test metric.
std::string metric_tiles(const final_metrics& x) {
  auto test = x.metrics.test.mean();
  metric_format primary{x.primary.name};
  std::string result;
  auto add = [&](const std::string& title, const metric_format& format,
                 std::optional<double> value) {
    result += tile(title, metric_cell(format.name, value), format.unit);
  };
  add("mean test " + primary.label, primary, test.get(primary.name));
  add("worst node", primary, x.metrics.test.worst(x.primary));
  add("averaged model", primary, x.metrics.mean_model.get(primary.name));
  for (const auto& [name, value] : test)
    if (metric_format format{name}; name != primary.name)
      add("test " + format.label, format, value);
  return result;
}

/// Quotes a path for the shell if needed.
std::string shell_word(const std::string& path) {
  constexpr auto plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                         "0123456789_./-+=,:@%";
  if (!path.empty() && path.find_first_not_of(plain) == std::string::npos)
    return path;
  std::string result = "'";
  for (auto c : path)
    result += c == '\'' ? std::string{"'\\''"} : std::string{c};
  return result + "'";
}

std::string confusion_of(const classified_model& model) {
  const auto& names = model.class_names;
  return "<div class=\"pair\">\n"
         + classification_table(model.counts, names).html()
         + figure(confusion_svg(model.counts, names,
                                "Confusion matrix: " + model.name,
                                figure_target::page))
         + "</div>\n";
}

std::string row(const std::string& name, const std::string& text) {
  if (text.empty())
    return "";
  return fmt::format("<tr><th>{}</th><td>{}</td></tr>\n", escaped(name),
                     escaped(text));
}

} // namespace

std::string subtitle_of(const finished_run& run) {
  auto roles = has_servers(run)
                 ? fmt::format("{} workers", run.nodes)
                 : fmt::format("{} nodes ({})", run.nodes, run.topology);
  return fmt::format("{}, {} on {}, {}, {} clock, seed {}", run.protocol,
                     run.model, run.data, roles, run.clock, run.seed);
}

std::string warnings_of(const run_report& x) {
  std::string result;
  if (!x.run.problem.empty())
    result += fmt::format("<p class=\"problem\"><b>{}</b> is incomplete: {}. "
                          "The results below are partial.</p>\n",
                          escaped(x.run.name), escaped(x.run.problem));
  for (const auto& warning : x.run.warnings)
    result += fmt::format("<p class=\"remark\"><b>{}</b> ({}): {}</p>\n",
                          escaped(x.run.name), escaped(x.run.status),
                          escaped(warning));
  for (const auto& remark : x.remarks)
    result += fmt::format("<p class=\"remark\">{}</p>\n", escaped(remark));
  return result;
}

std::string headline_metrics(const finished_run& run) {
  auto x = final_metrics_of(run);
  return "<div class=\"tiles\">\n" + tile("status", cell_of(run.status))
         + metric_tiles(x)
         + tile("consensus distance", significant_cell(x.consensus_distance, 4))
         + tile("sent", bytes_cell(static_cast<double>(x.bytes_sent)))
         + tile(unit_plural(run.unit),
                run.length == 0
                  ? cell_of(x.length)
                  : cell_of(fmt::format("{} of {}", x.length, run.length)))
         + tile("training time", seconds_cell(x.seconds))
         + tile("wall clock", seconds_cell(run.wall_seconds)) + "</div>\n";
}

std::string figure_grid(const std::vector<std::string>& figures) {
  std::string result = "<div class=\"charts\">\n";
  for (const auto& x : figures)
    result += figure(x);
  return result + "</div>\n";
}

std::string chart_grid(const std::vector<line_chart>& charts,
                       const std::optional<bar_chart>& bars) {
  std::vector<std::string> figures;
  for (const auto& x : charts)
    figures.push_back(x.svg(figure_target::page));
  if (bars)
    figures.push_back(bars->svg(figure_target::page));
  return figure_grid(figures);
}

std::string titled_table(const report_table& x) {
  if (x.empty())
    return "";
  if (x.size() > open_rows_max)
    return collapsible(fmt::format("{} ({} rows)", x.title(), x.size()),
                       x.html());
  return fmt::format("<h3>{}</h3>\n{}", escaped(x.title()), x.html());
}

std::string graph_section(const run_graph& x) {
  auto result
    = x.facts.empty()
        ? ""
        : fmt::format("<p>{}.</p>\n",
                      escaped(fmt::format("{}", fmt::join(x.facts, "; "))));
  if (x.diagram)
    result += figure(x.diagram->svg(figure_target::page));
  return result + titled_table(x.edges);
}

std::string classification_section(const run_report& x) {
  if (x.classified.empty())
    return "";
  auto result
    = x.classified.size() > 1 ? titled_table(model_table(x.classified)) : "";
  for (size_t i = 0; i < x.classified.size(); ++i) {
    const auto& model = x.classified[i];
    if (i == 0)
      result += fmt::format("<h3>{}</h3>\n{}", escaped(model.name),
                            confusion_of(model));
    else
      result += collapsible(model.name, confusion_of(model));
  }
  return result
         + "<p class=\"quiet\">Precision: fraction of the predictions of a "
           "class that are correct. Recall: fraction of the samples of a class "
           "that are predicted correctly. F1: their harmonic mean. A class "
           "that was never predicted counts as 0 in the averages.</p>\n";
}

std::string views_section(const finished_run& run) {
  if (run.views.empty())
    return "";
  report_table table{"views",
                     "Membership views",
                     {{"view", "view"},
                      {"at", "virtual_time"},
                      {"from step", "from_step"},
                      {"nodes", "members"},
                      {"why", "cause"}}};
  for (const auto& x : run.views)
    table.add({cell_of(x.number),
               seconds_cell(std::chrono::duration<double>(x.time).count()),
               x.from_step < 0 ? cell_of(std::string{"immediately"})
                               : cell_of(x.from_step),
               cell_of(static_cast<int64_t>(x.live_nodes.size())),
               cell_of(x.cause)});
  if (!run.joining)
    return titled_table(table);
  auto served = std::ranges::any_of(
    run.rows, [&](const metrics_row& x) { return run.is_server(x.node); });
  availability all{run.nodes, *run.joining, served};
  for (const auto& x : run.views)
    all.notify(x);
  for (const auto& x : run.rows)
    all.notify(x);
  for (const auto& x : run.numbers)
    all.notify(node_metrics{
      {x.node, x.step, 0, 0}, x.position, 0, {{x.name, x.of, x.at, x.value}}});
  return titled_table(table) + "<p>" + escaped(to_text(all.conclude()))
         + ".</p>\n";
}

std::string scenario_section(const finished_run& run) {
  return "<pre>" + escaped(run.scenario) + "</pre>\n";
}

std::string reproduction_section(const finished_run& run) {
  std::string commands;
  auto add = [&](const std::string& line) { commands += escaped(line) + "\n"; };
  auto of_recording = run.source == run.recording;
  if (run.has_scenario_changes)
    add("# Settings changed during this run; the changes are stored in the "
        "recording.");
  else if (of_recording)
    add("# With the scenario above as scenario.toml:");
  if (!run.has_scenario_changes) {
    auto scenario = of_recording ? std::filesystem::path{"scenario.toml"}
                                 : run.source / "scenario.toml";
    auto more = run.processes.value_or(1) > 1
                  ? fmt::format(" --processes {}", *run.processes)
                  : "";
    add(fmt::format(
      "caps_runtime --scenario {} --out {}{}", shell_word(scenario.string()),
      shell_word(of_recording ? "again" : run.source.string() + "-again"),
      more));
  }
  if (!run.recording.empty())
    add("caps_runtime replay --verify " + shell_word(run.recording.string()));
  add("caps_runtime report --force " + shell_word(run.source.string()));
  auto exact = run.clock == "virtual"
                 ? "On the virtual clock, the same scenario, seed and CPU "
                   "kernels give bit-identical results."
                 : "On the real clock, the event order varies between runs; "
                   "replaying the recording preserves it.";
  return fmt::format(
    "<pre>{}</pre>\n<p>{}</p>\n<div class=\"table\"><table "
    "class=\"facts\">\n<tbody>\n{}</tbody>\n</table></div>\n",
    commands, exact,
    row("run", run.source.string()) + row("started (UTC)", run.started)
      + row("version", run.version) + row("kernels", run.arithmetic));
}

} // namespace caps
