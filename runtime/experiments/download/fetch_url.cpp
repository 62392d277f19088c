#include "runtime/experiments/download/fetch_url.hpp"

#include "messages/base/errors.hpp"

#include <curl/curl.h>
#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <memory>

#include <unistd.h>

namespace caps {

namespace {

constexpr size_t content_bytes_max = size_t{1} << 30;
constexpr long stall_seconds = 60;

/// Returns the file of trusted certificates, or null. The default of a bundled
/// libcurl fits only the distribution that built it.
const char* certificate_bundle() {
  if (auto chosen = std::getenv("SSL_CERT_FILE"); chosen && *chosen != '\0')
    return chosen;
  for (auto file : {"/etc/ssl/certs/ca-certificates.crt", // Debian, Arch
                    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // RHEL
                    "/etc/ssl/ca-bundle.pem"})                           // SUSE
    if (::access(file, R_OK) == 0)
      return file;
  return nullptr;
}

size_t append_content(char* data, size_t, size_t count, void* target) noexcept {
  auto& content = *static_cast<std::string*>(target);
  if (content.size() + count > content_bytes_max)
    return 0;
  content.append(data, count);
  return count;
}

} // namespace

std::string fetch_url(const std::string& url) {
  std::string content;
  std::array<char, CURL_ERROR_SIZE> reason{};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl{curl_easy_init(),
                                                           curl_easy_cleanup};
  if (curl == nullptr)
    throw error("cannot initialize libcurl");
  auto set = [&](CURLoption option, auto value) {
    curl_easy_setopt(curl.get(), option, value);
  };
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_USERAGENT, "caps_runtime");
  set(CURLOPT_FAILONERROR, 1L);
  set(CURLOPT_FOLLOWLOCATION, 1L);
  set(CURLOPT_MAXREDIRS, 10L);
  set(CURLOPT_CONNECTTIMEOUT, stall_seconds);
  set(CURLOPT_LOW_SPEED_LIMIT, 1L);
  set(CURLOPT_LOW_SPEED_TIME, stall_seconds);
  set(CURLOPT_ERRORBUFFER, reason.data());
  set(CURLOPT_WRITEFUNCTION, append_content);
  set(CURLOPT_WRITEDATA, &content);
  if (auto bundle = certificate_bundle())
    set(CURLOPT_CAINFO, bundle);
  auto code = curl_easy_perform(curl.get());
  if (code == CURLE_OK)
    return content;
  throw data_error(fmt::format("cannot download {}: {}", url,
                               code == CURLE_WRITE_ERROR
                                 ? "the file is larger than 1 GiB"
                               : reason[0] != '\0' ? reason.data()
                                                   : curl_easy_strerror(code)));
}

} // namespace caps
