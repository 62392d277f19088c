// The data partitions "iid", "contiguous" and "shared", which ignore the labels
// and give all nodes about the same number of training samples.

#include "models/data/partition_schemes.hpp"
#include "models/tensor/memory.hpp"

namespace caps {

namespace {

class iid_partition : public partition_factory {
public:
  bool is_iid() const override { return true; }

  shards make(const partition_request& request,
              random_stream& stream) const override {
    require_samples(request, request.nodes, "iid");
    std::vector<int64_t> order{request.samples.begin(), request.samples.end()};
    stream.shuffle(std::span{order});
    return split_evenly(order, request.nodes);
  }
};

class contiguous_partition : public partition_factory {
public:
  shards make(const partition_request& request, random_stream&) const override {
    require_samples(request, request.nodes, "contiguous");
    return split_evenly(request.samples, request.nodes);
  }
};

/// Every node trains on all samples, shuffled independently.
class shared_partition : public partition_factory {
public:
  bool is_iid() const override { return true; }

  shards make(const partition_request& request, random_stream&) const override {
    require_samples(request, 1, "shared");
    require_memory(static_cast<double>(request.nodes)
                     * static_cast<double>(request.samples.size_bytes()),
                   "nodes.count: the shards of partition 'shared'");
    return shards(
      static_cast<size_t>(request.nodes),
      std::vector<int64_t>{request.samples.begin(), request.samples.end()});
  }
};

} // namespace

std::unique_ptr<partition_factory> make_iid_partition() {
  return std::make_unique<iid_partition>();
}

std::unique_ptr<partition_factory> make_shared_partition() {
  return std::make_unique<shared_partition>();
}

std::unique_ptr<partition_factory> make_contiguous_partition() {
  return std::make_unique<contiguous_partition>();
}

} // namespace caps
