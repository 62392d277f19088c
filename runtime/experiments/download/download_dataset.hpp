#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"

#include <string>
#include <vector>

namespace caps {

/// Returns the content at an http, https or file URL. Follows redirects and
/// honors `http_proxy`, `https_proxy`, `no_proxy` and `SSL_CERT_FILE`.
/// @throws data_error if the transfer fails, stalls for a minute or exceeds
///   1 GiB
std::string fetch_url(const std::string& url);

/// The options of `caps_runtime download`.
struct download_options : common_options {
  /// A key of `published_datasets()`.
  std::string dataset;
  /// URL or local path of a directory with the files; empty for the official
  /// one.
  std::string mirror;
  /// SHA-256 checksums to accept besides the official ones.
  std::vector<std::string> checksums;
};

/// Downloads the missing and corrupt files of a dataset to its subdirectory of
/// `data_folder()`, and unpacks archives. A file appears only once it is
/// verified and complete. Concurrent calls take turns.
/// @throws data_error if a transfer fails or a checksum differs
/// @throws error if the directory cannot be written
exit_code download_dataset(const download_options& options);

} // namespace caps
