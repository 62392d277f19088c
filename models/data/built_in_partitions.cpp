// The table of the built-in data partitions, which divide the training samples
// among the nodes.

#include "models/data/partition_schemes.hpp"

namespace caps {

registry<partition_factory> built_in_partitions() {
  registry<partition_factory> result{"partition"};
  result.add(
    {"iid", "IID: random disjoint shards of equal size", make_iid_partition});
  result.add({"contiguous", "disjoint shards of equal size, in dataset order",
              make_contiguous_partition});
  result.add({"shared", "every node holds all samples", make_shared_partition});
  result.add({"shards",
              "non-IID: randomly assigned shards of the label-sorted data "
              "(McMahan et al. 2017)",
              make_shards_partition});
  result.add(
    {"labels",
     "non-IID: disjoint classes per node, truncated to equal shard sizes",
     make_labels_partition});
  result.add({"labels_unscaled", "non-IID: disjoint classes per node",
              make_labels_unscaled_partition});
  result.add({"class_windows",
              "non-IID: overlapping windows of classes, as in the published "
              "peer-to-peer experiments",
              make_class_windows_partition});
  result.add({"dirichlet",
              "non-IID: splits each class in proportions drawn from "
              "Dirichlet(alpha) (Yurochkin et al. 2019)",
              make_dirichlet_partition});
  result.add({"quantity_skew",
              "random shards with sizes drawn from Dirichlet(alpha) (Li et al. "
              "2022)",
              make_quantity_skew_partition});
  return result;
}

} // namespace caps
