// Traces the changes of a node's parameters to their sources, for the
// debugger's `blame` command.

#pragma once

#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/rows.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace caps {

/// Returns the label under which `blame` counts an event: "node 2" for a
/// message from that node, "own gradient", or else the event's kind.
std::string source_of(const event_row& event);

/// Splits the changes of a node's parameters among their sources, for the
/// debugger's `blame` command.
///
/// One event may apply the messages of several nodes and the node's own
/// gradient, by a rule that only the protocol knows. The change is therefore
/// fitted, by least squares, as a linear combination of the senders' parameters
/// or gradients and the node's own gradient and optimizer state. This is exact
/// for weighted means with SGD, and an estimate for other rules. A large
/// residual, as with Adam or compression, has the source "unexplained".
class change_attribution {
public:
  /// @param states provides exact states; it and `file` must outlive the object
  change_attribution(recording_file& file, node_states& states, int64_t node);

  /// Call for each of the node's events in order, starting a few writes before
  /// the first one to split.
  void add(const event_row& event);

  /// Returns the change of a layer in the last added event, by source. Empty if
  /// the layer was not finite before.
  /// @throws input_error if the node has no such layer
  std::map<std::string, std::vector<double>> split(const std::string& layer);

private:
  struct direction;

  std::vector<direction> received_directions(const node_state& own);
  std::vector<direction> own_directions(const node_state& own);

  recording_file& file_;
  node_states& states_;
  int64_t node_;
  bool is_peer_;
  event_row event_;
  /// For each sender, the events at which it sent its latest messages. The
  /// node's next update may use these messages.
  std::map<int64_t, std::vector<int64_t>> sent_at_;
  bool is_in_ring_ = false;
};

} // namespace caps
