// Runs a Python interpreter on a thread of this process. The program links no
// libpython, so that one build serves each version of Python.

#include "runtime/bridge/transport/embedded_python.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/bridge/transport/forked_executor.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include <dlfcn.h>
#include <sys/socket.h>
#include <unistd.h>

namespace caps {

namespace {

/// Starts the interpreter, and hands it sockets.
class interpreter_thread {
public:
  explicit interpreter_thread(const embeddable_python& python) {
    auto* library = ::dlopen(python.library.c_str(), RTLD_NOW | RTLD_GLOBAL);
    if (library == nullptr)
      throw input_error(fmt::format("cannot load Python: {}", ::dlerror()));
    auto python_main = reinterpret_cast<int (*)(int, char**)>(
      ::dlsym(library, "Py_BytesMain"));
    for (const auto& entry : executor_environment())
      ::putenv(::strdup(entry.c_str()));
    auto [here, remote]
      = make_socket_pair(SOCK_SEQPACKET, "connect to a Python executor");
    control_ = std::move(here);
    auto arguments = executor_command(python.program, "embedded");
    arguments.push_back(std::to_string(make_archive_file().release()));
    arguments.push_back(std::to_string(remote.release()));
    std::packaged_task<void()> run{[python_main, arguments]() mutable {
      init_math_threads();
      std::vector<char*> pointers;
      pointers.reserve(arguments.size());
      for (auto& argument : arguments)
        pointers.push_back(argument.data());
      python_main(static_cast<int>(pointers.size()), pointers.data());
    }};
    end_ = run.get_future();
    std::thread{std::move(run)}.detach();
  }

  void serve(unique_fd socket) const {
    // The interpreter shares our descriptors, so their numbers suffice.
    auto number = std::to_string(socket.get());
    if (::send(control_.get(), number.data(), number.size(), MSG_NOSIGNAL) > 0)
      socket.release();
  }

  /// Lets Python run its exit handlers and flush its files.
  void finish() const {
    if (::getpid() != process_)
      return;
    ::shutdown(control_.get(), SHUT_WR);
    end_.wait_for(std::chrono::seconds{3});
  }

private:
  pid_t process_ = ::getpid();
  unique_fd control_;
  std::future<void> end_;
};

} // namespace

void start_embedded_executor(const embeddable_python& python,
                             unique_fd socket) {
  static const interpreter_thread interpreter{python};
  static std::once_flag is_registered;
  std::call_once(is_registered,
                 [] { std::at_quick_exit([] { interpreter.finish(); }); });
  interpreter.serve(std::move(socket));
}

} // namespace caps
