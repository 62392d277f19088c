#include "runtime/cluster/transport/listener.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/transport/letterbox.hpp"
#include "runtime/cluster/transport/rate_limited_log.hpp"
#include "runtime/cluster/transport/socket.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <fmt/format.h>

#include <list>
#include <thread>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace caps {

namespace {

namespace asio = boost::asio;

using namespace std::chrono_literals;
using descriptor = asio::posix::stream_descriptor;

constexpr auto handshake_timeout = 5s;
constexpr size_t pending_connections_max = 128;
constexpr size_t request_bytes_max = size_t{64} << 10;

} // namespace

connection_decision refused(const std::string& why) {
  return {{{"refused", why}}, {}};
}

connection_decision refused_temporarily(const std::string& why) {
  return {{{"refused", why}, {"later", true}}, {}};
}

class tls_listener::impl {
public:
  explicit impl(settings all)
    : settings_(std::move(all)), log_(settings_.log),
      listener_(io_, settings_.socket), port_(port_of(settings_.socket)),
      pause_(io_) {
    accept();
    thread_ = std::thread{[this] { io_.run(); }};
  }

  ~impl() {
    io_.stop();
    thread_.join();
    for (const auto& x : pending_)
      x->detach();
    pending_.clear();
  }

  uint16_t port() const noexcept { return port_; }

private:
  /// A connection that has not been admitted yet.
  struct pending_connection : std::enable_shared_from_this<pending_connection> {
    pending_connection(impl& own, int socket)
      : all(own), handle(socket), where(peer_address(socket)),
        waits(std::in_place, own.io_, socket), timer(std::in_place, own.io_) {}

    ~pending_connection() {
      detach();
      close();
    }

    void start() {
      timer->expires_after(handshake_timeout);
      timer->async_wait([self = shared_from_this()](const auto& problem) {
        if (!problem)
          self->end("no valid request within 5 s");
      });
      // Allocate TLS state only once data arrives, so that idle connections are
      // cheap.
      when_ready(false, &pending_connection::begin);
    }

    void begin() {
      try {
        connection = std::make_unique<tls_stream>(
          std::exchange(handle, -1), *all.settings_.tls, tls_role::server);
      } catch (const error& e) {
        end(e.what());
        return;
      }
      continue_handshake();
    }

    /// Calls `next` when the socket is readable or writable.
    void when_ready(bool to_write, void (pending_connection::*next)()) {
      waits->async_wait(to_write ? descriptor::wait_write
                                 : descriptor::wait_read,
                        [self = shared_from_this(), next](const auto& problem) {
                          if (!problem && !self->over)
                            (self.get()->*next)();
                        });
    }

    void continue_handshake() {
      try {
        switch (connection->handshake()) {
          case handshake_status::pending:
            return when_ready(connection->unsent(),
                              &pending_connection::continue_handshake);
          case handshake_status::complete:
            return finish_handshake();
          case handshake_status::peer_closed:
            return end("disconnected during the TLS handshake");
        }
      } catch (const error& e) {
        end(e.what());
      }
    }

    void finish_handshake() {
      client.subject = peer_of(connection->native_handle());
      box
        = std::make_unique<letterbox>(std::move(connection), request_bytes_max);
      client.address = where;
      listen();
    }

    void listen() {
      try {
        auto request = box->take();
        if (!request) {
          when_ready(false, &pending_connection::listen);
          return;
        }
        client.request = std::move(*request);
        answer = all.settings_.decide(client);
        box->post(answer.reply);
        if (!answer.take)
          note(answer.reply.value("refused", ""));
        send_reply();
      } catch (const std::exception& e) {
        end(e.what());
      }
    }

    void send_reply() {
      try {
        if (!box->flush()) {
          when_ready(true, &pending_connection::send_reply);
          return;
        }
      } catch (const error& e) {
        end(e.what());
        return;
      }
      auto take = std::move(answer.take);
      unregister();
      if (take)
        take(box->release());
    }

    void note(const std::string& why) {
      if (why.empty())
        return;
      auto who = client.subject
                   ? fmt::format("host {} ({})", client.subject->name, where)
                   : where;
      all.log_.write(fmt::format("refused {}: {}", who, why));
    }

    void end(const std::string& why) {
      if (over)
        return;
      note(why);
      unregister();
      box.reset();
      close();
    }

    void close() {
      connection.reset();
      if (handle >= 0)
        ::close(std::exchange(handle, -1));
    }

    /// Removes this connection from the pending list.
    void unregister() {
      over = true;
      detach();
      all.pending_.remove_if([&](const auto& x) { return x.get() == this; });
    }

    /// Detaches from the I/O context, which this object may outlive.
    void detach() {
      timer.reset();
      if (waits)
        waits->release();
      waits.reset();
    }

    impl& all;
    int handle;
    std::string where;
    std::optional<descriptor> waits;
    std::optional<asio::steady_timer> timer;
    std::unique_ptr<tls_stream> connection;
    std::unique_ptr<letterbox> box;
    connection_request client;
    connection_decision answer;
    bool over = false;
  };

  void accept() {
    listener_.async_wait(descriptor::wait_read, [this](const auto& problem) {
      if (!problem)
        accept_batch();
    });
  }

  void accept_batch() {
    // Small enough that evicted connections are freed before more are accepted.
    constexpr size_t accept_batch_size = 16;
    int problem = 0;
    for (size_t i = 0; i < accept_batch_size && problem == 0; ++i) {
      auto socket = ::accept4(listener_.native_handle(), nullptr, nullptr,
                              SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (socket < 0)
        problem = errno;
      else
        add_pending(socket);
    }
    if (problem == EMFILE || problem == ENFILE || problem == ENOBUFS
        || problem == ENOMEM) {
      // Out of resources: retry after other connections have closed.
      pause_.expires_after(100ms);
      pause_.async_wait([this](const auto& stopped) {
        if (!stopped)
          accept_batch();
      });
      return;
    }
    accept();
  }

  void add_pending(int socket) {
    set_tcp_options(socket);
    if (pending_.size() >= pending_connections_max) {
      auto oldest = pending_.front();
      oldest->end("evicted: too many pending connections");
    }
    try {
      pending_.push_back(std::make_shared<pending_connection>(*this, socket));
    } catch (const std::exception& e) {
      ::close(socket);
      log_.write(e.what());
      return;
    }
    auto newest = pending_.back();
    newest->start();
  }

  settings settings_;
  rate_limited_log log_;
  asio::io_context io_{1};
  descriptor listener_;
  uint16_t port_;
  asio::steady_timer pause_;
  std::list<std::shared_ptr<pending_connection>> pending_;
  std::thread thread_;
};

tls_listener::tls_listener(settings all)
  : impl_(std::make_unique<impl>(std::move(all))) {}

tls_listener::~tls_listener() = default;

uint16_t tls_listener::port() const noexcept {
  return impl_->port();
}

} // namespace caps
