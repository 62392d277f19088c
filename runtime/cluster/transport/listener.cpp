// Accepts and authenticates TLS connections from other hosts. One thread runs
// all handshakes, and also the owner's `decide`, which answers each request.

#include "runtime/cluster/transport/listener.hpp"

#include "runtime/cluster/transport/async_io.hpp"
#include "runtime/cluster/transport/listener_limits.hpp"
#include "runtime/cluster/transport/server_handshake.hpp"
#include "runtime/cluster/transport/session_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/resource.h>

namespace caps {

namespace {

namespace asio = boost::asio;

using namespace std::chrono_literals;
using asio::ip::tcp;

/// An idle connection costs a file descriptor, a handshake also TLS buffers.
constexpr size_t idle_connections_max = 8192;
constexpr size_t handshakes_max = 256;

/// Raises the limit on open files as far as allowed, and returns it.
size_t raise_descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  rlimit raised{limit.rlim_max, limit.rlim_max};
  return ::setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur
                                                  : limit.rlim_cur;
}

} // namespace

connection_decision refused(const std::string& reason) {
  return {{{"refused", reason}}, {}};
}

connection_decision refused_temporarily(const std::string& reason) {
  return {{{"refused", reason}, {"later", true}}, {}};
}

class tls_listener::impl {
public:
  explicit impl(settings all)
    : tls_(std::move(all.tls)), log_(std::move(all.log)),
      sessions_(std::move(all.decide)),
      acceptor_(io_, any_protocol, all.socket),
      port_(acceptor_.local_endpoint().port()) {
    accept();
    thread_ = std::thread{[this] { io_.run(); }};
  }

  ~impl() {
    io_.stop();
    thread_.join();
  }

  uint16_t port() const noexcept { return port_; }

private:
  void accept() {
    acceptor_.async_accept(socket_, client_, [this](const auto& problem) {
      if (problem) // out of resources until other connections have closed
        return pause_.after(100ms, [this] { accept(); });
      try {
        // Asio accepts without close-on-exec.
        ::fcntl(socket_.native_handle(), F_SETFD, FD_CLOEXEC);
        add_pending(std::move(socket_), client_.address());
      } catch (const std::exception& e) {
        log_.write(e.what());
      }
      accept();
    });
  }

  void add_pending(tcp::socket socket, const asio::ip::address& address) {
    auto id = next_id_++;
    // A connection counts as idle until it sends a TLS record. With separate
    // quotas, a flood of idle connections cannot evict a handshake.
    server_handshake::events handlers;
    handlers.started = [this, id, address] {
      idle_.remove(id);
      evict(handshakes_.add(id, address));
    };
    handlers.finished
      = [this, id](const auto& refusal) { remove(id, refusal); };
    pending_.try_emplace(id, io_, std::move(socket), address.to_string(), *tls_,
                         sessions_, std::move(handlers));
    evict(idle_.add(id, address));
  }

  void evict(std::optional<uint64_t> id) {
    if (id)
      remove(*id, "evicted: too many pending connections");
  }

  void remove(uint64_t id, const std::string& refusal) {
    if (!refusal.empty())
      log_.write(
        fmt::format("refused {}: {}", pending_.at(id).client(), refusal));
    pending_.erase(id);
    idle_.remove(id);
    handshakes_.remove(id);
  }

  std::shared_ptr<const tls_context> tls_;
  rate_limited_log log_;
  session_table sessions_;
  asio::io_context io_{1};
  tcp::acceptor acceptor_;
  uint16_t port_;
  /// The connection that is being accepted.
  tcp::socket socket_{io_};
  tcp::endpoint client_;
  scoped_timer pause_{io_};
  uint64_t next_id_ = 0;
  std::map<uint64_t, server_handshake> pending_;
  /// The quotas leave descriptors for the run itself.
  size_t descriptors_ = raise_descriptor_limit();
  connection_quota idle_{std::min(idle_connections_max, descriptors_ / 2)};
  connection_quota handshakes_{std::min(handshakes_max, descriptors_ / 8 + 1)};
  std::thread thread_;
};

tls_listener::tls_listener(settings all)
  : impl_(std::make_unique<impl>(std::move(all))) {}

tls_listener::~tls_listener() = default;

uint16_t tls_listener::port() const noexcept {
  return impl_->port();
}

} // namespace caps
