#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/election/etcd_url.hpp"

#include <nlohmann/json.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace boost::asio::ssl {
class context;
} // namespace boost::asio::ssl

namespace caps {

/// No member of the etcd cluster served a request. The request may still take
/// effect.
class etcd_error : public error {
public:
  explicit etcd_error(const std::string& message,
                      exit_code code = exit_code::lost)
    : error(message, code) {}
};

/// etcd is available, but demands a user's password. Waiting does not help.
class etcd_access_error : public etcd_error {
public:
  explicit etcd_access_error(const std::string& message)
    : etcd_error(message, exit_code::bad_input) {}
};

/// The connection to etcd that the election of a head uses (`--rendezvous`).
/// Calls the etcd v3 API through its JSON gateway, with one connection per
/// request. Thread-safe.
class etcd_client {
public:
  /// @throws input_error if a certificate or key cannot be loaded
  explicit etcd_client(const etcd_url& url);

  /// Sends a request to each member in turn until one serves it, starting with
  /// the member that served the last. Each has two seconds, in addition to the
  /// system's timeout for resolving its name. A request can therefore take
  /// effect more than once.
  /// @param method the path after /v3/, such as "kv/range"
  /// @throws etcd_error with the failure of each member
  nlohmann::json call(const std::string& method,
                      const nlohmann::json& request) const;

private:
  std::vector<endpoint> members_;
  /// Null for plain HTTP.
  std::shared_ptr<boost::asio::ssl::context> tls_;
  mutable std::atomic<size_t> preferred_{0};
};

// The gateway encodes bytes in base64 and 64-bit integers as strings, and it
// omits empty and zero fields.

std::string etcd_encode(const std::string& bytes);

std::string etcd_bytes(const nlohmann::json& message, const std::string& field);

int64_t etcd_integer(const nlohmann::json& message, const std::string& field);

} // namespace caps
