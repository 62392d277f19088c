// Writes a scenario back as TOML with every default explicit, as a run saves it
// in scenario.toml. The same traversal also lists the files that a scenario
// names, so that hosts can compare their copies.

#include "runtime/scenario/writer.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/utf8.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <ranges>
#include <sstream>

namespace caps {

namespace {

/// Appends a line "key = value" for each option of one table.
class table_writer final : public option_visitor {
public:
  /// @param paths receives the declared paths, with `prefix` before their keys
  table_writer(std::string& out, std::map<std::string, std::string>& paths,
               std::string prefix)
    : out_(out), paths_(paths), prefix_(std::move(prefix)) {}

  void boolean(std::string_view name, bool& value, std::string_view) override {
    line(name, value ? "true" : "false");
  }

  void integer(std::string_view name, int64_t& value, const interval<int64_t>&,
               std::string_view) override {
    line(name, std::to_string(value));
  }

  void real(std::string_view name, double& value, const interval<double>&,
            std::string_view) override {
    line(name, toml_real(value));
  }

  void text(std::string_view name, std::string& value,
            std::string_view) override {
    line(name, toml_string(value));
  }

  void file(std::string_view name, std::string& value,
            std::string_view doc) override {
    text(name, value, doc);
    add_path(name, value);
  }

  void entry_point(std::string_view name, std::string& value,
                   std::string_view doc) override {
    text(name, value, doc);
    add_path(name, entry_point_file(value));
  }

  void inline_table(std::string_view name, std::string& value,
                    std::string_view) override {
    line(name, value);
  }

  void choice(std::string_view name, std::string& value,
              const std::vector<std::string_view>&, std::string_view) override {
    line(name, toml_string(value));
  }

  void time(std::string_view name, duration& value, std::string_view) override {
    line(name, toml_string(to_text(value)));
  }

  void frequency(std::string_view name, run_interval& value,
                 std::string_view) override {
    auto is_bare = value.unit == run_interval::unit_type::implied;
    line(name, is_bare ? to_text(value) : toml_string(to_text(value)));
  }

  void integers(std::string_view name, std::vector<int64_t>& value,
                const interval<int64_t>&, std::string_view) override {
    line(name, fmt::format("[{}]", fmt::join(value, ", ")));
  }

  void reals(std::string_view name, std::vector<double>& value,
             const interval<double>&, std::string_view) override {
    auto words = std::views::transform(value, toml_real);
    line(name, fmt::format("[{}]", fmt::join(words, ", ")));
  }

  void texts(std::string_view name, std::vector<std::string>& value,
             std::string_view) override {
    auto words = std::views::transform(value, toml_string);
    line(name, fmt::format("[{}]", fmt::join(words, ", ")));
  }

  /// Removes the default `epochs = 1` if steps, rounds or a duration set the
  /// run's length, because a reader would take that line for the length. The
  /// other three keys need no such care, since their default is 0.
  void mark_conflicting(std::string_view name, std::string_view) override {
    constexpr std::string_view unused = "\nepochs = 1\n";
    if (prefix_ != "training." || name != "epochs")
      return;
    if (auto place = out_.find(unused, out_.rfind("\n[training]"));
        place != std::string::npos)
      out_.erase(place, unused.size() - 1);
  }

private:
  void line(std::string_view name, std::string_view value) {
    // Absolute paths and the default name come from the file system, which
    // allows any bytes. TOML does not, so the run could never be replayed.
    if (!is_utf8(value))
      throw input_error(fmt::format(
        "{}{}: {:?} is not valid UTF-8, which a scenario must be; rename the "
        "file or directory",
        prefix_, name,
        value.starts_with('"') ? value.substr(1, value.size() - 2) : value));
    fmt::format_to(std::back_inserter(out_), "{} = {}\n", name, value);
  }

  void add_path(std::string_view name, const std::string& path) {
    if (!path.empty())
      paths_[prefix_ + std::string{name}] = path;
  }

  std::string& out_;
  std::map<std::string, std::string>& paths_;
  std::string prefix_;
};

/// Writes the tables of a scenario to `out`, and collects the paths in them.
class scenario_writer final : public scenario_visitor {
public:
  void table(std::string_view name, std::string_view,
             const body& options) override {
    if (skips(name))
      return;
    if (!name.empty())
      fmt::format_to(std::back_inserter(out), "\n[{}]\n", name);
    table_writer writer{out, paths,
                        name.empty() ? "" : fmt::format("{}.", name)};
    options(writer);
  }

  void
  tables(std::string_view name, std::string_view, size_t size,
         const std::function<void(size_t)>&,
         const std::function<void(size_t, option_visitor&)>& entry) override {
    if (skips(name))
      return;
    for (size_t i = 0; i < size; ++i) {
      fmt::format_to(std::back_inserter(out), "\n[[{}]]\n", name);
      table_writer writer{out, paths, fmt::format("{}[{}].", name, i)};
      entry(i, writer);
    }
  }

  void inheriting(option_visitor& keys, const body& own, const body& parent,
                  std::set<std::string>& given) override {
    std::string inherited = "\n";
    std::map<std::string, std::string> unused_paths;
    table_writer parent_writer{inherited, unused_paths, ""};
    parent(parent_writer);
    // Write all lines, and then take back those that repeat the parent's.
    auto start = out.size();
    own(keys);
    std::istringstream lines{out.substr(start)};
    out.resize(start);
    for (std::string line; std::getline(lines, line);)
      if (given.contains(line.substr(0, line.find(' ')))
          || !inherited.contains('\n' + line + '\n'))
        out += line + '\n';
  }

  bool skips(std::string_view name) const {
    return is_for_program
           && std::ranges::contains(tables_replaced_by_program, name);
  }

  /// Whether the nodes run a user's own script (`caps_runtime launch`), to
  /// which tables such as [model] and [data] do not apply.
  bool is_for_program = false;
  std::string out;
  std::map<std::string, std::string> paths;
};

} // namespace

std::string toml_real(double number) {
  auto text = to_text(number);
  auto looks_like_integer
    = std::isfinite(number) && text.find_first_of(".e") == std::string::npos;
  return looks_like_integer ? text + ".0" : text;
}

std::string toml_string(std::string_view text) {
  std::string result = "\"";
  for (auto c : text) {
    if (c == '"' || c == '\\')
      result += {'\\', c};
    else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f)
      result += fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
    else
      result += c;
  }
  return result + "\"";
}

std::string to_toml(scenario scenario) {
  scenario_writer writer;
  const auto& chosen = scenario.protocol.factory();
  writer.is_for_program = chosen && chosen->program();
  scenario.visit(writer);
  return std::move(writer.out);
}

std::map<std::string, std::string> declared_paths(scenario scenario) {
  scenario_writer writer;
  scenario.visit(writer);
  for (size_t i = 0; i < scenario.plugins.size(); ++i)
    writer.paths[fmt::format("plugins.load[{}]", i)] = scenario.plugins[i];
  return std::move(writer.paths);
}

} // namespace caps
