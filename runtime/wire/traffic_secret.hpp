#pragma once

#include "runtime/identity/openssl.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace caps {

/// What a handshake of TLS 1.3 has agreed on for all that one end sends from
/// then on (RFC 8446, section 7.1). Wipes its memory when it goes.
class traffic_secret {
public:
  /// Has the connections that are made with `context` keep their secrets.
  static void keep_in(SSL_CTX* context);

  /// Of what this end of a connection sends, and of what the other one does.
  /// Throw `error` unless its handshake has ended.
  static traffic_secret own(SSL* x) { return {x, SSL_is_server(x) == 1}; }
  static traffic_secret of_peer(SSL* x) { return {x, SSL_is_server(x) != 1}; }

  const EVP_CIPHER* cipher() const noexcept { return cipher_; }

  /// Fills `result` as HKDF-Expand-Label does. Returns whether it could.
  [[nodiscard]] bool expand(std::string_view label,
                            std::span<uint8_t> result) const;

  /// Becomes the next secret. Returns whether it could.
  [[nodiscard]] bool advance();

private:
  struct value {
    std::array<uint8_t, EVP_MAX_MD_SIZE> bytes{};
    size_t size = 0;

    ~value() { OPENSSL_cleanse(bytes.data(), bytes.size()); }
  };

  traffic_secret(SSL* x, bool of_server);

  /// Where a connection keeps a `value`.
  static int place_of(bool server);

  static void take_line(const SSL* x, const char* line) noexcept;

  value value_;
  const EVP_CIPHER* cipher_ = nullptr;
  const EVP_MD* digest_ = nullptr;
};

} // namespace caps
