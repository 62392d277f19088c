#include "runtime/experiments/study/study.hpp"

#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"
#include "runtime/experiments/study/cell_name.hpp"
#include "runtime/experiments/study/search_space.hpp"
#include "runtime/experiments/study/trial_metric_observer.hpp"
#include "runtime/reporting/outputs/metric_aggregate.hpp"
#include "runtime/reporting/outputs/metric_format.hpp"
#include "runtime/scenario/aliases.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/toml_location.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

namespace caps {

namespace {

[[noreturn]] void fail(const toml::node& x, const std::string& text) {
  throw input_error(location_of(x.source()) + ": " + text);
}

/// Reads the keys of a TOML table and rejects unknown keys.
class key_reader {
public:
  explicit key_reader(const toml::table& source) : source_(source) {}

  template <class T>
  void read(const std::string& key, T& value, const char* expected) {
    if (auto x = find(key))
      value = convert<T>(*x, key, expected);
  }

  template <class T>
  void read(const std::string& key, std::vector<T>& values,
            const char* expected) {
    auto x = find(key);
    if (x == nullptr)
      return;
    auto items = x->as_array();
    if (items == nullptr)
      fail(*x, fmt::format("{}: expected an array of {}s", key, expected));
    values.clear();
    for (const auto& item : *items)
      values.push_back(convert<T>(item, key, expected));
  }

  /// The entry of a key, or nullptr.
  const toml::node* find(const std::string& key) {
    if (std::ranges::find(known_, key) == known_.end())
      known_.push_back(key);
    return source_.get(key);
  }

  const toml::node& require(const std::string& key) {
    auto x = find(key);
    if (x == nullptr)
      fail(source_, fmt::format("{} is missing", key));
    return *x;
  }

  /// Returns the elements of a required, nonempty array of tables.
  std::vector<const toml::table*> tables(const std::string& key) {
    const auto& x = require(key);
    auto items = x.as_array();
    if (items == nullptr || items->empty()
        || !items->is_homogeneous<toml::table>())
      fail(x, fmt::format("{}: expected tables [[{}]]", key, key));
    std::vector<const toml::table*> result;
    for (const auto& item : *items)
      result.push_back(item.as_table());
    return result;
  }

  void finish() const {
    for (const auto& [key, x] : source_)
      if (std::ranges::find(known_, key.str()) == known_.end()) {
        auto close = nearest(key.str(), known_);
        throw input_error(fmt::format(
          "{}: unknown key '{}'{}", location_of(key.source()), key.str(),
          close.empty() ? "; valid keys: " + join(known_)
                        : fmt::format("; did you mean '{}'?", close)));
      }
  }

private:
  template <class T>
  T convert(const toml::node& x, const std::string& key, const char* expected) {
    if constexpr (std::is_same_v<T, double>)
      if (auto whole = x.value_exact<int64_t>())
        return static_cast<double>(*whole);
    if (auto result = x.value_exact<T>())
      return *result;
    fail(x, fmt::format("{}: expected {}", key, expected));
  }

  const toml::table& source_;
  std::vector<std::string> known_;
};

/// Reads the number of decimal places.
int64_t read_digits(key_reader& keys, int64_t fallback = 2) {
  auto result = fallback;
  keys.read("digits", result, "an integer");
  if (result < 0 || result > 9)
    fail(*keys.find("digits"), "digits: expected an integer from 0 to 9");
  return result;
}

/// @param target the study's `target` entry, or null
std::vector<study_metric> parse_secondary_metrics(key_reader& keys,
                                                  const toml::node* target) {
  std::vector<study_metric> result;
  if (keys.find("secondary") != nullptr)
    for (auto x : keys.tables("secondary")) {
      key_reader own{*x};
      study_metric figure;
      own.require("metric");
      own.read("metric", figure.name, "a string");
      figure.title = figure.name;
      own.read("title", figure.title, "a string");
      own.read("scale", figure.scale, "a number");
      figure.digits = read_digits(own);
      own.finish();
      if (figure.needs_target() && target == nullptr)
        fail(*own.find("metric"),
             figure.name + ": requires the top-level key target");
      result.push_back(std::move(figure));
    }
  if (target != nullptr
      && std::ranges::none_of(result, &study_metric::needs_target))
    fail(*target, "target is unused; add a [[secondary]] table with metric = "
                  "\"seconds_to_target\" or \"bytes_to_target\"");
  return result;
}

study_line read_line(key_reader& keys) {
  study_line result;
  keys.require("name");
  keys.read("name", result.name, "a string");
  keys.read("set", result.settings, "string");
  return result;
}

void add_published(const toml::node& x, published_runs& to) {
  if (x.is_number())
    to.values.push_back(*x.value<double>());
  else if (x.value_exact<std::string>() == "NC")
    ++to.diverged;
  else
    fail(x, "published: expected a number, \"NC\" for a run that did not "
            "converge, an array of these for several runs, or \"\"");
}

std::vector<published_runs> published_of(key_reader& keys, size_t columns) {
  std::vector<published_runs> result(columns);
  auto x = keys.find("published");
  if (x == nullptr)
    return result;
  auto items = x->as_array();
  if (items == nullptr || items->size() != columns)
    fail(*x, fmt::format("published: expected an array of {} values, one for "
                         "each column",
                         columns));
  for (size_t i = 0; i < columns; ++i) {
    const auto& cell = (*items)[i];
    if (auto runs = cell.as_array())
      for (const auto& run : *runs)
        add_published(run, result[i]);
    else if (cell.value_exact<std::string>() != "")
      add_published(cell, result[i]);
  }
  return result;
}

/// Returns the rows generated by the table's grid or random search, if any.
std::vector<study_line> read_search_rows(key_reader& keys) {
  auto table_of = [&](const char* key) {
    auto x = keys.find(key);
    if (x != nullptr && !x->is_table())
      fail(*x, fmt::format("{}: expected a table of keys", key));
    return x != nullptr ? x->as_table() : nullptr;
  };
  std::vector<study_line> result;
  if (auto grid = table_of("grid"))
    result = grid_search_rows(*grid);
  int64_t trial_count = 0;
  keys.read("trials", trial_count, "an integer");
  auto ranges = table_of("random");
  constexpr int64_t trial_count_max = 100'000;
  if ((trial_count > 0) != (ranges != nullptr) || trial_count < 0
      || trial_count > trial_count_max)
    fail(
      ranges != nullptr ? *ranges : *keys.find("trials"),
      "trials (1 to 100000 rows) and random (the search space) must be given "
      "together");
  if (ranges == nullptr)
    return result;
  // A discrete search space can yield the same configuration twice.
  std::set<std::vector<std::string>> seen;
  for (const auto& x : result)
    seen.insert(x.settings);
  for (auto& x : random_search_rows(*ranges, trial_count, 1))
    if (seen.insert(x.settings).second)
      result.push_back(std::move(x));
  return result;
}

stopping_rule read_stopping(key_reader& keys, const study& of, bool is_search) {
  stopping_rule result;
  std::string name = "none";
  keys.read("stopping", name, "a string");
  keys.read("min_epochs", result.min_epochs, "an integer");
  keys.read("min_steps", result.min_steps, "an integer");
  keys.read("eta", result.eta, "an integer");
  if (name == "median")
    result.what = stopping_rule::kind::median;
  else if (name == "halving")
    result.what = stopping_rule::kind::halving;
  else if (name != "none")
    fail(*keys.find("stopping"),
         "stopping: expected \"median\", \"halving\" or \"none\"");
  if (auto x = keys.find("min_epochs"); x && (!result || result.min_epochs < 1))
    fail(*x, "min_epochs: requires stopping and must be an integer >= 1");
  if (auto x = keys.find("min_steps")) {
    if (!result || result.min_steps < 1)
      fail(*x, "min_steps: requires stopping and must be an integer >= 1");
    if (keys.find("min_epochs") != nullptr)
      fail(*x, "min_steps: conflicts with min_epochs; remove one of them");
  }
  auto halves = result.what == stopping_rule::kind::halving;
  if (auto x = keys.find("eta"); x && (!halves || result.eta < 2))
    fail(*x,
         "eta: requires stopping = \"halving\" and must be an integer >= 2");
  if (!result)
    return result;
  if (!is_search)
    fail(*keys.find("stopping"),
         "stopping: requires a search; add grid or random");
  if (!trial_metric_observer::knows(of.metric))
    fail(*keys.find("stopping"),
         "stopping: metric must be measured at every evaluation: mean_test_M, "
         "worst_test_M, mean_val_M or mean_model_test_M for a metric M such as "
         "acc or loss");
  return result;
}

/// Adds the cells of the last row.
void add_cells(study_table& to, const std::vector<std::string>& settings,
               const std::vector<published_runs>& published,
               const toml::node& place, std::set<std::string>& names) {
  const auto& line = to.rows.back();
  for (size_t i = 0; i < to.columns.size(); ++i) {
    const auto& column = to.columns[i];
    study_cell cell{fmt::format("{}/{}/{}", slugify(to.title),
                                slugify(line.name), slugify(column.name)),
                    settings, published[i]};
    for (const auto& more : {line.settings, column.settings})
      cell.settings.insert(cell.settings.end(), more.begin(), more.end());
    if (!names.insert(cell.name).second)
      fail(place, fmt::format("duplicate cell name {}", cell.name));
    to.cells.push_back(std::move(cell));
  }
}

/// Top-level rows or columns, used by tables that define none of their own.
class shared_lines {
public:
  /// @param kind "row" or "column"
  shared_lines(key_reader& keys, std::string kind) : kind_(std::move(kind)) {
    if (auto x = keys.find(kind_)) {
      place_ = x;
      lines_ = keys.tables(kind_);
    }
  }

  bool has_any() const noexcept { return place_ != nullptr; }

  /// Returns a table's own entries, or else the shared ones.
  std::vector<const toml::table*> of(key_reader& keys) {
    if (!has_any() || keys.find(kind_) != nullptr)
      return keys.tables(kind_);
    used_ = true;
    return lines_;
  }

  /// @throws input_error if no table uses the shared entries
  void finish() const {
    if (has_any() && !used_)
      fail(*place_,
           fmt::format("{}: unused, because every table defines its own {}s",
                       kind_, kind_));
  }

private:
  std::string kind_;
  const toml::node* place_ = nullptr;
  std::vector<const toml::table*> lines_;
  bool used_ = false;
};

study_table read_table(const toml::table& source, const study& of,
                       shared_lines& columns, shared_lines& rows,
                       std::set<std::string>& names) {
  key_reader keys{source};
  study_table result;
  std::vector<std::string> settings;
  keys.require("title");
  keys.read("title", result.title, "a string");
  keys.read("set", settings, "string");
  keys.read("folds", result.folds, "an integer");
  if (result.folds < 0 || result.folds == 1)
    fail(*keys.find("folds"), "folds: expected 2 or more");
  auto found = read_search_rows(keys);
  result.is_search = !found.empty();
  result.stopping = read_stopping(keys, of, result.is_search);
  if (keys.find("column") == nullptr && !columns.has_any())
    result.columns.push_back({"value", {}});
  else
    for (auto x : columns.of(keys)) {
      key_reader column{*x};
      result.columns.push_back(read_line(column));
      column.finish();
    }
  auto add = [&](study_line line, const toml::node& place,
                 const std::vector<published_runs>& published) {
    result.rows.push_back(std::move(line));
    add_cells(result, settings, published, place, names);
  };
  if (!result.is_search || keys.find("row") != nullptr)
    for (auto x : rows.of(keys)) {
      key_reader row{*x};
      auto line = read_line(row);
      auto published = published_of(row, result.columns.size());
      row.finish();
      add(std::move(line), *x, published);
    }
  for (auto& line : found)
    add(std::move(line), source,
        std::vector<published_runs>(result.columns.size()));
  keys.finish();
  return result;
}

/// Reads the keys whose defaults depend on the metric. Requires the tables.
void read_metric_keys(key_reader& keys, const objective_lookup& lookup,
                      study& to) {
  auto is_given = keys.find("metric") != nullptr;
  auto name = is_given ? metric_of_field(to.metric) : std::nullopt;
  to.objective
    = lookup ? lookup(to, name)
             : metric_selection{}.objective(name.value_or(accuracy_metric));
  if (!is_given) {
    name = to.objective.name;
    to.metric = "mean_test_" + *name;
  }
  metric_format format{to.objective.name};
  to.scale = name ? format.scale : 1;
  keys.read("scale", to.scale, "a number");
  to.digits = name ? read_digits(keys, format.digits) : read_digits(keys);
  std::string best = name && to.objective.minimize ? "smallest" : "largest";
  keys.read("best", best, "a string");
  to.smallest = best == "smallest";
  if (!to.smallest && best != "largest")
    fail(*keys.find("best"), "best: expected \"largest\" or \"smallest\"");
  if (name)
    to.objective.minimize = to.smallest;
}

std::optional<double> read_target(key_reader& keys, const std::string& metric) {
  auto entry = keys.find("target");
  if (entry == nullptr)
    return std::nullopt;
  double result = 0;
  keys.read("target", result, "a number");
  if (metric == accuracy_metric && !(result > 0 && result <= 1))
    fail(*entry, "target: expected an accuracy in (0, 1]; for another target, "
                 "set metric, such as \"mean_test_loss\"");
  if (!std::isfinite(result))
    fail(*entry, "target: expected a finite number");
  return result;
}

toml::table parse_study(const std::filesystem::path& file) {
  return parse_toml(read_toml_text(file, "study"), file.string());
}

} // namespace

study load_study(const std::filesystem::path& file,
                 const objective_lookup& lookup) {
  auto source = parse_study(file);
  study result;
  result.deprecations = apply_aliases({&source, 1}, false, study_aliases());
  key_reader keys{source};
  // delays.study.toml is called "delays".
  result.name = file.stem().stem().string();
  std::string base;
  keys.require("base");
  keys.read("base", base, "a string");
  result.base = file.parent_path() / base;
  const auto& seeds = keys.require("seeds");
  keys.read("seeds", result.seeds, "integer");
  if (result.seeds.empty()
      || std::ranges::any_of(result.seeds, [](int64_t x) { return x < 0; }))
    fail(seeds, "seeds: expected one or more non-negative integers");
  keys.read("metric", result.metric, "a string");
  keys.read("tolerance", result.tolerance, "a number");
  shared_lines columns{keys, "column"};
  shared_lines rows{keys, "row"};
  std::set<std::string> names;
  for (auto x : keys.tables("table"))
    result.tables.push_back(read_table(*x, result, columns, rows, names));
  read_metric_keys(keys, lookup, result);
  result.target = read_target(keys, result.objective.name);
  result.secondary_metrics = parse_secondary_metrics(keys, keys.find("target"));
  keys.finish();
  columns.finish();
  rows.finish();
  return result;
}

} // namespace caps
