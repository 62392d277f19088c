#pragma once

#include "actors/protocols/core/role_base.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace caps {

/// Identifies an operation of a `collective`, so that its members can check
/// that they all run the same one. It is packed into the tag of each post (a
/// message that is queued until its receiver collects it), so it adds no bytes.
struct collective_id {
  enum class type : uint8_t { none, average, all_gather, barrier };

  /// `number` wraps around at this value.
  static constexpr int64_t numbers = 4;

  /// The kind of operation; `none` also for a plain exchange between neighbors.
  type use = type::none;
  /// A hash of the name of the continuation's handler.
  int64_t handler = 0;
  /// Unset if the members may start the operation in different steps.
  std::optional<int64_t> step{};
  /// Tells an operation from those just before and after it.
  int64_t number = 0;

  static int64_t hash(std::string_view handler_name);

  static collective_id from_tag(int64_t tag);

  /// The inverse of `hash`; empty if `owner` has no such handler.
  std::string handler_in(const role_base& owner) const;

  /// Packs all fields into one integer, which is 0 for the default value.
  int64_t tag() const;

  void visit_state(state_visitor& visitor);
};

/// Fails the run, naming both operations, if node `peer` has started another
/// one than `owner`. Ignores their numbers.
void require_same_collective(role_base& owner, const collective_id& own,
                             node_id peer, const collective_id& theirs);

} // namespace caps
