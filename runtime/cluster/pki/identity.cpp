// Creates a cluster's certificate authority (CA), and issues, loads, renews and
// revokes the certificates of its hosts. An identity is the directory with a
// host's key and certificates. A new host gets its certificate in exchange for
// a one-time token.

#include "runtime/cluster/pki/identity.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"
#include "messages/base/files.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include <openssl/x509_vfy.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <fstream>
#include <iterator>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace caps {

namespace fs = std::filesystem;

namespace {

using namespace std::chrono_literals;

constexpr auto certificate_lifetime = std::chrono::hours{24 * 365};
/// A token is redeemed only after the head, and a host with a privacy budget,
/// have loaded the task. That can take hours if they download a large model.
constexpr auto token_lifetime = 24h;
constexpr size_t host_name_max = 64;
constexpr size_t secret_bytes = 16;

std::string read_text(const fs::path& file) {
  std::ifstream in{file, std::ios::binary};
  if (!in)
    throw input_error(
      fmt::format("{}: {}", file.string(), std::strerror(errno)));
  return {std::istreambuf_iterator<char>{in}, {}};
}

/// Writes a file that only its owner can read.
void write_secret(const fs::path& path, std::string_view text) {
  unique_fd file{
    ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file
      || ::write(file.get(), text.data(), text.size()) != std::ssize(text))
    throw input_error(
      fmt::format("{}: {}", path.string(), std::strerror(errno)));
}

/// Creates a directory with mode 0700; an existing one must be empty.
void make_identity_folder(const fs::path& folder) {
  std::error_code problem;
  fs::create_directories(folder, problem);
  if (problem)
    throw input_error(
      fmt::format("{}: {}", folder.string(), problem.message()));
  if (!fs::is_empty(folder))
    throw input_error(folder.string() + ": directory is not empty");
  fs::permissions(folder, fs::perms::owner_all);
}

/// Rejects a key file that is missing or accessible to other users.
void check_secret(const fs::path& file) {
  struct stat status{};
  if (::stat(file.c_str(), &status) != 0)
    throw input_error(
      fmt::format("{}: {}; check --identity, create a head identity with "
                  "`caps_runtime cluster init`, or enroll this host with `join "
                  "--token-file`",
                  file.string(), std::strerror(errno)));
  if ((status.st_mode & 077) != 0)
    throw input_error(
      fmt::format("{}: private key is accessible to other users (mode {:04o}); "
                  "run chmod 600 and consider it possibly compromised",
                  file.string(), status.st_mode & 07777));
}

/// @throws input_error unless the certificate is currently valid and matches
///   the key
void check_certificate(const identity& own, const std::string& location) {
  auto store = X509_STORE_new();
  X509_STORE_add_cert(store, own.authority.get());
  auto context = X509_STORE_CTX_new();
  X509_STORE_CTX_init(context, store, own.certificate.get(), nullptr);
  auto ok = X509_verify_cert(context) == 1;
  std::string reason
    = X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
  X509_STORE_CTX_free(context);
  X509_STORE_free(store);
  if (!ok)
    throw input_error(
      fmt::format("{}: {} (valid from {}; check this machine's clock, or see "
                  "`caps_runtime cluster --help` for renewal)",
                  location, reason, validity_of(own.certificate.get())));
  if (X509_check_private_key(own.certificate.get(), own.key.get()) != 1)
    throw input_error(location + ": certificate does not match host.key");
}

/// Returns the file of a token. Only a hash of the secret is stored.
fs::path token_file(const fs::path& folder, const std::string& secret) {
  return folder / "tokens" / sha256_text(secret);
}

/// Deletes the unused tokens of a host; returns whether there were any.
bool remove_tokens(const fs::path& folder, const std::string& host_name) {
  auto result = false;
  std::error_code missing;
  for (const auto& file : fs::directory_iterator{folder / "tokens", missing}) {
    auto content = nlohmann::json::parse(text_of_file(file), nullptr, false);
    if (content.is_object() && content["host"] == host_name)
      result |= fs::remove(file);
  }
  return result;
}

openssl_ptr<X509> load_certificate(const fs::path& file) {
  return certificate_from(read_text(file), file.string());
}

/// Issues a certificate (PEM) with the CA key in `folder`.
std::string issue_from(const fs::path& folder,
                       const certificate_subject& subject, EVP_PKEY* key) {
  auto key_file = folder / "authority.key";
  check_secret(key_file);
  auto authority_key = key_from(read_text(key_file), key_file.string());
  auto authority = load_certificate(folder / "authority.pem");
  return to_pem(issue_certificate(authority.get(), authority_key.get(), key,
                                  subject, certificate_lifetime)
                  .get());
}

/// Serializes enrollment, renewal and revocation across processes, so that no
/// certificate escapes a concurrent revocation. Closing the result unlocks.
unique_fd lock_authority(const fs::path& folder) {
  check_secret(folder / "authority.key");
  auto file = folder / "authority.lock";
  unique_fd result{::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!result || ::flock(result.get(), LOCK_EX) != 0)
    throw error(
      fmt::format("{}: cannot lock: {}", file.string(), std::strerror(errno)));
  return result;
}

bool is_hexadecimal(std::string_view text) {
  return text.find_first_not_of("0123456789abcdef") == text.npos;
}

} // namespace

void check_host_name(const std::string& name) {
  auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
           || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
  };
  if (name.empty() || name.size() > host_name_max || name.front() == '.'
      || !std::ranges::all_of(name, is_allowed))
    throw input_error(
      fmt::format("invalid host name '{}': expected 1 to {} "
                  "letters, digits, '.', '-' or '_', and no leading '.'",
                  name, host_name_max));
}

void make_cluster(const fs::path& folder, const std::string& head_name) {
  check_host_name(head_name);
  make_identity_folder(folder);
  auto authority_key = make_key();
  auto authority = make_authority(authority_key.get());
  auto key = make_key();
  auto certificate
    = issue_certificate(authority.get(), authority_key.get(), key.get(),
                        {head_name, cluster_role::head}, certificate_lifetime);
  write_secret(folder / "authority.key", to_pem(authority_key.get()));
  fs::create_directory(folder / "tokens");
  fs::permissions(folder / "tokens", fs::perms::owner_all);
  write_secret(folder / "host.key", to_pem(key.get()));
  write_file(folder / "authority.pem", to_pem(authority.get()));
  write_file(folder / "host.pem", to_pem(certificate.get()));
}

identity load_identity(const fs::path& folder) {
  check_secret(folder / "host.key");
  identity result;
  result.authority = load_certificate(folder / "authority.pem");
  result.certificate = load_certificate(folder / "host.pem");
  result.revocations = revocation_list{folder};
  auto key_file = folder / "host.key";
  result.key = key_from(read_text(key_file), key_file.string());
  auto location = (folder / "host.pem").string();
  check_certificate(result, location);
  try {
    result.subject = subject_of(result.certificate.get());
  } catch (const error& e) {
    throw input_error(location + ": " + e.what());
  }
  return result;
}

bool prepare_identity_folder(const fs::path& folder,
                             const std::string& authority_fingerprint) {
  if (std::error_code unusable;
      !fs::exists(folder / "authority.pem", unusable)) {
    make_identity_folder(folder);
    return false;
  }
  auto is_head = fs::exists(folder / "authority.key");
  auto authority = load_certificate(folder / "authority.pem");
  if (is_head || fingerprint_of(authority.get()) != authority_fingerprint)
    throw input_error(fmt::format(
      "{}: contains {}; choose another directory with --identity",
      folder.string(),
      is_head ? "the identity of a head" : "an identity from another cluster"));
  return true;
}

void store_identity(const fs::path& folder, const std::string& authority_pem,
                    const std::string& certificate_pem, EVP_PKEY* key) {
  auto authority = certificate_from(authority_pem, "the CA certificate");
  prepare_identity_folder(folder, fingerprint_of(authority.get()));
  write_file(folder / "authority.pem", authority_pem);
  // `write_secret` only creates new files, so that it controls their mode.
  fs::remove(folder / "host.key");
  write_secret(folder / "host.key", to_pem(key));
  store_certificate(folder, certificate_pem);
}

void store_certificate(const fs::path& folder,
                       const std::string& certificate_pem) {
  auto certificate = certificate_from(certificate_pem, "the new certificate");
  write_file(folder / "host.pem", to_pem(certificate.get()));
}

void create_host_identity(const fs::path& cluster, const std::string& host_name,
                          const fs::path& folder) {
  check_host_name(host_name);
  auto key = make_key();
  auto certificate = issue_from(cluster, {host_name}, key.get());
  store_identity(folder, read_text(cluster / "authority.pem"), certificate,
                 key.get());
}

host_token parse_host_token(const std::string& text) {
  auto dot = text.find('.');
  host_token result{text.substr(0, dot),
                    dot == text.npos ? "" : text.substr(dot + 1)};
  if (result.secret.size() != 2 * secret_bytes
      || result.authority_fingerprint.size() != 64
      || !is_hexadecimal(result.secret)
      || !is_hexadecimal(result.authority_fingerprint))
    throw input_error(
      "--token-file: missing or malformed token; use the one printed by "
      "`caps_runtime cluster add`");
  return result;
}

host_token create_host_token(const fs::path& folder,
                             const std::string& host_name) {
  check_host_name(host_name);
  check_secret(folder / "authority.key");
  auto own = load_identity(folder);
  host_token result{random_secret(secret_bytes),
                    fingerprint_of(own.authority.get())};
  nlohmann::json content;
  content["host"] = host_name;
  content["expires"]
    = std::time(nullptr) + std::chrono::seconds{token_lifetime}.count();
  write_secret(token_file(folder, result.secret), content.dump());
  return result;
}

std::string redeem_host_token(const fs::path& folder, const std::string& secret,
                              const std::string& public_pem) {
  auto file = token_file(folder, secret);
  auto lock = lock_authority(folder);
  auto content = nlohmann::json::parse(text_of_file(file), nullptr, false);
  // Deleting the file uses the token up, even if a later check fails.
  if (std::error_code problem; !fs::remove(file, problem))
    throw input_error("unknown token; it may already have been used");
  if (!content.is_object() || !content.contains("host"))
    throw input_error(
      "the head's record of this token is corrupt; create a new "
      "token with `caps_runtime cluster add`");
  if (content.value("expires", int64_t{0}) < std::time(nullptr))
    throw input_error("the token expired after 24 hours; create a new one "
                      "with `caps_runtime cluster add`");
  auto name = content["host"].get<std::string>();
  auto key = public_key_from(public_pem, "the key of host " + name);
  auto result = issue_from(folder, {name}, key.get());
  // Revoke the certificates of this host, except those for the new key.
  revocation_list{folder}.revoke(name, key.get());
  return result;
}

bool revoke_host(const fs::path& folder, const std::string& host_name) {
  check_host_name(host_name);
  auto lock = lock_authority(folder);
  if (host_name == subject_of(load_certificate(folder / "host.pem").get()).name)
    throw input_error(
      fmt::format("cannot revoke {}: the head holds the CA key; create a new "
                  "cluster with `caps_runtime cluster init`",
                  host_name));
  auto invited = remove_tokens(folder, host_name);
  return revocation_list{folder}.revoke(host_name, nullptr) || invited;
}

std::string renew_certificate(const fs::path& folder, X509* certificate) {
  auto lock = lock_authority(folder);
  revocation_list{folder}.check(certificate);
  return issue_from(folder, subject_of(certificate),
                    X509_get0_pubkey(certificate));
}

void renew_head_certificate(const fs::path& folder) {
  if (std::error_code unusable; !fs::exists(folder / "authority.key", unusable))
    throw input_error(folder.string()
                      + ": not the identity of a head; on a host, run "
                        "`caps_runtime cluster renew HEAD:PORT`");
  auto current = load_certificate(folder / "host.pem");
  store_certificate(folder, renew_certificate(folder, current.get()));
}

} // namespace caps
