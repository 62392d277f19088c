#pragma once

#include "runtime/cluster/control/control_messages.hpp"

#include <filesystem>
#include <optional>

namespace caps {

// Transfers recording shards from hosts to the head. A worker process records
// to its local disk; after it exits, the head requests the file in chunks. The
// host keeps the shard until the transfer is complete. A host that leaves a run
// keeps it even then, to append to it if it rejoins.

/// Deletes a shard and its SQLite write-ahead log, if any.
void remove_shard(const std::filesystem::path& file);

/// Moves a shard and its SQLite write-ahead log, replacing `to`.
/// @throws error if a file cannot be renamed
void move_shard(const std::filesystem::path& from,
                const std::filesystem::path& to);

/// Host side: describes a shard that its process has closed.
shard_offer offer_shard(const std::filesystem::path& file);

/// Host side: reads a chunk, which is short or empty at the end of a file.
shard_chunk read_shard_chunk(const std::filesystem::path& file,
                             const chunk_request& request);

/// Head side: assembles the chunks of a shard.
class shard_download {
public:
  /// @param to destination of the complete shard; its log is stored next to it
  shard_download(shard_offer offer, std::filesystem::path to);

  /// Deletes a partial download.
  ~shard_download();

  shard_download(const shard_download&) = delete;
  shard_download& operator=(const shard_download&) = delete;

  /// Returns the next chunk to request; `nullopt` once all are requested.
  std::optional<chunk_request> next_request();

  /// Stores the reply to a request. After the last one, moves the shard to its
  /// destination and returns true.
  /// @throws error if the chunk is not the next one, or if the disk is full
  bool store(const chunk_request& request, const shard_chunk& chunk);

private:
  /// Returns the position of the chunk after `request`; `nullopt` after the
  /// last.
  std::optional<chunk_request> successor(chunk_request request) const;

  shard_offer offer_;
  std::filesystem::path to_;
  /// Temporary path during the download.
  std::filesystem::path partial_path_;
  std::optional<chunk_request> to_request_ = chunk_request{};
  std::optional<chunk_request> to_store_ = chunk_request{};
};

} // namespace caps
