// Checks actor messages that are deserialized from untrusted bytes.

#pragma once

#include <caf/deserializer.hpp>
#include <caf/error.hpp>
#include <caf/message.hpp>

#include <concepts>
#include <utility>
#include <vector>

namespace caps {

/// Whether `message` consists of a single value of one of the types `Ts`.
template <class... Ts>
bool has_any_type(const caf::message& message) {
  return (message.match_elements<Ts>() || ...);
}

/// Deserializes a message from untrusted bytes. Use it in place of
/// `source(message)`, which drops errors.
/// @returns an error if a message is malformed, empty or nested too deeply, or
///   if it has one of CAF's own types other than numbers, strings and times
/// @pre `source` is a `caf::binary_deserializer`
caf::error load_checked(caf::deserializer& source, caf::message& message);
caf::error load_checked(caf::deserializer& source,
                        std::vector<caf::message>& messages);

/// Implements CAF's `inspect` for a message that wraps others: `content` is one
/// message or a list. It follows `fields`, and is read with `load_checked`.
template <class Inspector, class Content, class... Fields>
typename Inspector::result_type inspect_envelope(Inspector& f, Content& content,
                                                 Fields&&... fields) {
  if constexpr (std::derived_from<Inspector, caf::deserializer>) {
    if (auto problem = f(std::forward<Fields>(fields)...))
      return problem;
    return load_checked(f, content);
  } else {
    return f(std::forward<Fields>(fields)..., content);
  }
}

} // namespace caps
