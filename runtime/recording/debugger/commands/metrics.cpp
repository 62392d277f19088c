// The debugger's `plot` and `export` commands. `plot` draws a metric, or a
// field of the protocol's state, as text or into an image. `export` writes
// metrics, events, or a timeline ("trace") for Perfetto.

#include "runtime/os/python_command.hpp"
#include "runtime/recording/debugger/commands/commands.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "runtime/recording/debugger/exports.hpp"
#include "runtime/recording/debugger/series.hpp"
#include "runtime/recording/debugger/text_plot.hpp"
#include "runtime/recording/format/near_miss.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

namespace {

/// Parses a list of node ids such as "0 2 5" or "0,2,5".
void read_nodes(session& debugger, std::string list, std::vector<int64_t>& to) {
  std::ranges::replace(list, ',', ' ');
  for (words in{list}; !in.done();) {
    auto node = in.number("node");
    if (!debugger.file().nodes().empty())
      debugger.file().node(node); // throws if it does not exist
    to.push_back(node);
  }
}

/// Throws `input_error` if `file` exists.
///
/// @param forced the command that would overwrite `file`
void refuse_existing(const std::filesystem::path& file,
                     std::string_view forced) {
  if (std::filesystem::exists(std::filesystem::symlink_status(file)))
    throw input_error(
      fmt::format("{}: file already exists; use '{} FILE' to overwrite it",
                  file.string(), forced));
}

/// Throws `input_error` if `name` is not like any metric, but like a field of
/// the protocol's state. Re-executes the first steps to learn these fields.
void reject_state_name(session& debugger, const std::string& name) {
  auto& file = debugger.file();
  if (!near_miss(name, series_names(file)).empty() || file.nodes().empty())
    return;
  constexpr int64_t events_per_node = 10;
  auto position = std::min(
    file.last(), file.first() + events_per_node * std::ssize(file.nodes()));
  auto was_exact = debugger.is_exact();
  std::vector<std::string> fields;
  try {
    debugger.exact(true);
    for (const auto* node : {&file.nodes().front(), &file.nodes().back()})
      if (auto state
          = debugger.states().find(state_kind::declared, node->id, position))
        for (const auto& part : state->parts)
          fields.push_back(part.name.substr(0, part.name.find('[')));
  } catch (const error&) {
    // The run cannot be re-executed, so there is nothing to suggest.
  }
  debugger.exact(was_exact);
  if (auto close = near_miss(name, fields); !close.empty())
    throw input_error(fmt::format(
      "unknown metric '{}' (did you mean 'plot state {}'?)", name, close));
}

} // namespace

answer plot_command(session& debugger, words& in) {
  auto is_state = in.accept("state");
  auto name = in.word(is_state ? "the name of the state" : "metric");
  auto axis = plot_axis::time;
  std::vector<int64_t> nodes;
  std::filesystem::path file;
  std::string format;
  while (!in.done()) {
    auto word = in.word("node");
    if (word == "--png" || word == "--svg") {
      auto force = in.accept("--force");
      file = in.word("file");
      if (!force)
        refuse_existing(file,
                        fmt::format("plot {}{} {} --force",
                                    is_state ? "state " : "", name, word));
      format = word.substr(2);
    } else if (word == "--x") {
      axis = parse_plot_axis(in.word("axis"));
    } else {
      read_nodes(debugger, word, nodes);
    }
  }
  std::vector<series> all;
  if (is_state) {
    if (axis == plot_axis::epoch)
      throw input_error("state has no epoch: plot it over time or step");
    // Protocol state is not recorded, so the run must be re-executed.
    debugger.exact(true);
    auto history = debugger.states().history();
    const auto& curve = history->curve(name);
    all = state_series(curve, axis, nodes);
    if (curve.is_norm)
      name = fmt::format("norm({})", name);
  } else {
    reject_state_name(debugger, name);
    all = read_series(debugger.file(), name, axis, nodes);
  }
  // A plot of waits may rightly be empty: then no node has waited.
  if (all.empty() && (is_state || name != "waited"))
    throw input_error(fmt::format("no values of {} were recorded{}", name,
                                  nodes.empty() ? "" : " for these nodes"));
  answer result;
  result.json["metric"] = name;
  result.json["axis"] = label_of(axis);
  if (all.empty()) {
    result.text
      = fmt::format("nothing to plot: {} waited\n",
                    nodes.empty() ? "no node" : "none of these nodes");
    result.json["series"] = json_object::array();
    return result;
  }
  auto json = json_object::array();
  for (const auto& one : all) {
    auto points = json_object::array();
    for (const auto& point : one.points)
      points.push_back({point.x, point.y});
    json.push_back({{"node", one.node}, {"points", std::move(points)}});
  }
  if (file.empty()) {
    result.text = text_plot(
      all, {.title = name,
            .axis = label_of(axis),
            // These belong to single events, and have no value in between.
            .has_lines
            = name != "waited" && name != "bytes" && name != "staleness"});
    result.json["series"] = std::move(json);
    return result;
  }
  // Python draws the image, from the series as JSON.
  auto plot = result.json;
  plot["series"] = std::move(json);
  write_file(file,
             run_python_command("draw-series", {format}, json_line(plot)));
  result.text = fmt::format("plotted {} into {}\n", name, file.string());
  result.json["file"] = file.string();
  return result;
}

answer export_command(session& debugger, words& in) {
  auto export_type = in.word("export type");
  if (export_type != "metrics" && export_type != "events"
      && export_type != "trace")
    throw input_error(fmt::format("'{}' cannot be exported: expected metrics, "
                                  "events or trace",
                                  export_type));
  auto force = in.accept("--force");
  std::filesystem::path file{in.word("file")};
  if (!force)
    refuse_existing(file, fmt::format("export {} --force", export_type));
  // For events, the rest of the line is the condition. The other exports must
  // reject extra words before they write the file.
  int64_t count = 0;
  if (export_type == "events")
    count = export_events(debugger.file(), in.rest(), file);
  in.finish();
  if (export_type == "metrics")
    count = export_metrics(debugger.file(), file);
  else if (export_type == "trace")
    count = export_trace(debugger.file(), file);
  return {fmt::format("wrote {} {} to {}\n", count,
                      export_type == "metrics" ? "values" : "events",
                      file.string()),
          {{"file", file.string()}, {"count", count}}};
}

} // namespace caps
