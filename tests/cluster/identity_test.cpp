#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/pki/identity.hpp"
#include "tests/support/files.hpp"

#include <nlohmann/json.hpp>

#include <openssl/x509.h>

namespace identity_test {

using namespace caps;
using namespace caps::test;
namespace fs = std::filesystem;

namespace {

fs::perms mode_of(const fs::path& x) {
  return fs::status(x).permissions();
}

/// Returns a new public key in PEM format, as sent to the head.
std::string public_key() {
  return public_to_pem(make_key().get());
}

/// Enrolls a host with a new key and returns its certificate.
openssl_ptr<X509> enrolled(const fs::path& head, const std::string& name) {
  auto token = create_host_token(head, name);
  return certificate_from(redeem_host_token(head, token.secret, public_key()),
                          name);
}

} // namespace

TEST_CASE("a new cluster has a CA and a head identity", "[identity]") {
  temporary_folder folder;
  make_cluster(folder / "cluster", "head.lab");
  auto own = load_identity(folder / "cluster");
  CHECK(own.subject.name == "head.lab");
  CHECK(own.subject.role == cluster_role::head);
  constexpr auto secret = fs::perms::owner_read | fs::perms::owner_write;
  CHECK(mode_of(folder / "cluster/host.key") == secret);
  CHECK(mode_of(folder / "cluster/authority.key") == secret);
  CHECK(mode_of(folder / "cluster") == fs::perms::owner_all);
  CHECK_THROWS_WITH(make_cluster(folder / "cluster", "head"),
                    contains("is not empty"));
  CHECK_THROWS_WITH(make_cluster(folder / "other", "no host"),
                    contains("invalid host name"));
}

TEST_CASE("a token enrolls one host, once", "[identity]") {
  temporary_folder folder;
  auto head = folder / "cluster";
  make_cluster(head, "head");
  auto token = parse_host_token(create_host_token(head, "b").text());
  auto own = load_identity(head);
  CHECK(token.authority_fingerprint == fingerprint_of(own.authority.get()));
  auto key = make_key();
  auto certificate
    = redeem_host_token(head, token.secret, public_to_pem(key.get()));
  store_identity(folder / "b", read_text(head / "authority.pem"), certificate,
                 key.get());
  auto host = load_identity(folder / "b");
  CHECK(host.subject.name == "b");
  CHECK(host.subject.role == cluster_role::host);
  CHECK_THROWS_WITH(redeem_host_token(head, token.secret, public_key()),
                    contains("unknown token"));
  CHECK_THROWS_WITH(redeem_host_token(head, std::string(32, '0'), public_key()),
                    contains("unknown token"));
  // Only a head can issue tokens.
  CHECK_THROWS_AS(create_host_token(folder / "b", "c"), input_error);
  CHECK_THROWS_AS(parse_host_token("a.b"), input_error);
}

TEST_CASE("a token expires after 24 hours", "[identity]") {
  temporary_folder folder;
  auto head = folder / "cluster";
  make_cluster(head, "head");
  auto token = create_host_token(head, "b");
  auto file = fs::directory_iterator{head / "tokens"}->path();
  auto content = nlohmann::json::parse(read_text(file));
  content["expires"] = content["expires"].get<int64_t>() - (24 * 3600 + 1);
  write_text(file, content.dump());
  CHECK_THROWS_WITH(redeem_host_token(head, token.secret, public_key()),
                    contains("expired after 24 hours"));
}

TEST_CASE("enrollment and revocation void earlier certificates", "[identity]") {
  temporary_folder folder;
  auto head = folder / "cluster";
  make_cluster(head, "head");
  revocation_list list{head};
  auto other = enrolled(head, "c");
  auto first = enrolled(head, "b");
  auto renewed = certificate_from(renew_certificate(head, first.get()), "b");
  CHECK_NOTHROW(list.check(first.get()));
  CHECK_NOTHROW(list.check(renewed.get()));

  auto second = enrolled(head, "b");
  CHECK_THROWS_AS(list.check(first.get()), revoked_error);
  CHECK_THROWS_AS(list.check(renewed.get()), revoked_error);
  CHECK_THROWS_AS(renew_certificate(head, first.get()), revoked_error);
  CHECK_NOTHROW(list.check(second.get()));

  auto unused = create_host_token(head, "b");
  CHECK(revoke_host(head, "b"));
  CHECK_THROWS_AS(list.check(second.get()), revoked_error);
  CHECK_THROWS_WITH(redeem_host_token(head, unused.secret, public_key()),
                    contains("unknown token"));
  CHECK_NOTHROW(list.check(enrolled(head, "b").get()));
  CHECK_NOTHROW(list.check(other.get()));

  // A certificate that a later scheduler job issues is not affected.
  X509_gmtime_adj(X509_getm_notBefore(first.get()), 0);
  CHECK_NOTHROW(list.check(first.get()));

  CHECK_FALSE(revoke_host(head, "misspelled"));
  CHECK_THROWS_WITH(revoke_host(head, "head"), contains("holds the CA key"));
  write_text(head / "revocations.json", "[");
  CHECK_THROWS_WITH(list.check(other.get()), contains("corrupt"));
}

TEST_CASE("the head renews its expired certificate", "[identity]") {
  temporary_folder folder;
  auto head = folder / "cluster";
  make_cluster(head, "head");
  auto own = load_identity(head);
  auto authority_key = key_from(read_text(head / "authority.key"), "key");
  X509_gmtime_adj(X509_getm_notAfter(own.certificate.get()), -60);
  X509_sign(own.certificate.get(), authority_key.get(), EVP_sha256());
  store_certificate(head, to_pem(own.certificate.get()));
  CHECK_THROWS_WITH(load_identity(head), contains("expired"));
  renew_head_certificate(head);
  CHECK(load_identity(head).subject.role == cluster_role::head);
}

TEST_CASE("an invalid identity is rejected with the reason", "[identity]") {
  temporary_folder folder;
  auto head = folder / "cluster";
  CHECK_THROWS_WITH(load_identity(head), contains("cluster init"));
  make_cluster(head, "head");
  SECTION("key readable by other users") {
    fs::permissions(head / "host.key", fs::perms{0644});
    CHECK_THROWS_WITH(load_identity(head),
                      contains("accessible to other users"));
  }
  SECTION("malformed certificate") {
    write_text(head / "host.pem", "nonsense");
    CHECK_THROWS_WITH(load_identity(head), contains("not a PEM certificate"));
  }
  SECTION("certificate from another CA") {
    make_cluster(folder / "other", "head");
    fs::copy_file(folder / "other/host.pem", head / "host.pem",
                  fs::copy_options::overwrite_existing);
    CHECK_THROWS_AS(load_identity(head), input_error);
  }
  SECTION("certificate for another key") {
    fs::copy_file(head / "authority.key", head / "host.key",
                  fs::copy_options::overwrite_existing);
    CHECK_THROWS_WITH(load_identity(head), contains("does not match host.key"));
  }
  SECTION("not yet valid because the clock is an hour behind") {
    auto own = load_identity(head);
    auto authority_key = key_from(read_text(head / "authority.key"), "key");
    X509_gmtime_adj(X509_getm_notBefore(own.certificate.get()), 3600);
    X509_sign(own.certificate.get(), authority_key.get(), EVP_sha256());
    write_text(head / "host.pem", to_pem(own.certificate.get()));
    CHECK_THROWS_WITH(load_identity(head),
                      contains("not yet valid")
                        && contains("check this machine's clock"));
  }
}

} // namespace identity_test
