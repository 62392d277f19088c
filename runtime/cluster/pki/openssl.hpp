// Helpers for calling OpenSSL and reporting its errors.

#pragma once

#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <string>

namespace caps {

/// Deleter for OpenSSL objects.
struct openssl_free {
  void operator()(BIO* x) const noexcept { BIO_free(x); }
  void operator()(EVP_PKEY* x) const noexcept { EVP_PKEY_free(x); }
  void operator()(SSL* x) const noexcept { SSL_free(x); }
  void operator()(X509* x) const noexcept { X509_free(x); }
};

template <class T>
using openssl_ptr = std::unique_ptr<T, openssl_free>;

/// Throws `error` with `description`, followed by the earliest OpenSSL error of
/// this thread. Clears the error queue.
[[noreturn]] void throw_openssl(const std::string& description);

} // namespace caps
