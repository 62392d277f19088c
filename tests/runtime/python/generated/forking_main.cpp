// Preloaded into a program, this runs its `main` any number of times without
// loading the libraries again, as the fork server of AFL does. Loading LibTorch
// takes several times as long as a tiny run.
//
// It acts only if the sole argument is --fork-commands. A command on standard
// input has one argument per line, and ends with an empty line. The answers are
// a line with the process id, and later one with the wait status. The command
// prints to output.txt.

#include <csignal>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

using main_function = int(int, char**, char**);

main_function* program_main = nullptr;

/// Unbuffered, so that commands inherit no input.
std::string read_line() {
  std::string result;
  for (char c = 0; read(STDIN_FILENO, &c, 1) == 1 && c != '\n';)
    result += c;
  return result;
}

int run_command(char* program, std::vector<std::string>& arguments) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  auto input = open("/dev/null", O_RDONLY);
  auto output = open("output.txt", O_WRONLY | O_CREAT | O_TRUNC, 0600);
  dup2(input, STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  close(input);
  close(output);
  std::vector<char*> argv{program};
  for (auto& x : arguments)
    argv.push_back(x.data());
  argv.push_back(nullptr);
  return program_main(static_cast<int>(argv.size()) - 1, argv.data(), environ);
}

int forking_main(int argc, char** argv, char** environment) {
  if (argc != 2 || std::string_view{argv[1]} != "--fork-commands")
    return program_main(argc, argv, environment);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (;;) {
    std::vector<std::string> arguments;
    for (auto line = read_line(); !line.empty(); line = read_line())
      arguments.push_back(line);
    auto child = arguments.empty() ? -1 : fork();
    if (child < 0)
      _exit(1);
    if (child == 0)
      return run_command(argv[0], arguments);
    dprintf(STDOUT_FILENO, "%d\n", child);
    int status = 0;
    waitpid(child, &status, 0);
    dprintf(STDOUT_FILENO, "%d\n", status);
  }
}

} // namespace

extern "C" [[gnu::visibility("default")]] int
__libc_start_main(main_function* entry, int argc, char** argv, void* init,
                  void* fini, void* loader_fini, void* stack_end) {
  program_main = entry;
  auto start = reinterpret_cast<decltype(&__libc_start_main)>(
    dlsym(RTLD_NEXT, "__libc_start_main"));
  return start(forking_main, argc, argv, init, fini, loader_fini, stack_end);
}
