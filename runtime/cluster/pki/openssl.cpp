// Helpers for calling OpenSSL and reporting its errors.

#include "runtime/cluster/pki/openssl.hpp"

#include "messages/base/errors.hpp"

#include <openssl/err.h>

namespace caps {

std::string take_openssl_error() {
  auto code = ERR_get_error();
  ERR_clear_error();
  if (code == 0)
    return "unknown OpenSSL error";
  auto reason = ERR_reason_error_string(code);
  return reason == nullptr ? "OpenSSL error " + std::to_string(code) : reason;
}

void throw_openssl(const std::string& description) {
  throw error(description + ": " + take_openssl_error());
}

} // namespace caps
