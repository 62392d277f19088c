// Training data that is stored per node, as in cross-silo federated learning.
// Private means that a node's files (`data.node_path`) may exist only on its
// host; it is unrelated to differential privacy. The files are loaded on first
// use, and checked against one schema, so that all nodes encode their data
// alike.

#include "models/data/private_data.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/name_list.hpp"
#include "models/data/partition.hpp"
#include "models/tensor/parameter_layout.hpp"

#include <ATen/ops/cat.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/zeros.h>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <mutex>
#include <numeric>
#include <utility>

namespace caps {

namespace {

constexpr std::string_view node_placeholder = "{node}";

/// The client id and the file or folder of each node.
struct node_files {
  std::vector<std::string> ids;
  std::vector<std::string> paths;
};

/// Takes the names of a folder's visible entries, without their extensions, as
/// client ids.
node_files list_node_files(const std::string& folder) {
  node_files result;
  std::map<std::string, std::string> paths;
  for (const auto& entry : folder_entries(folder)) {
    auto id = entry.stem().string();
    if (id.starts_with('.'))
      continue;
    if (auto [first, is_new] = paths.emplace(id, entry.string()); !is_new)
      throw data_error(
        fmt::format("{} and {}: both have the client id '{}'; rename one",
                    first->second, entry.string(), id));
    result.ids.push_back(std::move(id));
  }
  sort_client_ids(result.ids);
  for (const auto& id : result.ids)
    result.paths.push_back(std::move(paths[id]));
  return result;
}

node_files find_node_files(const private_data_options& options) {
  const auto& path = options.node_path;
  node_files result;
  if (path.contains(node_placeholder)) {
    for (int64_t node = 0; node < options.nodes; ++node) {
      result.ids.push_back(std::to_string(node));
      result.paths.push_back(path_of_node(path, node));
    }
    return result;
  }
  if (std::error_code unknown; !std::filesystem::is_directory(path, unknown))
    throw input_error(
      fmt::format("data.node_path: {} must contain {} in place of the node id, "
                  "or be a folder with one entry per node",
                  path, node_placeholder));
  result = list_node_files(path);
  if (std::ssize(result.ids) != options.nodes)
    throw input_error(fmt::format(
      "data.node_path: {} has {} entries, but nodes.count is {}; make them "
      "equal, or use {} in the path if hosts hold different files",
      path, result.ids.size(), options.nodes, node_placeholder));
  return result;
}

/// Matches the client ids of the test set with those of the nodes.
/// @param test the clients of the test set. It was read as a single split, so
///   `test.train` has the client of each test sample.
client_table match_clients(std::vector<std::string> node_ids,
                           const client_table& test) {
  client_table result{std::move(node_ids), {}, {}};
  auto renumbered = result.add(test.ids);
  for (auto client : test.train)
    result.test.push_back(renumbered[static_cast<size_t>(client)]);
  return result;
}

std::string describe_features(const preprocessing& transform) {
  return transform.columns.empty() ? "no columns"
                                   : "the columns " + column_list(transform);
}

std::string describe_targets(const preprocessing& transform) {
  return transform.class_names.empty()
           ? "regression targets"
           : "the classes " + name_list(transform.class_names, 20);
}

/// Explains the first difference; empty if there is none.
std::string schema_mismatch(const data_schema& expected,
                            const data_schema& found) {
  const auto& wanted = expected.transform;
  const auto& actual = found.transform;
  if (wanted.columns != actual.columns)
    return fmt::format("has {}, expected {}", describe_features(actual),
                       describe_features(wanted));
  if (expected.sample != found.sample)
    return fmt::format("has samples of shape {}, expected {}",
                       shape_text(found.sample), shape_text(expected.sample));
  if (wanted.class_names != actual.class_names)
    return fmt::format("has {}, expected {}; every class must occur in the "
                       "test set, data.classes or data.schema",
                       describe_targets(actual), describe_targets(wanted));
  if (wanted.vocabulary != actual.vocabulary)
    return fmt::format("has a vocabulary of {} {}, expected {} {}",
                       actual.vocabulary.size, actual.vocabulary.kind,
                       wanted.vocabulary.size, wanted.vocabulary.kind);
  if (wanted.divisor != actual.divisor)
    return "has a different dtype than the run's other data; only uint8 is "
           "divided by 255, so use one dtype";
  if (wanted.statistics != actual.statistics)
    return "is standardized differently than data.schema specifies; remove "
           "data.mean and data.std, or data.schema";
  return {};
}

/// Reads one split and checks that it was encoded as `schema` specifies.
dataset_pair read_with_schema(const dataset_factory& reader,
                              const std::string& path, const std::string& split,
                              const data_schema& schema, at::ScalarType dtype) {
  auto saved = std::make_shared<preprocessing>(schema.transform);
  auto result
    = reader.make_split({.path = path, .saved = saved, .dtype = dtype}, split);
  if (auto reason = schema_mismatch(schema, data_schema::of(result));
      !reason.empty())
    throw data_error(fmt::format("{}: {}", path, reason));
  return result;
}

/// The concatenation of all nodes' training sets.
class private_dataset final : public dataset {
public:
  private_dataset(std::shared_ptr<const dataset_factory> reader,
                  at::ScalarType dtype, const private_data_options& options,
                  std::vector<std::string> paths, data_schema schema)
    : reader_(std::move(reader)), dtype_(dtype), pattern_(options.node_path),
      paths_(std::move(paths)), schema_(std::move(schema)),
      sizes_(options.node_sizes), parts_(static_cast<size_t>(options.nodes)) {
    if (sizes_.empty())
      sizes_ = count_samples();
    std::partial_sum(sizes_.begin(), sizes_.end(), std::back_inserter(ends_));
  }

  using dataset::gather;

  const std::vector<int64_t>& node_sizes() const { return sizes_; }

  int64_t size() const override { return ends_.back(); }
  data_shape shape() const override { return schema_.shape(); }
  std::span<const int64_t> labels() const override { return {}; }
  std::string origin() const override { return pattern_; }
  bool is_private() const override { return true; }

  /// Returns false to keep the dataset out of a GPU's cache, which would read
  /// the samples of all nodes.
  bool may_cache_on_device() const override { return false; }

  uint64_t digest() const override {
    return hash_ranges(sizes_, schema_.sample);
  }

  node_data_summary load_node(int64_t node) const override {
    return part_of(static_cast<size_t>(node)).summary;
  }

  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation& augmentation,
               random_stream* stream) const override {
    std::vector<at::Tensor> inputs;
    std::vector<at::Tensor> targets;
    // Gather each run of indices from the node that owns it. A training batch
    // belongs to one node, so it needs no concatenation.
    for (auto i = indices.begin(); i != indices.end();) {
      auto node = node_of(*i);
      std::vector<int64_t> rows;
      for (; i != indices.end() && node_of(*i) == node; ++i)
        rows.push_back(*i - (ends_[node] - sizes_[node]));
      auto gathered
        = part_of(node).samples->gather(rows, dtype, augmentation, stream);
      if (rows.size() == indices.size())
        return gathered;
      inputs.push_back(gathered.input);
      targets.push_back(gathered.target);
    }
    return {at::cat(inputs), at::cat(targets)};
  }

private:
  struct part {
    std::mutex mutex;
    /// Null until loaded; then both members are constant.
    std::shared_ptr<const dataset> samples;
    node_data_summary summary;
  };

  size_t node_of(int64_t sample) const {
    check_sample(sample);
    return static_cast<size_t>(std::ranges::upper_bound(ends_, sample)
                               - ends_.begin());
  }

  std::vector<int64_t> count_samples() const {
    std::vector<int64_t> result;
    for (size_t node = 0; node < parts_.size(); ++node)
      result.push_back(part_of(node).samples->size());
    return result;
  }

  /// Returns a node's data, and loads it on first use. Each node has its own
  /// lock, so that nodes can load in parallel.
  const part& part_of(size_t node) const {
    auto& slot = parts_.at(node);
    std::lock_guard lock{slot.mutex};
    if (slot.samples != nullptr)
      return slot;
    auto data = read(node);
    auto rows = all_samples(data.train->size());
    slot.summary
      = {data.train->digest(), class_histogram(*data.train, rows),
         std::move(data.warnings), /*is_stream=*/false, std::move(data.notes)};
    slot.samples = std::move(data.train);
    return slot;
  }

  dataset_pair read(size_t node) const {
    const auto& path = paths_[node];
    if (std::error_code unknown; !std::filesystem::exists(path, unknown))
      throw missing_node_data(fmt::format(
        "{}: the training data of node {} is not on this host; {}", path, node,
        sizes_.empty() ? "if it is on another, set data.node_sizes"
                       : "a node can run only where its data is"));
    auto result = read_with_schema(*reader_, path, "train", schema_, dtype_);
    if (!sizes_.empty() && result.train->size() != sizes_[node])
      throw data_error(
        fmt::format("{}: has {} samples, but data.node_sizes lists {} for "
                    "node {}",
                    path, result.train->size(), sizes_[node], node));
    return result;
  }

  std::shared_ptr<const dataset_factory> reader_;
  at::ScalarType dtype_;
  std::string pattern_;
  std::vector<std::string> paths_;
  data_schema schema_;
  std::vector<int64_t> sizes_;
  /// The index after each node's last sample.
  std::vector<int64_t> ends_;
  mutable std::vector<part> parts_;
};

/// Random samples that replace private data in dry runs; see `probe_data`. They
/// are standard normal features or uniform token ids, with targets of 0.
class random_dataset final : public dataset {
public:
  random_dataset(data_shape shape, int64_t size)
    : shape_(std::move(shape)), size_(size) {}

  using dataset::gather;

  int64_t size() const override { return size_; }
  data_shape shape() const override { return shape_; }
  std::span<const int64_t> labels() const override { return {}; }
  bool may_cache_on_device() const override { return false; }

  batch gather(std::span<const int64_t> indices, at::ScalarType dtype,
               const augmentation&, random_stream*) const override {
    auto extents = shape_.sample;
    extents.insert(extents.begin(), std::ssize(indices));
    auto input = at::empty(extents, at::kDouble);
    auto vocabulary = static_cast<uint64_t>(shape_.vocabulary);
    random_stream stream{0};
    std::generate_n(input.data_ptr<double>(), input.numel(), [&] {
      return vocabulary > 0 ? static_cast<double>(stream.below(vocabulary))
                            : stream.normal();
    });
    if (vocabulary > 0)
      return {input.to(at::kLong), at::zeros(extents, at::kLong)};
    return {input.to(dtype), at::zeros({std::ssize(indices)},
                                       shape_.classes > 0 ? at::kLong : dtype)};
  }

private:
  data_shape shape_;
  int64_t size_;
};

} // namespace

std::string path_of_node(std::string pattern, int64_t node) {
  for (size_t i; (i = pattern.find(node_placeholder)) != pattern.npos;)
    pattern.replace(i, node_placeholder.size(), std::to_string(node));
  return pattern;
}

data_schema data_schema::of(const dataset_pair& data) {
  return {data.train->shape().sample, *data.transform};
}

data_shape data_schema::shape() const {
  auto vocabulary = transform.vocabulary.size;
  return {sample, std::ssize(transform.class_names), vocabulary,
          vocabulary > 0};
}

std::string data_schema::json() const {
  auto result = nlohmann::json::parse(transform.json("data.schema"));
  result["shape"] = sample;
  return result.dump();
}

data_schema data_schema::parse(const std::string& text) {
  data_schema result;
  try {
    result.transform = preprocessing::parse(text, "data.schema");
    nlohmann::json::parse(text).at("shape").get_to(result.sample);
  } catch (const data_error& e) {
    throw input_error(e.what());
  } catch (const nlohmann::json::exception&) {
    result.sample.clear();
  }
  if (result.sample.empty() || std::ranges::min(result.sample) < 1)
    throw input_error(
      "data.schema: expected \"shape\", a list of positive integers");
  return result;
}

dataset_pair load_private_data(std::shared_ptr<const dataset_factory> reader,
                               const private_data_options& options,
                               const data_source& source) {
  auto files = find_node_files(options);
  if (source.path.empty() && options.schema.empty())
    throw input_error("data.node_path: set data.path to a test set, or set "
                      "data.schema, so that all nodes encode their data alike");
  // All hosts must encode their data alike without seeing each other's samples.
  // The schema therefore comes from the scenario or from the common test set.
  dataset_pair test;
  if (options.schema.empty())
    test = reader->make_split(source, "test");
  auto schema = options.schema.empty() ? data_schema::of(test)
                                       : data_schema::parse(options.schema);
  if (test.train == nullptr && !source.path.empty())
    test = read_with_schema(*reader, source.path, "test", schema, source.dtype);
  auto train = std::make_shared<private_dataset>(
    std::move(reader), source.dtype, options, std::move(files.paths), schema);
  return {train,
          test.train,
          std::make_shared<preprocessing>(schema.transform),
          std::move(test.warnings),
          train->node_sizes(),
          match_clients(std::move(files.ids), test.clients),
          std::move(test.notes)};
}

std::shared_ptr<const dataset> probe_data(const dataset_pair& data) {
  if (!data.train->is_private())
    return data.train;
  if (data.test != nullptr)
    return data.test;
  return std::make_shared<random_dataset>(data.train->shape(),
                                          data.train->size());
}

} // namespace caps
