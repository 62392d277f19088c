#include "models/tensor/memory.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/cli/command_line.hpp"
#include "runtime/os/limits.hpp"
#include "runtime/os/program_exit.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/this_process.hpp"

#include <csignal>

int main(int argc, char** argv) {
  // After re-executing itself, the process would be named "exe".
  caps::set_process_name("caps_runtime");
  // An ignored SIGCHLD is inherited from the parent and would break `waitpid`.
  std::signal(SIGCHLD, SIG_DFL);
  caps::ensure_standard_streams();
  caps::set_external_memory_limit(caps::cgroup_memory_limit());
  caps::command_line cli;
  if (auto code = cli.parse({argv + 1, argv + argc}))
    caps::exit_immediately(*code);
  caps::install_terminate_handler();
  caps::ignore_sigxfsz();
  caps::exit_immediately(caps::run_guarded_main([&cli] {
    caps::ensure_threads(0, caps::available_cores());
    caps::init_math_threads();
    caps::use_batch_scheduling();
    return cli.execute();
  }));
}
