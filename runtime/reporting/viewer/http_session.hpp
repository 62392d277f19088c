#pragma once

#include "runtime/reporting/viewer/http_auth.hpp"

#include <boost/asio/ip/tcp.hpp>

#include <functional>
#include <memory>
#include <string>

namespace caps {

/// The HTTP status and JSON body of a viewer API response.
struct api_response {
  unsigned status = 200;
  std::string text;
};

/// State shared by all connections of a server.
struct web_service {
  http_auth auth;
  /// Dispatches an API request and calls `done` exactly once, from any thread.
  /// Returns false if the endpoint is unknown.
  std::function<bool(const std::string& view, std::string question,
                     std::function<void(api_response)> done)>
    ask;
  /// Number of open connections.
  size_t open = 0;
};

/// Serves HTTP requests on a connection, in order, until the client
/// disconnects, times out or sends an invalid request. The session runs on the
/// socket's executor and keeps itself alive.
void serve(boost::asio::ip::tcp::socket socket,
           std::shared_ptr<web_service> service);

} // namespace caps
