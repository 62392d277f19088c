// Creates the keys and X.509 certificates with which the hosts of a cluster
// authenticate each other.

#include "runtime/cluster/pki/certificate.hpp"

#include "messages/base/errors.hpp"

#include <openssl/asn1.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <ctime>
#include <vector>

namespace caps {

namespace {

using std::chrono::hours;
using std::chrono::seconds;

constexpr auto authority_lifetime = hours{24 * 3650};

/// Tolerated clock skew between hosts.
constexpr auto clock_tolerance = std::chrono::minutes{5};

std::string hexadecimal(std::span<const unsigned char> bytes) {
  return fmt::format("{:02x}", fmt::join(bytes, ""));
}

/// Creates an unsigned certificate without names or extensions.
openssl_ptr<X509> blank_certificate(EVP_PKEY* key, hours lifetime) {
  openssl_ptr<X509> result{X509_new()};
  std::array<unsigned char, 16> serial{};
  if (result == nullptr || RAND_bytes(serial.data(), serial.size()) != 1)
    throw_openssl("cannot create a certificate");
  // RFC 5280 requires a positive serial number.
  serial[0] &= 0x7f;
  auto number = BN_bin2bn(serial.data(), serial.size(), nullptr);
  BN_to_ASN1_INTEGER(number, X509_get_serialNumber(result.get()));
  BN_free(number);
  X509_set_version(result.get(), X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(result.get()),
                  -static_cast<long>(seconds{clock_tolerance}.count()));
  X509_gmtime_adj(X509_getm_notAfter(result.get()),
                  static_cast<long>(seconds{lifetime}.count()));
  if (X509_set_pubkey(result.get(), key) != 1)
    throw_openssl("cannot create a certificate");
  return result;
}

void add_name(X509_NAME* name, const char* field, std::string_view text) {
  if (X509_NAME_add_entry_by_txt(
        name, field, MBSTRING_UTF8,
        reinterpret_cast<const unsigned char*>(text.data()),
        static_cast<int>(text.size()), -1, 0)
      != 1)
    throw_openssl(fmt::format("cannot create a certificate for '{}'", text));
}

void add_extension(X509* target, X509* issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, target, nullptr, nullptr, 0);
  auto extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value);
  if (extension == nullptr)
    throw_openssl("cannot create a certificate");
  X509_add_ext(target, extension, -1);
  X509_EXTENSION_free(extension);
}

void sign(X509* certificate, EVP_PKEY* key) {
  if (X509_sign(certificate, key, EVP_sha256()) == 0)
    throw_openssl("cannot sign a certificate");
}

std::string field_of(X509* certificate, int field) {
  auto name = X509_get_subject_name(certificate);
  auto i = X509_NAME_get_index_by_NID(name, field, -1);
  if (i < 0)
    return {};
  auto text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i));
  unsigned char* bytes = nullptr;
  auto length = ASN1_STRING_to_UTF8(&bytes, text);
  if (length < 0)
    return {};
  std::string result{reinterpret_cast<char*>(bytes),
                     static_cast<size_t>(length)};
  OPENSSL_free(bytes);
  return result;
}

openssl_ptr<BIO> reader_of(std::string_view text) {
  return openssl_ptr<BIO>{
    BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))};
}

template <class Write>
std::string written(Write write) {
  openssl_ptr<BIO> out{BIO_new(BIO_s_mem())};
  if (write(out.get()) != 1)
    throw_openssl("cannot write a key or certificate");
  char* data = nullptr;
  auto length = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<size_t>(length)};
}

std::string time_text(const ASN1_TIME* moment) {
  std::tm result{};
  ASN1_TIME_to_tm(moment, &result);
  return fmt::format("{:%Y-%m-%d %H:%M}", result);
}

} // namespace

std::string_view to_string(cluster_role role) noexcept {
  return role == cluster_role::head ? "head" : "host";
}

openssl_ptr<EVP_PKEY> make_key() {
  openssl_ptr<EVP_PKEY> result{EVP_EC_gen("P-256")};
  if (result == nullptr)
    throw_openssl("cannot generate a key");
  return result;
}

openssl_ptr<X509> make_authority(EVP_PKEY* key) {
  auto result = blank_certificate(key, authority_lifetime);
  auto name = X509_get_subject_name(result.get());
  add_name(name, "O", "CaPS");
  add_name(name, "CN", "authority " + random_secret(4));
  X509_set_issuer_name(result.get(), name);
  // The CA signs only host certificates: pathlen:0 rules out intermediate CAs.
  add_extension(result.get(), result.get(), NID_basic_constraints,
                "critical,CA:TRUE,pathlen:0");
  add_extension(result.get(), result.get(), NID_key_usage,
                "critical,keyCertSign");
  sign(result.get(), key);
  return result;
}

openssl_ptr<X509> issue_certificate(X509* authority, EVP_PKEY* authority_key,
                                    EVP_PKEY* key,
                                    const certificate_subject& subject,
                                    hours lifetime) {
  auto result = blank_certificate(key, lifetime);
  auto name = X509_get_subject_name(result.get());
  add_name(name, "O", "CaPS");
  // `subject_of` reads the role and the host name back from these two fields.
  add_name(name, "OU", to_string(subject.role));
  add_name(name, "CN", subject.name);
  X509_set_issuer_name(result.get(), X509_get_subject_name(authority));
  add_extension(result.get(), authority, NID_basic_constraints,
                "critical,CA:FALSE");
  add_extension(result.get(), authority, NID_key_usage,
                "critical,digitalSignature");
  // The same certificate serves for dialing and for accepting connections.
  add_extension(result.get(), authority, NID_ext_key_usage,
                "serverAuth,clientAuth");
  sign(result.get(), authority_key);
  return result;
}

certificate_subject subject_of(X509* certificate) {
  auto name = field_of(certificate, NID_commonName);
  auto unit = field_of(certificate, NID_organizationalUnitName);
  for (auto role : {cluster_role::head, cluster_role::host})
    if (!name.empty() && unit == to_string(role))
      return {name, role};
  throw error("not a cluster certificate: host name or role is missing");
}

std::string fingerprint_of(X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  unsigned length = 0;
  if (X509_digest(certificate, EVP_sha256(), bytes.data(), &length) != 1)
    throw_openssl("cannot compute the certificate fingerprint");
  return hexadecimal(std::span{bytes}.first(length));
}

/// Undoes the backdating by `clock_tolerance`, because the revocation list
/// compares this time with that of a revocation.
std::time_t issue_time_of(X509* certificate) {
  std::tm not_before{};
  ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &not_before);
  return ::timegm(&not_before) + seconds{clock_tolerance}.count();
}

std::string validity_of(X509* certificate) {
  return fmt::format("{} to {} UTC",
                     time_text(X509_get0_notBefore(certificate)),
                     time_text(X509_get0_notAfter(certificate)));
}

std::string to_pem(X509* certificate) {
  return written(
    [&](BIO* out) { return PEM_write_bio_X509(out, certificate); });
}

std::string to_pem(EVP_PKEY* key) {
  return written([&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr,
                                    nullptr);
  });
}

std::string public_to_pem(EVP_PKEY* key) {
  return written([&](BIO* out) { return PEM_write_bio_PUBKEY(out, key); });
}

openssl_ptr<X509> certificate_from(std::string_view pem,
                                   const std::string& description) {
  openssl_ptr<X509> result{
    PEM_read_bio_X509(reader_of(pem).get(), nullptr, nullptr, nullptr)};
  if (result == nullptr)
    throw_openssl(description + ": not a PEM certificate");
  return result;
}

openssl_ptr<EVP_PKEY> key_from(std::string_view pem,
                               const std::string& description) {
  // Keeps OpenSSL from prompting for the passphrase of an encrypted key.
  auto no_passphrase = [](char*, int, int, void*) { return -1; };
  openssl_ptr<EVP_PKEY> result{PEM_read_bio_PrivateKey(
    reader_of(pem).get(), nullptr, no_passphrase, nullptr)};
  if (result == nullptr)
    throw_openssl(description + ": not a PEM private key");
  return result;
}

openssl_ptr<EVP_PKEY> public_key_from(std::string_view pem,
                                      const std::string& description) {
  openssl_ptr<EVP_PKEY> result{
    PEM_read_bio_PUBKEY(reader_of(pem).get(), nullptr, nullptr, nullptr)};
  if (result == nullptr)
    throw_openssl(description + ": not a PEM public key");
  return result;
}

std::string random_secret(size_t bytes) {
  std::vector<unsigned char> result(bytes);
  if (RAND_bytes(result.data(), static_cast<int>(bytes)) != 1)
    throw_openssl("cannot get random bytes");
  return hexadecimal(result);
}

} // namespace caps
