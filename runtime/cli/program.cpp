// The body of `main` for `caps_runtime`: prepares the process, executes the
// command line, and exits with the command's code. A command that prints
// results must itself ignore SIGPIPE and flush its output.

#include "runtime/cli/program.hpp"

#include "models/tensor/memory.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/cli/command_line.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/openmp_registration.hpp"
#include "runtime/os/program_exit.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/this_process.hpp"

#include <csignal>

namespace caps {

void run_program(int argc, char** argv) {
  remove_openmp_registration();
  // After re-executing itself, the process would be named "exe".
  set_process_name("caps_runtime");
  // An ignored SIGCHLD is inherited from the parent and would break `waitpid`.
  std::signal(SIGCHLD, SIG_DFL);
  ensure_standard_streams();
  set_external_memory_limit(cgroup_memory_limit());
  // Help and usage errors end here, before any check of thread limits can fail.
  command_line cli;
  if (auto code = cli.parse({argv + 1, argv + argc}))
    exit_immediately(*code);
  // From here on, an exception or an oversized file must end in an error
  // message and an exit code, instead of a fatal signal.
  install_terminate_handler();
  ignore_sigxfsz();
  exit_immediately(run_guarded_main([&cli] {
    // Fail now, with a clear error, if the limits leave no room for threads.
    ensure_threads(/*computing=*/0, /*others=*/available_cores());
    init_math_threads();
    remove_openmp_registration();
    use_batch_scheduling();
    return cli.execute();
  }));
}

} // namespace caps
