#include "runtime/experiments/scaffold/copy_examples.hpp"

#include "runtime/os/installed_files.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

namespace caps {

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
  fs::copy(source, options.out, fs::copy_options::recursive, problem);
  if (problem)
    throw error(fmt::format("cannot copy the examples to {}: {}",
                            options.out.string(), problem.message()));
  print("wrote {}\n", options.out.string());
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
