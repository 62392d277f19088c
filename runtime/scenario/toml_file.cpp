#include "runtime/scenario/toml_file.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/installed_files.hpp"
#include "runtime/os/pipe_cache.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

namespace caps {

std::string read_config_file(const std::filesystem::path& file,
                             const std::string& kind,
                             const std::string& expected,
                             const std::string& wanted_by) {
  std::error_code problem;
  if (std::filesystem::is_directory(file, problem))
    throw input_error(fmt::format("{}{}: is a directory, expected {}",
                                  wanted_by, file.string(), expected));
  auto source = cached_path_of(file);
  std::ifstream in{source, std::ios::binary};
  if (!in) {
    std::string why = std::strerror(errno);
    if (file.is_relative() && exists(installed_path(file), problem))
      why += "; 'caps_runtime examples' copies the example scenarios here";
    throw input_error(fmt::format("{}{}: cannot read the {}: {}", wanted_by,
                                  file.string(), kind, why));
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
