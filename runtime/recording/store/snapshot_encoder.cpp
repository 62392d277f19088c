#include "runtime/recording/store/snapshot_encoder.hpp"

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
  std::span<const std::byte> bytes) {
  snapshot_encoding encoding{content};
  if (bytes.size() < packed_bytes_min)
    return {encoding.text(),
            {reinterpret_cast<const char*>(bytes.data()), bytes.size()}};
  encoding.packed = true;
  auto& own = own_[{kind, node}];
  auto& common = common_[kind];
  const base* nearest = nullptr;
  auto least = distance(bytes, {}, encoding.word());
  for (const auto* candidate : {own.get(), common.get()}) {
    if (candidate == nullptr || candidate->depth >= snapshot_depth_max
        || candidate->bytes.size() != bytes.size())
      continue;
    if (auto x = distance(bytes, candidate->bytes, encoding.word());
        x < least) {
      least = x;
      nearest = candidate;
    }
  }
  auto added = std::make_shared<base>();
  added->id = id;
  std::span<const std::byte> from;
  if (nearest != nullptr) {
    encoding.base = nearest->id;
    added->depth = nearest->depth + 1;
    from = nearest->bytes;
  }
  result x{encoding.text(), caps::delta_encode(bytes, from, encoding.word())};
  if (bytes.size() > base_bytes_max)
    return x;
  added->bytes.assign(bytes.begin(), bytes.end());
  if (added->depth <= common_depth_max)
    retain_base(common, added);
  retain_base(own, added);
  return x;
}

void snapshot_encoder::retain_base(base_ptr& place, const base_ptr& added) {
  // A base held in two slots is conservatively counted twice.
  auto freed = place ? place->bytes.size() : 0;
  if (base_bytes_ - freed + added->bytes.size() > base_bytes_max)
    return;
  base_bytes_ += added->bytes.size() - freed;
  place = added;
}

} // namespace caps
