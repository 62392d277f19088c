#pragma once

#include "messages/base/errors.hpp"
#include "messages/base/options.hpp"
#include "messages/base/registry.hpp"
#include "runtime/scenario/access_policy.hpp"
#include "runtime/scenario/reader.hpp"
#include "runtime/scenario/toml_file.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

// Reads TOML values into declared options, with type and range checks and
// source locations in errors.

namespace caps {

template <class T>
std::string range_text(const interval<T>& range) {
  auto number = [](T bound) {
    if constexpr (std::is_same_v<T, double>)
      return to_text(bound);
    else
      return std::to_string(bound);
  };
  auto bounded_below = range.min > std::numeric_limits<T>::lowest();
  auto bounded_above = range.max < std::numeric_limits<T>::max();
  auto low = (range.min_open ? "above " : "at least ") + number(range.min);
  auto high = (range.max_open ? "below " : "at most ") + number(range.max);
  if (bounded_below && bounded_above)
    return low + " and " + high;
  return bounded_below ? low : high;
}

/// Reads one TOML table. Pass it to a `describe` function: each option that is
/// declared there gets the table's value, or keeps its default if the key is
/// absent. Then call `finish` to refuse the keys that nobody declared.
class table_reader final : public option_visitor {
public:
  /// @param policy checks each path and all code that the table sets. It throws
  ///   to refuse one, and returns false to skip code without running it.
  table_reader(const toml::table& source, std::string path, std::string place,
               source_map& locations, access_policy policy = trust_all)
    : source_(source), path_(std::move(path)), place_(std::move(place)),
      locations_(locations), policy_(std::move(policy)) {}

  void boolean(std::string_view name, bool& value, std::string_view) override {
    if (auto given = find(name))
      put(name, value, expect<bool>(*given, name, "true or false"));
  }

  void integer(std::string_view name, int64_t& value,
               const interval<int64_t>& range, std::string_view) override {
    if (auto given = find(name))
      put(name, value,
          in_range(*given, name, expect<int64_t>(*given, name, "an integer"),
                   range));
  }

  void real(std::string_view name, double& value, const interval<double>& range,
            std::string_view) override {
    if (auto given = find(name))
      put(name, value, in_range(*given, name, number(*given, name), range));
  }

  void text(std::string_view name, std::string& value,
            std::string_view doc) override {
    auto given = find(name);
    if (given == nullptr)
      return;
    auto words
      = expect<std::string>(*given, name, "a string" + example_in(doc));
    try {
      if (auto parser = parsers_.find(name); parser != parsers_.end())
        parser->second(words);
    } catch (const input_error& e) {
      fail(*given, full(name) + ": " + e.what());
    }
    put(name, value, std::move(words));
  }

  void file(std::string_view name, std::string& value,
            std::string_view) override {
    if (auto given = find(name))
      put_resource(*given, name, value, resource::kind::file, true);
  }

  void code_file(std::string_view name, std::string& value,
                 std::string_view) override {
    if (auto given = find(name))
      put_resource(*given, name, value, resource::kind::code, true);
  }

  void entry_point(std::string_view name, std::string& value,
                   std::string_view) override {
    if (auto given = find(name))
      put_resource(*given, name, value, resource::kind::code,
                   !entry_point_file(given->value_or(std::string{})).empty());
  }

  void inline_table(std::string_view name, std::string& value,
                    std::string_view) override {
    auto given = find(name);
    if (given == nullptr)
      return;
    // The option's current value tells whether it is a table or an array of
    // tables.
    auto is_list = value.starts_with('[');
    const auto* items = given->as_array();
    if (is_list
          ? items == nullptr || !(items->empty() || given->is_array_of_tables())
          : !given->is_table())
      fail(*given, fmt::format("{}: expected {}, found {}", full(name),
                               is_list ? "an array of tables" : "a table",
                               found(*given)));
    check_arguments(*given, full(name));
    if (!is_list)
      return put(name, value, inline_text(*given->as_table()));
    std::vector<std::string> texts;
    for (const auto& item : *items)
      texts.push_back(inline_text(*item.as_table()));
    put(name, value, fmt::format("[{}]", join(texts)));
  }

  void choice(std::string_view name, std::string& value,
              const std::vector<std::string_view>& choices,
              std::string_view) override {
    auto given = find(name);
    if (given == nullptr)
      return;
    auto word = expect<std::string>(*given, name, "a string");
    if (!std::ranges::contains(choices, word)) {
      std::vector<std::string> valid_names{choices.begin(), choices.end()};
      auto close = nearest(word, valid_names);
      // The value may be meant for a replaced component that had an option of
      // the same name. Unless it looks like a typo, ignore it with a warning.
      if (close.empty() && is_overruled(given->source())
          && !std::ranges::contains(selectors, name))
        return locations_.warn(
          full(name), fmt::format("has no effect: '{}' is unknown to the "
                                  "selected component, which uses '{}'",
                                  word, value));
      fail(*given,
           fmt::format(
             "{}: unknown value '{}'{}; known: {}{}", full(name), word,
             close.empty() ? "" : fmt::format(" (did you mean '{}'?)", close),
             join(valid_names), close.empty() ? extension_hint(name) : ""));
    }
    put(name, value, std::move(word));
  }

  void time(std::string_view name, duration& value, std::string_view) override {
    auto given = find(name);
    if (given == nullptr)
      return;
    auto words
      = expect<std::string>(*given, name, "a quoted duration such as \"30ms\"");
    try {
      put(name, value, parse_duration(words));
    } catch (const input_error& e) {
      fail(*given, full(name) + ": " + e.what());
    }
  }

  void frequency(std::string_view name, run_interval& value,
                 std::string_view) override {
    auto given = find(name);
    if (given == nullptr)
      return;
    auto words = given->is_integer()
                   ? std::to_string(given->value_or(int64_t{0}))
                   : expect<std::string>(*given, name,
                                         "an interval such as \"100 steps\"");
    try {
      auto read = parse_interval(words);
      if (read.is_automatic() && !value.is_automatic())
        throw input_error("cannot be \"auto\"; give an interval such as 1");
      put(name, value, read);
    } catch (const input_error& e) {
      fail(*given, full(name) + ": " + e.what());
    }
  }

  void integers(std::string_view name, std::vector<int64_t>& value,
                const interval<int64_t>& range, std::string_view) override {
    list(name, value, [&](const toml::node& given) {
      return in_range(given, name, expect<int64_t>(given, name, "an integer"),
                      range);
    });
  }

  void reals(std::string_view name, std::vector<double>& value,
             const interval<double>& range, std::string_view) override {
    list(name, value, [&](const toml::node& given) {
      return in_range(given, name, number(given, name), range);
    });
  }

  void texts(std::string_view name, std::vector<std::string>& value,
             std::string_view) override {
    list(name, value, [&](const toml::node& given) {
      return expect<std::string>(given, name, "strings");
    });
  }

  void mark_ineffective(std::string_view name,
                        std::string_view reason) override {
    if (auto key = full(name); locations_.changes(key))
      locations_.warn(key, fmt::format("has no effect: {}", reason));
  }

  void mark_conflicting(std::string_view name,
                        std::string_view reason) override {
    if (auto key = full(name); locations_.changes(key))
      locations_.refuse(key, fmt::format("{}; remove this key", reason));
  }

  /// Whether the policy has skipped code that this table names.
  bool has_skipped_code() const noexcept { return has_skipped_code_; }

  /// Whether the key has been declared or allowed.
  bool knows(const std::string& name) const {
    return known_keys_.contains(name);
  }

  /// Accepts a key that another reader handles.
  void allow(std::string_view name) { known_keys_.emplace(name); }

  /// Converts text with a unit to a number, or throws `input_error`.
  using unit_parser = double (*)(std::string_view);

  /// Has `parse` check the text option `name`, so that its error gets a
  /// location.
  void check_text(std::string name, unit_parser parse) {
    parsers_[std::move(name)] = parse;
  }

  /// Throws `input_error` for unknown keys. The options of a replaced component
  /// are ignored instead: after `--set optimizer.name=adam`, the file's options
  /// for SGD are no error.
  void finish() const {
    // Report a confusion of `name` and `kind` first. It leaves the default
    // component selected, so all options of the intended one would be unknown.
    for (auto [wrong, right] : {std::pair{"name", "kind"}, {"kind", "name"}})
      if (auto given = source_.get(wrong); given != nullptr && !path_.empty()
                                           && !known_keys_.contains(wrong)
                                           && known_keys_.contains(right))
        fail(*given, fmt::format("unknown key '{}'; did you mean '{}'?",
                                 full(wrong), right));
    for (const auto& [key, given] : source_) {
      if (knows(std::string{key.str()}) || is_overruled(key.source()))
        continue;
      auto close = nearest(key.str(), {known_keys_.begin(), known_keys_.end()});
      auto hint
        = close.empty()
            ? "; valid keys: " + join({known_keys_.begin(), known_keys_.end()})
            : fmt::format("; did you mean '{}'?", close);
      throw input_error(fmt::format("{}: unknown key '{}'{}{}",
                                    location_of(key.source()), full(key.str()),
                                    hint, extension_hint(key.str())));
    }
  }

private:
  /// The keys that select a component.
  static constexpr std::array<std::string_view, 4> selectors{
    "kind", "name", "compressor", "outer"};

  /// Returns advice for an error about the key `name`, if the user seems to
  /// want a feature that needs their own code. It is empty otherwise.
  std::string_view extension_hint(std::string_view name) const {
    if (path_ == "protocol" && (name == "sites" || name == "site_rounds"))
      return "; for sites, use hierarchical_fedavg, or declare `hierarchical = "
             "True` in a Protocol of the group \"clients\" (C++: in the traits "
             "of a federated_factory)";
    if (path_ == "model"
        && (name == "name" || name == "file" || name == "path"))
      return "; for your own model, such as a .pt file, write a Python task "
             "and set task.python";
    if (path_ == "data" && name == "name")
      return "; for other data, such as an image folder, write a Python task "
             "and set task.python";
    return "";
  }

  /// Returns the example in an option's description, as in `, such as
  /// "20Mbit/s"`; empty if it has none. It shows the unit that a bare number
  /// lacks.
  static std::string example_in(std::string_view doc) {
    constexpr std::string_view opening = ", such as \"";
    auto first = doc.find(opening);
    if (first == doc.npos)
      return "";
    auto last = doc.find('"', first + opening.size());
    return std::string{doc.substr(first, last - first + 1)};
  }

  static std::string inline_text(toml::table table) {
    table.is_inline(true);
    std::ostringstream out;
    out << toml::toml_formatter{table,
                                toml::format_flags::allow_unicode_strings};
    return out.str();
  }

  /// Stores a path or an entry point after the access policy has checked it.
  /// Paths become absolute.
  void put_resource(const toml::node& given, std::string_view name,
                    std::string& value, resource::kind type, bool is_path) {
    auto text = expect<std::string>(given, name, "a string");
    // System calls would cut the path off at a null character.
    if (text.contains('\0'))
      fail(given, full(name) + ": contains a null character");
    if (!text.empty() && is_path)
      text = std::filesystem::absolute(resolve_toml_path(given, text))
               .lexically_normal()
               .string();
    if (!text.empty()
        && !policy_({type, full(name), text, location_of(given.source())}))
      has_skipped_code_ = true;
    put(name, value, std::move(text));
  }

  /// Passes every string of a free-form table, such as `task.options`, to the
  /// access policy, because the user's code may treat any of them as a path.
  void check_arguments(const toml::node& given, const std::string& key) const {
    if (auto table = given.as_table())
      for (const auto& [name, item] : *table)
        check_arguments(item, fmt::format("{}.{}", key, name.str()));
    else if (auto items = given.as_array())
      for (const auto& item : *items)
        check_arguments(item, key);
    else if (auto text = given.value_or(std::string{}); !text.empty())
      policy_(
        {resource::kind::argument, key, text, location_of(given.source())});
  }

  /// Whether a key at `origin` was written for a component that has since been
  /// replaced: a source with higher precedence sets a selector of this table.
  bool is_overruled(const toml::source_region& origin) const {
    if (path_.empty() || origin.path == nullptr)
      return false;
    for (auto name : selectors) {
      auto chosen = source_.get(name);
      auto file = chosen != nullptr ? file_of(*chosen) : "";
      if (file.empty() || file == *origin.path)
        continue;
      if (*origin.path == protocol_defaults_origin
          || locations_.takes_precedence(file, *origin.path))
        return true;
    }
    return false;
  }

  /// Declares the key `name` as valid, and returns its value; null if absent.
  const toml::node* find(std::string_view name) {
    if (!known_keys_.emplace(name).second)
      throw input_error(
        fmt::format("{}: {}: two options have this name; rename the one that "
                    "your code declares",
                    place_, full(name)));
    auto given = source_.get(name);
    if (given != nullptr)
      locations_.add(full(name), location_of(given->source()));
    return given;
  }

  std::string full(std::string_view name) const {
    return path_.empty() ? std::string{name}
                         : fmt::format("{}.{}", path_, name);
  }

  [[noreturn]] void fail(const toml::node& given,
                         const std::string& text) const {
    auto place = location_of(given.source());
    throw input_error((place.empty() ? place_ : place) + ": " + text);
  }

  template <class T>
  T expect(const toml::node& given, std::string_view name,
           std::string_view expected) const {
    if (auto value = given.value_exact<T>())
      return *value;
    fail(given, fmt::format("{}: expected {}, found {}", full(name), expected,
                            found(given)));
  }

  double number(const toml::node& given, std::string_view name) const {
    if (auto value = given.value_exact<int64_t>())
      return static_cast<double>(*value);
    return expect<double>(given, name, "a number");
  }

  template <class T>
  T in_range(const toml::node& given, std::string_view name, T value,
             const interval<T>& range) const {
    // NaN is in no interval.
    if (!range.contains(value))
      fail(given, fmt::format("{}: {} is out of range, expected {}", full(name),
                              found(given), range_text(range)));
    return value;
  }

  template <class T, class F>
  void list(std::string_view name, std::vector<T>& value, F convert) {
    auto given = find(name);
    if (given == nullptr)
      return;
    auto items = given->as_array();
    if (items == nullptr)
      fail(*given, fmt::format("{}: expected an array, found {}", full(name),
                               found(*given)));
    std::vector<T> read;
    for (const auto& item : *items)
      read.push_back(convert(item));
    put(name, value, std::move(read));
  }

  /// Stores a value and records whether it differs from the default.
  template <class T>
  void put(std::string_view name, T& value, T read) {
    if (value != read)
      locations_.mark_changed(full(name), file_of(*source_.get(name)));
    value = std::move(read);
  }

  static std::string file_of(const toml::node& given) {
    auto path = given.source().path;
    return path ? *path : std::string{};
  }

  const toml::table& source_;
  std::string path_;
  std::string place_;
  source_map& locations_;
  access_policy policy_;
  bool has_skipped_code_ = false;
  std::set<std::string> known_keys_;
  std::map<std::string, unit_parser, std::less<>> parsers_;
};

} // namespace caps
