// Finds the input files of a stored run after its project has moved. The run
// stores absolute paths and its own location, which together give each path
// relative to the run. The absolute ones still serve a run that has moved
// alone, and data that stays where it is.

#include "runtime/scenario/input_locator.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/printable.hpp"
#include "runtime/os/recording_version.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/scenario/task_options.hpp"
#include "runtime/scenario/toml_file.hpp"
#include "runtime/scenario/writer.hpp"

#include <nlohmann/json.hpp>

#include <mutex>
#include <set>

namespace caps {

namespace {

namespace fs = std::filesystem;

/// In the path of a trace, "{node}" stands for each node's id.
bool input_exists(const fs::path& input) {
  constexpr std::string_view placeholder = "{node}";
  auto name = input.string();
  for (size_t i; (i = name.find(placeholder)) != name.npos;)
    name.replace(i, placeholder.size(), "0");
  std::error_code unknown;
  return fs::exists(name, unknown);
}

/// Warns once per process, because a command may open the same run many times.
void warn_of_found_input(const fs::path& stored, const fs::path& found) {
  static std::mutex mutex;
  static std::set<fs::path> printed;
  std::lock_guard lock{mutex};
  if (printed.insert(found).second)
    print_diagnostic("warning: {} is missing; using {}\n",
                     printable(stored.string()), printable(found.string()));
}

/// Returns the position after the basic string that begins at `quote`.
size_t end_of_basic_string(const std::string& text, size_t quote) {
  auto i = quote + 1;
  while (i < text.size() && text[i] != '"' && text[i] != '\n')
    i += text[i] == '\\' ? 2 : 1;
  return std::min(i + 1, text.size());
}

/// Returns the value of a basic string; empty if it is malformed.
std::string unquoted_string(const std::string& literal) try {
  return parse_toml("x = " + literal, "")["x"].value_or(std::string{});
} catch (const input_error&) {
  return {};
}

} // namespace

fs::path location_of_run(const fs::path& run) {
  return (fs::absolute(run.empty() ? "." : run) / "")
    .lexically_normal()
    .parent_path()
    .parent_path();
}

input_locator::input_locator(const fs::path& run)
  : run_(run.empty() ? "." : run) {
  auto outline
    = nlohmann::json::parse(text_of_file(run_ / outline_file), nullptr, false);
  if (outline.is_object() && outline[run_location_key].is_string())
    origin_ = outline[run_location_key].get<std::string>();
}

std::string input_locator::locate(const std::string& stored) const {
  fs::path path{stored};
  if (origin_.empty())
    return input_exists(path) ? stored : search(path).string();
  auto location = location_of_run(run_);
  // Paths such as ".." lead to some directory from anywhere, so a directory
  // that still exists stays.
  std::error_code unknown;
  if (location == origin_ || fs::is_directory(path, unknown))
    return stored;
  // The run may have been opened through a link, such as "latest".
  for (const auto& place :
       {location, location_of_run(fs::canonical(run_, unknown))}) {
    auto moved = (place / path.lexically_relative(origin_)).lexically_normal();
    if (!moved.has_filename())
      moved = moved.parent_path();
    if (input_exists(moved))
      return moved.string();
  }
  return stored;
}

/// For a run that has not recorded its location. Looks for the longest ending
/// of the path in the directories above the run.
fs::path input_locator::search(const fs::path& stored) const {
  constexpr size_t parts_max = 32;
  std::vector<fs::path> endings;
  for (auto rest = stored; rest.has_filename() && endings.size() < parts_max;
       rest = rest.parent_path())
    endings.push_back(endings.empty() ? rest.filename()
                                      : rest.filename() / endings.back());
  for (; !endings.empty(); endings.pop_back())
    for (auto folder = location_of_run(run_); folder.has_filename();
         folder = folder.parent_path())
      if (auto found = folder / endings.back(); input_exists(found)) {
        warn_of_found_input(stored, found);
        return found;
      }
  return stored;
}

std::string input_locator::locate_all(const std::string& text) const {
  // The text is edited in place, so that it keeps its lines and comments.
  std::string result;
  size_t done = 0;
  for (size_t quote; (quote = text.find('"', done)) != text.npos;) {
    auto end = end_of_basic_string(text, quote);
    auto literal = text.substr(quote, end - quote);
    result += text.substr(done, quote - done);
    done = end;
    if (literal.starts_with("\"/")) {
      // Only the user's code knows which of its arguments are paths, so no
      // search is made for them.
      auto line = std::string_view{text}.substr(text.rfind('\n', quote) + 1);
      auto is_argument
        = line.starts_with("options = ") || line.starts_with("args = ");
      auto value = unquoted_string(literal);
      auto file = value.contains(".py:") ? entry_point_file(value) : value;
      if (!file.empty() && !(is_argument && origin_.empty()))
        if (auto found = locate(file); found != file)
          literal = toml_string(found + value.substr(file.size()));
    }
    result += literal;
  }
  return result + text.substr(done);
}

} // namespace caps
