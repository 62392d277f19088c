#pragma once

#include "actors/protocols/core/update_codec.hpp"
#include "actors/protocols/groups/clients/federated_factory.hpp"
#include "actors/protocols/groups/neighbors/neighbor_group.hpp"
#include "actors/protocols/groups/neighbors/neighbor_settings.hpp"
#include "actors/protocols/groups/ring/ring_factory.hpp"
#include "actors/protocols/groups/servers/parameter_server_options.hpp"

#include <array>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

// The base classes of a protocol that consists of roles (one class per kind of
// node). There is one base class for each way to communicate. See
// runtime/docs/reference/roles.md.

namespace caps {

/// Base class for the factory of a protocol that consists of roles. It holds
/// the protocol's name and options. One object serves all nodes, from several
/// threads, and outlives their roles. `with_roles` implements `make`.
class role_protocol : public protocol_factory {
public:
  /// @param name the value of `protocol.name`; errors quote it
  explicit role_protocol(std::string name) : name_(std::move(name)) {}

  const std::string& name() const noexcept { return name_; }

  /// Declares the keys of [protocol], besides those of the base class.
  virtual void options(option_visitor&) {}

  /// Checks a node's setting before the run.
  /// @throws input_error if the protocol does not support it
  virtual void validate(const node_setting&) const {}

private:
  std::string name_;
};

// -- roles that send their own messages ---------------------------------------

/// The common part of `peer_protocol` and `server_protocol`.
class messaging_protocol : public role_protocol {
public:
  const compressor_choice& compressor() const noexcept { return compressor_; }

  void describe(option_visitor& visitor) final;
  void check(const node_setting& node) const override;

protected:
  messaging_protocol(std::string name, bool is_compressible)
    : role_protocol(std::move(name)), is_compressible_(is_compressible) {}

private:
  bool is_compressible_;
  compressor_choice compressor_;
};

/// A member of a role that applies `protocol.compressor` to one kind of
/// message; see `update_codec`. Sender and receiver each need one.
class update_compression {
public:
  /// @param state_name names the error feedback among the state of `owner`
  update_compression(role_base& owner, const messaging_protocol& method,
                     std::string state_name = "compression");

  /// For the option `codec` of the message; null without a compressor.
  update_codec* codec() const noexcept { return codec_.get(); }

private:
  std::unique_ptr<update_codec> codec_;
};

/// The properties of a `peer_protocol`.
struct peer_protocol_traits {
  /// Whether the peers train without common rounds.
  bool asynchronous = false;
  /// Adds `protocol.compressor`, for an `update_compression`.
  bool compressible = false;
  /// Whether the roles exchange `role_base::buffers`.
  bool sends_buffers = false;
  /// Whether the mixing weights have an effect.
  bool uses_mixing = false;
  /// Whether [optimizer] and [lr_schedule] have an effect.
  bool uses_optimizer = true;
};

/// Base class of protocols whose peers send their own messages along the edges
/// of [topology].
class peer_protocol : public messaging_protocol {
public:
  explicit peer_protocol(std::string name, peer_protocol_traits traits = {})
    : messaging_protocol(std::move(name), traits.compressible),
      traits_(traits) {}

  std::vector<communication_mode> modes() const override;
  used_settings uses(const exchange_plan&) const override;

private:
  peer_protocol_traits traits_;
};

/// The properties of a `server_protocol`.
struct server_protocol_traits {
  /// Whether the server counts a step for each step of any worker, instead of
  /// one for a step of all. The workers then share the server's step budget,
  /// and are stopped when the server has finished.
  bool asynchronous = false;
  /// Adds `protocol.compressor`, for an `update_compression`.
  bool compressible = false;
  /// Whether the server gets the workers' `role_base::buffers`. Otherwise, a
  /// model that has any is refused.
  bool sends_buffers = false;
  /// Whether [optimizer] and [lr_schedule] have an effect.
  bool uses_optimizer = true;
  /// Whether the workers apply the optimizer, instead of the server.
  bool workers_update = false;
};

/// Base class of protocols in which workers and one server send their own
/// messages to each other.
class server_protocol : public messaging_protocol {
public:
  explicit server_protocol(std::string name, server_protocol_traits traits = {})
    : messaging_protocol(std::move(name), traits.compressible),
      traits_(traits) {}

  /// 0 for a worker, 1 for the server.
  static size_t role_of(const node_context& node) {
    return node.role() == node_role::parameter_server ? 1 : 0;
  }

  server_requirements servers() const override;
  used_settings uses(const exchange_plan&) const override;
  memory_cost memory(const node_setting& node) const override;
  void check(const node_setting& node) const final;

private:
  parameter_server_options as_parameter_server() const;

  server_protocol_traits traits_;
};

// -- roles with a group -------------------------------------------------------

/// The optional keys of a `neighbor_protocol` or `ring_protocol`.
struct collective_traits {
  /// Adds `protocol.aggregation`, which replaces the mean in `average`.
  bool aggregates = false;
  /// Adds `protocol.compressor`, for the group's vectors of shape [P].
  bool compressible = false;
};

/// Base class of protocols whose peers communicate through a `neighbor_group`.
class neighbor_protocol : public role_protocol {
public:
  explicit neighbor_protocol(std::string name, collective_traits traits = {})
    : role_protocol(std::move(name)), traits_(traits) {}

  neighbor_options group_options() const;

  void describe(option_visitor& visitor) final;
  bool tolerates_drops() const override;
  used_settings uses(const exchange_plan& communication) const override;
  round_cost cost(const node_setting& node) const override;
  memory_cost memory(const node_setting& node) const override;
  void check(const node_setting& node) const final;

private:
  collective_traits traits_;
  aggregation_rule aggregation_;
  neighbor_compression compression_;
};

/// Base class of protocols whose peers communicate through a `ring_group`.
class ring_protocol : public ring_factory<role_protocol> {
public:
  explicit ring_protocol(std::string name, collective_traits traits = {})
    : ring_factory(std::move(name)), traits_(traits) {}

  const ring_options& group_options() const noexcept { return ring_; }

  void describe(option_visitor& visitor) final;
  memory_cost memory(const node_setting& node) const override;
  void check(const node_setting& node) const final;

private:
  collective_traits traits_;
};

/// Base class of protocols with parameter servers. The worker role has a
/// `server_group`, and the server role a `worker_group`.
class parameter_server_protocol : public role_protocol {
public:
  explicit parameter_server_protocol(std::string name,
                                     parameter_server_options defaults = {})
    : role_protocol(std::move(name)), serving(std::move(defaults)) {}

  /// 0 for a worker, 1 for a server.
  static size_t role_of(const node_context& node) {
    return server_protocol::role_of(node);
  }

  const parameter_server_options& group_options() const noexcept {
    return serving;
  }

  void describe(option_visitor& visitor) override;
  server_requirements servers() const final { return serving.demand(); }
  bool needs_whole_tensors() const override;
  used_settings uses(const exchange_plan&) const override;
  round_cost cost(const node_setting& node) const override;
  memory_cost memory(const node_setting& node) const override;
  void check(const node_setting& node) const final;

protected:
  parameter_server_options serving;
};

/// Base class of federated protocols with roles of their own. The client role
/// has a `client_model`, and the server role a `client_group`.
class federated_protocol : public federated_factory {
public:
  explicit federated_protocol(std::string name, federated_traits own = {})
    : federated_factory(std::move(name)), traits_(own) {}

  /// 0 for a client, 1 for the server, 2 for a site.
  static size_t role_of(const node_context& node);

  const federated_options& group_options() const noexcept {
    return common_options();
  }

  federated_traits traits() const override { return traits_; }

private:
  federated_traits traits_;
};

// -- registration -------------------------------------------------------------

/// @throws input_error unless `index` < `roles`
void require_listed_role(const std::string& protocol_name, node_id node,
                         size_t index, size_t roles);

/// Gives each node the role at index `Protocol::role_of(node)`.
template <class Protocol, class... Roles>
class with_roles final : public Protocol {
public:
  static_assert(
    (std::is_constructible_v<Roles, node_context&, const Protocol&> && ...),
    "a role needs a public constructor (node_context&, const YourProtocol&)");

  std::unique_ptr<protocol> make(node_context& node) const override {
    size_t index = 0;
    if constexpr (requires { &Protocol::role_of; })
      index = static_cast<size_t>(this->role_of(node));
    else
      static_assert(sizeof...(Roles) == 1,
                    "a protocol with several roles needs a public function "
                    "size_t role_of(const node_context&) const");
    require_listed_role(this->name(), node.id(), index, sizeof...(Roles));
    std::array<constructor, sizeof...(Roles)> constructors{
      &construct<Roles>...};
    return constructors.at(index)(node, *this);
  }

private:
  using constructor
    = std::unique_ptr<protocol> (*)(node_context&, const Protocol&);

  template <class Role>
  static std::unique_ptr<protocol> construct(node_context& node,
                                             const Protocol& method) {
    return std::make_unique<Role>(node, method);
  }
};

/// Creates a protocol with its default options. A preset, such as a
/// `peer_algorithm`, has no `Roles`; with roles, `Protocol` must not be final.
template <class Protocol, class... Roles>
std::unique_ptr<Protocol> make_protocol() {
  if constexpr (sizeof...(Roles) == 0)
    return std::make_unique<Protocol>();
  else
    return std::make_unique<with_roles<Protocol, Roles...>>();
}

} // namespace caps
