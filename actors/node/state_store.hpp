#pragma once

#include "messages/types.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace caps {

/// Stores each node's latest checkpoint for recovery after a restart. A node
/// saves one after each epoch and each evaluated step. Run snapshots are a
/// separate mechanism. Thread-safe.
class state_store {
public:
  virtual ~state_store() = default;

  /// Replaces the node's saved state: the bytes of a safetensors file, not a
  /// path.
  virtual void save(node_id id, std::string state) = 0;

  /// Returns the node's saved state, if any.
  virtual std::optional<std::string> find(node_id id) const = 0;
};

/// An in-memory store, for nodes whose process lasts the whole run.
class memory_state_store final : public state_store {
public:
  void save(node_id id, std::string state) override {
    std::lock_guard lock{mutex_};
    states_[id] = std::move(state);
  }

  std::optional<std::string> find(node_id id) const override {
    std::lock_guard lock{mutex_};
    auto i = states_.find(id);
    return i == states_.end() ? std::nullopt : std::optional{i->second};
  }

private:
  mutable std::mutex mutex_;
  std::map<node_id, std::string> states_;
};

} // namespace caps
