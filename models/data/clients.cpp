// The natural partition of federated data: each sample belongs to a client, and
// node i trains on the samples of client i.

#include "models/data/clients.hpp"

#include "messages/base/errors.hpp"
#include "models/data/partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace caps {

std::vector<int64_t>
client_table::add(std::span<const std::string> sample_ids) {
  std::unordered_map<std::string, int64_t> index;
  for (const auto& id : ids)
    index.emplace(id, std::ssize(index));
  // Sort the new ids before numbering them, so that a client's node does not
  // depend on the order of the samples.
  std::vector<std::string> added;
  for (const auto& id : sample_ids)
    if (index.try_emplace(id).second)
      added.push_back(id);
  sort_client_ids(added);
  for (auto& id : added) {
    index[id] = std::ssize(ids);
    ids.push_back(std::move(id));
  }
  std::vector<int64_t> result;
  result.reserve(sample_ids.size());
  for (const auto& id : sample_ids)
    result.push_back(index[id]);
  return result;
}

void sort_client_ids(std::vector<std::string>& ids) {
  auto are_numbers = std::ranges::all_of(ids, [](const std::string& id) {
    return id.find_first_not_of("0123456789") == std::string::npos;
  });
  std::ranges::sort(ids, {}, [=](const std::string& id) {
    return std::pair{are_numbers ? id.size() : 0, std::string_view{id}};
  });
}

shards group_by_client(std::span<const int64_t> samples,
                       std::span<const int64_t> client_of, size_t clients) {
  shards result(clients);
  for (auto i : samples)
    result[static_cast<size_t>(client_of[static_cast<size_t>(i)])].push_back(i);
  return result;
}

shards group_by_client(std::span<const int64_t> client_of, size_t clients) {
  return group_by_client(all_samples(std::ssize(client_of)), client_of,
                         clients);
}

shards hold_out_per_client(shards& all, double fraction,
                           random_stream& stream) {
  shards result;
  for (auto& shard : all) {
    auto size = std::ssize(shard);
    int64_t count = std::llround(fraction * static_cast<double>(size));
    auto split
      = hold_out(size, std::min(std::max<int64_t>(count, 1), size - 1), stream);
    // `hold_out` returns positions in the shard. Convert them to sample
    // indices.
    for (auto* positions : {&split.train, &split.validation})
      for (auto& i : *positions)
        i = shard[static_cast<size_t>(i)];
    shard = std::move(split.train);
    result.push_back(std::move(split.validation));
  }
  return result;
}

shards partition_by_client(std::span<const int64_t> samples,
                           const client_table& clients, int64_t nodes) {
  auto count = std::ranges::max(clients.train) + 1;
  if (count != nodes)
    throw input_error(
      fmt::format("nodes.count: is {}, but data.client_id names {} clients in "
                  "the training data; set nodes.count = {}",
                  nodes, count, count));
  return group_by_client(samples, clients.train, static_cast<size_t>(count));
}

} // namespace caps
