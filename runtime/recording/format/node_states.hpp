#pragma once

#include "runtime/recording/format/replayed_gradient.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

class run_forks;

/// One named tensor of a node's state, such as a parameter or buffer.
struct state_tensor {
  /// For example "conv1.weight".
  std::string name;
  std::vector<int64_t> shape;
  /// In row-major order, converted to double without loss.
  std::vector<double> values;
};

/// The state of a node immediately after an event.
struct node_state {
  int64_t node = 0;
  /// The event's sequence number; below the first event for the initial state.
  int64_t sequence = 0;
  /// Number of completed local updates.
  int64_t step = 0;
  /// Whether this is the state at the requested position rather than an earlier
  /// snapshot.
  bool exact = false;
  std::vector<state_tensor> parts;
};

/// The components of a node's state that can be inspected.
enum class state_kind : uint8_t {
  weights,
  buffers,
  gradient,
  optimizer,
  /// The state that the node's protocol has declared.
  declared,
};

inline constexpr std::array state_kinds{
  state_kind::weights, state_kind::buffers, state_kind::gradient,
  state_kind::optimizer, state_kind::declared};

/// Returns "weights", "buffers", "grad", "optimizer" or "state".
std::string_view to_text(state_kind kind);

/// Interface for looking up node states in a recorded run. Implementations read
/// snapshots or re-execute the recording.
class node_states {
public:
  virtual ~node_states() = default;

  /// Returns the state of a node at `position`, or the latest available earlier
  /// state, or `nullopt` if there is none.
  /// @throws data_error if the recording is corrupt
  /// @throws input_error if the implementation does not support `kind`
  virtual std::optional<node_state> find(state_kind kind, int64_t node,
                                         int64_t position) = 0;

  /// Returns the computation that a `gradient_ready` event completed.
  /// @throws input_error if the implementation does not re-execute the run, or
  ///   the event has no batch
  virtual std::unique_ptr<replayed_gradient> gradient_of(int64_t event);

  /// Returns a simulator of variants of the run, valid as long as this object.
  /// @throws input_error if the implementation does not re-execute the run
  virtual std::shared_ptr<run_forks> forks();
};

} // namespace caps
