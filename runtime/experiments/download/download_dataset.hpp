#pragma once

#include "messages/base/errors.hpp"
#include "runtime/os/common_options.hpp"

#include <string>
#include <vector>

namespace caps {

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
