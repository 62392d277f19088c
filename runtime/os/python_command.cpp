// Finds a Python interpreter, and runs commands of the Python package with it.
// These are commands such as reports and studies. One can replace this process,
// run to its end with captured output, or keep running as a `python_service`
// that answers line by line. `python_interpreter` is for the user's code. A
// command may fall back on another interpreter that has the libraries it needs.

#include "runtime/os/python_command.hpp"

#include "messages/base/line_wrap.hpp"
#include "runtime/os/installed_files.hpp"
#include "runtime/os/json_channel.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <optional>

#include <sys/socket.h>

namespace caps {

namespace {

/// The script for `python -c`. Its arguments are `python_package_parent()` and
/// the command line. The first may be empty, which on the path would stand for
/// the current directory.
constexpr auto command_bootstrap = R"(
import sys
sys.path[:] = filter(None, [sys.argv[1], *sys.path])
from caps_runtime._commands import main
sys.exit(main(sys.argv[2:]))
)";

/// Returns the directory that holds the package in a build tree or an
/// installation. Empty in the wheel, whose interpreter has the package.
std::string python_package_parent() {
  std::error_code unknown;
  for (const auto& folder : {executable_path().parent_path() / "python",
                             installed_path("runtime/python")})
    if (std::filesystem::exists(folder / "caps_runtime", unknown))
      return folder.string();
  return "";
}

/// Returns the interpreter whose PyTorch this program was built against.
std::optional<std::string> build_interpreter() {
  std::error_code missing;
  for (const auto& link : {executable_path().parent_path() / "interpreter",
                           installed_path("interpreter")})
    // Following further links would leave a virtual environment.
    if (std::filesystem::exists(link, missing))
      return std::filesystem::read_symlink(link, missing).string();
  return std::nullopt;
}

std::vector<std::string>
python_command_line(const std::string& interpreter, const std::string& command,
                    const std::vector<std::string>& arguments) {
  std::vector<std::string> result{
    interpreter, "-B", "-c", command_bootstrap, python_package_parent(),
    command};
  result.insert(result.end(), arguments.begin(), arguments.end());
  return result;
}

std::vector<std::string> python_command_environment() {
  // The user's code keeps its interpreter, whichever one runs the command.
  return {"CAPS_RUNTIME=" + executable_path().string(),
          "CAPS_PYTHON=" + python_interpreter(), "PYTHONSAFEPATH=1"};
}

/// Returns why `interpreter` cannot run `command`, or `nullopt` if it can.
std::optional<std::string> interpreter_problem(const std::string& interpreter,
                                               const std::string& command) {
  subprocess_result probe;
  try {
    probe = capture_subprocess(
      python_command_line(interpreter, "check-libraries", {command}),
      python_command_environment());
  } catch (const error& e) {
    constexpr auto install
      = "install python3 with pandas, matplotlib, Jinja2 and Optuna";
    if (interpreter != "python3")
      return fmt::format(
        "CAPS_PYTHON: {}; set it to a Python interpreter, or unset it and {}",
        e.what(), install);
    return fmt::format("reports, figures and studies need Python ({}); {}, or "
                       "set CAPS_PYTHON to an interpreter with these libraries",
                       e.what(), install);
  }
  if (probe.code == 0)
    return std::nullopt;
  return last_error_in(probe.err).value_or(fmt::format(
    "{} cannot import the package caps_runtime; set CAPS_PYTHON to Python 3.12 "
    "or later, and install the wheel there, or run `pip install .` in a clone",
    interpreter));
}

std::string find_command_interpreter(const std::string& command) {
  auto preferred = python_interpreter();
  auto problem = interpreter_problem(preferred, command);
  if (!problem)
    return preferred;
  // What bootstrap installs is invisible in most virtual environments.
  auto fallback = build_interpreter();
  if (preferred == "python3" && fallback
      && !interpreter_problem(*fallback, command))
    return *fallback;
  throw missing_python_error(*problem);
}

} // namespace

std::string python_interpreter() {
  const auto* chosen = std::getenv("CAPS_PYTHON");
  if (chosen != nullptr && *chosen != '\0')
    return chosen;
  if (std::getenv("VIRTUAL_ENV") != nullptr)
    return "python3";
  return build_interpreter().value_or("python3");
}

void exec_python_command(const std::string& command,
                         const std::vector<std::string>& arguments) {
  replace_process(
    python_command_line(find_command_interpreter(command), command, arguments),
    python_command_environment());
}

std::string run_python_command(const std::string& command,
                               const std::vector<std::string>& arguments,
                               std::string_view input) {
  auto result = capture_subprocess(
    python_command_line(find_command_interpreter(command), command, arguments),
    python_command_environment(), input);
  if (result.code != 0)
    throw error(last_error_in(result.err)
                  .value_or(fmt::format("{} failed: {}", command,
                                        boost::trim_copy(result.err))),
                static_cast<exit_code>(result.code));
  print_diagnostic("{}", result.err);
  return result.out;
}

python_service::python_service(std::string command)
  : command_(std::move(command)),
    sockets_(make_socket_pair(SOCK_STREAM, "start " + command_)),
    process_(
      python_command_line(find_command_interpreter(command_), command_, {}),
      {.files = {sockets_.remote.get()},
       .environment = python_command_environment()}) {
  sockets_.remote = {};
}

std::string python_service::ask(const std::string& request) {
  json_channel channel{sockets_.local.get()};
  channel.send_bytes(request + '\n');
  if (auto reply = channel.receive())
    return *reply;
  throw error(fmt::format(
    "the Python command {} has ended; see its message above", command_));
}

} // namespace caps
