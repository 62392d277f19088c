// Finds the files of published datasets, such as MNIST, on this host.

#pragma once

#include "models/data/dataset.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caps {

/// Describes how to locate a dataset's files.
struct dataset_search {
  /// Name of the dataset in messages.
  std::string dataset;
  /// Its key in `published_datasets()`.
  std::string name;
  /// Subdirectories to try after `name` and before the search directory itself.
  std::vector<std::string> subdirectories;
  /// Alternative names of a file that identifies the directory.
  std::vector<std::string> probe{};
  /// Install directory of the system package; may be empty.
  std::string system_directory{};
};

/// A directory that contains the dataset.
struct data_directory {
  std::string path;
  /// Whether the scenario set the path. If so, any data in the right format is
  /// accepted; otherwise it must match the official files.
  bool chosen = false;
};

/// Locates a dataset in `source.path` if set, and otherwise in
/// `data_folder()`, then in the system directory.
/// @throws data_error with the searched directories and how to get the data
data_directory find_data(const data_source& source,
                         const dataset_search& search);

/// The first of `names` that is a file in `folder`.
std::optional<std::string> find_file(const std::string& folder,
                                     const std::vector<std::string>& names);

/// Like `find_file`, but throws `data_error` if there is no match.
std::string require_file(const std::string& folder,
                         const std::vector<std::string>& names);

} // namespace caps
