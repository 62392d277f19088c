// Creates the keys and X.509 certificates with which the hosts of a cluster
// authenticate each other.

#pragma once

#include "runtime/cluster/pki/openssl.hpp"

#include <chrono>
#include <ctime>
#include <string>
#include <string_view>

namespace caps {

/// The role that an X.509 certificate grants in a cluster.
enum class cluster_role {
  /// Holds the certificate authority (CA), starts runs and enrolls hosts.
  head,
  /// Participates in runs.
  host,
};

std::string_view to_string(cluster_role role) noexcept;

/// The subject of a certificate.
struct certificate_subject {
  /// Host name (the common name).
  std::string name;
  cluster_role role = cluster_role::host;
};

/// Generates a P-256 private key.
/// @throws error if OpenSSL fails
openssl_ptr<EVP_PKEY> make_key();

/// Creates a self-signed CA certificate, valid for ten years.
openssl_ptr<X509> make_authority(EVP_PKEY* key);

/// Issues a CA-signed certificate for `key` with the given validity period. It
/// is backdated by five minutes to tolerate clock skew.
openssl_ptr<X509> issue_certificate(X509* authority, EVP_PKEY* authority_key,
                                    EVP_PKEY* key,
                                    const certificate_subject& subject,
                                    std::chrono::hours lifetime);

/// @throws error if the certificate has no host name or cluster role
certificate_subject subject_of(X509* certificate);

/// SHA-256 of a certificate, in hexadecimal.
std::string fingerprint_of(X509* certificate);

/// Returns the Unix time at which `issue_certificate` created a certificate.
std::time_t issue_time_of(X509* certificate);

/// Formats the validity period in UTC: "2026-01-01 10:00 to ...".
std::string validity_of(X509* certificate);

// -- PEM ----------------------------------------------------------------------

std::string to_pem(X509* certificate);
std::string to_pem(EVP_PKEY* private_key);
std::string public_to_pem(EVP_PKEY* key);

/// The parsers throw `error`, prefixed with `description`, on invalid PEM.
openssl_ptr<X509> certificate_from(std::string_view pem,
                                   const std::string& description);
openssl_ptr<EVP_PKEY> key_from(std::string_view pem,
                               const std::string& description);
openssl_ptr<EVP_PKEY> public_key_from(std::string_view pem,
                                      const std::string& description);

// -- secrets ------------------------------------------------------------------

/// Returns cryptographically secure random bytes in hexadecimal.
std::string random_secret(size_t bytes);

} // namespace caps
