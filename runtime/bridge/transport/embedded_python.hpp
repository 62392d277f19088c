#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <string>

namespace caps {

/// An interpreter that can run within this process.
struct embeddable_python {
  /// Its `sys.executable`, which selects the virtual environment.
  std::string program{};
  /// The path of its libpython.
  std::string library{};
};

/// Starts the executor of a task within this process, where it shares the CUDA
/// context and the nodes' vectors. The executor answers on `socket`, and ends
/// when that closes. One thread serves all such executors, with the interpreter
/// of the first call. The other end is _executor/process/embedded.py.
/// @throws input_error if the library cannot be loaded
void start_embedded_executor(const embeddable_python& python, unique_fd socket);

} // namespace caps
