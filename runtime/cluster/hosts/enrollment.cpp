// Enrolls a host in a cluster: exchanges a one-time token for a certificate.
// This is the host's side, which `caps_runtime join --token-file` runs. The
// identity is the directory with the host's key and certificates.

#include "runtime/cluster/hosts/enrollment.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <optional>
#include <thread>

namespace caps {

namespace {

using namespace std::chrono_literals;

/// Returns `nullopt` if interrupted while waiting for the head.
std::optional<enrollment> redeem_at_head(const host_service_settings& settings,
                                         const host_token& token,
                                         EVP_PKEY* key) {
  for (auto first = true; !settings.interrupted || !*settings.interrupted;
       first = false) {
    try {
      return enroll(settings.head, token, key,
                    std::chrono::steady_clock::now() + 10s);
    } catch (const retryable_error&) {
      if (first)
        print_diagnostic("waiting for a head at {} to enroll this host\n",
                         settings.head.text());
      std::this_thread::sleep_for(1s);
    }
  }
  return std::nullopt;
}

} // namespace

host_token read_host_token(const std::filesystem::path& file) {
  constexpr int token_bytes_max = 256;
  std::ifstream in;
  if (file != "-")
    in.open(file);
  if (!in)
    throw input_error(
      fmt::format("--token-file: {}: {}", file.string(), std::strerror(errno)));
  std::string text;
  (file == "-" ? std::cin : in) >> std::setw(token_bytes_max) >> text;
  return parse_host_token(text);
}

void enroll_this_host(const host_service_settings& settings,
                      const host_token& token, bool keep_identity) {
  const auto& folder = settings.identity;
  auto enrolled = prepare_identity_folder(folder, token.authority_fingerprint);
  if (enrolled && keep_identity)
    return;
  // The private key stays on this host. The head signs only its public half.
  auto key = make_key();
  std::optional<enrollment> issued;
  try {
    issued = redeem_at_head(settings, token, key.get());
  } catch (const error& e) {
    // A restarted service presents its used token again, which is rejected.
    if (!enrolled)
      throw;
    print_diagnostic("warning: {}; keeping the identity in {}\n", e.what(),
                     folder.string());
  }
  if (!issued)
    return;
  store_identity(folder, issued->authority, issued->certificate, key.get());
  print_diagnostic("{}: enrolled as host {}\n", folder.string(),
                   load_identity(folder).subject.name);
}

} // namespace caps
