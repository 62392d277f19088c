#pragma once

#include "actors/protocols/core/role_base.hpp"

#include <string_view>

namespace caps {

/// Base class of roles (the behavior of one kind of node) whose handlers or
/// message fields are known only at run time, because they run a Python class,
/// a launched program (an unmodified torch.distributed script or Flower app) or
/// a preset such as `peer_algorithm`. It makes the untyped operations of
/// `role_base` public. It is not part of the plugin API: a protocol in C++
/// derives from `role`.
class dynamic_role : public role_base {
public:
  /// @param protocol_name is quoted in errors; it must outlive the role
  dynamic_role(node_context& node, std::string_view protocol_name)
    : role_base(node, protocol_name) {}

  using role_base::after;
  using role_base::bind;
  using role_base::collect;
  using role_base::compute;
  using role_base::declare_message;
  using role_base::evaluate;
  using role_base::exchange;
  using role_base::gather;
  using role_base::gather_each;
  using role_base::gradient;
  using role_base::interrupt;
  using role_base::occupy;
  using role_base::on;
  using role_base::on_message;
  using role_base::post;
  using role_base::repeat_gradient;
  using role_base::reply;
  using role_base::request;
  using role_base::resume;
  using role_base::send;
  using role_base::train;
  using role_base::train_round;
};

} // namespace caps
