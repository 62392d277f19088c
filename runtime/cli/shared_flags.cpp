// Options that several commands accept, declared once so that their names,
// limits and help texts agree.

#include "runtime/cli/shared_flags.hpp"

#include "messages/base/options.hpp"
#include "runtime/os/installed_files.hpp"

namespace caps {

std::string local_or_installed(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code unknown;
  auto example = installed_path(path);
  return !fs::exists(path, unknown) && fs::is_regular_file(example, unknown)
           ? example.string()
           : path;
}

CLI::Option* repeatable(CLI::Option* option) {
  return option->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
    ->allow_extra_args(false);
}

void add_recording_argument(CLI::App& app, const std::string& name,
                            std::filesystem::path& result) {
  add_path_option(app, name, result, "Recording (run.caps) or run directory")
    ->required()
    ->transform([](const std::string& given) {
      std::error_code unknown;
      auto inside = std::filesystem::path{given} / "run.caps";
      return std::filesystem::exists(inside, unknown) ? inside.string() : given;
    });
}

CLI::Option* add_position_option(CLI::App& app, const std::string& name,
                                 std::string& position,
                                 const std::string& purpose,
                                 const std::string& fallback) {
  auto text = purpose
              + ": an event's number, a time (1.5s), step N, round N, epoch N, "
                "start or end";
  if (!fallback.empty())
    text += " [" + fallback + "]";
  return app.add_option(name, position, text)->type_name("POSITION");
}

void add_settings_option(CLI::App& app, std::vector<std::string>& settings,
                         const std::string& text) {
  repeatable(app.add_option("--set", settings, text));
}

void add_force_option(CLI::App& app, bool& force) {
  app.add_flag("--force", force,
               "Overwrite earlier results in --out; other files are kept");
}

void add_threads_option(CLI::App& app, common_options& options,
                        const std::string& text) {
  app.add_option("--threads", options.threads, text)
    ->check(CLI::Range(1, 1024));
}

void add_json_option(CLI::App& app, common_options& options) {
  app.add_flag("--json", options.json, "Print the result as JSON");
}

void add_plugin_option(CLI::App& app, common_options& options) {
  repeatable(add_path_option(
    app, "--plugin", options.plugins,
    "Load components from a plugin (shared library); repeatable"));
}

void add_consent_options(CLI::App& app, common_options& options) {
  add_plugin_option(app, options);
  options.asks_before_code = true;
  app.add_flag("--trust", options.trust,
               "Run the scenario's plugins and Python code without asking");
}

void add_scheduler_options(CLI::App& app, scheduler_options& options) {
  app.add_flag(
    "--slurm", options.slurm,
    "Run on the hosts of the current Slurm job; the first is the head");
  add_path_option(
    app, "--mpi", options.mpi,
    "Run on the hosts in this MPI hostfile; the first is the head");
  add_path_option(app, "--cluster", options.cluster_folder,
                  "With a job scheduler: directory created by `cluster init`, "
                  "readable by all hosts [cluster]");
  app
    .add_option(
      "--port", options.head_port,
      "With a job scheduler: port of the head [7470; under Slurm, offset "
      "by the job ID]")
    ->check(CLI::Range(1, 65535));
  auto set_join_timeout = [&options](const std::string& text) {
    try {
      options.join_timeout = parse_duration(text);
    } catch (const input_error& e) {
      throw CLI::ValidationError("--join-timeout", e.what());
    }
  };
  app
    .add_option_function<std::string>(
      "--join-timeout", set_join_timeout,
      "With a job scheduler: how long to wait for it to start the program on "
      "the other hosts [2min; for join, no limit]")
    ->type_name("TIME");
}

} // namespace caps
