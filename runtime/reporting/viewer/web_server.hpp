#pragma once

#include "runtime/reporting/viewer/viewer_api.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace caps {

/// The HTTP server of the browser viewer, bound to the loopback interface.
class web_server {
public:
  /// Opens the recordings and listens on 127.0.0.1. Throws like
  /// `recording_file`.
  /// @param port 0 selects a free port
  /// @throws error if the port cannot be bound
  explicit web_server(viewer_api::options options, uint16_t port = 0);
  ~web_server();

  web_server(const web_server&) = delete;
  web_server& operator=(const web_server&) = delete;

  /// Returns the URL to open: "http://127.0.0.1:8080/?token=...".
  std::string address() const;

  /// Serves requests until `stop` is called or SIGINT or SIGTERM arrives.
  void run();

  /// Stops the server. Thread-safe.
  void stop();

private:
  class state;

  std::unique_ptr<state> state_;
};

} // namespace caps
