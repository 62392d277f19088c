#pragma once

#include "actors/node/state_store.hpp"

#include <filesystem>
#include <set>
#include <string>

namespace caps {

/// Saves each node's state in a file, so that it survives a process restart.
/// A clean exit deletes the files written by `save`.
class file_state_store final : public state_store {
public:
  /// @param prefix path prefix, to which the node ID is appended
  explicit file_state_store(std::string prefix) : prefix_(std::move(prefix)) {}

  ~file_state_store() override;

  /// Replaces the node's file atomically. On failure, deletes it and warns
  /// once.
  void save(node_id id, std::string state) override;

  std::optional<std::string> find(node_id id) const override;

  /// Leaves the result of `node::withdraw` to the next incarnation of this
  /// process. A state that cannot be written is lost, as in a crash.
  void keep_retained(node_id id, const std::string& state) const;

  /// Returns and deletes what `keep_retained` left; empty if there is nothing.
  std::string take_retained(node_id id) const;

private:
  std::filesystem::path file_of(node_id id,
                                const char* extension = "safetensors") const;

  std::string prefix_;
  mutable std::mutex mutex_;
  /// The nodes of this process.
  mutable std::set<node_id> nodes_;
  bool warned_ = false;
};

/// Returns the path prefix for state files in `folder`. `run` distinguishes
/// runs that share the directory.
std::string state_file_prefix(const std::filesystem::path& folder,
                              const std::string& run = {});

} // namespace caps
