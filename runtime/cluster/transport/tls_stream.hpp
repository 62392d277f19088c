#pragma once

#include "runtime/cluster/transport/byte_stream.hpp"
#include "runtime/cluster/transport/tls_context.hpp"

#include <cstdint>
#include <memory>
#include <mutex>

namespace caps {

enum class tls_role : uint8_t { client, server };

enum class handshake_status : uint8_t { pending, complete, peer_closed };

/// A non-blocking TLS 1.3 connection, built on `boost::asio::ssl::stream`.
/// Any TLS error closes it permanently.
///
/// One thread may read while another writes. An `ssl::stream` is not
/// thread-safe, so a mutex serializes all calls; each call does a bounded
/// amount of work and never waits for the peer.
class tls_stream final : public byte_stream {
public:
  /// A fifth of the AES-GCM limit (RFC 8446, section 5.5), which OpenSSL leaves
  /// to the application to enforce.
  static constexpr uint64_t default_bytes_per_key = uint64_t{64} << 30;

  /// @param socket connected; owned by the stream, and closed if this throws
  /// @param bytes_per_key plaintext bytes sent between two key updates
  /// @throws error if memory or file descriptors are exhausted
  tls_stream(int socket, const tls_context& context, tls_role role,
             uint64_t bytes_per_key = default_bytes_per_key);

  /// Sends `close_notify` if that is possible without blocking.
  ~tls_stream() override;

  tls_stream(const tls_stream&) = delete;
  tls_stream& operator=(const tls_stream&) = delete;

  /// Advances the handshake, which must complete before `read` and `write`.
  /// After `pending`, call again once the socket is writable (if `unsent()`) or
  /// readable (otherwise).
  /// @throws error on a protocol error or a rejected certificate
  handshake_status handshake();

  /// For inspecting the peer's certificates. Not synchronized: use it before
  /// sharing the stream between threads.
  SSL* native_handle() noexcept;

  int handle() const noexcept override { return socket_.handle(); }

  bool unsent() const noexcept override;
  std::optional<size_t> write(std::span<const iovec> parts) override;
  std::optional<size_t> read(std::span<const iovec> parts) override;

private:
  struct session;

  plain_stream socket_;
  tls_role role_;
  uint64_t bytes_per_key_;
  mutable std::mutex mutex_;
  /// Guarded by `mutex_`.
  std::unique_ptr<session> session_;
};

} // namespace caps
