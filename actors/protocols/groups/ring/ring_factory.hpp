#pragma once

#include "actors/protocols/groups/ring/ring_group.hpp"

#include <map>
#include <string>
#include <vector>

namespace caps {

/// Base class for the factory of a protocol that uses a `ring_group`, which
/// all-reduces over a ring of all nodes. It derives the protocol's requirements
/// and cost estimates from the options in `ring_`, assuming one `average` of
/// the whole model per round.
template <class Factory = protocol_factory>
class ring_factory : public Factory {
public:
  using Factory::Factory;

  bool forms_ring() const final { return true; }

  ring_requirements ring() const final { return ring_.requirements(); }

  timing_traits timing() const override { return ring_.allreduce.timing(); }

  /// The options that a resumed or forked run must not change.
  std::map<std::string, int64_t> fixed_options() const override {
    return ring_.fixed_options(this->local_steps());
  }

  used_settings uses(const exchange_plan&) const override {
    return used_on_ring();
  }

  round_cost cost(const node_setting& node) const override {
    return ring_.cost(node, this->local_steps());
  }

  /// How messages grow if the run simulates the traffic of a larger model.
  std::vector<field_size> field_sizes() const override {
    auto result = ring_.field_sizes();
    for (auto& size : Factory::field_sizes())
      result.push_back(std::move(size));
    return result;
  }

  void check(const node_setting& node) const override { ring_.check(node); }

protected:
  ring_options ring_;
};

} // namespace caps
