#pragma once

#include "runtime/reporting/viewer/viewed_run.hpp"
#include "runtime/reporting/viewer/viewer_hooks.hpp"

#include <nlohmann/json.hpp>

#include <atomic>
#include <chrono>
#include <deque>
#include <filesystem>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

namespace caps {

/// The viewer's JSON API, independent of the transport. Each named endpoint
/// maps a JSON request to a JSON response; see
/// runtime/docs/how_to/viewer.md.
class viewer_api {
public:
  struct options {
    std::vector<std::filesystem::path> recordings;
    /// The recordings that this process is writing. The viewer recognizes a
    /// live recording by its writer's lock, but cannot see its own locks.
    std::set<std::filesystem::path> written_here{};
    viewer_hooks helpers{};
    /// Time limit per debugger command.
    std::chrono::nanoseconds time_limit = std::chrono::minutes{1};
  };

  /// Opens the recordings, then the parents of those that are forks. Throws
  /// like `recording_file`.
  /// @param canceled aborts long operations when set
  viewer_api(options settings, const std::atomic<bool>& canceled);

  /// The thread that serves an endpoint. Requests for one thread are
  /// serialized; different threads run concurrently.
  enum class thread : uint8_t {
    /// The default, for all other endpoints.
    indexer,
    /// Debugger commands and node states, which may re-execute the run.
    debugger,
    /// The endpoints that start runs, such as "fork".
    launcher,
  };

  /// Returns `nullopt` if the endpoint is unknown.
  static std::optional<thread> thread_of(std::string_view endpoint_name);

  /// Handles a request.
  /// @throws input_error if the request is invalid
  nlohmann::ordered_json answer(std::string_view endpoint_name,
                                const nlohmann::json& request_body);

  // -- thread-safe ------------------------------------------------------------

  /// Opens a recording, unless it is already open, and returns its index.
  size_t add(const std::filesystem::path& recording);

  /// Returns `nullopt` if the recording is not open.
  std::optional<size_t> index_of(const std::filesystem::path& recording) const;

  size_t size() const;
  viewed_run& run(size_t number);

  const viewer_hooks& helpers() const noexcept { return options_.helpers; }

private:
  options options_;
  const std::atomic<bool>& canceled_;
  mutable std::mutex mutex_;
  /// Append-only.
  std::deque<viewed_run> runs_;
};

} // namespace caps
