#pragma once

#include "actors/protocols/core/codec.hpp"
#include "actors/protocols/core/continuation.hpp"
#include "actors/protocols/core/message_spec.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <source_location>
#include <string>
#include <string_view>
#include <vector>

// Maps the names of a protocol's handlers to functions, and pointers to member
// functions back to names. Messages and snapshots can refer to a handler only
// by its name.

namespace caps {

using handler_function = std::function<void(const event&)>;

/// The bits of a pointer to a member function of a role; all zero for none.
using member_key = std::array<uintptr_t, 2>;

/// The member function to call when an operation completes, with the values
/// kept for it. `continuation_for` checks its types. `site` serves only the
/// error for a function that the role has not declared.
struct member_continuation {
  member_key key{};
  named_values kept{};
  std::source_location site{};
};

/// Declares a kind of message.
struct message_options {
  /// Checked on arrival, after decoding; unset for any shapes. See
  /// `field_like`.
  std::optional<std::vector<field_spec>> fields{};
  /// Compresses the message; both ends must declare it. Must outlive the role.
  caps::codec* codec = nullptr;
};

/// The handlers and the kinds of messages that a role has declared.
class handler_table {
public:
  struct message_kind {
    std::string name;
    message_options options;
    /// Whether other nodes may call the handler of the same name.
    bool calls_handler = false;
  };

  /// @throws error if the name is taken
  void add_handler(std::string name, handler_function function,
                   member_key key = {});

  /// @throws error if the name is taken or cannot name a message
  void add_message(message_kind kind);

  /// @throws error listing the handlers if there is none of that name
  const handler_function& handler(std::string_view name) const;

  /// @throws error with the remedy if the function is not declared
  const std::string& name_of(const member_continuation& then) const;

  std::vector<std::string> handler_names() const;

  /// Returns null for an undeclared kind.
  const message_kind* find_message(std::string_view name) const noexcept;

  const std::vector<message_kind>& messages() const noexcept {
    return messages_;
  }

private:
  struct named_handler {
    std::string name;
    handler_function function;
    member_key key;
  };

  std::vector<named_handler> handlers_;
  std::vector<message_kind> messages_;
};

} // namespace caps
