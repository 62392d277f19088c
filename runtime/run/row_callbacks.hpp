#pragma once

#include "runtime/engine/execution/run.hpp"
#include "runtime/os/json_channel.hpp"
#include "runtime/run/reported_run.hpp"

#include <atomic>

namespace caps {

/// Sends each row of metrics.csv to the callbacks of a Python caller, which can
/// end the run early. Waiting for the answer makes the stop deterministic.
class row_callbacks {
public:
  /// Connects to `settings` and `reports`, which must not be used once this
  /// object is gone.
  /// @param descriptor see `execution_options::callback_fd`
  row_callbacks(int descriptor, run_settings& settings, report_options& reports)
    : channel_(descriptor) {
    if (descriptor < 0)
      return;
    settings.finish_requested = &finish_requested_;
    reports.on_row = [this](const auto& row) {
      channel_.send(row);
      if (channel_.receive() == "true")
        finish_requested_ = true;
    };
  }

private:
  json_channel channel_;
  std::atomic<bool> finish_requested_ = false;
};

} // namespace caps
