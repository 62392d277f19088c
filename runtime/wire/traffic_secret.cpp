#include "runtime/wire/traffic_secret.hpp"

#include "models/errors.hpp"

#include <openssl/kdf.h>

#include <memory>
#include <new>
#include <string>

namespace caps {

void traffic_secret::keep_in(SSL_CTX* context) {
  // The one way in which OpenSSL tells them. Nothing is written anywhere.
  SSL_CTX_set_keylog_callback(context, take_line);
}

int traffic_secret::place_of(bool server) {
  auto make = [] {
    auto forget = [](void*, void* x, CRYPTO_EX_DATA*, int, long, void*) {
      delete static_cast<value*>(x);
    };
    return SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, forget);
  };
  static const std::array places{make(), make()};
  return places[server ? 1 : 0];
}

/// "<label> <the client's random> <secret>", the last two in hexadecimal.
void traffic_secret::take_line(const SSL* x, const char* line) noexcept {
  std::string_view text{line};
  auto of_server = text.starts_with("SERVER_TRAFFIC_SECRET_0 ");
  if (!of_server && !text.starts_with("CLIENT_TRAFFIC_SECRET_0 "))
    return;
  std::unique_ptr<value> secret{new (std::nothrow) value};
  if (secret != nullptr
      && OPENSSL_hexstr2buf_ex(secret->bytes.data(), secret->bytes.size(),
                               &secret->size, line + text.rfind(' ') + 1, '\0')
           == 1
      && SSL_set_ex_data(const_cast<SSL*>(x), place_of(of_server), secret.get())
           == 1)
    static_cast<void>(secret.release()); // the connection's
}

traffic_secret::traffic_secret(SSL* x, bool of_server) {
  auto kept = static_cast<value*>(SSL_get_ex_data(x, place_of(of_server)));
  if (auto suite = SSL_get_current_cipher(x)) {
    cipher_ = EVP_get_cipherbynid(SSL_CIPHER_get_cipher_nid(suite));
    digest_ = SSL_CIPHER_get_handshake_digest(suite);
  }
  if (SSL_is_init_finished(x) != 1 || SSL_version(x) != TLS1_3_VERSION
      || kept == nullptr || cipher_ == nullptr || digest_ == nullptr)
    throw error("the handshake has not agreed on keys of TLS 1.3");
  value_ = *kept;
}

bool traffic_secret::expand(std::string_view label,
                            std::span<uint8_t> result) const {
  // The length that is wanted; then label and an empty context after theirs.
  auto name = "tls13 " + std::string{label};
  auto info = std::string{'\0', static_cast<char>(result.size()),
                          static_cast<char>(name.size())}
              + name + '\0';
  openssl_ptr<EVP_PKEY_CTX> hkdf{EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr)};
  auto x = hkdf.get();
  auto size = result.size();
  return x != nullptr && EVP_PKEY_derive_init(x) == 1
         && EVP_PKEY_CTX_set_hkdf_mode(x, EVP_KDF_HKDF_MODE_EXPAND_ONLY) == 1
         && EVP_PKEY_CTX_set_hkdf_md(x, digest_) == 1
         && EVP_PKEY_CTX_set1_hkdf_key(x, value_.bytes.data(),
                                       static_cast<int>(value_.size))
              == 1
         && EVP_PKEY_CTX_add1_hkdf_info(
              x, reinterpret_cast<const uint8_t*>(info.data()),
              static_cast<int>(info.size()))
              == 1
         && EVP_PKEY_derive(x, result.data(), &size) == 1;
}

bool traffic_secret::advance() {
  auto next = value_;
  if (!expand("traffic upd", std::span{next.bytes}.first(next.size)))
    return false;
  value_ = next;
  return true;
}

} // namespace caps
