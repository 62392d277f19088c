#pragma once

#include "actors/observation/run_observer.hpp"
#include "runtime/report/weighted_mean.hpp"
#include "runtime/tensorboard/event_file.hpp"

#include <array>
#include <optional>
#include <vector>

namespace caps {

/// The folder of what is about all nodes, beside those of single ones.
inline constexpr auto mean_folder = "mean";

/// What is told in the HPARAMS tab of how a run came out: tags of the mean, and
/// how they are called there.
struct outcome_tag {
  const char* tag;
  const char* name;
};

inline constexpr std::array outcomes{
  outcome_tag{"accuracy/test", "test accuracy"},
  outcome_tag{"accuracy/test_of_mean_model", "test accuracy of the mean"},
  outcome_tag{"loss/test", "test loss"},
  outcome_tag{"loss/train", "training loss"},
  outcome_tag{"consensus_distance", "consensus distance"},
  outcome_tag{"bytes_sent", "bytes sent by a node"}};

/// The numbers of a node's line of metrics.csv that are its own, as far as they
/// exist.
std::vector<tagged_scalar> scalars_of(const metrics_row& x);

/// The lines of several nodes at the end of one epoch, put together.
class row_mean {
public:
  /// @param trains whether it is a node that trains: where one does, their
  /// steps count, and not those of parameter servers
  void add(const metrics_row& x, double seconds, bool trains);

  /// The last time, and the largest step.
  const event_time& when() const noexcept { return when_; }

  /// The means of the nodes' own numbers over those nodes that have them, and
  /// the numbers that are about all nodes.
  std::vector<tagged_scalar> scalars() const;

private:
  event_time when_;
  bool trains_ = false;
  /// By tags.
  std::map<std::string, weighted_mean> means_;
  std::optional<double> consensus_distance_;
  std::optional<double> mean_model_accuracy_;
};

} // namespace caps
