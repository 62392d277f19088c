#pragma once

#include "messages/base/errors.hpp"
#include "models/data/dataset.hpp"
#include "models/data/preprocessing.hpp"

#include <memory>
#include <string>
#include <vector>

// Training data that is stored per node, as in cross-silo federated learning.
// No process needs to see another node's samples. This is the meaning of
// private here; it is unrelated to differential privacy.

namespace caps {

/// A node's file or folder does not exist on this host.
class missing_node_data : public data_error {
public:
  using data_error::data_error;
};

/// How the files of every node become model inputs and targets.
struct data_schema {
  /// The shape of one sample.
  std::vector<int64_t> sample;
  preprocessing transform;

  /// The schema that `data` was read with.
  /// @pre `data.transform` is not null
  static data_schema of(const dataset_pair& data);

  data_shape shape() const;

  /// The object of `preprocessing::json` with the additional key "shape".
  std::string json() const;

  /// Inverts `json`; throws `input_error` for malformed text.
  static data_schema parse(const std::string& text);
};

/// The scenario's keys for private data.
struct private_data_options {
  /// Each node's file or folder, with "{node}" in place of its id, or a
  /// folder with one entry per node.
  std::string node_path;
  int64_t nodes = 0;
  /// Samples of each node. If empty, all nodes are loaded to count them.
  std::vector<int64_t> node_sizes;
  /// See `data_schema::json`. If empty, it is fitted on the test set.
  std::string schema;
};

/// Reads the test set at `source.path`, unless that is empty. The returned
/// training set concatenates the nodes' samples and reads them on first use;
/// see `dataset::load_node`.
/// @throws input_error if the options are inconsistent
/// @throws data_error if a file that is read is corrupt or violates the schema
dataset_pair load_private_data(std::shared_ptr<const dataset_factory> reader,
                               const private_data_options& options,
                               const data_source& source);

/// Returns samples for dry runs that must not read private data: the training
/// set unless it is private, else the test set, else random samples.
std::shared_ptr<const dataset> probe_data(const dataset_pair& data);

/// Replaces each "{node}" in `pattern` with the node id.
std::string path_of_node(std::string pattern, int64_t node);

} // namespace caps
