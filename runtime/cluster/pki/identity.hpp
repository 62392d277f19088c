#pragma once

#include "runtime/cluster/pki/certificate.hpp"
#include "runtime/cluster/pki/revocation_list.hpp"

#include <filesystem>
#include <string>

namespace caps {

// A host's TLS credentials are stored in an identity directory. Keys and tokens
// must be readable only by their owner.
//
//     authority.pem     certificate of the cluster's certificate authority (CA)
//     host.pem          this host's certificate
//     host.key          this host's private key
//     revocations.json  the head's `revocation_list`, or a copy of it
//     authority.key     the CA's private key (head only)
//     tokens/           unused enrollment tokens (head only)

/// A host's certificate and private key, and the CA certificate for verifying
/// peers.
struct identity {
  certificate_subject subject;
  openssl_ptr<X509> authority;
  openssl_ptr<X509> certificate;
  openssl_ptr<EVP_PKEY> key;
  revocation_list revocations;
};

/// @throws input_error unless `name` consists of 1 to 64 letters, digits, '.',
///   '-' or '_', and does not start with '.'
void check_host_name(const std::string& name);

/// Creates a CA and the head's identity in a new or empty directory.
/// @throws input_error if the name is invalid or the directory is unusable
void make_cluster(const std::filesystem::path& folder,
                  const std::string& head_name);

/// Loads and validates an identity directory.
/// @throws input_error if files are missing, other users can read the key, or
///   the certificate is invalid or outside its validity period
identity load_identity(const std::filesystem::path& folder);

/// Returns whether `folder` holds a host identity from the CA with this
/// fingerprint, valid or not. Otherwise creates it as an empty directory.
/// @throws input_error if it holds anything else
bool prepare_identity_folder(const std::filesystem::path& folder,
                             const std::string& authority_fingerprint);

/// Saves an identity obtained by enrollment, replacing one from the same CA.
void store_identity(const std::filesystem::path& folder,
                    const std::string& authority_pem,
                    const std::string& certificate_pem, EVP_PKEY* key);

/// Creates a host identity in the empty directory `folder`, without a token.
/// Requires read access to the CA key in `cluster` (see `make_cluster`). The
/// hosts of a scheduler job enroll themselves this way.
/// @throws input_error if the name is invalid or a directory is unusable
void create_host_identity(const std::filesystem::path& cluster,
                          const std::string& host_name,
                          const std::filesystem::path& folder);

// -- tokens -------------------------------------------------------------------

/// A single-use token, valid for 24 hours, that enrolls a new host in the
/// cluster.
struct host_token {
  /// Authenticates the host to the head.
  std::string secret;
  /// Authenticates the head to the host by pinning the CA.
  std::string authority_fingerprint;

  std::string text() const { return secret + "." + authority_fingerprint; }
};

/// @throws input_error if `text` is not a well-formed token
host_token parse_host_token(const std::string& text);

/// Creates an enrollment token for a host; `folder` is the head's identity
/// directory.
host_token create_host_token(const std::filesystem::path& folder,
                             const std::string& host_name);

/// Consumes a token and returns the certificate (PEM) issued for `public_pem`.
/// Revokes the host's certificates for all other keys.
/// @throws input_error if the token is unknown, used or expired
std::string redeem_host_token(const std::filesystem::path& folder,
                              const std::string& secret,
                              const std::string& public_pem);

// -- revocation and renewal ---------------------------------------------------

/// Revokes all certificates and unused tokens of a host; `folder` is the head's
/// identity directory.
/// @returns whether the head has a record of this host
/// @throws input_error if `host_name` is invalid or names the head
bool revoke_host(const std::filesystem::path& folder,
                 const std::string& host_name);

/// Issues a new certificate (PEM) with the subject and key of `certificate`,
/// using the CA key in `folder`.
/// @throws revoked_error if `certificate` is revoked
std::string renew_certificate(const std::filesystem::path& folder,
                              X509* certificate);

/// Renews the certificate in the head's directory, even if it has expired.
void renew_head_certificate(const std::filesystem::path& folder);

/// Atomically replaces the certificate in an identity directory.
void store_certificate(const std::filesystem::path& folder,
                       const std::string& certificate_pem);

} // namespace caps
