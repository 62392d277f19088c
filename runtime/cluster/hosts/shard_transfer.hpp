#pragma once

#include "runtime/cluster/hosts/control_session.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

namespace caps {

// Transfers recording shards from hosts to the head. A worker process records
// to its local disk; after it exits, the head requests the file in chunks over
// the `control_session`. The host keeps the shard until the transfer is
// complete. A host that leaves a run keeps it even then, to append to it if it
// rejoins.

/// Deletes a shard and its SQLite write-ahead log, if any.
void remove_shard(const std::filesystem::path& file);

/// Moves a shard and its SQLite write-ahead log, replacing `to`.
/// @throws error if a file cannot be renamed
void move_shard(const std::filesystem::path& from,
                const std::filesystem::path& to);

/// Host side: serves a shard to the head.
class shard_offer {
public:
  /// @param file a shard that its process has closed
  explicit shard_offer(std::filesystem::path file);

  /// Returns the offer to send to the head: the path, and the sizes of the file
  /// and its log.
  nlohmann::json description() const;

  /// Returns the reply to a chunk request; `nullopt` for other messages.
  std::optional<nlohmann::json> answer(const nlohmann::json& message) const;

  const std::filesystem::path& file() const noexcept { return file_; }

private:
  std::filesystem::path file_;
};

/// Head side: downloads a shard from a host.
class shard_download {
public:
  /// @param offer the result of `shard_offer::description`
  /// @param to destination of the complete shard; its log is stored next to it
  /// @throws error if the offer is malformed
  shard_download(const nlohmann::json& offer, std::filesystem::path to);

  /// Deletes a partial download.
  ~shard_download();

  shard_download(const shard_download&) = delete;
  shard_download& operator=(const shard_download&) = delete;

  /// Requests more chunks and stores those received, without blocking.
  /// @returns whether the download is complete
  /// @throws error if the host disconnects, times out or sends invalid data, or
  ///   if the disk is full
  bool step(control_session& session);

  /// The shard's path on the host.
  const std::string& place() const noexcept { return place_; }

private:
  using clock = std::chrono::steady_clock;

  struct download_file {
    std::filesystem::path path;
    uint64_t bytes = 0;
    uint64_t requested = 0;
    uint64_t taken = 0;
  };

  void finish(control_session& session);
  void ask(control_session& session);
  void take(const nlohmann::json& message);

  std::filesystem::path to_;
  /// Temporary path during the download.
  std::filesystem::path partial_path_;
  std::string place_;
  std::vector<download_file> files_;
  /// Index of the file being downloaded.
  size_t current_ = 0;
  std::ofstream out_;
  clock::time_point last_chunk_time_ = clock::now();
};

} // namespace caps
