// The revoked host certificates of a cluster. An entry revokes all certificates
// that were issued to a host name up to a point in time, except those for its
// current key. Enrolling a host again thus revokes its older certificates. The
// list is a JSON file that every call reads anew. The head changes it and sends
// it to the hosts; a head's own certificate is never revoked.

#include "runtime/cluster/pki/revocation_list.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/file_digest.hpp"
#include "messages/base/files.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <ctime>
#include <map>

namespace caps {

namespace {

struct revocation {
  /// Unix time in seconds, inclusive.
  std::time_t issued_until = 0;
  /// Fingerprint of the host's current key; empty if it has none.
  std::string except_key;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(revocation, issued_until, except_key)

using revocations_by_host = std::map<std::string, revocation>;

revocations_by_host parse_revocations(const std::string& text,
                                      const std::filesystem::path& file) {
  try {
    return nlohmann::json::parse(text).get<revocations_by_host>();
  } catch (const nlohmann::json::exception&) {
    throw input_error(file.string()
                      + ": unreadable or corrupt revocation list; restore it "
                        "from the identity directory of another host");
  }
}

std::string key_fingerprint(EVP_PKEY* key) {
  return key == nullptr ? "" : sha256_text(public_to_pem(key));
}

} // namespace

void revocation_list::check(X509* certificate) const {
  auto subject = subject_of(certificate);
  if (subject.role == cluster_role::head)
    return;
  auto all = parse_revocations(text(), file_);
  auto i = all.find(subject.name);
  if (i != all.end() && issue_time_of(certificate) <= i->second.issued_until
      && key_fingerprint(X509_get0_pubkey(certificate)) != i->second.except_key)
    throw revoked_error(
      fmt::format("the certificate of host {0} has been revoked; to enroll the "
                  "host again, run `caps_runtime cluster add {0}` on the head",
                  subject.name));
}

bool revocation_list::revoke(const std::string& host,
                             EVP_PKEY* kept_key) const {
  auto all = parse_revocations(text(), file_);
  auto is_known = all.contains(host);
  auto& entry = all[host];
  // The clock may have been set back.
  entry.issued_until = std::max(entry.issued_until, std::time(nullptr));
  entry.except_key = key_fingerprint(kept_key);
  store(nlohmann::json(all).dump(2) + "\n");
  return is_known;
}

std::string revocation_list::text() const {
  std::error_code problem;
  return exists(file_, problem) || problem ? text_of_file(file_) : "{}";
}

void revocation_list::store(const std::string& content) const {
  if (content != text())
    write_file(file_, content);
}

} // namespace caps
