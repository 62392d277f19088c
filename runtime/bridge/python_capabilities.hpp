#pragma once

#include "runtime/bridge/protocol_class.hpp"

#include <utility>

namespace caps {

/// Gives a factory the capabilities that every Python protocol can declare.
template <class Factory>
class python_capabilities : public Factory {
public:
  /// @param code must live as long as this object
  /// @param arguments those of `Factory`
  template <class... Arguments>
  explicit python_capabilities(const protocol_class& code,
                               Arguments&&... arguments)
    : Factory(std::forward<Arguments>(arguments)...), class_(code) {}

  bool elastic_membership() const final {
    return declared("elastic_membership", Factory::elastic_membership());
  }

  bool data_independent() const final {
    return declared("data_independent", Factory::data_independent());
  }

  bool client_privacy() const final {
    return declared("client_privacy", Factory::client_privacy());
  }

  bool needs_gradients() const final {
    return declared("needs_gradients", Factory::needs_gradients());
  }

  bool needs_shared_parameters() const final {
    return declared("needs_shared_parameters",
                    Factory::needs_shared_parameters());
  }

  std::vector<field_size> field_sizes() const override {
    return class_.field_sizes();
  }

private:
  bool declared(const std::string& name, bool otherwise) const {
    const auto& value = class_.trait(name);
    return value.is_null() ? otherwise : value.template get<bool>();
  }

  const protocol_class& class_;
};

} // namespace caps
