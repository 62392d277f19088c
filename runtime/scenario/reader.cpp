// Reads a scenario from TOML; start at `read_layers`. The input is a stack of
// layers: the included files, the file itself, and then each `--set`. A later
// layer overrides the earlier ones. Plugins and Python code are loaded before
// the tables are read, if the access policy allows it.
//
// A recorded scenario is one that a run has saved, and may be somebody else's.
// It is thus read more strictly: it may include no files, and by default runs
// no code. [target] describes a large model whose costs the run simulates.

#include "runtime/scenario/reader.hpp"

#include "actors/network/bandwidth.hpp"
#include "models/optim/parameter_groups.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/entry_settings.hpp"
#include "runtime/scenario/overrides.hpp"
#include "runtime/scenario/plugin/loader.hpp"
#include "runtime/scenario/protocol_defaults.hpp"
#include "runtime/scenario/source_files.hpp"
#include "runtime/scenario/stored_scenario.hpp"
#include "runtime/scenario/table_reader.hpp"
#include "runtime/scenario/target_reader.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <span>

namespace caps {

namespace {

/// Fills a `scenario` from the merged TOML document, with one `table_reader`
/// for each table. Call `finish` afterward to refuse unknown top-level keys.
class scenario_reader final : public scenario_visitor {
public:
  scenario_reader(const toml::table& source, std::string origin,
                  source_map& locations, const access_policy& policy)
    : source_(source), locations_(locations), policy_(policy),
      top_(source, "", origin, locations, policy), origin_(std::move(origin)) {}

  void table(std::string_view name, std::string_view,
             const body& options) override {
    if (name.empty()) {
      options(top_);
      return;
    }
    top_.allow(name);
    auto path = std::string{name};
    static const toml::table nothing;
    auto given = source_.get(name);
    if (given == nullptr) {
      table_reader reader{nothing, path, origin_, locations_};
      options(reader);
      return find_misplaced(path, reader);
    }
    auto place = location_of(given->source());
    auto content = given->as_table();
    if (content == nullptr)
      throw input_error(fmt::format("{}: {}: expected a table [{}], found {}",
                                    place, name, name, found(*given)));
    locations_.add(path, place);
    read(*content, path, place, options);
  }

  void
  tables(std::string_view name, std::string_view, size_t,
         const std::function<void(size_t)>& resize,
         const std::function<void(size_t, option_visitor&)>& entry) override {
    top_.allow(name);
    auto given = source_.get(name);
    if (given == nullptr) {
      resize(0);
      return;
    }
    auto items = given->as_array();
    if (items == nullptr
        || !(items->empty() || items->is_homogeneous<toml::table>()))
      throw input_error(fmt::format(
        "{0}: {1}: expected tables [[{1}]], found {2}; on one line, write "
        "{1}=[{{KEY=VALUE, ...}}]",
        location_of(given->source()), name, found(*given)));
    resize(items->size());
    for (size_t i = 0; i < items->size(); ++i) {
      const auto& item = *(*items)[i].as_table();
      auto path = fmt::format("{}[{}]", name, i);
      auto place = location_of(item.source());
      locations_.add(path, place);
      entry_ = &item;
      read(item, path, place,
           [&](option_visitor& reader) { entry(i, reader); });
      // Only now, so that a misspelled key is reported as such.
      if (!missing_.empty())
        throw input_error(fmt::format("{}: {}.{}", place, path, missing_));
    }
  }

  void require(std::string_view key, std::string_view advice) override {
    if (missing_.empty() && !entry_->contains(key))
      missing_ = fmt::format("{}: is missing; {}", key, advice);
  }

  void inheriting(option_visitor& keys, const body& own, const body&,
                  std::set<std::string>& given) override {
    own(keys);
    for (const auto& [key, value] : *entry_)
      given.emplace(key.str());
  }

  void finish() const {
    for (const auto& [name, meant] : meant_keys_)
      if (!top_.knows(name))
        throw input_error(
          fmt::format("{}: unknown key '{}'; did you mean {}?",
                      location_of(source_.find(name)->first.source()), name,
                      join(meant, " or ")));
    top_.finish();
  }

private:
  void read(const toml::table& content, const std::string& path,
            const std::string& place, const body& options) {
    table_reader reader{content, path, place, locations_, policy_};
    if (path == "link" || path.starts_with("edge["))
      reader.check_text("bandwidth", parse_bandwidth);
    options(reader);
    reader.finish();
    if (!path.ends_with(']'))
      find_misplaced(path, reader);
  }

  /// Notes the top-level keys that the table `path` declares.
  void find_misplaced(const std::string& path, const table_reader& reader) {
    for (const auto& [key, value] : source_)
      if (std::string name{key.str()}; reader.knows(name))
        meant_keys_[name].push_back(fmt::format("'{}.{}'", path, name));
  }

  const toml::table& source_;
  source_map& locations_;
  access_policy policy_;
  table_reader top_;
  std::string origin_;
  /// The entry of an array of tables that is being read.
  const toml::table* entry_ = nullptr;
  /// The error for the first required key that this entry lacks.
  std::string missing_;
  /// For each top-level key, the keys of tables that have the same name.
  std::map<std::string, std::vector<std::string>> meant_keys_;
};

/// Refuses "table={}" if `base` has keys in that table: it reads as if it
/// removed them, but merging keeps them.
/// @param layer the parsed `setting`
void reject_empty_tables(const toml::table& base, const toml::table& layer,
                         const std::string& setting) {
  for (const auto& [name, value] : layer) {
    const auto* given = value.as_table();
    const auto* old = base.get(name.str());
    if (given == nullptr || old == nullptr)
      continue;
    if (given->empty() && old->is_array_of_tables())
      throw input_error(fmt::format("--set {}: an empty table changes nothing; "
                                    "to remove all entries, set {} to []",
                                    setting, name.str()));
    const auto* kept = old->as_table();
    if (kept == nullptr || kept->empty())
      continue;
    if (given->empty())
      throw input_error(fmt::format(
        "--set {}: an empty table changes nothing, because tables are merged; "
        "give each key of '{}' its new value, or remove this setting",
        setting, name.str()));
    reject_empty_tables(*kept, *given, setting);
  }
}

/// Returns 0 for an absent or invalid value, which the reader reports later.
std::chrono::nanoseconds time_or_zero(toml::node_view<const toml::node> value) {
  try {
    return parse_duration(value.value_or(std::string{"0s"}));
  } catch (const input_error&) {
    return std::chrono::nanoseconds{0};
  }
}

/// Removes the run's length from `base` if `layer` sets it in another unit. For
/// example, `--set training.steps=50` removes the file's `training.epochs`,
/// with which it would otherwise conflict.
void erase_other_lengths(toml::table& base, const toml::table& layer) {
  auto table = base["training"].as_table();
  if (table == nullptr)
    return;
  auto given = layer["training"];
  auto has_duration = time_or_zero(given["duration"]).count() > 0;
  auto is_set = [&](auto key) { return given[key].value_or(int64_t{0}) > 0; };
  if (has_duration || is_set("steps") || is_set("rounds"))
    table->erase("epochs");
  if (has_duration || given["epochs"])
    for (auto key : {"steps", "rounds"})
      table->erase(key);
  if (is_set("epochs") || is_set("steps") || is_set("rounds"))
    table->erase("duration");
}

/// Replaces `evaluation.every = "auto"`. A run of a given duration is evaluated
/// ten times, or at its checkpoints if those would fall between the ten. With
/// checkpoints that do not go by time, it is evaluated like any other run.
void resolve_evaluations(scenario& scenario, const source_map& locations) {
  auto& every = scenario.evaluation_every;
  if (every.count == 0)
    locations.refuse("evaluation.every",
                     "must not be 0; to evaluate only at the end, give an "
                     "interval as long as the run");
  if (!every.is_automatic())
    return;
  // The tenth is rounded up, so that there is no eleventh interval.
  auto time = (scenario.duration + std::chrono::nanoseconds{9}) / 10;
  auto checkpoints = scenario.checkpoint_every.time();
  auto fits_checkpoints = scenario.checkpoint_every.count == 0
                          || (time.count() > 0 && checkpoints.count() > 0
                              && checkpoints.count() % time.count() == 0);
  if (!fits_checkpoints)
    time = checkpoints;
  every = time.count() > 0 ? run_interval::of(time) : run_interval{.count = 1};
}

/// Removes the keys of `base` whose values follow from a key that `layer` sets.
void erase_replaced_keys(toml::table& base, const toml::table& layer) {
  using keys = std::initializer_list<std::string_view>;
  auto erase = [&](const char* name, keys replacing, keys replaced) {
    auto is_set = [&](auto key) { return bool{layer[name][key]}; };
    if (auto table = base[name].as_table();
        table && std::ranges::any_of(replacing, is_set))
      for (auto key : replaced)
        table->erase(key);
  };
  erase(
    "target", {"parameters", "config", "python", "shapes"},
    {"parameters", "config", "python", "shapes", "name", "flops_per_token"});
  erase("target", {"sequence_length"}, {"flops_per_token"});
  erase(
    "network", {"host_profile"},
    {"sync_overhead", "message_overhead", "host_rate", "compression_rates"});
  erase("compute", {"gpu"}, {"peak_tflops"});
  erase("compute", {"peak_tflops"}, {"gpu", "gpus"});
  // A new file would not match the expected SHA-256 of the old one.
  for (auto [name, key] : pinned_file_keys)
    erase(name, {key}, {std::string{key} + "_digest"});
  erase("protocol", {"compressor_class"}, {"compressor_digest"});
}

/// Returns the chain of included files, innermost first, then `content`.
/// The number of files is bounded: they may include each other.
std::vector<toml::table> with_includes(toml::table content,
                                       const std::filesystem::path& file,
                                       source_map& locations,
                                       const access_policy& policy) {
  constexpr size_t files_max = 16;
  locations.add_file(file.string());
  auto key = content.get("include");
  if (key == nullptr) {
    std::vector<toml::table> result;
    result.push_back(std::move(content)); // a copy would lose source locations
    return result;
  }
  auto place = location_of(key->source());
  if (locations.recorded())
    throw data_error(fmt::format(
      "{}: a recorded scenario must not include other files", place));
  auto name = key->value_exact<std::string>();
  if (!name)
    throw input_error(fmt::format("{}: include: expected a string, found {}",
                                  place, found(*key)));
  if (locations.files() > files_max)
    throw input_error(fmt::format(
      "{}: include: more than {} nested files; check for an include cycle",
      place, files_max));
  auto base = file.parent_path() / *name;
  policy({resource::kind::file, "include",
          std::filesystem::absolute(base).string(), place});
  auto result = with_includes(
    parse_toml(read_toml_text(base, "scenario", place + ": include: "),
               base.string()),
    base, locations, policy);
  content.erase("include");
  result.push_back(std::move(content));
  return result;
}

/// Removes a table that selects a component which is not in `factories`.
template <class Factory>
void drop_if_unknown(toml::table& source, const std::string& table,
                     std::string_view selector,
                     const registry<Factory>& factories,
                     source_map& locations) {
  auto name = source[table][selector].value<std::string>();
  if (!name || std::ranges::contains(factories.names(), *name))
    return;
  source.erase(table);
  locations.mark_unread(table);
}

/// Loads a scenario's plugins, which must happen before its other keys are
/// read. A malformed list is reported later by the reader.
components load_plugins(toml::table& source, components registry,
                        source_map& locations) {
  auto files = source["plugins"]["load"].as_array();
  if (files == nullptr)
    return registry;
  auto has_skipped = false;
  for (const auto& file : *files) {
    auto name = file.value_exact<std::string>();
    if (!name)
      continue;
    auto path = resolve_toml_path(file, *name);
    auto place = location_of(file.source());
    std::error_code missing;
    if (std::ranges::contains(
          registry.plugins, std::filesystem::canonical(path, missing).string()))
      continue;
    if (!registry.policy({resource::kind::code, "plugins.load",
                          std::filesystem::absolute(path, missing).string(),
                          place})) {
      has_skipped = true;
      continue;
    }
    try {
      registry = with_plugin(registry, path);
    } catch (const input_error& e) {
      throw input_error(fmt::format("{}: plugins.load: {}", place, e.what()));
    }
  }
  if (!has_skipped)
    return registry;
  // The policy has skipped a plugin, as `check` does without `--trust`. An
  // unknown component may come from that plugin, so leave its table unread
  // instead of reporting an error.
  drop_if_unknown(source, "topology", "kind", *registry.topologies, locations);
  drop_if_unknown(source, "communication", "kind", *registry.exchange_schedules,
                  locations);
  drop_if_unknown(source, "data", "name", *registry.datasets, locations);
  drop_if_unknown(source, "partition", "kind", *registry.partitions, locations);
  drop_if_unknown(source, "model", "name", *registry.models, locations);
  drop_if_unknown(source, "optimizer", "name", *registry.optimizers, locations);
  drop_if_unknown(source, "lr_schedule", "kind", *registry.schedules,
                  locations);
  if (!source["protocol"]["python"])
    drop_if_unknown(source, "protocol", "name", *registry.protocols, locations);
  return registry;
}

/// Derives `protocol.name` from `protocol.python` if `layer` sets that key, so
/// that the reader selects Python protocols like built-in ones. If `layer`
/// selects another protocol, the obsolete Python keys of `base` are removed.
void select_python_protocol(toml::table& base, toml::table& layer) {
  auto table = layer["protocol"].as_table();
  if (table == nullptr)
    return;
  auto name = (*table)["name"].value_or(std::string{});
  auto is_registered = !name.empty() && !names_python_protocol(name);
  auto python = table->get("python");
  if (auto earlier = base["protocol"].as_table()) {
    if (is_registered || python != nullptr)
      earlier->erase("python_digest");
    if (is_registered)
      for (auto key : {"python", "python_timeout"})
        earlier->erase(key);
  }
  if (python == nullptr)
    return;
  auto place = location_of(python->source());
  auto entry_point = python->value_or(std::string{});
  if (!names_python_protocol(entry_point))
    throw input_error(fmt::format("{}: protocol.python: expected "
                                  "\"file.py:Class\" or \"module:Class\", "
                                  "found {}",
                                  place, found(*python)));
  if (is_registered)
    throw input_error(fmt::format("{}: protocol.python: protocol.name also "
                                  "selects a protocol; remove one of them",
                                  place));
  // Parsing gives the name the origin, and thus the precedence, of the layer.
  merge_tables(
    *table, parse_toml("name = " + toml_string(entry_point_name(entry_point)),
                       *python->source().path));
}

/// Loads a scenario's Python protocol, which declares the keys of [protocol].
components load_python_protocol(toml::table& source, components registry,
                                source_map& locations) {
  auto python = source["protocol"]["python"].node();
  if (python == nullptr)
    return registry;
  auto place = location_of(python->source());
  source_map unused;
  table_reader reader{*source["protocol"].as_table(), "protocol", place, unused,
                      registry.policy};
  python_protocol_source code;
  code.describe(reader);
  if (reader.has_skipped_code()) {
    drop_if_unknown(source, "protocol", "name", *registry.protocols, locations);
    return registry;
  }
  try {
    return registry.load_python_protocol(registry, code);
  } catch (const error& e) {
    throw input_error(fmt::format("{}: protocol.python: {}", place, e.what()));
  }
}

/// Removes the table `name` if the policy skips the code that its entry point
/// `key` names. Reading the table would run that code.
void drop_if_code_skipped(toml::table& source, const std::string& name,
                          std::string_view key, const access_policy& policy,
                          source_map& locations) {
  auto table = source[name].as_table();
  if (table == nullptr)
    return;
  source_map unused;
  table_reader reader{*table, name, "", unused, policy};
  std::string entry_point;
  reader.entry_point(key, entry_point, "");
  if (!reader.has_skipped_code())
    return;
  source.erase(name);
  locations.mark_unread(name);
}

/// Whether [lr_schedule] was written for a run with `training.epochs`. Its
/// numbers then keep meaning epochs, even if a later layer sets
/// `training.steps`.
bool has_epoch_schedule(std::span<const toml::table> files) {
  bool counts_epochs = false;
  bool result = false;
  for (const auto& file : files) {
    if (file["training"]["steps"].value_or(int64_t{0}) > 0)
      counts_epochs = false;
    else if (file["training"]["epochs"])
      counts_epochs = true;
    if (file.contains("lr_schedule"))
      result = counts_epochs;
  }
  return result;
}

/// Returns the unit that the author of [lr_schedule] had in mind, judging by
/// the run's length in that file: "percent" for a duration, "step" for steps,
/// and "epoch" for epochs or rounds. The result is empty if the files have no
/// schedule or no length.
std::string written_schedule_unit(std::span<const toml::table> files) {
  std::string unit;
  std::string result;
  bool has_schedule = false;
  for (const auto& file : files) {
    auto training = file["training"];
    if (time_or_zero(training["duration"]).count() > 0)
      unit = "percent";
    else if (training["steps"].value_or(int64_t{0}) > 0)
      unit = "step";
    else if (training["epochs"] || training["rounds"])
      unit = "epoch";
    has_schedule = has_schedule || file.contains("lr_schedule");
    if (file.contains("lr_schedule") || (has_schedule && result.empty()))
      result = unit;
  }
  return result;
}

/// Changes the default of `lr_schedule.unit`, unless the rate is constant.
void default_schedule_unit(loaded_scenario& loaded, const std::string& unit) {
  if (loaded.locations.is_set("lr_schedule.unit")
      || loaded.locations.changed_in("lr_schedule").empty())
    return;
  toml::table defaults{{"unit", unit}};
  source_map unused;
  table_reader reader{defaults, "lr_schedule", "", unused};
  loaded.scenario.lr_schedule.describe(reader, "kind");
}

/// Sets the default unit of the schedule so that it ends with
/// `training.duration`. If the schedule's numbers were written for another
/// `unit`, they keep it: a warm-up of 5 epochs must not become 5 percent.
void default_to_time_schedule(loaded_scenario& loaded, std::string unit) {
  // Build the schedule as the user wrote it, to learn what it depends on.
  auto written = loaded.locations.locate("lr_schedule", [&] {
    return loaded.scenario.lr_schedule.factory()->make();
  });
  // Without a warm-up or an explicit length, no number could change its
  // meaning.
  if (unit.empty()
      || (written.spans_run()
          && !loaded.locations.changes("lr_schedule.warmup")))
    unit = "percent";
  default_schedule_unit(loaded, unit);
}

/// Applies `optimizer.groups`. A group's options default to those of
/// [optimizer].
/// @pre `loaded.scenario` was read from `source`
void read_parameter_groups(const toml::table& source,
                           const components& registry,
                           loaded_scenario& loaded) {
  const auto* tables = source["optimizer"]["groups"].as_array();
  if (tables == nullptr || tables->empty())
    return;
  std::vector<parameter_group> groups;
  for (const auto& table : *tables) {
    auto rule
      = registry.optimizers->at(loaded.scenario.optimizer.name()).factory();
    auto path = fmt::format("optimizer.groups[{}]", groups.size());
    auto place = location_of(table.source());
    source_map unused;
    // Read [optimizer] into the group's factory first, and then the group's own
    // keys over it. Only the second reader reports unknown keys.
    table_reader common{*source["optimizer"].as_table(), "optimizer", place,
                        unused, registry.policy};
    rule->describe(common);
    table_reader own{*table.as_table(), path, place, loaded.locations,
                     registry.policy};
    std::vector<std::string> patterns;
    own.texts("parameters", patterns, "");
    rule->describe(own);
    own.finish();
    if (patterns.empty())
      throw input_error(fmt::format("{}: {}: names no parameters; add patterns "
                                    "such as parameters = [\"head.*\"]",
                                    place, path));
    groups.push_back({std::move(patterns), std::move(rule)});
  }
  loaded.scenario.optimizer.decorate([&](auto rest) {
    return with_parameter_groups(std::move(rest), std::move(groups));
  });
}

/// Reads only the protocol and the number of nodes, on which the protocol's
/// defaults depend. An invalid number is reported later by the reader.
/// @param locations a copy, because these keys are read again
scenario read_protocol(const toml::table& source, const components& registry,
                       source_map locations) {
  scenario result{registry};
  if (auto nodes = source["nodes"]["count"].value_or(int32_t{0}); nodes > 0)
    result.nodes = nodes;
  if (const auto* table = source["protocol"].as_table()) {
    table_reader reader{*table, "protocol", location_of(table->source()),
                        locations, registry.policy};
    result.protocol.describe(reader, "name");
  }
  return result;
}

/// Reads a scenario from `text`, the files that it includes, and `settings`.
/// @param parent the scenario that `text` was written from, if a new run
///   derives from it
loaded_scenario read_layers(std::string_view text, const std::string& origin,
                            const std::vector<std::string>& settings,
                            components registry, source_map locations,
                            const scenario* parent = nullptr) {
  if (!registry.policy)
    registry.policy = locations.recorded() ? refuse_code : trust_all;
  source_files::parse_scope sources{
    registry.sources ? registry.sources : std::make_shared<source_files>()};
  // Collect the layers, from the lowest precedence to the highest.
  auto layers = with_includes(parse_toml(text, origin), origin, locations,
                              registry.policy);
  auto file_count = layers.size();
  for (const auto& setting : settings)
    layers.push_back(parse_setting(setting));
  // The default unit of the schedule depends on which file defines it, so find
  // that out before the layers are merged.
  auto keeps_epochs = has_epoch_schedule({layers.data(), file_count});
  auto written_unit = written_schedule_unit({layers.data(), file_count});
  // Merge the layers. Each first removes the earlier keys that it supersedes,
  // which would otherwise be reported as conflicts.
  toml::table source;
  for (size_t i = 0; i < layers.size(); ++i) {
    auto& layer = layers[i];
    if (i >= file_count) {
      reject_empty_tables(source, layer, settings[i - file_count]);
      set_entries(source, layer, settings[i - file_count], locations);
    }
    erase_other_lengths(source, layer);
    erase_replaced_keys(source, layer);
    select_python_protocol(source, layer);
    merge_tables(source, std::move(layer));
  }
  // Load the user's code before reading any table, because that code declares
  // components and their keys.
  auto all = load_python_protocol(
    source, load_plugins(source, registry, locations), locations);
  if (source["protocol"]["compressor"] == "python")
    drop_if_code_skipped(source, "protocol", "compressor_class",
                         registry.policy, locations);
  drop_if_code_skipped(source, "target", "python", registry.policy, locations);
  // Let the protocol fill in the keys that the user has not set.
  auto selected = read_protocol(source, all, locations);
  if (parent != nullptr)
    remove_inherited_defaults(source, selected, *parent, all);
  add_protocol_defaults(source, selected, locations);
  // A run that was stored without the key keeps its classes and clients.
  if (locations.recorded() && source["data"]["name"] == "csv")
    source["data"].as_table()->insert("spellings", "exact");
  // Read and validate all keys.
  loaded_scenario result{scenario{all}, std::move(locations)};
  result.locations.add("", origin);
  scenario_reader reader{source, origin, result.locations, registry.policy};
  result.scenario.visit(reader);
  reader.finish();
  resolve_evaluations(result.scenario, result.locations);
  read_parameter_groups(source, all, result);
  resolve_target(result);
  // Store absolute paths, because the scenario may be reloaded from another
  // directory.
  result.scenario.plugins = all.plugins;
  // Finally, apply the defaults that depend on the values of other keys.
  if (result.scenario.duration.count() > 0 || written_unit == "percent")
    default_to_time_schedule(result, written_unit);
  else if (result.scenario.steps > 0 && !keeps_epochs)
    default_schedule_unit(result, "step");
  // A run that was stored without the key keeps its split, and so does a fork
  // of it with another seed.
  if (result.locations.recorded() && !source["data"]["split_seed"]
      && source.contains("data"))
    result.scenario.split_seed = -1;
  if (parent != nullptr && result.scenario.splits_by_run()
      && result.scenario.seed != parent->seed)
    result.scenario.split_seed = parent->seed;
  // A task's model may be of any size. Only its training batches are known to
  // fit in memory, until planning has tried larger ones.
  auto& parsed = result.scenario;
  auto has_task = !parsed.task.python.empty();
  if (has_task && !result.locations.is_set("evaluation.batch_size"))
    parsed.evaluation_batch_setting = 0;
  if (parsed.evaluation_batch_setting > 0)
    parsed.evaluation_batch_size = parsed.evaluation_batch_setting;
  else if (has_task && parsed.batch_size > 0)
    parsed.evaluation_batch_size = parsed.batch_size;
  return result;
}

} // namespace

bool source_map::takes_precedence(const std::string& first,
                                  const std::string& second) const {
  // `files_` lists each file before those that it includes, so a lower rank
  // wins.
  auto rank = [this](const std::string& source) {
    return source.starts_with("--set")
             ? -1
             : std::ranges::find(files_, source) - files_.begin();
  };
  return rank(first) < rank(second);
}

std::vector<std::string> source_map::changed_in(const std::string& key) const {
  std::vector<std::string> result;
  for (const auto& [name, source] : changes_)
    if (name == key || name.starts_with(key + "."))
      result.push_back(name);
  return result;
}

bool source_map::overrides_key(const std::string& a,
                               const std::string& b) const {
  auto first = changes_.find(a);
  auto second = changes_.find(b);
  return first != changes_.end() && second != changes_.end()
         && takes_precedence(first->second, second->second);
}

void source_map::refuse(const std::string& key, std::string_view reason) const {
  fail_at(key, fmt::format("{}: {}", key, reason));
}

void source_map::fail_at(const std::string& key, std::string_view text) const {
  throw input_error(fmt::format("{}: {}", location(key), text));
}

std::string source_map::location(std::string key) const {
  for (;;) {
    auto i = locations_.find(key);
    if (i != locations_.end())
      return i->second;
    if (key.empty())
      return "scenario";
    auto dot = key.rfind('.');
    key = dot == std::string::npos ? "" : key.substr(0, dot);
  }
}

loaded_scenario parse_scenario(std::string_view text, const std::string& origin,
                               const std::vector<std::string>& settings,
                               const components& registry) {
  return read_layers(text, origin, settings, registry, {});
}

loaded_scenario
parse_recorded_scenario(std::string_view text, const std::string& origin,
                        const std::vector<std::string>& settings,
                        const components& registry) {
  source_map locations;
  locations.mark_recorded();
  return read_layers(text, origin, settings, registry, std::move(locations));
}

loaded_scenario derive_scenario(const scenario& parent,
                                const std::vector<std::string>& settings,
                                const components& registry) {
  source_map locations;
  locations.mark_recorded();
  // A default that replaces a component of the parent overrides its options.
  locations.add_file(protocol_defaults_origin);
  // A new protocol may refuse a value that the user never set, so let errors
  // say where the value comes from.
  return read_layers(to_toml(parent), "the parent's scenario.toml", settings,
                     registry, std::move(locations), &parent);
}

std::vector<std::string> tables_of_setting(const std::string& setting) {
  auto layer = parse_setting(setting);
  std::vector<std::string> result;
  for (const auto& [key, value] : layer)
    result.emplace_back(key.str());
  return result;
}

bool changes_tables(const std::vector<std::string>& settings,
                    const std::set<std::string>& tables) {
  for (const auto& setting : settings)
    for (const auto& table : tables_of_setting(setting))
      if (tables.contains(table))
        return true;
  return false;
}

loaded_scenario load_scenario(const std::filesystem::path& file,
                              const std::vector<std::string>& settings,
                              const components& registry) {
  auto text = current_scenario(read_toml_text(file, "scenario"), file);
  auto result = parse_scenario(text, file.string(), settings, registry);
  if (result.scenario.name.empty())
    result.scenario.name = file.stem().string();
  return result;
}

} // namespace caps
