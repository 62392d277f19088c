#pragma once

#include "actors/node/node_parts.hpp"
#include "actors/node/step/gradient_job.hpp"

#include <optional>
#include <string>

namespace caps {

/// Takes the result of a completed job into a node's model, metrics and trace.
class gradient_delivery {
public:
  explicit gradient_delivery(node_parts& parts)
    : parts_(parts), training_(parts.training) {}

  /// Returns the symptom, if the result is not finite.
  std::optional<std::string> find_divergence(const gradient_job& job) const;

  /// Adds the job, which has taken the time `elapsed`, to the training metrics.
  void count(const gradient_job& job, std::chrono::nanoseconds elapsed);

  /// Commits the job, and returns what the protocol learns of it.
  /// @param record set if the Python executor has already applied the step
  gradient_ready commit_gradient(gradient_job& job,
                                 const std::optional<step_record>& record);

  /// Commits a function of a Python protocol, and hands over its result.
  void deliver_function(gradient_job& job);

private:
  void commit_tensors(gradient_job& job);
  void trace_gradient(const gradient_job& job, double loss, double norm);

  /// The metrics of a Byzantine node must not count, and need not be finite.
  gradient_summary summary_of(const gradient_job& job) const {
    return parts_.attack() ? gradient_summary{} : job.summary;
  }

  bool has_batch_statistics() const noexcept {
    return parts_.disclosures.allows(disclosure::batch_statistics);
  }

  node_parts& parts_;
  training_state& training_;
};

} // namespace caps
