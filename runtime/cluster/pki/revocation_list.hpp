#pragma once

#include "messages/base/errors.hpp"
#include "runtime/cluster/pki/certificate.hpp"

#include <filesystem>
#include <string>

namespace caps {

/// A certificate has been revoked; retrying cannot help.
class revoked_error : public error {
public:
  using error::error;
};

/// The revoked host certificates of a cluster. Every call reads the file, so a
/// change takes effect in running processes.
///
/// An entry covers all certificates issued to a host name up to a point in
/// time. An X.509 CRL would need their serial numbers, which the head does not
/// know for the certificates that hosts of a scheduler job issue themselves.
///
/// All operations throw `error` if the file exists but is unusable.
class revocation_list {
public:
  /// An empty list without a file.
  revocation_list() = default;

  /// The list in an identity directory.
  explicit revocation_list(const std::filesystem::path& identity)
    : file_(identity / "revocations.json") {}

  /// @throws revoked_error if the certificate is revoked
  void check(X509* certificate) const;

  /// Revokes the certificates issued to `host` so far, except those for
  /// `kept_key`, which may be null. The caller must exclude other writers.
  /// @returns whether the host had an entry before
  bool revoke(const std::string& host, EVP_PKEY* kept_key) const;

  /// The serialized list, which the head sends to its hosts.
  std::string text() const;

  /// Atomically replaces the list with the `text()` of another.
  void store(const std::string& content) const;

private:
  std::filesystem::path file_;
};

} // namespace caps
