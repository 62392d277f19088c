// Gives users of an installation or wheel an editable copy of the example
// scenarios.

#include "runtime/experiments/scaffold/copy_examples.hpp"

#include "runtime/os/installed_files.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

namespace caps {

namespace {

/// Copies a directory tree, except for the bytecode that pip compiles when it
/// installs the wheel.
void copy_without_bytecode(const std::filesystem::path& from,
                           const std::filesystem::path& to) {
  std::filesystem::create_directory(to);
  for (const auto& entry : std::filesystem::directory_iterator{from}) {
    auto name = entry.path().filename();
    if (!entry.is_directory())
      std::filesystem::copy_file(entry.path(), to / name);
    else if (name != "__pycache__")
      copy_without_bytecode(entry.path(), to / name);
  }
}

} // namespace

exit_code copy_examples(const copy_examples_options& options) {
  namespace fs = std::filesystem;
  auto source = installed_path("scenarios");
  std::error_code problem;
  if (!fs::is_directory(source, problem))
    throw input_error("this program is not installed; the examples are in the "
                      "directory scenarios of its repository");
  if (fs::exists(options.out, problem))
    throw input_error(
      fmt::format("{} already exists; choose another directory with --out",
                  options.out.string()));
  try {
    copy_without_bytecode(source, options.out);
  } catch (const fs::filesystem_error& e) {
    throw error(fmt::format("cannot copy the examples to {}: {}",
                            options.out.string(), e.code().message()));
  }
  print("wrote {}\n", options.out.string());
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
