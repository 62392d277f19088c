// Authenticates viewer requests. A secret token in the URL keeps out other
// local users. The checks of the Host and Origin headers keep out other
// websites, including by DNS rebinding.

#include "runtime/reporting/viewer/http_auth.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <array>

namespace caps {

http_auth::http_auth(uint16_t port) : port_(port) {
  std::array<unsigned char, 16> bits{};
  if (RAND_bytes(bits.data(), static_cast<int>(bits.size())) != 1)
    throw error(
      "cannot generate an access token: no secure random source is available");
  for (auto octet : bits)
    token_ += fmt::format("{:02x}", octet);
}

std::string http_auth::address() const {
  return fmt::format("http://127.0.0.1:{}/?token={}", port_, token_);
}

bool http_auth::is_same_origin(std::string_view host,
                               std::string_view origin) const {
  for (auto name : {"127.0.0.1", "localhost"}) {
    auto own = fmt::format("{}:{}", name, port_);
    if (host == own)
      return origin.empty() || origin == "http://" + own;
  }
  return false;
}

bool http_auth::is_token(std::string_view text) const {
  return text.size() == token_.size()
         && CRYPTO_memcmp(text.data(), token_.data(), token_.size()) == 0;
}

std::string_view http_auth::token_in(std::string_view target) {
  constexpr std::string_view name = "token=";
  auto at = target.find('?');
  while (at != std::string_view::npos) {
    target.remove_prefix(at + 1);
    at = target.find('&');
    if (target.starts_with(name))
      return target.substr(0, at).substr(name.size());
  }
  return {};
}

} // namespace caps
