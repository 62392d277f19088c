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

/// A setting that may have caused an anomaly, and that a fork can remove.
struct suspect_setting {
  enum class area : uint8_t {
    /// A setting that also affects a single model without a protocol, such as
    /// an option of the optimizer.
    training,
    /// An option of the protocol, or its compressor.
    protocol,
    /// Node failures, network partitions or unreliable links.
    faults,
  };

  area part = area::protocol;
  cause_kind cause = cause_kind::setting;
  /// Texts for the setting and for its fork, such as "protocol.outer_lr = 20"
  /// and "with protocol.outer_lr = 0.7".
  std::string name;
  std::string remedy;
  /// The reason not to name this setting as the cause even if its fork is
  /// healthy. Empty if there is no such reason.
  std::string doubt{};
};

/// What a diagnosis needs to know of the scenario.
struct run_suspects {
  std::vector<suspect_setting> settings{};
  /// The optimizer's default learning rate.
  double default_rate = 0;
  /// Whether the protocol and the task are, or may be, the user's code.
  bool has_own_protocol = false;
  bool has_own_task = false;
  bool has_server = false;
  bool has_rounds = false;
  /// Whether `intervention::single` is available.
  bool can_drop_protocol = false;
  /// The nodes of each Byzantine fault.
  std::vector<std::set<int64_t>> attacks{};

  std::set<int64_t> attackers() const {
    std::set<int64_t> result;
    for (const auto& nodes : attacks)
      result.insert(nodes.begin(), nodes.end());
    return result;
  }
};

/// Training of one model on the nodes' batches, with the run's optimizer and
/// schedule, but without its protocol and faults.
struct single_training {
  /// The number of gradients that the first update averages, and the number for
  /// each later update. The first group also measures the initial loss.
  size_t first_group = 1;
  size_t group = 1;
  /// The number of updates between computing a gradient and applying it.
  size_t delay = 0;
};

/// How a fork differs from the recorded run.
struct intervention {
  /// Training samples to replace with other samples of the same node.
  std::set<int64_t> dropped_samples{};
  /// Nodes whose Byzantine faults are removed.
  std::set<int64_t> corrected_nodes{};
  /// Whether to look for a `weight_jump`.
  bool watches_weights = false;
  /// Whether the first changes of the weights count as normal, however large.
  /// Small initial weights make even a good first step look like a jump.
  bool has_normal_start = false;
  /// Indices into `run_suspects::settings`.
  std::set<size_t> dropped_settings{};
  /// A factor on the learning rate, and its upper limit.
  double rate_factor = 1;
  std::optional<double> rate_max{};
  /// If set, the fork trains one model instead of running the protocol.
  std::optional<single_training> single{};
};

/// The measurements of one fork, which `fork_judge` compares with the run.
struct fork_result {
  std::vector<gradient_record> gradients{};
  /// The error that ended it; empty for none.
  std::string failure{};
  /// The largest magnitude in the nodes' buffers at any snapshot.
  double buffers = 0;
  /// With `watches_weights`: the first jump, and the highest learning rate.
  std::optional<weight_jump> jump{};
  double rate_max = 0;
};

/// Runs the experiments of the diagnosis, which finds out why a recorded run
/// diverged or degraded. Each fork simulates a variant of the recorded run from
/// its start, without outputs. All functions throw `error` at the time limit of
/// the recording's `read_guard`.
class run_forks {
public:
  virtual ~run_forks() = default;

  virtual const run_suspects& suspects() const = 0;

  /// Runs until the end, or until all nodes have `gradients` gradients in sum.
  /// @throws input_error if the changed scenario is invalid
  virtual fork_result run(const intervention& change, size_t gradients) = 0;

  /// Returns the largest median magnitude of a real-valued input feature or
  /// target, or 0 if only the task can read them.
  virtual double data_scale() const = 0;

  /// Returns the ratio of the scale of a node's inputs, measured as in
  /// `data_scale`, to the largest such scale among the other nodes.
  /// @pre the task is a built-in one
  virtual double relative_input_scale(int64_t node) const = 0;

  /// Returns those of a node's samples that are extreme at untrained weights.
  /// Using untrained weights keeps a diverged model from making valid samples
  /// look corrupt.
  virtual sample_excesses extreme_samples(int64_t node,
                                          const std::vector<int64_t>& samples)
    = 0;

  /// Like `extreme_samples`, for all training samples. Costs a few epochs.
  virtual sample_excesses all_extreme_samples() = 0;

  /// Returns a node of whose shard `samples` are more than half, if there is
  /// one and it is not the only node with data.
  virtual std::optional<int64_t>
  node_dominated_by(const std::set<int64_t>& samples) const = 0;
};

} // namespace caps
