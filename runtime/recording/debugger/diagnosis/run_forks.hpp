#pragma once

#include "runtime/recording/debugger/diagnosis/finding.hpp"
#include "runtime/recording/debugger/diagnosis/gradient_history.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

/// A change of a node's weights that is far larger than the earlier ones.
struct weight_jump {
  /// The event, and the number of gradients in the run before it.
  int64_t event = 0;
  size_t position = 0;
  int64_t node = 0;
  /// Counted from 1.
  int64_t step = 0;
  /// Empty for an optimizer step outside of all handlers.
  std::string handler{};
  /// L2 norms of the change, and of the weights.
  double change = 0;
  double norm_before = 0;
  double norm_after = 0;
};

/// Training samples, and the factor by which each exceeds the limit for normal
/// ones.
using sample_excesses = std::map<int64_t, double>;

/// A part of the scenario that a fork can do without.
struct suspect_setting {
  enum class area : uint8_t { optimizer, protocol, faults, changes };

  area part = area::protocol;
  cause_kind cause = cause_kind::setting;
  /// Such as "protocol.outer_lr = 20" and "with protocol.outer_lr = 0.7".
  std::string name;
  std::string remedy;
};

/// What a diagnosis needs to know of the scenario.
struct run_suspects {
  std::vector<suspect_setting> settings{};
  /// The optimizer's default learning rate.
  double default_rate = 0;
  /// Whether the protocol is, or may be, the user's code.
  bool has_own_protocol = false;
  /// The nodes with Byzantine faults.
  std::set<int64_t> attackers{};
  /// Whether `run_without_protocol` is available.
  bool can_drop_protocol = false;
};

/// How a fork differs from the recorded run.
struct intervention {
  enum class jump_action : uint8_t { ignore, find, undo };

  /// Training samples whose places other samples of the same node take.
  std::set<int64_t> dropped_samples{};
  /// Nodes whose Byzantine faults are removed.
  std::set<int64_t> corrected_nodes{};
  jump_action jumps = jump_action::ignore;
  /// Whether the first changes of the weights are no jumps, however large.
  bool has_normal_start = false;
  /// An index into `run_suspects::settings`.
  std::optional<size_t> dropped_setting{};
  /// A factor on the learning rate, and its upper limit.
  double rate_factor = 1;
  std::optional<double> rate_max{};
};

struct fork_result {
  std::vector<gradient_record> gradients{};
  /// The error that ended it; empty for none.
  std::string failure{};
  /// The largest magnitude in the nodes' buffers at any snapshot.
  double buffers = 0;
  /// Unless jumps are ignored: the first one, and the highest learning rate.
  std::optional<weight_jump> jump{};
  double rate_max = 0;
};

/// Simulates variants of a recorded run from its start, without outputs. All
/// functions throw `error` at the time limit of the recording's `read_guard`.
class run_forks {
public:
  virtual ~run_forks() = default;

  virtual const run_suspects& suspects() const = 0;

  /// Runs until the end, or until all nodes have `gradients` gradients in sum.
  /// @throws input_error if the changed scenario is invalid
  virtual fork_result run(const intervention& change, size_t gradients) = 0;

  /// Trains a single model on the nodes' batches, with the run's optimizer and
  /// schedule. Each update uses the mean gradient of `group` nodes.
  virtual fork_result run_without_protocol(size_t group, size_t gradients) = 0;

  /// Returns those of a node's samples that are extreme at untrained weights.
  /// Nothing that happened in the run can thus make a sample look corrupt.
  virtual sample_excesses extreme_samples(int64_t node,
                                          const std::vector<int64_t>& samples)
    = 0;

  /// The same for all training samples; costs a few epochs.
  virtual sample_excesses all_extreme_samples() = 0;
};

} // namespace caps
