#pragma once

#include "tests/support/catch.hpp"

#include "runtime/identity/identity.hpp"
#include "runtime/wire/tls_context.hpp"
#include "runtime/wire/tls_stream.hpp"
#include "tests/support/files.hpp"

#include <array>
#include <csignal>
#include <memory>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

namespace caps::test {

/// Both ends of a connection after their handshake: client and server.
struct tls_pair {
  /// @param cipher the one that the client offers; null for all
  explicit tls_pair(const char* cipher = nullptr) {
    static const auto tls = [] {
      temporary_folder folder;
      make_cluster(folder / "head", "head");
      return tls_context{load_identity(folder / "head")};
    }();
    std::signal(SIGPIPE, SIG_IGN);
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                         sockets.data())
            == 0);
    ends = {tls.connect_at(sockets[0]), tls.accept_at(sockets[1])};
    if (cipher != nullptr)
      REQUIRE(SSL_set_ciphersuites(ends[0].get(), cipher) == 1);
    for (int done = 0; done != 2;) {
      done = SSL_connect(ends[0].get()) == 1 ? 1 : 0;
      done += SSL_accept(ends[1].get()) == 1 ? 1 : 0;
    }
  }

  ~tls_pair() {
    for (auto x : sockets)
      if (x >= 0)
        ::close(x);
  }

  /// Takes an end away from OpenSSL.
  std::unique_ptr<byte_stream>
  stream(size_t i, uint64_t records_a_key = tls_stream::records_a_key_default) {
    return std::make_unique<tls_stream>(std::exchange(sockets[i], -1),
                                        std::move(ends[i]), records_a_key);
  }

  std::array<int, 2> sockets{};
  std::array<openssl_ptr<SSL>, 2> ends;
};

} // namespace caps::test
