#pragma once

#include "actors/protocols/core/field_types.hpp"
#include "models/tensor/state_inspector.hpp"
#include "models/tensor/state_values.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caps {

class optimizer;

/// Where a piece of declared state goes, besides into run snapshots.
struct state_policy {
  /// Whether a joining node copies this state from its donor. If unset, the
  /// state is copied only on a ring, whose nodes must stay identical.
  std::optional<bool> copied_on_join{};
  /// Whether the state survives when the node is evicted from the membership
  /// and rejoins, unless the node has crashed.
  bool retained = false;
  /// Whether a federated client that goes offline within a round gets the value
  /// from before that round back.
  bool undone_with_round = true;
};

/// For state that is valid only at its own node, such as an error buffer.
inline constexpr state_policy never_copied{.copied_on_join = false};

template <class T>
concept visits_own_state
  = requires(T& value, state_visitor& visitor) { value.visit_state(visitor); };

/// Whether a snapshot can hold a `T`. The overloads of `visit_value` for
/// containers accept any elements, so their types are checked here.
template <class T>
constexpr bool is_state_type() {
  if constexpr (visits_own_state<T>)
    return true;
  else if constexpr (!requires(T& value, state_visitor& visitor) {
                       visit_value(visitor, "", value);
                     })
    return false;
  else if constexpr (requires(T& optional) { optional.has_value(); })
    return is_state_type<typename T::value_type>();
  else if constexpr (requires { typename T::mapped_type; })
    return field_value<typename T::mapped_type>
           || is_state_type<typename T::mapped_type>();
  else if constexpr (requires { typename T::value_type; })
    return field_value<typename T::value_type>
           || is_state_type<typename T::value_type>();
  else
    return true;
}

/// The members of a role that change during a run, by name. Snapshots, replays
/// and forks save and restore this list, and a joining node copies a part of
/// it.
///
/// The debugger, the viewer and Python's cursor display only the protocol's own
/// state, which `role::state` or `show` declares. All other entries are the
/// bookkeeping of groups and presets.
class state_list {
public:
  using visit_function = std::function<void(state_visitor&)>;

  /// Declares `value`, which must outlive this object. It needs a `visit_state`
  /// function or a `visit_value` overload.
  /// @throws error if the name is taken
  template <class T>
  void add(std::string name, T& value, state_policy policy = {}) {
    static_assert(is_state_type<T>(),
                  "state must be a tensor, bool, integer, enum, double, "
                  "duration, CAPS_MESSAGE struct or incoming<M>, or an "
                  "optional, vector, deque or integer-keyed map of these");
    entries_.push_back(
      {checked(std::move(name)), policy,
       [&value](state_visitor& visitor, const std::string& key) {
         if constexpr (visits_own_state<T>)
           visit_nested(visitor, key, value);
         else if constexpr (is_state_type<T>())
           visit_value(visitor, key, value);
       }});
  }

  /// Declares state that `visit` lists, under the prefix `name`.
  void add_visited(std::string name, visit_function visit,
                   state_policy policy = {});

  /// Declares the state of a further optimizer, such as an outer one, as the
  /// protocol's own. Its learning rate is left out; see
  /// `visit_state_except_lr`.
  void add_optimizer(std::string name, optimizer& rule,
                     state_policy policy = {});

  /// Declares that the entry added last is the protocol's own state.
  void show_last();

  /// Declares that the values which `list` visits are the protocol's own state.
  /// For values within an entry that also holds bookkeeping.
  void show(std::function<void(state_inspector&)> list);

  /// Returns the protocol's own state, valid until the node's next event.
  std::vector<state_inspector::field> inspect_own();

  /// Returns the names of the protocol's own state, even of empty containers.
  std::set<std::string> own_names();

  /// Makes `copied_on_join` true wherever it is unset.
  void copy_by_default() noexcept { copies_by_default_ = true; }

  void visit(state_visitor& visitor);
  void visit_copied(state_visitor& visitor);
  void visit_retained(state_visitor& visitor);
  void visit_undone_with_round(state_visitor& visitor);

private:
  struct entry {
    std::string name;
    state_policy policy;
    std::function<void(state_visitor&, const std::string&)> visit;
    bool is_own = false;
  };

  std::string checked(std::string name) const;

  std::vector<entry> entries_;
  std::vector<std::function<void(state_inspector&)>> shown_;
  bool copies_by_default_ = false;
};

} // namespace caps
