// The interface of datasets, and of the factories that load a training and a
// test set for a scenario.
//
// Data is called private if each node has its own samples, as with
// `data.node_path`, which may exist only on its host; this is unrelated to
// differential privacy. A stream is data that can only be read in order, as a
// Python task may supply it.

#pragma once

#include "messages/base/options.hpp"
#include "messages/base/random_stream.hpp"
#include "messages/base/registry.hpp"
#include "models/data/clients.hpp"
#include "models/data/loading.hpp"
#include "models/nets/net.hpp"

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace caps {

class device_copies;
struct preprocessing;

/// A batch of model inputs and targets.
struct batch {
  /// [n, sample...], floating point, normalized; int64 token ids for text.
  at::Tensor input;
  /// [n]: class indices (int64), or floating-point targets for regression.
  /// For text, the next token ids [n, length].
  at::Tensor target;

  bool is_text() const {
    return target.dim() == 2 && target.scalar_type() == at::kLong;
  }
};

/// Random data augmentation for training images.
struct augmentation {
  /// Zero padding on each side before a random crop to the original size; 0
  /// disables cropping.
  int64_t crop_padding = 0;
  /// Flip horizontally with probability 0.5.
  bool flip = false;

  bool enabled() const noexcept { return crop_padding > 0 || flip; }
};

/// Describes the private training samples of one node.
struct node_data_summary {
  /// A hash of every sample and target.
  uint64_t digest = 0;
  /// Number of samples in each class; empty if the classes are unknown.
  std::vector<int64_t> class_counts{};
  /// One line for each likely mistake in the data.
  std::vector<std::string> warnings{};
  /// Whether the samples can only be read in order.
  bool is_stream = false;
  /// See `dataset_pair::notes`.
  std::vector<std::string> notes{};
};

/// An immutable set of labeled samples, shared by all nodes of a process. A
/// node's shard is a list of indices from which batches are gathered.
class dataset {
public:
  dataset();
  virtual ~dataset() = default;

  virtual int64_t size() const = 0;

  virtual data_shape shape() const = 0;

  /// The class of every sample; empty for regression.
  virtual std::span<const int64_t> labels() const = 0;

  /// Gathers the samples at `indices` (each below `size()`) as a normalized
  /// batch of type `dtype` in host memory. `stream` feeds the augmentation
  /// and may be null when that is not enabled.
  virtual batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
                       const augmentation& transform,
                       random_stream* stream) const = 0;

  /// Gathers without augmentation.
  batch gather(std::span<const int64_t> indices, at::ScalarType dtype) const {
    return gather(indices, dtype, {}, nullptr);
  }

  /// Gathers a batch on `device`. The first call for a non-CPU device caches
  /// the whole dataset there, if it is decoded and small enough.
  batch gather_on(c10::Device device, std::span<const int64_t> indices,
                  at::ScalarType dtype, const augmentation& augmentation = {},
                  random_stream* stream = nullptr) const;

  /// Normalized value of a black padding pixel per channel; empty for non-image
  /// data.
  virtual std::vector<double> black() const { return {}; }

  /// Whether `gather_on` may copy the whole dataset to a device. False if
  /// samples must be decoded, or should be read only on demand.
  virtual bool may_cache_on_device() const { return true; }

  /// A hash of every sample and target, in order. The default gathers them all.
  virtual uint64_t digest() const;

  /// The file or folder of the samples, for error messages; empty if there is
  /// no single one.
  virtual std::string origin() const { return {}; }

  /// Whether each node's samples may exist only on that node's host. They are
  /// then loaded on first use, `labels` is empty, and `digest` covers only what
  /// all hosts share.
  virtual bool is_private() const { return false; }

  /// Loads a training node's private samples unless they are already loaded.
  /// Thread-safe.
  /// @pre `is_private()`
  /// @throws error if they are missing, corrupt or do not fit the run
  virtual node_data_summary load_node(int64_t /*node*/) const { return {}; }

  const loading_options& loading() const noexcept { return loading_; }

  /// Whether a training node reads a stream. Loads its data if that is private.
  bool is_stream(int64_t node) const {
    return is_private() ? load_node(node).is_stream
                        : !loading_.stream_sizes.empty();
  }

  /// Implements `batch_source` for a node. Thread-safe.
  /// @pre `loading().has_sampler || is_stream(node)`
  virtual batch_list batches(int64_t /*node*/,
                             std::span<const int64_t> /*samples*/,
                             int64_t /*pass*/) const {
    return {};
  }

protected:
  void loading(loading_options options) { loading_ = std::move(options); }

  /// Throws `error` if index `i` is out of range.
  void check_sample(int64_t i) const;

private:
  std::shared_ptr<device_copies> copies_;
  loading_options loading_;
};

/// Returns the source of a node's batches if `data` has its own sampler or is a
/// stream. Otherwise returns null, and the node's `sampler` shuffles the shard.
batch_source own_batches(std::shared_ptr<const dataset> data, int64_t node);

/// The disjoint training and test splits of a dataset.
struct dataset_pair {
  std::shared_ptr<const dataset> train;
  std::shared_ptr<const dataset> test;
  /// How raw samples became model inputs; null if they are used unchanged.
  std::shared_ptr<const preprocessing> transform{};
  /// One line for each likely mistake in the data.
  std::vector<std::string> warnings{};
  /// For data that is already partitioned: the number of consecutive training
  /// samples that belong to each node. Otherwise empty.
  std::vector<int64_t> node_sizes{};
  /// For data with client ids; they then determine the partition.
  client_table clients{};
  /// One line for each fact that only `check` prints, such as a skipped file.
  std::vector<std::string> notes{};
};

/// Where a run looks for data files.
struct data_source {
  /// The scenario's `data.path`; if empty, `CAPS_DATA_DIR` and the system
  /// directory are searched.
  std::string path;
  /// For synthetic data, the run's seed; for files, that of their test split.
  uint64_t seed = 0;
  /// The preprocessing of the initial weights, or null. The parts that fit the
  /// data are reused instead of being fitted again.
  std::shared_ptr<const preprocessing> saved{};
  /// Given the size of the training split, returns the indices that are not
  /// held out for validation. If empty, none are held out.
  std::function<std::vector<int64_t>(int64_t)> without_validation{};
  /// The model's dtype, into which the values of files must fit.
  at::ScalarType dtype = at::kFloat;
};

/// Loads one kind of dataset. Throws `data_error` for missing or corrupt files.
class dataset_factory : public factory<dataset_pair, const data_source&> {
public:
  /// Whether the dataset uses `data_source::path`.
  virtual bool reads_files() const { return true; }

  /// Reads all samples at `source.path` as a single split, which is returned as
  /// `train`. The preprocessing is fitted on them, except for the parts of
  /// `source.saved` that apply. It serves data that each node has in its own
  /// files.
  /// @param split "train" or "test", for formats that name their splits
  /// @throws input_error if the dataset cannot be read in parts (the default)
  virtual dataset_pair make_split(const data_source& source,
                                  const std::string& split) const;
};

/// The built-in datasets.
registry<dataset_factory> built_in_datasets();

} // namespace caps
