#pragma once

#include "messages/base/errors.hpp"
#include "models/data/dataset.hpp"
#include "runtime/bridge/tasks/executor_pool.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// The metadata of a dataset split whose samples exist only in the Python
/// subprocesses of a task (its executors). It lets planning partition and
/// sample the data by index. The executors read the samples, so `gather` always
/// throws.
class remote_dataset final : public dataset {
public:
  /// @param split "train", "validation" or "test"
  /// @param origin names the data's source in errors
  /// @param pool null for the other splits than "train", which make no requests
  /// @param has_private_samples whether a node's samples may exist only on its
  ///   own host
  remote_dataset(const task_wire::description& description, std::string split,
                 std::string origin,
                 std::shared_ptr<python_executor_pool> pool = nullptr,
                 bool has_private_samples = false)
    : split_(std::move(split)), origin_(std::move(origin)),
      pool_(std::move(pool)), is_private_(has_private_samples) {
    auto is_train = split_ == "train";
    const auto& described = is_train           ? description.train
                            : split_ == "test" ? description.test.value()
                                               : description.validation.value();
    size_ = described.size;
    digest_ = described.digest;
    shape_.has_perplexity = description.has_perplexity;
    if (const auto& loader = description.loader; is_train)
      loading({loader.has_sampler, loader.has_batch_sampler,
               loader.stream_sizes, loader.lookahead, loader.shares_stream,
               loader.is_aligned, std::ranges::count(described.node_sizes, 0)});
    if (described.labels) {
      const auto* first = described.labels->data_ptr<int64_t>();
      labels_.assign(first, first + described.labels->numel());
    }
  }

  const std::string& split() const noexcept { return split_; }

  int64_t size() const override { return size_; }
  data_shape shape() const override { return shape_; }
  std::span<const int64_t> labels() const override { return labels_; }
  uint64_t digest() const override { return digest_; }
  std::string origin() const override { return origin_; }
  bool is_private() const override { return is_private_; }

  /// Asks one executor. The others load the node on first use.
  node_data_summary load_node(int64_t node) const override {
    std::lock_guard lock{mutex_};
    if (!loaded_.contains(node))
      pool_->run("load_node", [&](python_executor& executor) {
        auto reply = executor.call(task_wire::load_node{node});
        loaded_[node] = {.digest = reply.digest,
                         .warnings = std::move(reply.warnings),
                         .is_stream = reply.is_stream};
      });
    return loaded_.at(node);
  }

  batch_list batches(int64_t node, std::span<const int64_t> samples,
                     int64_t pass) const override {
    task_wire::batches request{node, pass, {samples.begin(), samples.end()}};
    task_wire::epoch_batches reply;
    pool_->run("batches", node, [&](python_executor& executor) {
      reply = executor.call(request);
    });
    return {std::move(reply.samples), std::move(reply.ends)};
  }

  batch gather(std::span<const int64_t>, at::ScalarType, const augmentation&,
               random_stream*) const override {
    throw input_error("the samples of a Python task cannot be displayed");
  }

private:
  std::string split_;
  std::string origin_;
  std::shared_ptr<python_executor_pool> pool_;
  bool is_private_;
  mutable std::mutex mutex_;
  mutable std::map<int64_t, node_data_summary> loaded_;
  int64_t size_ = 0;
  uint64_t digest_ = 0;
  data_shape shape_;
  std::vector<int64_t> labels_;
};

/// Returns the name by which executors know a dataset of their task.
inline const std::string& remote_split(const dataset& data) {
  return dynamic_cast<const remote_dataset&>(data).split();
}

} // namespace caps
