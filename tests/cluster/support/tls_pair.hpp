#pragma once

#include "tests/support/catch.hpp"

#include "runtime/cluster/pki/identity.hpp"
#include "runtime/cluster/transport/tls_context.hpp"
#include "runtime/cluster/transport/tls_stream.hpp"
#include "tests/support/files.hpp"

#include <array>
#include <memory>
#include <utility>

#include <sys/socket.h>

namespace caps::test {

/// The context of a new cluster's head, for both ends of test connections.
inline const tls_context& test_tls_context() {
  static const auto result = [] {
    temporary_folder folder;
    make_cluster(folder / "head", "head");
    return tls_context{load_identity(folder / "head")};
  }();
  return result;
}

inline std::array<int, 2> nonblocking_socket_pair() {
  std::array<int, 2> result{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                       result.data())
          == 0);
  return result;
}

/// A client and a server stream after their handshake.
inline std::array<std::unique_ptr<byte_stream>, 2> connected_streams() {
  auto sockets = nonblocking_socket_pair();
  const auto& tls = test_tls_context();
  auto client = std::make_unique<tls_stream>(sockets[0], tls, tls_role::client);
  auto server = std::make_unique<tls_stream>(sockets[1], tls, tls_role::server);
  while (server->handshake() == handshake_status::pending)
    client->handshake();
  return {std::move(client), std::move(server)};
}

} // namespace caps::test
