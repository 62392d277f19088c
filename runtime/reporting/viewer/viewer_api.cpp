// The viewer's JSON API, independent of the transport. Each endpoint validates
// a request of the page and answers it from an open recording; ui/src/api.ts
// documents the fields. The table of endpoints assigns each to a thread, so
// that a slow debugger command or fork does not block the charts.

#include "runtime/reporting/viewer/viewer_api.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/json_output.hpp"
#include "runtime/recording/format/fork_parent.hpp"
#include "runtime/recording/format/recorded_scenario.hpp"
#include "runtime/reporting/timing/time_breakdown.hpp"
#include "runtime/reporting/viewer/layer_statistics.hpp"
#include "runtime/reporting/viewer/population.hpp"
#include "runtime/reporting/viewer/run_overview.hpp"
#include "runtime/reporting/viewer/saved_forks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <sstream>

namespace caps {

namespace {

using json = nlohmann::ordered_json;

/// Upper bounds on request parameters.
constexpr int64_t columns_max = 4000;
constexpr int64_t lanes_max = 2000;
constexpr int64_t traffic_events_max = 20'000;
constexpr size_t text_max = 4000;
constexpr size_t settings_max = 100;

/// Bounds times and event numbers: JavaScript's `Number.MAX_SAFE_INTEGER`.
constexpr int64_t number_max = (int64_t{1} << 53) - 1;

/// Validated access to the fields of a request.
class fields {
public:
  explicit fields(const nlohmann::json& all) : all_(all) {
    if (!all.is_object())
      throw input_error("the request must be a JSON object");
  }

  int64_t number(const char* name, int64_t least, int64_t most) const {
    auto i = all_.find(name);
    if (i == all_.end())
      throw input_error(fmt::format("'{}' is missing", name));
    return checked(name, *i, least, most);
  }

  int64_t number_or(const char* name, int64_t otherwise, int64_t least,
                    int64_t most) const {
    return all_.contains(name) ? number(name, least, most) : otherwise;
  }

  bool has(const char* name) const { return all_.contains(name); }

  std::string text(const char* name) const {
    auto i = all_.find(name);
    return i == all_.end() ? std::string{} : checked_text(name, *i);
  }

  std::vector<std::string> texts(const char* name) const {
    std::vector<std::string> result;
    auto i = all_.find(name);
    if (i == all_.end() || !i->is_array() || i->size() > settings_max)
      throw input_error(fmt::format(
        "'{}': expected an array of at most {} strings", name, settings_max));
    for (const auto& item : *i)
      result.push_back(checked_text(name, item));
    return result;
  }

  /// Returns a non-owning view of a nested object.
  fields inside(const char* name) const { return fields{all_.at(name)}; }

  /// Returns an array of node indices; empty if the field is missing.
  std::vector<size_t> places(const char* name) const {
    std::vector<size_t> result;
    auto i = all_.find(name);
    if (i == all_.end())
      return result;
    if (!i->is_array() || i->size() > static_cast<size_t>(lanes_max))
      throw input_error(
        fmt::format("'{}': expected an array of node indices", name));
    for (const auto& item : *i)
      result.push_back(static_cast<size_t>(checked(name, item, 0, number_max)));
    return result;
  }

  time_window window() const {
    auto from = number("from", -number_max, number_max);
    return {from, number("to", from + 1, number_max)};
  }

private:
  static std::string checked_text(const char* name,
                                  const nlohmann::json& value) {
    if (!value.is_string()
        || value.get_ref<const std::string&>().size() > text_max)
      throw input_error(fmt::format(
        "'{}': expected a string of at most {} bytes", name, text_max));
    return value.get<std::string>();
  }

  static int64_t checked(const char* name, const nlohmann::json& value,
                         int64_t least, int64_t most) {
    // Bound an unsigned value first, because a huge one would wrap around in
    // the conversion to `int64_t`.
    auto good
      = value.is_number_integer()
        && (!value.is_number_unsigned() || value.get<uint64_t>() <= number_max)
        && value.get<int64_t>() >= least && value.get<int64_t>() <= most;
    if (!good)
      throw input_error(fmt::format("'{}': expected an integer from {} to {}",
                                    name, least, most));
    return value.get<int64_t>();
  }

  const nlohmann::json& all_;
};

/// Returns the recording whose index is in the field `name`; by default the
/// first.
viewed_run& run_of(viewer_api& api, const fields& in,
                   const char* name = "recording") {
  auto last = static_cast<int64_t>(api.size()) - 1;
  return api.run(static_cast<size_t>(in.number_or(name, 0, 0, last)));
}

// -- timeline and charts ------------------------------------------------------

json recordings_endpoint(viewer_api& api, const fields&) {
  auto list = json::array();
  for (size_t i = 0; i < api.size(); ++i) {
    auto& file = api.run(i).file();
    json fork;
    if (auto parent = find_parent(file)) {
      auto index = api.index_of(parent->recording);
      fork = {{"parent", json_or_null(index)},
              {"event", parent->event},
              {"time", parent->time},
              {"settings", parent->settings}};
    }
    list.push_back({{"name", file.meta("scenario_name").value_or("")},
                    {"file", file.path().string()},
                    {"fork", std::move(fork)}});
  }
  const auto& helpers = api.helpers();
  return {{"version", 1},
          {"recordings", std::move(list)},
          {"can",
           {{"exact", helpers.exact_states != nullptr},
            {"fork", helpers.fork != nullptr},
            {"tour", helpers.tour != nullptr},
            {"predict", helpers.predict != nullptr}}}};
}

/// Returns the properties that change while a recording loads or grows.
json growth_endpoint(viewer_api& api, const fields& in) {
  auto& run = run_of(api, in);
  auto& panels = run.panels();
  const auto& events = panels.events();
  // "edition" grows whenever the file is replaced. "pace" is the typical step
  // time, and "opening" the end of the first few steps, both in nanoseconds.
  return {{"edition", run.generation()},
          {"state", run.state()},
          {"events", events.size()},
          {"end", end_of(run.file(), events)},
          {"pace", panels.pace()},
          {"opening", panels.opening()},
          {"stragglers", panels.stragglers()},
          {"periods", panels.straggler_periods()},
          {"kinds", events.kinds()},
          {"metrics", panels.numbers().names()}};
}

json run_endpoint(viewer_api& api, const fields& in) {
  auto& run = run_of(api, in);
  auto growth = growth_endpoint(api, in);
  auto result = facts_of(run.file(), run.panels().events());
  result.update(growth);
  return result;
}

json lanes_endpoint(viewer_api& api, const fields& in) {
  auto nodes = in.places("nodes");
  if (nodes.empty()) {
    nodes.resize(lanes_max);
    std::iota(nodes.begin(), nodes.end(), 0);
  }
  return run_of(api, in).panels().lanes(
    in.window(), nodes,
    static_cast<size_t>(in.number("columns", 1, columns_max)));
}

json traffic_endpoint(viewer_api& api, const fields& in) {
  return run_of(api, in).panels().traffic(
    in.window(),
    static_cast<size_t>(in.number("limit", 1, traffic_events_max)));
}

/// Returns the state of "nodes", by default of all, after "event", or else
/// after the last event up to "time". Without either, returns the state before
/// the first event.
json moment_endpoint(viewer_api& api, const fields& in) {
  auto event = in.number_or("event", -1, -1, number_max);
  auto& panels = run_of(api, in).panels(event);
  const auto& events = panels.events();
  auto place = indexed_event::no_event;
  if (event >= 0)
    place = events.place_of(event);
  else if (auto count
           = events.count_until(in.number_or("time", -1, -1, number_max));
           count > 0)
    place = static_cast<uint32_t>(count - 1);
  auto count = panels.timeline().spans().size();
  auto nodes = in.places("nodes");
  if (std::ranges::any_of(nodes, [&](size_t i) { return i >= count; }))
    throw input_error(fmt::format("'nodes': expected indices below {}", count));
  if (!in.has("nodes")) {
    nodes.resize(count);
    std::iota(nodes.begin(), nodes.end(), 0);
  }
  return panels.moment(place, in.text("metric"), nodes);
}

json links_endpoint(viewer_api& api, const fields& in) {
  auto& run = run_of(api, in);
  auto event = in.number("event", 0, number_max);
  const auto& events = run.panels(event).events();
  auto node = in.number("node", 0, std::ssize(run.file().nodes()) - 1);
  return {{"edges", edges_of(run.file(), events, static_cast<size_t>(node),
                             events.place_of(event))}};
}

const run_timeline& federated_timeline(viewer_api& api, const fields& in) {
  const auto& result = run_of(api, in).panels().timeline();
  if (!result.rounds().server())
    throw input_error("only a federated run has clients");
  return result;
}

json population_endpoint(viewer_api& api, const fields& in) {
  auto [from, to] = in.window();
  return population_json(
    federated_timeline(api, in), from, to,
    static_cast<size_t>(in.number("columns", 1, columns_max)));
}

json cohort_endpoint(viewer_api& api, const fields& in) {
  return cohort_json(
    federated_timeline(api, in), in.number("time", 0, number_max),
    static_cast<size_t>(in.number_or("limit", lanes_max, 1, lanes_max)));
}

json curves_endpoint(viewer_api& api, const fields& in) {
  return run_of(api, in).panels().curve(
    in.text("metric"), in.window(),
    static_cast<size_t>(in.number("columns", 1, columns_max)),
    in.places("nodes"));
}

/// Returns the first event in which two recordings differ. "event" is null if
/// they are identical, and "time" is null if the first has no such event.
/// Passing `number_max` to `panels` loads all events.
json divergence_endpoint(viewer_api& api, const fields& in) {
  const auto& one = run_of(api, in).panels(number_max).events();
  const auto& other = run_of(api, in, "other").panels(number_max).events();
  auto same = one.common_prefix_length(other);
  auto ends = same == one.size() && same == other.size();
  return {{"event", ends ? json(nullptr) : json(one.number_of(same))},
          {"time", same < one.size() ? json(one[same].time) : json(nullptr)}};
}

json breakdown_endpoint(viewer_api& api, const fields& in) {
  auto& run = run_of(api, in);
  const auto& events = run.panels(number_max).events();
  return breakdown_json(time_breakdown_of(run.file(), events));
}

// -- debugger and node states -------------------------------------------------

json command_endpoint(viewer_api& api, const fields& in) {
  return run_of(api, in).command(in.number_or("event", 0, 0, number_max),
                                 in.text("line"));
}

json completions_endpoint(viewer_api& api, const fields& in) {
  return {{"words", run_of(api, in).completions(in.text("line"))}};
}

/// Returns the id of the node whose index is in the field "node".
int64_t id_of(const recording_file& file, const fields& in) {
  auto last = static_cast<int64_t>(file.nodes().size()) - 1;
  return file.nodes()[static_cast<size_t>(in.number("node", 0, last))].id;
}

/// Returns a node's state at an event.
node_state state_of(viewer_api& api, const fields& in, state_kind kind) {
  auto& run = run_of(api, in);
  auto id = id_of(run.debugger_file(), in);
  auto event = in.number("event", 0, number_max);
  auto result = run.states().find(kind, id, event);
  if (!result)
    throw input_error(fmt::format(
      "no {} of node {} {} available at this event", to_text(kind), id,
      kind == state_kind::weights || kind == state_kind::buffers ? "are"
                                                                 : "is"));
  return *std::move(result);
}

node_state mean_state(viewer_api& api, const fields& in) {
  auto& run = run_of(api, in);
  std::vector<int64_t> nodes;
  for (const auto& node : run.debugger_file().nodes())
    if (node.role == "peer")
      nodes.push_back(node.id);
  if (nodes.empty())
    throw input_error("cannot average parameters: the run has no peer nodes");
  return mean_of(run.states(), nodes, in.number("event", 0, number_max),
                 run.debugger_file().roles());
}

json layers_endpoint(viewer_api& api, const fields& in) {
  auto kind = state_kind::weights;
  if (auto name = in.text("kind"); !name.empty()) {
    auto i
      = std::ranges::find(state_kinds, name, [](auto x) { return to_text(x); });
    if (i == state_kinds.end())
      throw input_error(fmt::format("'kind': unknown value '{}'", name));
    kind = *i;
  }
  auto own = state_of(api, in, kind);
  std::optional<node_state> other;
  if (in.has("to"))
    other = state_of(api, in.inside("to"), kind);
  else if (in.text("of") == "mean")
    other = mean_state(api, in);
  auto result = layers_of(own, other ? &*other : nullptr, in.text("layer"));
  // With parts, a node's copies of the other parts are never trained.
  auto owners = run_of(api, in).debugger_file().roles().owners;
  auto& layers = result["layers"].get_ref<json::array_t&>();
  auto erased = std::erase_if(layers, [&](const json& layer) {
    auto found = owners.find(layer["name"].get<std::string>());
    return found != owners.end()
           && (!std::ranges::contains(found->second, own.node)
               || (in.has("to")
                   && !std::ranges::contains(found->second, other->node)));
  });
  if (erased > 0 && layers.empty() && in.has("to"))
    throw input_error(
      fmt::format("nodes {} and {} own different parts of the model", own.node,
                  other->node));
  return result;
}

/// Lists the fields of the protocol's own state that the charts can plot.
json states_endpoint(viewer_api& api, const fields& in) {
  auto history = run_of(api, in).load_history();
  auto norms = json::array();
  for (const auto& [name, field] : history->fields)
    if (field.is_norm)
      norms.push_back(name);
  return {{"names", history->names()}, {"norms", std::move(norms)}};
}

json predictions_endpoint(viewer_api& api, const fields& in) {
  if (!api.helpers().predict)
    throw input_error(
      "predictions are available only in `caps_runtime viewer`");
  auto weights = state_of(api, in, state_kind::weights);
  auto& run = run_of(api, in);
  auto buffers = run.states().find(state_kind::buffers, weights.node,
                                   in.number("event", 0, number_max));
  return api.helpers().predict(run.debugger_file(), weights,
                               buffers ? &*buffers : nullptr);
}

// -- starting runs ------------------------------------------------------------

json fork_endpoint(viewer_api& api, const fields& in) {
  if (!api.helpers().fork)
    throw input_error("forking is available only in `caps_runtime viewer`");
  auto path = run_of(api, in).path();
  return {{"recording",
           api.add(api.helpers().fork(path, in.number("event", 0, number_max),
                                      in.texts("settings")))}};
}

json forks_endpoint(viewer_api& api, const fields& in) {
  auto list = json::array();
  for (const auto& [path, fork] : find_saved_forks(run_of(api, in).path()))
    list.push_back({{"file", path.string()},
                    {"event", fork.event},
                    {"time", fork.time},
                    {"settings", fork.settings},
                    {"recording", json_or_null(api.index_of(path))}});
  return {{"forks", std::move(list)}};
}

/// Opens one of the files that `forks_endpoint` lists, and no other.
json open_fork_endpoint(viewer_api& api, const fields& in) {
  auto file = in.text("file");
  if (!find_saved_forks(run_of(api, in).path()).contains(file))
    throw input_error(
      fmt::format("'{}' is not a saved fork of this recording", file));
  return {{"recording", api.add(file)}};
}

/// Returns the scenario with the changes that are in effect at "event".
json scenario_endpoint(viewer_api& api, const fields& in) {
  std::ostringstream text;
  text << toml::json_formatter{
    scenario_at(run_of(api, in).file(), in.number("event", 0, number_max))};
  return json::parse(text.str());
}

json tour_endpoint(viewer_api& api, const fields&) {
  if (!api.helpers().tour)
    throw input_error("the tour is available only in `caps_runtime viewer`");
  return {{"recording", api.add(api.helpers().tour())}};
}

struct api_endpoint {
  std::string_view name;
  json (*answer)(viewer_api&, const fields&);
  viewer_api::thread runs_on = viewer_api::thread::indexer;
};

constexpr std::array api_endpoints{
  api_endpoint{"recordings", recordings_endpoint},
  api_endpoint{"run", run_endpoint},
  api_endpoint{"growth", growth_endpoint},
  api_endpoint{"lanes", lanes_endpoint},
  api_endpoint{"traffic", traffic_endpoint},
  api_endpoint{"moment", moment_endpoint},
  api_endpoint{"links", links_endpoint},
  api_endpoint{"population", population_endpoint},
  api_endpoint{"cohort", cohort_endpoint},
  api_endpoint{"curves", curves_endpoint},
  api_endpoint{"apart", divergence_endpoint},
  api_endpoint{"breakdown", breakdown_endpoint},
  api_endpoint{"scenario", scenario_endpoint},
  api_endpoint{"command", command_endpoint, viewer_api::thread::debugger},
  api_endpoint{"words", completions_endpoint, viewer_api::thread::debugger},
  api_endpoint{"layers", layers_endpoint, viewer_api::thread::debugger},
  api_endpoint{"states", states_endpoint, viewer_api::thread::debugger},
  api_endpoint{"predictions", predictions_endpoint,
               viewer_api::thread::debugger},
  api_endpoint{"fork", fork_endpoint, viewer_api::thread::launcher},
  api_endpoint{"forks", forks_endpoint, viewer_api::thread::launcher},
  api_endpoint{"open_fork", open_fork_endpoint, viewer_api::thread::launcher},
  api_endpoint{"tour", tour_endpoint, viewer_api::thread::launcher},
};

} // namespace

viewer_api::viewer_api(options settings, const std::atomic<bool>& canceled)
  : options_(std::move(settings)), canceled_(canceled) {
  for (const auto& path : options_.recordings)
    add(path);
  // Also open the parent of each given fork, so that the charts can overlay it.
  for (size_t i = 0, given = runs_.size(); i < given; ++i)
    if (auto parent = find_parent(runs_[i].file());
        parent && !parent->recording.empty())
      add(parent->recording);
}

std::optional<size_t>
viewer_api::index_of(const std::filesystem::path& recording) const {
  std::lock_guard lock{mutex_};
  std::error_code missing;
  for (size_t i = 0; i < runs_.size(); ++i)
    if (runs_[i].path() == recording
        || std::filesystem::equivalent(runs_[i].path(), recording, missing))
      return i;
  return std::nullopt;
}

size_t viewer_api::add(const std::filesystem::path& recording) {
  if (auto index = index_of(recording))
    return *index;
  std::lock_guard lock{mutex_};
  runs_.emplace_back(recording, options_.helpers, canceled_,
                     options_.time_limit,
                     options_.written_here.contains(recording));
  return runs_.size() - 1;
}

size_t viewer_api::size() const {
  std::lock_guard lock{mutex_};
  return runs_.size();
}

viewed_run& viewer_api::run(size_t number) {
  std::lock_guard lock{mutex_};
  return runs_.at(number);
}

std::optional<viewer_api::thread> viewer_api::thread_of(std::string_view name) {
  auto i = std::ranges::find(api_endpoints, name, &api_endpoint::name);
  if (i == api_endpoints.end())
    return std::nullopt;
  return i->runs_on;
}

json viewer_api::answer(std::string_view name,
                        const nlohmann::json& request_body) {
  auto i = std::ranges::find(api_endpoints, name, &api_endpoint::name);
  if (i == api_endpoints.end())
    throw input_error("unknown API endpoint");
  return i->answer(*this, fields{request_body});
}

} // namespace caps
