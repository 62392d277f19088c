// Downloads the missing and corrupt files of a dataset to its subdirectory of
// `data_folder()`, and unpacks archives.

#include "runtime/experiments/download/download_dataset.hpp"

#include "messages/base/atomic_file.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/file_digest.hpp"
#include "messages/base/files.hpp"
#include "models/data/published_data.hpp"
#include "runtime/os/standard_streams.hpp"
#include "runtime/os/subprocess.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include <fcntl.h>
#include <sys/file.h>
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

/// The write callback of libcurl. Returning 0 aborts the transfer.
size_t append_content(char* data, size_t, size_t count, void* target) noexcept {
  auto& content = *static_cast<std::string*>(target);
  if (content.size() + count > content_bytes_max)
    return 0;
  content.append(data, count);
  return count;
}

/// Returns the content at an http, https or file URL. Follows redirects and
/// honors `http_proxy`, `https_proxy`, `no_proxy` and `SSL_CERT_FILE`.
/// @throws data_error if the transfer fails, stalls for a minute or exceeds
///   1 GiB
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

namespace fs = std::filesystem;

/// Creates `folder` and waits until no other download uses it.
unique_fd lock_download_folder(const fs::path& folder) {
  std::error_code problem;
  fs::create_directories(folder, problem);
  if (problem)
    throw error(fmt::format(
      "cannot create {}: {}; set CAPS_DATA_DIR to a writable directory",
      folder.string(), problem.message()));
  unique_fd result{::open(folder.c_str(), O_RDONLY | O_CLOEXEC)};
  ::flock(result.get(), LOCK_EX); // some network file systems have no locks
  return result;
}

bool is_accepted(const std::string& checksum, const published_file& file,
                 const download_options& options) {
  return checksum == file.sha256
         || std::ranges::any_of(options.checksums,
                                [&](const std::string& accepted) {
                                  return boost::iequals(accepted, checksum);
                                });
}

/// Returns whether `path` is the published file, and says why not if it exists.
bool is_present(const fs::path& path, const published_file& file,
                const download_options& options) {
  if (!fs::is_regular_file(path))
    return false;
  auto found = sha256_text(text_of_file(path));
  if (is_accepted(found, file, options))
    return true;
  print("{} differs from the published file; to keep it, add --sha256 {}\n",
        path.string(), found);
  return false;
}

std::string fetch_verified(const published_file& file,
                           const download_options& options) {
  auto url = options.mirror.empty()
               ? published_datasets().at(options.dataset).url
               : options.mirror;
  if (std::error_code unknown; fs::is_directory(url, unknown))
    url = "file://" + fs::absolute(url).string();
  url += (url.ends_with('/') ? "" : "/") + file.name;
  print("downloading {}\n", url);
  flush_standard_output();
  std::string content;
  try {
    content = fetch_url(url);
  } catch (const data_error& e) {
    throw data_error(fmt::format("{}; try again or use --mirror; {}", e.what(),
                                 offline_instructions(options.dataset)));
  }
  if (auto found = sha256_text(content); !is_accepted(found, file, options))
    throw data_error(fmt::format(
      "{} has SHA-256 {}, expected {}; try again or use another --mirror", url,
      found, file.sha256));
  return content;
}

/// Puts the files below an archive's top directory next to the archive.
void unpack_archive(const fs::path& archive) {
  auto folder = archive.parent_path();
  // Unpack into a separate directory, so that nothing reaches the dataset's
  // directory before all entries are known to be regular files.
  auto staging = folder / "unpacking.tmp";
  fs::remove_all(staging);
  fs::create_directory(staging);
  // `--transform` reduces each path to its top directory and file name. Without
  // it, `--strip-components` would turn "top//path" into the absolute "/path".
  run_subprocess(
    {"tar", "--extract", "--gzip", "--no-same-owner", "--no-same-permissions",
     "--transform=s,/.*/,/,g", "--strip-components=1", "--file",
     fs::absolute(archive).string(), "--directory", staging.string()},
    "tar", {});
  auto files = folder_entries(staging);
  std::erase_if(files, [](const fs::path& path) {
    return fs::is_directory(fs::symlink_status(path));
  });
  for (const auto& file : files)
    if (!fs::is_regular_file(fs::symlink_status(file))) {
      fs::remove_all(staging);
      throw data_error(
        fmt::format("{}: {} is a link or special file, unlike in the official "
                    "archive; use another --mirror",
                    archive.string(), file.filename().string()));
    }
  for (const auto& file : files)
    fs::rename(file, folder / file.filename());
  fs::remove_all(staging);
  if (files.empty())
    throw data_error(fmt::format("{} has no top directory with files, unlike "
                                 "the official archive; unpack it by hand",
                                 archive.string()));
}

} // namespace

exit_code download_dataset(const download_options& options) {
  auto folder = data_folder() / options.dataset;
  auto lock = lock_download_folder(folder);
  const auto& files = published_datasets().at(options.dataset).files;
  // Check all files first, so that the user learns of every file that differs
  // even if a download then fails.
  auto missing = files;
  std::erase_if(missing, [&](const published_file& file) {
    return is_present(folder / file.name, file, options);
  });
  for (const auto& file : missing)
    write_file(folder / file.name, fetch_verified(file, options));
  for (const auto& file : files)
    if (file.name.ends_with(".tar.gz"))
      unpack_archive(folder / file.name);
  print("{} is in {}\n", options.dataset, folder.string());
  flush_standard_output();
  return exit_code::success;
}

} // namespace caps
