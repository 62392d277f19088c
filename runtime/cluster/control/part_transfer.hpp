// Transfers recording parts from hosts to the head. A part is the file that a
// node process records to on its local disk; after the process exits, the head
// requests the file in chunks. The host keeps the part until the transfer is
// complete. A host that leaves a run keeps it even then, to append to it if it
// rejoins.

#pragma once

#include "runtime/cluster/control/control_messages.hpp"

#include <filesystem>
#include <optional>

namespace caps {

/// Deletes a part and its SQLite write-ahead log, if any.
void remove_part(const std::filesystem::path& file);

/// Moves a part and its SQLite write-ahead log, replacing `to`.
/// @throws error if a file cannot be renamed
void move_part(const std::filesystem::path& from,
               const std::filesystem::path& to);

/// Host side: describes a part that its process has closed.
part_offer offer_part(const std::filesystem::path& file);

/// Host side: reads a chunk, which is short or empty at the end of a file.
part_chunk read_part_chunk(const std::filesystem::path& file,
                           const chunk_request& request);

/// Head side: assembles the chunks of a part.
class part_download {
public:
  /// @param to destination of the complete part; its log is stored next to it
  part_download(part_offer offer, std::filesystem::path to);

  /// Deletes a partial download.
  ~part_download();

  part_download(const part_download&) = delete;
  part_download& operator=(const part_download&) = delete;

  /// Returns the next chunk to request; `nullopt` once all are requested.
  std::optional<chunk_request> next_request();

  /// Stores the reply to a request. After the last one, moves the part to its
  /// destination and returns true.
  /// @throws error if the chunk is not the next one, or if the disk is full
  bool store(const chunk_request& request, const part_chunk& chunk);

private:
  /// Returns the position of the chunk after `request`; `nullopt` after the
  /// last.
  std::optional<chunk_request> successor(chunk_request request) const;

  part_offer offer_;
  std::filesystem::path to_;
  /// Temporary path during the download.
  std::filesystem::path partial_path_;
  std::optional<chunk_request> to_request_ = chunk_request{};
  std::optional<chunk_request> to_store_ = chunk_request{};
};

} // namespace caps
