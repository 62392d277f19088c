#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/standard_streams.hpp"

#include <cstdio>
#include <cstdlib>
#include <exception>

namespace caps {

/// Calls a program's main function `f` and returns its exit code. Converts an
/// exception into an exit code and one line on standard error (best effort).
template <class F>
exit_code run_guarded_main(F f) {
  auto print_error = [](const std::exception& e) {
    print_diagnostic("error: {}\n", message_of(e));
  };
  try {
    return f();
  } catch (const error& e) {
    print_error(e);
    return e.code();
  } catch (const std::exception& e) {
    print_error(e);
    return exit_code::failure;
  }
}

/// Flushes output and exits without running static destructors, which take
/// about 0.1 s in LibTorch.
[[noreturn]] inline void exit_immediately(int code) {
  std::fflush(nullptr);
  std::quick_exit(code);
}

[[noreturn]] inline void exit_immediately(exit_code code) {
  exit_immediately(static_cast<int>(code));
}

} // namespace caps
