#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// Visitor that saves or restores the state a component needs to resume
/// exactly: momentum, duals, step counts, random streams. The component lists
/// each field once, in `visit_state(state_visitor&)`, so saving and restoring
/// stay consistent.
///
/// Names are unique within a component; `enter` adds a prefix for nested ones.
class state_visitor {
public:
  virtual ~state_visitor() = default;

  /// A tensor of fixed dtype and shape. An undefined tensor is valid and is
  /// restored as undefined.
  virtual void tensor(std::string_view name, at::Tensor& value) = 0;

  virtual void integer(std::string_view name, int64_t& value) = 0;

  virtual void real(std::string_view name, double& value) = 0;

  /// Opaque bytes, such as the state of a random generator.
  virtual void bytes(std::string_view name, std::string& value) = 0;

  virtual void integers(std::string_view name, std::vector<int64_t>& value) = 0;

  /// Prefixes the names of everything visited until `leave` with `name` and
  /// a dot.
  virtual void enter(std::string_view name) = 0;
  virtual void leave() = 0;
};

/// Visits the state of `component` under a prefix.
template <class Component>
void visit_nested(state_visitor& visitor, std::string_view name,
                  Component& component) {
  visitor.enter(name);
  component.visit_state(visitor);
  visitor.leave();
}

} // namespace caps
