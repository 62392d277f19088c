#pragma once

#include "actors/node/state_store.hpp"

#include <filesystem>
#include <set>
#include <string>

namespace caps {

/// Keeps each node's state in a file, so that the node can rejoin the run after
/// its process restarts. The file holds either the state from the latest
/// `save`, or the state that the node retained when it lost the head
/// (`hand_over`). The destructor deletes only the first kind.
class file_state_store final : public state_store {
public:
  /// @param prefix path prefix, to which the node ID is appended
  explicit file_state_store(std::string prefix) : prefix_(std::move(prefix)) {}

  ~file_state_store() override;

  /// Replaces the node's file atomically. On failure, deletes it and warns
  /// once.
  void save(node_id id, std::string state) override;

  std::optional<std::string> find(node_id id) const override;

  /// Replaces the node's checkpoint with the result of `node::withdraw`, for
  /// the next incarnation of this process. A state that cannot be written is
  /// lost, as in a crash.
  void hand_over(node_id id, const std::string& state);

  /// Returns and deletes what `hand_over` left, so that it is used only once;
  /// empty if there is nothing. Call it before the node starts.
  std::string take_over(node_id id);

private:
  std::filesystem::path file_of(node_id id) const;

  std::string prefix_;
  mutable std::mutex mutex_;
  /// The nodes whose files the destructor deletes.
  mutable std::set<node_id> nodes_;
  bool warned_ = false;
};

/// Returns the path prefix for state files in `folder`. `run` distinguishes
/// runs that share the directory.
std::string state_file_prefix(const std::filesystem::path& folder,
                              const std::string& run = {});

} // namespace caps
