// The connection to etcd that the election of a head uses (`--rendezvous`).

#include "runtime/cluster/election/etcd_client.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <optional>

namespace caps {

namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;

using http_request = http::request<http::string_body>;
using http_response = http::response<http::string_body>;

constexpr std::chrono::seconds member_timeout{2};

/// One HTTP request and its response, within `member_timeout`.
class http_exchange {
public:
  explicit http_exchange(const endpoint& member) : host_(member.host) {
    endpoint resolved;
    auto handle = connect_to(member, deadline_, &resolved);
    auto address = asio::ip::make_address(resolved.host);
    socket_.assign(asio::ip::tcp::endpoint{address, 0}.protocol(), handle);
  }

  /// @param tls null for plain HTTP
  http_response send(const http_request& request, asio::ssl::context* tls) {
    if (tls == nullptr)
      return send_on(socket_, request);
    asio::ssl::stream<asio::ip::tcp::socket&> stream{socket_, *tls};
    stream.set_verify_callback(asio::ssl::host_name_verification{host_});
    stream.async_handshake(stream.client, completion{outcome_});
    await("TLS handshake");
    return send_on(stream, request);
  }

private:
  struct completion {
    std::optional<boost::system::error_code>& outcome;

    void operator()(const boost::system::error_code& status, size_t = 0) const {
      outcome = status;
    }
  };

  template <class Stream>
  http_response send_on(Stream& stream, const http_request& request) {
    http::async_write(stream, request, completion{outcome_});
    await("request");
    boost::beast::flat_buffer buffer;
    http_response result;
    http::async_read(stream, buffer, result, completion{outcome_});
    await("request");
    return result;
  }

  /// Completes the pending operation, or cancels it at the deadline.
  void await(const std::string& operation) {
    io_.restart();
    io_.run_until(deadline_);
    if (!outcome_) {
      socket_.close();
      io_.run();
      throw error(operation + " timed out");
    }
    if (auto problem = *std::exchange(outcome_, std::nullopt))
      throw error(fmt::format("{} failed: {}", operation, problem.message()));
  }

  std::string host_;
  std::chrono::steady_clock::time_point deadline_
    = std::chrono::steady_clock::now() + member_timeout;
  asio::io_context io_;
  asio::ip::tcp::socket socket_{io_};
  std::optional<boost::system::error_code> outcome_;
};

nlohmann::json call_member(const endpoint& member, asio::ssl::context* tls,
                           const std::string& method, const std::string& body) {
  constexpr unsigned http_1_1 = 11;
  http_request request{http::verb::post, "/v3/" + method, http_1_1, body};
  request.set(http::field::host, member.text());
  request.set(http::field::content_type, "application/json");
  request.keep_alive(false);
  request.prepare_payload();
  auto response = http_exchange{member}.send(request, tls);
  auto result = nlohmann::json::parse(response.body(), nullptr, false);
  // A streaming method reports its errors with status 200.
  if (response.result() == http::status::ok && result.is_object()
      && !result.contains("error"))
    return result;
  const auto& text = response.body();
  // The HTTP status is often 400, so only etcd's words name this cause.
  for (auto words :
       {"user name is empty", "permission denied", "CommonName of client"})
    if (text.contains(words))
      throw etcd_access_error(fmt::format(
        "--rendezvous: etcd at {} has authentication enabled ({}), and logging "
        "in as a user is not supported; use an etcd without `auth enable`, and "
        "restrict access with client certificates",
        member.text(), words));
  throw error(fmt::format("HTTP status {}: {:.200}", response.result_int(),
                          text.substr(0, text.find('\n'))));
}

std::shared_ptr<asio::ssl::context> make_etcd_tls(const etcd_url& url) {
  auto result
    = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
  SSL_CTX_set_min_proto_version(result->native_handle(), TLS1_2_VERSION);
  result->set_verify_mode(asio::ssl::verify_peer);
  boost::system::error_code problem;
  auto check = [&](const std::filesystem::path& file) {
    if (problem)
      throw input_error(
        fmt::format("--rendezvous: cannot load {}: {}", file.string(),
                    exists(file) ? problem.message() : "no such file"));
  };
  result->load_verify_file(url.cacert, problem);
  check(url.cacert);
  if (!url.cert.empty()) {
    result->use_certificate_chain_file(url.cert, problem);
    check(url.cert);
    result->use_private_key_file(url.key, asio::ssl::context::pem, problem);
    check(url.key);
  }
  return result;
}

/// Applies one of OpenSSL's base64 functions.
std::string convert_base64(decltype(EVP_EncodeBlock)* convert,
                           const std::string& input) {
  std::string result(2 * input.size() + 4, '\0');
  auto size = convert(reinterpret_cast<unsigned char*>(result.data()),
                      reinterpret_cast<const unsigned char*>(input.data()),
                      static_cast<int>(input.size()));
  if (size < 0)
    throw etcd_error("malformed reply from etcd: expected base64");
  result.resize(static_cast<size_t>(size));
  return result;
}

} // namespace

etcd_client::etcd_client(const etcd_url& url)
  : members_(url.members),
    tls_(url.cacert.empty() ? nullptr : make_etcd_tls(url)) {}

nlohmann::json etcd_client::call(const std::string& method,
                                 const nlohmann::json& request) const {
  std::vector<std::string> failures;
  for (size_t first = preferred_, n = 0; n < members_.size(); ++n) {
    auto i = (first + n) % members_.size();
    try {
      auto result
        = call_member(members_[i], tls_.get(), method, request.dump());
      preferred_ = i;
      return result;
    } catch (const etcd_access_error&) {
      throw; // all members have the same users
    } catch (const std::runtime_error& e) {
      failures.push_back(fmt::format("{}: {}", members_[i].text(), e.what()));
    }
  }
  throw etcd_error(
    fmt::format("etcd is unavailable: {}", fmt::join(failures, "; ")));
}

std::string etcd_encode(const std::string& bytes) {
  return convert_base64(EVP_EncodeBlock, bytes);
}

std::string etcd_bytes(const nlohmann::json& message,
                       const std::string& field) {
  auto text = message.value(field, "");
  auto result = convert_base64(EVP_DecodeBlock, text);
  // OpenSSL decodes the padding as zeros.
  auto padding = static_cast<size_t>(std::ranges::count(text, '='));
  return result.substr(0, result.size() - padding);
}

int64_t etcd_integer(const nlohmann::json& message, const std::string& field) {
  return std::strtoll(message.value(field, "0").c_str(), nullptr, 10);
}

} // namespace caps
