// Lists the datasets that `caps_runtime download` can fetch, and where they are
// stored.

#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// One file of a download.
struct published_file {
  std::string name;
  /// As `sha256sum` prints it.
  std::string sha256;
};

/// The official files of a dataset.
struct published_dataset {
  /// The directory that contains the files, without a final slash.
  std::string url;
  /// The file that loaders probe for comes last, so that they do not select an
  /// incomplete download.
  std::vector<published_file> files;
};

/// The datasets of `caps_runtime download`, by their `data.name`.
const std::map<std::string, published_dataset>& published_datasets();

/// Returns $CAPS_DATA_DIR, by default `datasets` in `cache_folder()`. Each
/// download is a subdirectory with the name of its dataset.
std::filesystem::path data_folder();

/// Explains how to install the published dataset `name` without a network.
std::string offline_instructions(const std::string& name);

/// Where system packages install datasets.
inline constexpr auto system_data_folder = "/usr/share/datasets";

} // namespace caps
