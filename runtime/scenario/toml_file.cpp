// Reads configuration files, such as scenarios and hosts files, with errors
// that name the file, line and column.

#include "runtime/scenario/toml_file.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/toml_depth.hpp"
#include "runtime/os/installed_files.hpp"
#include "runtime/os/pipe_cache.hpp"
#include "runtime/scenario/writer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <ranges>
#include <sstream>
#include <utility>

namespace caps {

std::string location_of(const toml::source_region& region) {
  if (!region.path)
    return {};
  // Command-line settings have no line numbers.
  if (region.path->starts_with("--set"))
    return *region.path;
  return fmt::format("{}:{}:{}", *region.path, region.begin.line,
                     region.begin.column);
}

std::filesystem::path resolve_toml_path(const toml::node& value,
                                        const std::string& name) {
  auto document = value.source().path;
  if (!document || document->starts_with("--set"))
    return name;
  return std::filesystem::path{*document}.parent_path() / name;
}

toml::table parse_toml(std::string_view text, const std::string& origin) {
  if (auto deep = find_deep_key(text)) {
    auto place = origin.starts_with("--set")
                   ? origin
                   : fmt::format("{}:{}:{}", origin, deep->line, deep->column);
    throw input_error(fmt::format("{}: expected a key of at most {} parts",
                                  place, key_parts_max));
  }
  try {
    return toml::parse(text, origin);
  } catch (const toml::parse_error& e) {
    throw input_error(
      fmt::format("{}: {}", location_of(e.source()), e.description()));
  }
}

void merge_tables(toml::table& into, toml::table&& from) {
  for (auto&& [key, value] : from) {
    auto old = into.get_as<toml::table>(key.str());
    if (old != nullptr && value.is_table())
      merge_tables(*old, std::move(*value.as_table()));
    else
      into.insert_or_assign(key, std::move(value));
  }
}

std::string toml_value_text(const toml::node& value) {
  if (auto text = value.as_string())
    return toml_string(text->get());
  if (auto number = value.as_floating_point())
    return toml_real(number->get());
  if (auto items = value.as_array()) {
    auto texts = std::views::transform(*items, toml_value_text);
    return fmt::format("[{}]", fmt::join(texts, ", "));
  }
  std::ostringstream result;
  result << toml::json_formatter{value};
  return result.str();
}

std::string found(const toml::node& value) {
  if (value.is_table() || value.is_array())
    return value.is_array() ? "an array" : "a table";
  std::ostringstream text;
  if (auto string_value = value.as_string())
    text << '"' << string_value->get() << '"';
  else
    value.visit([&](const auto& scalar) { text << scalar; });
  text << " (" << value.type() << ')';
  return std::move(text).str();
}

std::string read_config_file(const std::filesystem::path& file,
                             const std::string& kind,
                             const std::string& expected,
                             const std::string& wanted_by) {
  std::error_code problem;
  if (std::filesystem::is_directory(file, problem))
    throw input_error(fmt::format("{}{}: is a directory, expected {}",
                                  wanted_by, file.string(), expected));
  // A pipe can be read only once, so later reads use a cached copy.
  auto source = cached_path_of(file);
  std::ifstream in{source, std::ios::binary};
  if (!in) {
    std::string reason = std::strerror(errno);
    if (file.is_relative() && exists(installed_path(file), problem))
      reason += "; 'caps_runtime examples' copies the example scenarios here";
    throw input_error(fmt::format("{}{}: cannot read the {}: {}", wanted_by,
                                  file.string(), kind, reason));
  }
  // Guard against huge or endless files, such as /dev/zero.
  constexpr size_t longest = 64 << 20;
  std::string text;
  for (char part[1 << 16]; in && text.size() <= longest;) {
    in.read(part, sizeof part);
    text.append(part, static_cast<size_t>(in.gcount()));
  }
  if (text.size() > longest)
    throw input_error(fmt::format("{}{}: is larger than {} MiB, expected {}",
                                  wanted_by, file.string(), longest >> 20,
                                  expected));
  cache_if_pipe(source, text);
  return text;
}

std::string read_toml_text(const std::filesystem::path& file,
                           const std::string& kind,
                           const std::string& wanted_by) {
  return read_config_file(file, kind, fmt::format("a {} file (TOML)", kind),
                          wanted_by);
}

} // namespace caps
