// Network addresses, TCP sockets and their errors.

#include "runtime/cluster/transport/socket.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/parse_number.hpp"
#include "runtime/cluster/transport/async_io.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/asio/ip/host_name.hpp>

#include <fmt/format.h>

#include <optional>

#include <fcntl.h>
#include <sys/socket.h>

namespace caps {

namespace {

namespace asio = boost::asio;

using asio::ip::tcp;
using clock = std::chrono::steady_clock;

tcp::resolver::results_type resolve(const endpoint& address,
                                    tcp::resolver::flags flags = {}) {
  asio::io_context io;
  boost::system::error_code problem;
  auto result = tcp::resolver{io}.resolve(
    address.host, std::to_string(address.port),
    flags | tcp::resolver::numeric_service, problem);
  if (problem)
    throw error(fmt::format("{}: cannot resolve host ({})", address.text(),
                            problem.message()));
  return result;
}

/// Returns the address to listen on for a resolved `host`. Debian maps a
/// machine's own name to 127.0.1.1, while other machines resolve that name to
/// an address that is unknown here. Such a name stands for all interfaces.
tcp::endpoint listening_address(const std::string& host,
                                tcp::endpoint address) {
  boost::system::error_code is_name;
  asio::ip::make_address(host, is_name);
  auto name = boost::to_lower_copy(host);
  auto means_loopback
    = !is_name || name.contains("localhost") || name.contains("loopback")
      || name.find_first_not_of("0123456789.") == name.npos; // such as "127.1"
  if (!address.address().is_loopback() || means_loopback)
    return address;
  return {address.protocol(), address.port()};
}

} // namespace

std::string endpoint::text() const {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port)
                            : fmt::format("{}:{}", host, port);
}

endpoint parse_endpoint(const std::string& text, const std::string& description,
                        uint16_t port) {
  std::string host, rest;
  if (!text.starts_with('[')) {
    host = text.substr(0, text.find(':'));
    rest = text.substr(host.size());
  } else if (auto end = text.find(']'); end != text.npos) {
    host = text.substr(1, end - 1);
    rest = text.substr(end + 1);
  }
  std::optional<uint16_t> number;
  if (rest.starts_with(':'))
    number = parse_number<uint16_t>(rest.substr(1));
  else if (rest.empty() && port != 0)
    number = port;
  if (host.empty() || !number)
    throw input_error(fmt::format("{}: '{}': expected HOST:PORT, such as "
                                  "10.0.0.1:7470 or [fd00::1]:7470",
                                  description, text));
  return {host, *number};
}

int listen_on(const endpoint& address) {
  boost::system::error_code problem;
  for (const auto& entry : resolve(address, tcp::resolver::passive)) {
    try {
      asio::io_context io;
      tcp::acceptor acceptor{io,
                             listening_address(address.host, entry.endpoint())};
      acceptor.non_blocking(true);
      ::fcntl(acceptor.native_handle(), F_SETFD, FD_CLOEXEC);
      return acceptor.release();
    } catch (const boost::system::system_error& e) {
      problem = e.code();
    }
  }
  throw error(
    fmt::format("cannot listen on {}: {}", address.text(), problem.message()));
}

std::string local_host_name() {
  boost::system::error_code ignored;
  return asio::ip::host_name(ignored);
}

std::string canonical_host_name(const std::string& host) {
  try {
    return resolve({host}, tcp::resolver::canonical_name).begin()->host_name();
  } catch (const error&) {
    return host;
  }
}

uint16_t port_of(int socket) {
  asio::io_context io;
  tcp::socket borrowed{io, any_protocol, socket};
  boost::system::error_code ignored;
  auto result = borrowed.local_endpoint(ignored).port();
  borrowed.release();
  return result;
}

int connect_to(const endpoint& address, clock::time_point deadline,
               endpoint* resolved) {
  auto addresses = resolve(address);
  auto left = std::ssize(addresses);
  boost::system::error_code problem;
  for (const auto& entry : addresses) {
    asio::io_context io;
    tcp::socket socket{io};
    problem = asio::error::timed_out;
    socket.async_connect(entry, [&](const auto& result) { problem = result; });
    // Split the remaining time, so that one unresponsive address cannot use all
    // of it.
    io.run_for((deadline - clock::now()) / left--);
    if (problem)
      continue;
    if (resolved != nullptr)
      *resolved = {entry.endpoint().address().to_string(), address.port};
    return release_connection(socket);
  }
  auto text = fmt::format("cannot connect to {}: {}", address.text(),
                          problem.message());
  // Distinct error types let callers retry while the peer is still starting.
  if (problem == asio::error::connection_refused)
    throw retryable_error(text);
  if (problem == asio::error::connection_reset
      || problem == asio::error::connection_aborted)
    throw disconnected_error(text);
  throw error(text);
}

bool wait_for_socket(int socket, bool to_write, clock::time_point deadline) {
  asio::io_context io;
  auto ready = false;
  socket_watch watch{io, socket};
  watch.when(to_write ? socket_watch::writable : socket_watch::readable,
             [&] { ready = true; });
  io.run_until(deadline);
  io.poll(); // checks once even if the deadline has passed
  return ready;
}

void reset_on_close(int socket) {
  ::linger none{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

} // namespace caps
