#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace caps {

/// A field that is `bytes` in Python, instead of text.
using binary_data = std::string;

} // namespace caps

/// The records that all kinds of Python executors (the subprocesses that run
/// user code) exchange with the runtime; see wire_codec.hpp.
namespace caps::channel_wire {

/// The first message to an executor; it has no reply. It passes the user's
/// source files as an earlier run saved them, so that a replay or a resumed run
/// executes the same code.
struct kept_sources {
  /// The contents of the saved files, by path.
  std::map<std::string, binary_data> files{};
  /// The directory of that run.
  std::string run{};
};

/// Reports a source file that the executor has loaded, so that the run can save
/// it. An executor may send this record before any other message.
struct loaded_source {
  std::string path{};
  binary_data content{};
};

/// Reports the device of a task's model, unless that is the CPU. An executor
/// may send this record before any other message.
struct taken_device {
  std::string name{};
  /// The executor's `device_slot`.
  uint64_t slot = 0;
};

/// Reports the GPU of a task's model. An executor may send this record before
/// any other message.
struct gpu_usage {
  /// Such as "NVIDIA H200, CUDA 13.0, cuDNN 9.19.0".
  std::string description{};
  /// The most memory that PyTorch has reserved there so far.
  int64_t peak_bytes = 0;
  /// Why the steps do not run as CUDA graphs; empty if nothing is known.
  std::string obstacle{};
};

/// Reports that training has used an operator without a deterministic kernel.
/// An executor may send this record before any other message.
struct nondeterministic_operator {
  std::string name{};
};

/// Replaces the reply if a pass of a private run has made the GPU unusable, as
/// a device-side assertion does. The executor then exits.
struct failed_pass {
  /// Identifies the pass in `task_wire::skip_passes`.
  uint64_t id = 0;
};

/// Replaces the reply if the executor has computed with a wrong guess about the
/// node's vectors. It will not guess again.
struct wrong_guess {};

/// The reply to a request without a result.
struct done {};

/// Reports a Python exception. An executor may send it in place of any message.
struct failure {
  std::string text{};
  /// Whether the executor has become unusable, so that the runtime treats it as
  /// lost. Otherwise the failure is an error in the user's input.
  bool is_fatal = false;
};

} // namespace caps::channel_wire
