#pragma once

#include "actors/node/node_config.hpp"
#include "models/nets/net.hpp"

#include <mutex>

namespace caps {

/// Provides the initial parameters and buffers of each node. A common
/// initialization is drawn once and shared read-only, which saves a fifth of
/// the memory per node in runs with many small models.
class initial_weights {
public:
  /// Returns the flat parameters and buffers of the whole model for node `id`,
  /// with the configured dtype and device. Thread-safe.
  preset_weights of(const training_config& training, node_id id);

  /// Returns a shared, read-only vector of zeros like the parameters. Federated
  /// clients hold it in place of a gradient between their rounds. Thread-safe.
  at::Tensor zeros(const training_config& training);

  /// Drops the common initialization, so that it is freed once all nodes have
  /// made an update. `of` draws it again. Thread-safe.
  void release();

private:
  std::mutex mutex_;
  preset_weights common_;
  at::Tensor zeros_;
};

} // namespace caps
