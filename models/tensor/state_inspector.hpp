#pragma once

#include "models/tensor/state.hpp"

#include <optional>

namespace caps {

/// Collects the fields of a component's state in order to show them to the
/// user. Tensors are not copied, and undefined ones are skipped.
/// Nothing is ever restored from an inspector. A component may therefore test
/// `is_inspector` and list more readable values than in a snapshot, such as
/// seconds instead of nanoseconds.
class state_inspector final : public state_visitor {
public:
  struct field {
    /// The field's name with its enclosing scopes, as in "outer.velocity".
    std::string name;
    /// Set for state that the node keeps for each neighbor.
    std::optional<int64_t> neighbor_id;
    /// The field's value. A single number is a 0-dimensional tensor.
    at::Tensor value;
    /// Whether `value` holds bytes that are not numbers.
    bool is_opaque = false;
    /// Set if those bytes are a readable string.
    std::optional<std::string> text{};

    /// The name with the neighbor, as in "dual[2]".
    std::string label() const;
  };

  void tensor(std::string_view name, at::Tensor& value) override;
  void integer(std::string_view name, int64_t& value) override;
  void real(std::string_view name, double& value) override;
  void bytes(std::string_view name, std::string& value) override;
  void integers(std::string_view name, std::vector<int64_t>& value) override;
  void enter(std::string_view name) override;
  void leave() override;

  /// Visits the state that the node keeps for neighbor `id`.
  template <class Component>
  void visit_for_neighbor(int64_t id, Component& component) {
    neighbor_ = id;
    component.visit_state(*this);
    neighbor_.reset();
  }

  const std::vector<field>& fields() const noexcept { return fields_; }

private:
  friend void visit_readable(state_visitor&, std::string_view, std::string&);

  void add(std::string_view name, at::Tensor value, bool is_opaque = false);

  /// The prefix of each open scope.
  std::vector<std::string> prefixes_{std::string{}};
  std::optional<int64_t> neighbor_;
  std::vector<field> fields_;
};

/// Whether `visitor` is a `state_inspector`.
bool is_inspector(const state_visitor& visitor);

/// Visits a string that an inspector displays as text, unlike other bytes.
void visit_readable(state_visitor& visitor, std::string_view name,
                    std::string& text);

} // namespace caps
