#include "runtime/cli/common_options.hpp"

#include <CLI/CLI.hpp>

namespace caps {

void add_recording_argument(CLI::App& to, const std::string& name,
                            std::filesystem::path& result) {
  to.add_option(name, result, "Recording (run.caps) or run directory")
    ->required()
    ->type_name("PATH")
    ->transform([](const std::string& x) {
      std::error_code unknown;
      auto inside = std::filesystem::path{x} / "run.caps";
      return std::filesystem::exists(inside, unknown) ? inside.string() : x;
    });
}

void add_settings_option(CLI::App& to, cli_options& result,
                         const std::string& text) {
  to.add_option("--set", result.settings, text)
    ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
    ->allow_extra_args(false);
}

void add_threads_option(CLI::App& to, cli_options& result) {
  to.add_option("--threads", result.threads, "Compute threads [one per core]")
    ->check(CLI::Range(1, 1024));
}

void add_force_option(CLI::App& to, cli_options& result) {
  to.add_flag("--force", result.force,
              "Overwrite earlier results in --out; other files are kept");
}

void add_json_option(CLI::App& to, cli_options& result) {
  to.add_flag("--json", result.json, "Print the result as JSON");
}

} // namespace caps
