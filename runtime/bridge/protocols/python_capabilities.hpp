#pragma once

#include "runtime/bridge/protocols/protocol_class.hpp"

#include <utility>

namespace caps {

/// Overrides the capabilities of a protocol factory with those that a Python
/// class declares. A capability tells planning which features the protocol
/// supports or needs; see runtime/docs/reference/capabilities.md. An undeclared
/// capability keeps the default of `Factory`.
template <class Factory>
class python_capabilities : public Factory {
public:
  /// @param code must live as long as this object
  /// @param arguments passed to the constructor of `Factory`
  template <class... Arguments>
  explicit python_capabilities(const protocol_class& code,
                               Arguments&&... arguments)
    : Factory(std::forward<Arguments>(arguments)...), class_(code) {}

  bool elastic_membership() const final {
    return class_.capabilities().elastic_membership.value_or(
      Factory::elastic_membership());
  }

  bool data_independent() const final {
    return class_.capabilities().data_independent.value_or(
      Factory::data_independent());
  }

  bool client_privacy() const final {
    return class_.capabilities().client_privacy.value_or(
      Factory::client_privacy());
  }

  bool needs_gradients() const final {
    return class_.capabilities().needs_gradients.value_or(
      Factory::needs_gradients());
  }

  bool needs_shared_parameters() const final {
    return class_.capabilities().needs_shared_parameters.value_or(
      Factory::needs_shared_parameters());
  }

  bool uniform_rounds() const final {
    return class_.capabilities().uniform_rounds.value_or(false);
  }

  bool magnifies_updates() const final {
    return class_.capabilities().magnifies_updates.value_or(false);
  }

  std::optional<std::vector<std::string>> changeable_options() const final {
    return class_.capabilities().changeable_options;
  }

  std::optional<objective_traits> objective(const node_setting&) const final {
    if (const auto& bias = class_.capabilities().non_iid_bias)
      return objective_traits{.non_iid_bias = *bias};
    return {};
  }

  std::string scenario_defaults(int64_t nodes) const final {
    return class_.scenario_defaults(nodes);
  }

  std::vector<std::string>
  scenario_warnings(const node_setting& node,
                    const optimizer_setting&) const final {
    return class_.scenario_warnings(node);
  }

  std::vector<field_size> field_sizes() const override {
    return class_.field_sizes();
  }

private:
  const protocol_class& class_;
};

} // namespace caps
