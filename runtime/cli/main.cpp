#include "models/base/errors.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/cli/cluster_command.hpp"
#include "runtime/cli/commands.hpp"
#include "runtime/cli/evaluate_command.hpp"
#include "runtime/cli/landscape_command.hpp"
#include "runtime/cli/options.hpp"
#include "runtime/cli/race_command.hpp"
#include "runtime/cli/replay_command.hpp"
#include "runtime/cli/report_command.hpp"
#include "runtime/cli/topology_command.hpp"
#include "runtime/cli/view_command.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/program_exit.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/scenario/documentation.hpp"
#include "runtime/scenario/plugin/loader.hpp"

#include <csignal>
#include <thread>

#include <sys/prctl.h>

namespace {

caps::exit_code execute(const caps::cli_options& options) {
  auto known = caps::built_in_components();
  for (const auto& file : options.plugins)
    known = caps::with_plugin(known, file);
  switch (options.what) {
    case caps::command::run:
      return caps::run_command(options, known);
    case caps::command::check:
      return caps::check_command(options, known);
    case caps::command::compare:
      return caps::compare_command(options, known);
    case caps::command::study:
      return caps::study_command(options, known);
    case caps::command::list:
      caps::print_text(options.json
                         ? caps::list_components_json(known, options.kind)
                         : caps::list_components(known, options.kind));
      caps::flush_standard_output();
      return caps::exit_code::success;
    case caps::command::verify:
      return caps::verify_command(options);
    case caps::command::merge:
      return caps::merge_command(options);
    case caps::command::twin:
      return caps::calibrate_command(options, known);
    case caps::command::fork:
      return caps::fork_command(options, known);
    case caps::command::resume:
      return caps::resume_command(options, known);
    case caps::command::race:
      return caps::race_command(options, known);
    case caps::command::diff:
      return caps::diff_command(options);
    case caps::command::replay:
      return caps::replay_command(options, known);
    case caps::command::report:
      return caps::report_command(options, known);
    case caps::command::landscape:
      return caps::landscape_command(options, known);
    case caps::command::conform:
      return caps::test_protocol_command(options, known);
    case caps::command::chaos:
      return caps::chaos_command(options, known);
    case caps::command::cluster:
      return caps::cluster_command(options);
    case caps::command::join:
      return caps::join_command(options);
    case caps::command::leave:
      return caps::leave_command(options);
    case caps::command::status:
      return caps::status_command(options);
    case caps::command::view:
      return caps::view_command(options, known);
    case caps::command::evaluate:
      return caps::evaluate_command(options, known);
    case caps::command::topology:
      return caps::topology_command(options, known);
    case caps::command::document:
      return caps::document_command(options, known);
  }
  return caps::exit_code::failure;
}

} // namespace

int main(int argc, char** argv) {
  // After re-executing /proc/self/exe, the process would be named "exe".
  ::prctl(PR_SET_NAME, "caps_runtime");
  // An ignored SIGCHLD is inherited from the parent and would break `waitpid`.
  std::signal(SIGCHLD, SIG_DFL);
  caps::ensure_standard_streams();
  auto [options, code] = caps::parse_command_line(argc, argv);
  if (!options)
    caps::exit_immediately(code);
  caps::install_terminate_handler();
  caps::ignore_sigxfsz();
  caps::exit_immediately(caps::run_guarded_main([&wanted = *options] {
    caps::ensure_threads(0, std::thread::hardware_concurrency());
    caps::pin_math_to_one_thread();
    caps::use_batch_scheduling();
    return execute(wanted);
  }));
}
