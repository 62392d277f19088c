#pragma once

#include "actors/protocols/core/in_place_guard.hpp"
#include "actors/protocols/core/neighbor_states.hpp"
#include "actors/protocols/groups/dynamic_groups.hpp"
#include "actors/protocols/presets/flow_repair.hpp"
#include "actors/protocols/presets/peer_algorithm.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace caps {

/// Runs a `peer_algorithm` on one node: keeps its state and the neighbors'
/// latest messages, and calls its functions around each exchange. The algorithm
/// may be written in Python, so the fields are only known at run time.
class peer_role final : public dynamic_role {
public:
  /// @param algorithm must outlive this object
  peer_role(node_context& context, const peer_algorithm& algorithm);

  void start() override;
  void enter_view(const edge_changes& changes) override;

private:
  bool sends_after_update() const noexcept {
    return traits_.order == exchange_order::update_then_exchange;
  }

  void exchange();
  void send_and_collect();
  void end_step();
  void update(const event& exchanged);
  void send_messages(int64_t schedule_step);
  void receive(const message& received);
  named_values message_for(node_id id);
  /// Calls a function of the algorithm that may change the node.
  void run(std::string_view name,
           void (peer_algorithm::*function)(peer_node&) const);
  void mark_active();
  void require_settings_used() const;
  void list_neighbors();
  void visit_neighbors(state_visitor& visitor);

  const peer_algorithm& algorithm_;
  peer_traits traits_;
  dynamic_neighbor_group group_;
  peer_node peer_;
  /// The state declared with `per_neighbor`.
  neighbor_states edges_;
  /// The fields of the first message, which all others must have.
  std::optional<std::vector<field_spec>> message_fields_;
  /// Set if a state of the algorithm must sum to zero over all nodes; restores
  /// that sum after lost messages.
  std::optional<flow_repair> flows_;
  /// Detects that the algorithm modifies tensors which messages may share.
  in_place_guard guard_;
};

} // namespace caps
