#pragma once

#include "actors/protocols/groups/servers/parameter_server_options.hpp"

#include <string_view>
#include <utility>

namespace caps {

/// The factory of a protocol whose nodes are workers and parameter servers. It
/// derives the run's setup, cost and memory from `serving`.
class server_factory : public protocol_factory {
public:
  server_requirements servers() const final { return serving.demand(); }

  bool needs_whole_tensors() const override {
    return serving.needs_whole_tensors();
  }

  used_settings uses(const exchange_plan&) const final {
    return used_with_servers();
  }

  round_cost cost(const node_setting& node) const final {
    auto result = parameter_server_cost(serving, node);
    result.steps = local_steps();
    return result;
  }

  memory_cost memory(const node_setting& node) const override {
    return parameter_server_memory(serving, node);
  }

  std::optional<compressor_traits> compression_traits() const override {
    return serving.compression.traits();
  }

protected:
  explicit server_factory(parameter_server_options defaults)
    : serving(std::move(defaults)) {}

  parameter_server_options serving;
};

} // namespace caps
