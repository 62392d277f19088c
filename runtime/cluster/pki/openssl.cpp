// Helpers for calling OpenSSL and reporting its errors.

#include "runtime/cluster/pki/openssl.hpp"

#include "messages/base/errors.hpp"

#include <openssl/err.h>

namespace caps {

void throw_openssl(const std::string& description) {
  auto code = ERR_get_error();
  ERR_clear_error();
  if (code == 0)
    throw error(description + ": unknown OpenSSL error");
  auto reason = ERR_reason_error_string(code);
  throw error(
    description + ": "
    + (reason == nullptr ? "OpenSSL error " + std::to_string(code) : reason));
}

} // namespace caps
