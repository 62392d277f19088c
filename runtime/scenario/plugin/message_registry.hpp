#pragma once

#include "messages/base/errors.hpp"
#include "messages/type_ids.hpp"

#include <caf/actor_system_config.hpp>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace caps {

/// Collects the message types that plugins send between processes, as CAF type
/// id blocks (`CAF_BEGIN_TYPE_ID_BLOCK`).
class message_registry {
public:
  message_registry() {
    // Reserve the built-in names.
    add_names<caf::id_block::caps_messages>();
  }

  /// Adds the types of a block, such as `caf::id_block::my_protocol`.
  /// @throws input_error for a duplicate name, because types are serialized by
  ///   name
  template <class Block>
  void add() {
    add_names<Block>();
    blocks_.push_back([](caf::actor_system_config& config) {
      config.add_message_types<Block>();
    });
  }

  /// Registers the types with an actor system.
  void configure(caf::actor_system_config& config) const {
    for (auto add_block : blocks_)
      add_block(config);
  }

private:
  template <class Block>
  void add_names() {
    constexpr auto count = static_cast<size_t>(Block::end - Block::begin);
    [this]<size_t... Is>(std::index_sequence<Is...>) {
      (add_name(caf::type_name_by_id<Block::begin + Is>::value), ...);
    }(std::make_index_sequence<count>{});
  }

  void add_name(std::string name) {
    if (std::ranges::contains(names_, name))
      throw input_error("message type '" + name + "' is registered twice");
    names_.push_back(std::move(name));
  }

  std::vector<std::string> names_;
  std::vector<void (*)(caf::actor_system_config&)> blocks_;
};

} // namespace caps
