#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

namespace caps {

/// Shows progress and handles interrupts while a run is being set up (loading
/// data, building the topology, creating nodes). Slow stages are shown on
/// standard error: after one second on a terminal, otherwise at growing
/// intervals after ten seconds. There are no results to save yet, so an
/// interrupt exits the process as soon as no other run in it is active.
class setup_phase {
public:
  struct options {
    /// The interrupt flag; null if signals terminate the process directly.
    const std::atomic<bool>* interrupted = nullptr;
    bool shown = true;
  };

  explicit setup_phase(const options& config);

  ~setup_phase();

  setup_phase(const setup_phase&) = delete;
  setup_phase& operator=(const setup_phase&) = delete;

  /// Starts a stage with a label such as "reading the scenario". An empty label
  /// hides it.
  void begin(std::string_view description);

  /// Makes the caller responsible for handling interrupts from now on.
  void delegate_interrupts();

  /// Ends the setup, whether the run starts or has failed.
  void end();

  /// Calls `f` with the progress thread stopped, as forking requires.
  void without_thread(const std::function<void()>& f);

private:
  using clock = std::chrono::steady_clock;

  void start_thread();
  void watch(const std::stop_token& stop);
  void exit_if_interrupted(clock::time_point now);
  void show(clock::time_point now);
  void clear_line();

  options options_;
  bool terminal_;
  std::mutex mutex_;
  std::string description_;
  clock::time_point started_at_ = clock::now();
  /// Time into the stage at which to print next.
  clock::duration due_{0};
  bool line_shown_ = false;
  bool interrupts_delegated_ = false;
  std::optional<clock::time_point> interrupted_at_;
  std::jthread thread_;
};

} // namespace caps
