// Delta-compresses snapshots before they are written to a recording. The base
// of a delta is the node's previous snapshot (`own`), one that all nodes share
// (`common`), or none, whichever is closest. A snapshot's `depth` is the number
// of bases that a reader must decode first.

#include "runtime/recording/store/snapshot_encoder.hpp"

#include <cstring>
#include <vector>

namespace caps {

namespace {

/// Smaller snapshots are stored uncompressed.
constexpr size_t packed_bytes_min = 256;

/// Maximum delta depth of a shared base, low enough to allow further deltas on
/// top of it.
constexpr int common_depth_max = 1;

} // namespace

snapshot_encoder::result snapshot_encoder::delta_encode(
  int64_t id, node_id node, const std::string& kind, const std::string& content,
  std::span<const std::byte> bytes, std::shared_ptr<const void> owner) {
  snapshot_encoding encoding{content};
  if (bytes.size() < packed_bytes_min)
    return {encoding.text(),
            {reinterpret_cast<const char*>(bytes.data()), bytes.size()}};
  encoding.packed = true;
  // Choose the base from a sample of the words, so that the snapshot is
  // compressed only once.
  auto& own = own_[{kind, node}];
  auto& common = common_[kind];
  base_ptr nearest;
  auto least = distance(bytes, {}, encoding.word());
  for (const auto& candidate : {own, common}) {
    if (candidate == nullptr || candidate->depth >= snapshot_depth_max
        || candidate->bytes.size() != bytes.size())
      continue;
    if (auto delta_size = distance(bytes, candidate->bytes, encoding.word());
        delta_size < least) {
      least = delta_size;
      nearest = candidate;
    }
  }
  auto added = std::make_shared<base>(base{id, 0, bytes, std::move(owner)});
  std::span<const std::byte> from;
  if (nearest != nullptr) {
    encoding.base = nearest->id;
    added->depth = nearest->depth + 1;
    from = nearest->bytes;
  }
  result encoded{encoding.text(),
                 caps::delta_encode(bytes, from, encoding.word())};
  // Equal replicas share one base, which also keeps their chains short.
  if (nearest != nullptr
      && std::memcmp(bytes.data(), from.data(), bytes.size()) == 0) {
    retain_base(own, nearest);
    return encoded;
  }
  // Keep this snapshot as a base for later ones. Without an owner, its bytes
  // are valid only during this call, and must be copied.
  auto is_common
    = added->depth <= common_depth_max && retain_base(common, added);
  auto is_own = retain_base(own, added);
  if ((is_common || is_own) && added->owner == nullptr) {
    auto copy
      = std::make_shared<std::vector<std::byte>>(bytes.begin(), bytes.end());
    added->bytes = *copy;
    added->owner = std::move(copy);
  }
  return encoded;
}

bool snapshot_encoder::retain_base(base_ptr& place, const base_ptr& added) {
  // A base held in two slots is conservatively counted twice.
  auto freed = place ? place->bytes.size() : 0;
  if (base_bytes_ - freed + added->bytes.size() > base_bytes_max)
    return false;
  base_bytes_ += added->bytes.size() - freed;
  place = added;
  return true;
}

} // namespace caps
