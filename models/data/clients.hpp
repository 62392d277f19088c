#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

// The natural partition of federated data: each sample belongs to a client,
// and node i trains on the samples of client i.

namespace caps {

class random_stream;

/// The client of each sample, as an index into `ids`.
struct client_table {
  /// The clients that have training samples, followed by those that occur only
  /// in the test set. Empty if the data names no clients.
  std::vector<std::string> ids;
  /// The client of each training sample; empty if the training set is stored
  /// per node.
  std::vector<int64_t> train;
  /// The client of each test sample; empty if the test set has no client ids.
  std::vector<int64_t> test;

  /// Numbers the clients of `sample_ids` that are not in `ids` yet, in the
  /// order of `sort_client_ids`, and returns the index of each sample's client.
  std::vector<int64_t> add(std::span<const std::string> sample_ids);
};

/// Sorts ids by length and then as text if all consist of digits, so that 9
/// precedes 10, and otherwise as text.
void sort_client_ids(std::vector<std::string>& ids);

/// Groups `samples` by client, keeping their order.
/// @param client_of the client of every sample, each below `clients`
std::vector<std::vector<int64_t>>
group_by_client(std::span<const int64_t> samples,
                std::span<const int64_t> client_of, size_t clients);

/// Groups all samples by client.
std::vector<std::vector<int64_t>>
group_by_client(std::span<const int64_t> client_of, size_t clients);

/// Removes a random `fraction` of each shard, rounded to at least one sample
/// and at most all but one, and returns the removed samples by shard.
/// @pre no shard is empty
std::vector<std::vector<int64_t>>
hold_out_per_client(std::vector<std::vector<int64_t>>& shards, double fraction,
                    random_stream& stream);

/// Returns one shard of `samples` per client.
/// @pre `clients.train` is not empty
/// @throws input_error unless there are `nodes` clients
std::vector<std::vector<int64_t>>
partition_by_client(std::span<const int64_t> samples,
                    const client_table& clients, int64_t nodes);

} // namespace caps
