#pragma once

#include "messages/error_code.hpp"
#include "messages/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace caps {

enum class privacy_mode : uint8_t;
struct column_declaration;
struct gradient_summary;

/// The kinds of information that can leave a node besides its protocol's
/// messages.
enum class disclosure : uint8_t {
  /// The loss, accuracy, gradient norm and task metrics of training batches.
  batch_statistics,
  /// Digests of the training data, which would confirm a guess of it.
  data_digests,
  /// The preprocessing, which lists the values of text columns.
  preprocessing,
  /// Protocol metrics of any name, and the fact that a warning was raised.
  diagnostics,
  /// The text of warnings and errors.
  text,
  /// Parameters, buffers and optimizer state.
  model,
  /// Events, digests of the state, and snapshots.
  trace,
  /// Step and traffic counters, which show in which rounds a client trained.
  participation,
};

/// Decides which information may leave a node in reports, logs and recordings.
/// It restricts runs with [privacy], and hosts that do not trust the head. A
/// default-constructed policy allows everything.
///
/// The policy is an allow-list, so a new metric, warning or field of a report
/// is withheld until it is added here, and a column of metrics.csv until its
/// declaration releases it. Withheld text goes to the standard error of the
/// node's process, where the owner of the data can read it.
class release_policy {
public:
  release_policy() = default;

  /// Creates the policy for the nodes with data in a run with [privacy].
  /// @param is_simulated whether the run is on the virtual clock. Its seed
  /// reveals as much as `trace` and `participation`, so these are allowed.
  release_policy(privacy_mode mode, bool is_simulated);

  /// Narrows this policy for a host that has joined without --trust: it also
  /// withholds `text` and `preprocessing`.
  release_policy on_guarded_host() const;

  /// Returns the policy of one node of the run.
  release_policy of_node(bool has_data) const;

  bool allows(disclosure what) const noexcept;

  // -- each function returns what may leave in place of its argument ----------

  /// @param batch_size does not depend on the values of the samples
  gradient_summary release(gradient_summary batch, int64_t batch_size) const;

  message_stamp release(message_stamp stamp) const;

  evaluation_report release(evaluation_report report) const;

  std::vector<metric_value> release(std::vector<metric_value> metrics) const;

  /// Empty if nothing of the line may leave.
  std::optional<std::string> release(node_id node, event_severity severity,
                                     const std::string& text) const;

  std::string release(node_id node, error_code failure,
                      const std::string& text) const;

private:
  /// Whether a node of a run with [privacy] may report its value of a column.
  bool releases(const column_declaration& column) const noexcept;

  std::string withhold(node_id node, const std::string& kind,
                       const std::string& text) const;

  /// Empty without [privacy].
  std::optional<privacy_mode> mode_;
  bool is_simulated_ = false;
  bool is_guarded_ = false;
  bool has_data_ = true;
};

/// Replaces the text of an error or warning that leaves a guarded host.
inline constexpr auto withheld_text = "the details are in the host's own log";

/// Replaces it in a run with [privacy].
inline constexpr auto withheld_by_privacy
  = "under [privacy], the details are only in the standard error of its "
    "process";

} // namespace caps
