// Generates runtime/docs/reference/keys.md and the output of `caps_runtime
// list` from the declarations that the parser uses, so that they list the same
// keys. It also generates the table of objectives, the loss that each protocol
// minimizes.

#include "runtime/scenario/documentation.hpp"

#include "actors/node/protocol.hpp"
#include "models/compression/external_compressor.hpp"
#include "models/nets/net.hpp"
#include "runtime/scenario/scenario.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <map>
#include <ranges>

namespace caps {

namespace {

/// One option, as text.
struct option_text {
  std::string name;
  std::string type;
  std::string initial;
  std::string doc;

  auto operator<=>(const option_text&) const = default;
};

/// Appends the allowed range to a type's name, as in "number in (0, 1]".
template <class T>
std::string with_range(std::string_view type, const interval<T>& range) {
  auto has_min = range.min > std::numeric_limits<T>::lowest();
  // The reference states the limit of all counts once.
  auto has_max = range.max < std::numeric_limits<T>::max()
                 && range.max != static_cast<T>(count_max);
  if (!has_min && !has_max)
    return std::string{type};
  auto number = [](T bound) {
    if constexpr (std::is_same_v<T, double>)
      return to_text(bound);
    else
      return std::to_string(bound);
  };
  if (!has_max)
    return fmt::format("{} {} {}", type,
                       range.min_open ? ">" : ">=", number(range.min));
  if (!has_min)
    return fmt::format("{} {} {}", type,
                       range.max_open ? "<" : "<=", number(range.max));
  return fmt::format("{} in {}{}, {}{}", type, range.min_open ? "(" : "[",
                     number(range.min), number(range.max),
                     range.max_open ? ")" : "]");
}

/// Collects the options of one table.
class option_collector final : public option_visitor {
public:
  void boolean(std::string_view name, bool& value,
               std::string_view doc) override {
    add(name, "boolean", value ? "true" : "false", doc);
  }

  void integer(std::string_view name, int64_t& value,
               const interval<int64_t>& range, std::string_view doc) override {
    add(name, with_range("integer", range), std::to_string(value), doc);
  }

  void real(std::string_view name, double& value, const interval<double>& range,
            std::string_view doc) override {
    add(name, with_range("number", range), to_text(value), doc);
  }

  void text(std::string_view name, std::string& value,
            std::string_view doc) override {
    add(name, "string", toml_string(value), doc);
  }

  void file(std::string_view name, std::string& value,
            std::string_view doc) override {
    add(name, "path", toml_string(value), doc);
  }

  void inline_table(std::string_view name, std::string& value,
                    std::string_view doc) override {
    add(name, value.starts_with('[') ? "array of tables" : "table", value, doc);
  }

  void choice(std::string_view name, std::string& value,
              const std::vector<std::string_view>& choices,
              std::string_view doc) override {
    add(name, fmt::format("one of {}", fmt::join(choices, ", ")),
        toml_string(value), doc);
  }

  void time(std::string_view name, duration& value,
            std::string_view doc) override {
    add(name, "time", toml_string(to_text(value)), doc);
  }

  void frequency(std::string_view name, run_interval& value,
                 std::string_view doc) override {
    add(name, "interval",
        value.is_automatic() ? toml_string("auto") : to_text(value), doc);
  }

  void integers(std::string_view name, std::vector<int64_t>& value,
                const interval<int64_t>& range, std::string_view doc) override {
    add(name, with_range("array of integers", range),
        fmt::format("[{}]", fmt::join(value, ", ")), doc);
  }

  void reals(std::string_view name, std::vector<double>& value,
             const interval<double>& range, std::string_view doc) override {
    add(name, with_range("array of numbers", range),
        fmt::format("[{}]", fmt::join(value, ", ")), doc);
  }

  void texts(std::string_view name, std::vector<std::string>& value,
             std::string_view doc) override {
    auto words = std::views::transform(value, toml_string);
    add(name, "array of strings", fmt::format("[{}]", fmt::join(words, ", ")),
        doc);
  }

  std::vector<option_text> options;

private:
  void add(std::string_view name, std::string type, std::string initial,
           std::string_view doc) {
    options.push_back({std::string{name}, std::move(type), std::move(initial),
                       std::string{doc}});
  }
};

std::string markdown_table(const std::vector<option_text>& options) {
  std::string result
    = "| key | type | default | meaning |\n|---|---|---|---|\n";
  for (const auto& option : options)
    fmt::format_to(std::back_inserter(result), "| `{}` | {} | `{}` | {} |\n",
                   option.name, option.type, option.initial, option.doc);
  return result;
}

/// Calls `f(plural, registry)` for each kind of component.
template <class F>
void for_each_kind(const components& registry, F f) {
  f("protocols", *registry.protocols);
  f("models", *registry.models);
  f("datasets", *registry.datasets);
  f("partitions", *registry.partitions);
  f("optimizers", *registry.optimizers);
  f("topologies", *registry.topologies);
  f("communication", *registry.exchange_schedules);
  f("schedules", *registry.schedules);
  f("compressors", all_stream_compressors());
}

template <class Entry>
std::vector<option_text> options_of(const Entry& entry) {
  option_collector collector;
  entry.factory()->describe(collector);
  return collector.options;
}

/// Writes one Markdown section for each table of a scenario.
class scenario_documenter final : public scenario_visitor {
public:
  void table(std::string_view name, std::string_view doc,
             const body& options) override {
    section(name.empty() ? "Top-level keys" : fmt::format("[{}]", name), doc,
            options);
  }

  void
  tables(std::string_view name, std::string_view doc, size_t,
         const std::function<void(size_t)>& resize,
         const std::function<void(size_t, option_visitor&)>& entry) override {
    // Arrays are empty by default, so add an entry whose keys can be listed.
    resize(1);
    section(fmt::format("[[{}]]", name), doc,
            [&](option_visitor& keys) { entry(0, keys); });
    resize(0);
  }

  std::string out;

private:
  /// Only names a key that an earlier table declares alike, as [[node]] does
  /// with the keys of [compute].
  void section(const std::string& title, std::string_view doc,
               const body& options) {
    option_collector collector;
    options(collector);
    std::vector<option_text> own;
    std::map<std::string, std::vector<std::string>> repeated;
    for (const auto& option : collector.options) {
      if (auto [first, is_new] = first_titles_.emplace(option, title); is_new)
        own.push_back(option);
      else
        repeated[first->second].push_back(option.name);
    }
    out += fmt::format("### {}\n\n{}\n\n{}\n", title, doc, markdown_table(own));
    for (const auto& [table, names] : repeated)
      out += fmt::format("It also has these keys of {}: `{}`.\n\n", table,
                         join(names, "`, `"));
  }

  std::map<option_text, std::string> first_titles_;
};

/// Documents the components of one kind. An option that several of them declare
/// alike, such as `trim`, is described once, in a table after them.
template <class Registry>
std::string document_components(std::string_view plural,
                                const Registry& components) {
  std::vector<option_text> all;
  for (const auto& entry : components.entries())
    std::ranges::move(options_of(entry), std::back_inserter(all));
  auto out = fmt::format("## {}\n\n", plural);
  std::vector<option_text> shared;
  for (const auto& entry : components.entries()) {
    std::vector<option_text> own;
    std::vector<std::string> shared_names;
    for (const auto& option : options_of(entry)) {
      // Each name has one row, so a variant stays with its component.
      auto row = std::ranges::find(shared, option.name, &option_text::name);
      auto count = std::ranges::count(all, option);
      auto is_most_common = std::ranges::none_of(all, [&](const auto& other) {
        return other.name == option.name
               && std::ranges::count(all, other) > count;
      });
      if (row == shared.end() && count > 1 && is_most_common)
        row = shared.insert(row, option);
      if (row != shared.end() && *row == option)
        shared_names.push_back(option.name);
      else
        own.push_back(option);
    }
    out += fmt::format("**`{}`**: {}\n\n", entry.name, entry.doc);
    if (!shared_names.empty())
      out += fmt::format("[Shared options](#shared-options-of-{}): `{}`\n\n",
                         plural, join(shared_names, "`, `"));
    if (!own.empty())
      out += markdown_table(own) + "\n";
  }
  if (!shared.empty())
    out += fmt::format("### Shared options of {}\n\n{}\n", plural,
                       markdown_table(shared));
  return out;
}

/// Returns the cells of a protocol's row after its name.
std::string objective_cells(const protocol_factory& method,
                            const objective_traits& declared) {
  auto needs = method.servers();
  std::string_view nodes = needs.rounds          ? "clients"
                           : needs.servers > 0   ? "workers"
                           : method.forms_ring() ? "ring"
                                                 : "peers";
  std::vector<std::string> causes;
  if (declared.parameters != graph_factor::none)
    causes.emplace_back("mixing weights");
  if (declared.favors_fast_nodes)
    causes.emplace_back("asynchrony");
  if (!declared.non_iid_bias.empty())
    causes.emplace_back("its own rule");
  return fmt::format(
    "{} | {}{} | {}", nodes,
    declared.weighting == "samples" ? "sample-weighted" : declared.weighting,
    declared.counts_local_steps ? ", times local steps" : "", join(causes));
}

} // namespace

std::string document_objectives(const components& registry) {
  // Protocols with the same cells share a row.
  std::map<std::string, std::vector<std::string>> rows;
  for (const auto& entry : registry.protocols->entries()) {
    auto method = entry.factory();
    if (auto declared = method->objective(node_setting{}))
      rows[objective_cells(*method, *declared)].push_back(entry.name);
  }
  std::string out = "| protocol | nodes | objective | can be biased by "
                    "|\n|---|---|---|---|\n";
  for (const auto& [cells, names] : rows)
    out += fmt::format("| `{}` | {} |\n", join(names, "`, `"), cells);
  return out;
}

std::string document_scenario(const components& registry) {
  scenario defaults{registry};
  scenario_documenter documenter;
  defaults.visit(documenter);
  auto out = std::move(documenter.out);
  for_each_kind(registry, [&](std::string_view plural, const auto& entries) {
    out += document_components(plural, entries);
  });
  return out;
}

namespace {

/// A model's size and cost for one input shape.
struct net_cost {
  std::vector<int64_t> sample;
  net_summary facts;
};

/// One entry of a component listing.
struct listed_component {
  std::string name;
  std::string doc;
  /// Models only: costs for the common input shapes that they support.
  std::vector<net_cost> costs;
  std::vector<option_text> options;
};

template <class Entry>
std::vector<net_cost> costs_of(const Entry&) {
  return {};
}

std::vector<net_cost> costs_of(const registry<net_factory>::entry& entry) {
  std::vector<net_cost> result;
  // The inputs of MNIST, CIFAR-10, a regression and a byte-level language
  // model.
  for (const data_shape& data :
       {data_shape{{1, 28, 28}, 10}, data_shape{{3, 32, 32}, 10},
        data_shape{{16}, 0}, data_shape{.sample = {64}, .vocabulary = 256}}) {
    try {
      result.push_back(
        {data.sample, summarize(*entry.factory()->make(data), at::kFloat)});
    } catch (const input_error&) {
      continue; // unsupported input shape
    }
  }
  return result;
}

std::vector<listed_component> components_of(const components& registry,
                                            std::string_view kind,
                                            std::string_view name) {
  std::vector<listed_component> result;
  std::vector<std::string> kinds;
  for_each_kind(registry, [&](std::string_view plural, const auto& entries) {
    kinds.emplace_back(plural);
    if (plural != kind)
      return;
    // `at` refuses an unknown name, and suggests the nearest known one.
    const auto* chosen = name.empty() ? nullptr : &entries.at(name);
    for (const auto& entry : entries.entries())
      if (chosen == nullptr || chosen == &entry)
        result.push_back(
          {entry.name, entry.doc, costs_of(entry), options_of(entry)});
  });
  if (result.empty())
    throw input_error(
      fmt::format("unknown component kind '{}'; known: {}", kind, join(kinds)));
  return result;
}

} // namespace

std::string list_components(const components& registry, std::string_view kind,
                            std::string_view name) {
  std::string out;
  auto to = std::back_inserter(out);
  auto listing = components_of(registry, kind, name);
  if (name.empty()) {
    size_t width = 0;
    for (const auto& item : listing)
      width = std::max(width, item.name.size());
    for (const auto& item : listing)
      fmt::format_to(to, "{:<{}}  {}\n", item.name, width, item.doc);
    fmt::format_to(to, "\nFor details and options: caps_runtime list {} NAME\n",
                   kind);
    return out;
  }
  const auto& chosen = listing.front();
  fmt::format_to(to, "{}\n    {}\n", chosen.name, chosen.doc);
  for (const auto& [data, cost] : chosen.costs)
    fmt::format_to(to,
                   "    on {}: {} parameters, {} buffers, {} bytes, {} "
                   "multiply-adds per sample\n",
                   fmt::join(data, "x"), cost.parameters, cost.buffers,
                   cost.bytes, cost.multiply_adds);
  for (const auto& option : chosen.options)
    fmt::format_to(to, "    {} = {}  ({})\n        {}\n", option.name,
                   option.initial, option.type, option.doc);
  return out;
}

std::string list_components_json(const components& registry,
                                 std::string_view kind, std::string_view name) {
  using json_value = nlohmann::ordered_json;
  auto list = json_value::array();
  for (const auto& component : components_of(registry, kind, name)) {
    json_value entry{{"name", component.name}, {"meaning", component.doc}};
    auto& options = entry["options"] = json_value::array();
    for (const auto& option : component.options)
      options.push_back({{"key", option.name},
                         {"type", option.type},
                         {"default", option.initial},
                         {"meaning", option.doc}});
    if (!component.costs.empty()) {
      auto& costs = entry["costs"] = json_value::array();
      for (const auto& [data, cost] : component.costs)
        costs.push_back({{"sample", data},
                         {"parameters", cost.parameters},
                         {"buffers", cost.buffers},
                         {"bytes", cost.bytes},
                         {"multiply_adds", cost.multiply_adds}});
    }
    list.push_back(std::move(entry));
  }
  return json_value{{"kind", kind}, {"components", list}}.dump(2) + "\n";
}

} // namespace caps
