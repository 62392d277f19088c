#pragma once

#include "actors/protocols/core/dynamic_role.hpp"
#include "actors/protocols/core/fragment_codec.hpp"
#include "actors/protocols/core/fragment_optimizer.hpp"
#include "actors/protocols/core/neighbor_states.hpp"
#include "models/rules/aggregation.hpp"
#include "runtime/bridge/protocols/role_class.hpp"

#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Runs the handlers of a `caps_runtime.Protocol` on one node. Each handler is
/// one `method_call`, during which Python starts operations; the Python side is
/// `RoleNode` in role_node.py. Subclasses add the operations of a group, such
/// as the ring.
///
/// The role also reports two mistakes that would keep a run from ending: a node
/// that has no pending operation, and handlers that never count a step.
class python_role : public dynamic_role {
public:
  /// The parts of the class that apply to one kind of node, such as a server.
  struct setup {
    /// The handler that `start` runs, if the class has it.
    const char* start = "start";
    /// The attribute that declares the state.
    const char* state = "state";
    /// For `compressed_messages`; null for no compression.
    const compressor_choice* compression = nullptr;
    /// For `node.aggregate`.
    const aggregation_rule* aggregation = nullptr;
    /// Whether the node only serves others, and its group ends its training.
    bool is_passive = false;
    /// Whether the state survives an eviction.
    bool retains_state = false;
  };

  /// The arguments, and the objects to which `own` points, must outlive the
  /// role.
  python_role(node_context& node, const role_class& code, const setup& own);

  // -- for `bind_node` --------------------------------------------------------

  node_context& context() const noexcept { return node(); }
  node_id id() const noexcept { return node().id(); }
  double learning_rate() const { return node().optimizer().learning_rate(); }
  state_table& state() noexcept { return state_; }
  using dynamic_role::state;

  // -- implementation of role -------------------------------------------------

  void start() override;
  void enter_view(const edge_changes& changes) override;
  bool lose(node_id peer, const std::string& reason, error_code code) override;
  bool regain(node_id peer) override;
  void neighbor_finished(node_id peer) override;
  at::Tensor reported_weights() override;
  at::Tensor reported_buffers() override;
  std::string locate_function(const std::string& name) const override;

protected:
  /// Returns the values of a method that must not change the node.
  /// @pre the class has that handler
  named_values query(const std::string& method, const event& cause);

  /// Defines the operations of the node's group in `call`. They may replace
  /// operations of the role. `cause` is the argument of the handler.
  virtual void offer_group(method_call& call, const event& cause) = 0;

  /// Called before each handler. Returns false to skip the handler, because the
  /// group will call it itself.
  virtual bool prepare(const std::string& /*handler*/, const event&) {
    return true;
  }

  /// Lets the group add its own fields to the reply to a request of `to`.
  virtual void complete_reply(node_id /*to*/, named_values&) {}

  /// Whether the group has a pending operation that the node's message channel
  /// does not know of, so that the node is not idle.
  virtual bool awaits_group() const { return false; }

  /// Whether a message from another node may end an idle period.
  virtual bool can_be_woken() const;

private:
  /// Runs a handler of the class, or defers it if another one is running.
  void run(const std::string& handler, const event& cause);
  void declare_state(const std::string& attribute);
  void declare_messages();
  /// Returns the entry of the state that an attribute of the class names.
  at::Tensor reported_state(const std::string& name) const;
  named_values call_python(const std::string& method, const event& cause,
                           method_call::access access);
  void offer_reply(method_call& call);
  void offer_state(method_call& call);
  at::Tensor outer_step(method_call& call,
                        const protocol_wire::outer_step& request);
  void schedule_callback(const char* name, node_id peer = no_node);
  void run_callback(const char* name, const event& timer);
  void require_progress(int64_t step_before, bool has_updated);
  void cancel_watches();
  void handle_idleness();
  void watch_neighbors();
  std::vector<node_id> all_neighbors() const;

  const role_class& code_;
  setup setup_;
  /// The ranges of the parameters that optimizers and compressors work on.
  std::vector<element_range> fragments_;
  state_table state_;
  /// The per-neighbor state, if there is any.
  std::optional<neighbor_states> edges_;
  /// The role's optimizers, keyed by their names in the state.
  std::map<std::string, fragment_optimizer> optimizers_;
  std::list<fragment_codec> codecs_;
  /// How often each handler has been called. The count is part of the seed of
  /// the handler's next call.
  std::vector<int64_t> calls_;
  /// Since the last step: handlers run, and those that changed the parameters.
  int64_t handlers_in_step_ = 0;
  int64_t updates_in_step_ = 0;
  /// The timer or the waits that detect whether an idle node is stuck; see
  /// `handle_idleness`.
  std::vector<wait_id> watches_;
  /// Handlers that an operation triggered while a method was running. The
  /// executor runs one method at a time, so they wait until it has returned.
  std::deque<std::pair<std::string, event>> deferred_;
  bool is_in_call_ = false;
  bool is_draining_ = false;
};

} // namespace caps
