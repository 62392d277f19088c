#pragma once

#include "runtime/recording/format/node_states.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// The functions of node parameters that a condition can use.
enum class state_measure : uint8_t {
  /// L2 norm.
  norm,
  /// The largest absolute value.
  largest,
  /// The number of non-finite elements.
  nan,
  /// L2 distance from the mean of all training nodes, or from another node.
  distance,
};

/// A function call in a condition, applied to one node or to all training
/// nodes, e.g. "distance(3)", "nan(any.conv2.weight)" or "distance(0,
/// 2.fc1.bias)".
struct state_term {
  /// The source text of the term.
  std::string text;
  state_measure measure = state_measure::norm;
  /// The term's value is the maximum over these nodes.
  std::vector<int64_t> nodes;
  /// The reference node for `distance`; -1 for the mean.
  int64_t other = -1;
  /// Name of a parameter; empty for all of them.
  std::string layer;
};

/// A predicate on node parameters for the debugger's `bisect` command: an SQL
/// expression over `state_term`s.
class state_condition {
public:
  /// @throws input_error if `text` is invalid or contains no term
  state_condition(recording_file& file, std::string text);

  /// Evaluates the condition after `event`.
  /// @param states a provider of exact states; its errors propagate
  /// @throws input_error if a node does not have the named layer
  bool holds(node_states& states, int64_t event);

  /// The terms, and their values in the last call to `holds`.
  const std::vector<state_term>& terms() const noexcept { return terms_; }
  const std::vector<double>& values() const noexcept { return values_; }

  /// Whether the condition depends on the parameters of `node`.
  bool depends_on(int64_t node) const;

  /// Drops the cached parameters of a node. Call after they have changed.
  void invalidate(int64_t node) { cache_.erase(node); }
  void invalidate_all() { cache_.clear(); }

private:
  std::string with_values() const;
  state_term term_of(state_measure measure, std::string_view arguments) const;
  int64_t node_of(std::string_view text) const;
  double value_of(const state_term& term, node_states& states, int64_t event);
  const std::vector<double>& vector_of(int64_t node, const std::string& layer,
                                       node_states& states, int64_t event);
  std::vector<double> mean_of(const std::string& layer, node_states& states,
                              int64_t event);

  recording_file& file_;
  std::string text_;
  /// The SQL fragments before, between and after the terms.
  std::vector<std::string> between_;
  std::vector<state_term> terms_;
  std::vector<double> values_;
  std::vector<int64_t> training_;
  /// Cached parameters, keyed by node and layer.
  std::map<int64_t, std::map<std::string, std::vector<double>>> cache_;
};

} // namespace caps
