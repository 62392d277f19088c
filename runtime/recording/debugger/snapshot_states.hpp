#pragma once

#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <optional>
#include <span>

namespace caps {

/// Provides node parameters and buffers from the periodic snapshots in a
/// recording. `find` returns the latest one up to the event `position`, without
/// re-executing the run, so the debugger may get older values than the node had
/// at that event. The result is `exact` only if no event has written the
/// parameters since. Each snapshot's checksum is verified when it is read.
class snapshot_states final : public node_states {
public:
  explicit snapshot_states(recording_file& file);

  std::optional<node_state> find(state_kind kind, int64_t node,
                                 int64_t position) override;

private:
  struct entry {
    std::string name;
    std::vector<int64_t> shape;
    int64_t offset = 0;
    int64_t numel = 0;
  };

  int64_t first_element(int64_t node);
  static std::vector<state_tensor> cut(std::span<const double> values,
                                       const std::vector<entry>& layout,
                                       int64_t first);

  recording_file& file_;
  std::vector<entry> parameters_;
  std::vector<entry> buffers_;
};

} // namespace caps
