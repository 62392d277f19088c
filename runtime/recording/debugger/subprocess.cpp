#include "runtime/recording/debugger/subprocess.hpp"

#include "models/base/errors.hpp"

#include <fmt/format.h>

#include <sys/wait.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

namespace caps {

namespace {

/// The shell's exit status for "command not found".
constexpr int not_found = 127;

using temporary_file = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

temporary_file open_temporary() {
  temporary_file result{std::tmpfile(), std::fclose};
  if (!result)
    throw error(
      fmt::format("cannot create a temporary file: {}", std::strerror(errno)));
  return result;
}

std::string content_of(std::FILE* file) {
  std::string result;
  std::rewind(file);
  char part[65536];
  while (auto size = std::fread(part, 1, sizeof part, file))
    result.append(part, size);
  return result;
}

} // namespace

std::string run_subprocess(const std::string& command,
                           const std::string& package,
                           const std::string& input) {
  auto program = command.substr(0, command.find(' '));
  // Use files instead of pipes to avoid SIGPIPE if the program exits early.
  auto in = open_temporary();
  auto out = open_temporary();
  if (std::fwrite(input.data(), 1, input.size(), in.get()) != input.size()
      || std::fflush(in.get()) != 0)
    throw error(fmt::format("cannot write the input for {}: {}", program,
                            std::strerror(errno)));
  std::rewind(in.get());
  auto status = std::system(
    fmt::format("command -v {} >/dev/null || exit {}; exec {} <&{} >&{}",
                program, not_found, command, ::fileno(in.get()),
                ::fileno(out.get()))
      .c_str());
  if (status == -1)
    throw error(
      fmt::format("cannot start {}: {}", program, std::strerror(errno)));
  if (WIFEXITED(status) && WEXITSTATUS(status) == not_found)
    throw input_error(
      fmt::format("{} is not installed (Debian package {})", program, package));
  if (status != 0)
    throw error(fmt::format("{} failed; see its message above", program));
  return content_of(out.get());
}

} // namespace caps
