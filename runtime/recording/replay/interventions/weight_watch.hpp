#pragma once

#include "actors/protocols/core/handler_scope.hpp"
#include "runtime/engine/planning/plan.hpp"
#include "runtime/recording/debugger/diagnosis/run_forks.hpp"

#include <map>

namespace caps {

/// Lets the diagnosis name the protocol handler in which the weights first went
/// wrong. It measures how far each handler call moves the weights in a
/// simulation, and reports the first jump: a change far larger than that
/// handler's earlier ones.
class weight_watch final : public handler_observer {
public:
  /// @param has_normal_start whether the first few changes count as normal,
  ///   however large
  weight_watch(const run_plan& plan, bool has_normal_start);

  void enter(node_context& node, std::string_view handler) override;
  void leave(node_context& node) override;

  /// The first jump, if any. The caller must fill in its `event` and
  /// `position`.
  const std::optional<weight_jump>& first_jump() const { return first_jump_; }

  /// The highest learning rate that any node has had.
  double rate_max() const { return rate_max_; }

private:
  struct handler_changes {
    size_t count = 0;
    double largest = 0;
  };

  /// Attributes the change since the last call to the innermost handler.
  void measure(node_context& node);
  bool is_abnormal(double change, double norm);

  const run_plan& plan_;
  /// The number of further changes that are known to be normal.
  size_t trusted_changes_;
  /// The names of the nested handlers that are running, outermost first.
  std::vector<std::string> running_;
  /// The weights and the step at the last call.
  at::Tensor before_;
  int64_t step_ = 0;
  /// The weights that federated clients hold between their rounds. A change
  /// from or to these weights is not training, and is ignored.
  at::Tensor placeholder_;
  std::map<std::string, handler_changes> handlers_;
  /// The sum of the normal changes of each node: the length of its path so far.
  std::vector<double> paths_;
  std::optional<weight_jump> first_jump_;
  double rate_max_ = 0;
};

} // namespace caps
