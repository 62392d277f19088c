#pragma once

#include "messages/node_id.hpp"
#include "runtime/recording/format/stored_snapshot.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>

namespace caps {

/// Delta-compresses snapshots before they are written to a recording.
///
/// The base is the node's previous snapshot or one shared by all nodes,
/// whichever is closer; no base is used if that is better. The output depends
/// only on the snapshots and their order.
class snapshot_encoder {
public:
  /// Memory limit for base snapshots. Snapshots that do not fit are not
  /// retained as bases.
  static constexpr size_t base_bytes_max = size_t{128} << 20;

  struct result {
    std::string encoding;
    std::string bytes;
  };

  /// Compresses the snapshot that will be stored with row id `id`.
  /// @param kind what it holds, such as "parameters"; a base has the same kind
  /// @param content the element type of `bytes`, or "safetensors"
  /// @param owner keeps `bytes` alive and unchanged; if null, a base is a copy
  result delta_encode(int64_t id, node_id node, const std::string& kind,
                      const std::string& content,
                      std::span<const std::byte> bytes,
                      std::shared_ptr<const void> owner);

private:
  /// An earlier snapshot that can serve as a delta base.
  struct base {
    int64_t id = 0;
    /// Number of other snapshots needed to decode this one.
    int depth = 0;
    std::span<const std::byte> bytes;
    std::shared_ptr<const void> owner;
  };

  using base_ptr = std::shared_ptr<const base>;

  /// Stores `added` in `place` if it fits, and returns whether it does.
  bool retain_base(base_ptr& place, const base_ptr& added);

  /// Each node's previous snapshot, keyed by snapshot kind and node.
  std::map<std::pair<std::string, node_id>, base_ptr> own_;
  /// The base shared by all nodes, keyed by snapshot kind.
  std::map<std::string, base_ptr> common_;
  size_t base_bytes_ = 0;
};

} // namespace caps
