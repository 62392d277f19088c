#pragma once

#include "runtime/cluster/host_talk.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

namespace caps {

// How what a host has recorded of a run gets to the head: its process writes on
// its own disk, and once that has ended the head asks for the file, a piece at
// a time, in letters between the two (`host_talk`). The host keeps it until the
// head has it all; one that leaves a run keeps it even then, to go on with it
// if it comes back.

/// Removes a part with its log, if there is one.
void remove_part(const std::filesystem::path& file);

/// Gives a part and its log, if there is one, the place of another one. Throws
/// `error`.
void move_part(const std::filesystem::path& from,
               const std::filesystem::path& to);

/// At a host: a part that the head may ask for.
class part_offer {
public:
  /// @param file what the process has recorded, of which it has let go
  explicit part_offer(std::filesystem::path file);

  /// What the head is told: of a file and its log, if there is one, how long
  /// they are, and where the file is.
  nlohmann::json description() const;

  /// The answer to a letter that asks for a piece; nothing for others.
  std::optional<nlohmann::json> answer(const nlohmann::json& letter) const;

  const std::filesystem::path& file() const noexcept { return file_; }

private:
  std::filesystem::path file_;
};

/// At the head: gets a part from a host.
class part_fetch {
public:
  /// @param offer the host's description of it
  /// @param to the file that it becomes once it is whole; a log lies beside it
  /// Throws `error` for an offer that cannot be understood.
  part_fetch(const nlohmann::json& offer, std::filesystem::path to);

  /// Leaves no half of a file behind.
  ~part_fetch();

  part_fetch(const part_fetch&) = delete;
  part_fetch& operator=(const part_fetch&) = delete;

  /// Asks for more, and takes some of what has come; returns whether that was
  /// all. Throws `error` if the host is gone or silent, sends something else,
  /// or the disk is full.
  bool step(host_talk& talk);

  /// Where the host keeps it.
  const std::string& place() const noexcept { return place_; }

private:
  using clock = std::chrono::steady_clock;

  struct open_file {
    std::filesystem::path path;
    uint64_t bytes = 0;
    uint64_t asked = 0;
    uint64_t taken = 0;
  };

  void finish(host_talk& talk);
  void ask(host_talk& talk);
  void take(const nlohmann::json& letter);

  std::filesystem::path to_;
  /// Where it is until then.
  std::filesystem::path coming_;
  std::string place_;
  std::vector<open_file> files_;
  /// The file that pieces come for.
  size_t current_ = 0;
  std::ofstream out_;
  clock::time_point last_piece_ = clock::now();
};

} // namespace caps
