// The non-template helpers of typed continuations, the member functions that
// get the results of a protocol's operations. They detect a missing or declined
// (empty) reply, and extract a member function's name from
// `__PRETTY_FUNCTION__`, because snapshots store handlers by name.

#include "actors/protocols/core/typed_continuation.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

namespace caps::typed {

bool lacks_reply(struct_fields fields, const event& result) {
  return !result.missing.empty() || is_declined(fields, result.values);
}

void require_reply(struct_fields fields, const event& result) {
  if (lacks_reply(fields, result))
    throw error(fmt::format(
      "{}; to handle that, take a std::optional<incoming<...>>",
      result.missing.empty()
        ? "the reply has no content"
        : fmt::format("node {} has not replied", result.missing.front())));
}

std::string function_name_in(std::string_view signature) {
  // The signature ends in "Function = &scope::name]", with any template
  // arguments.
  std::string name;
  int depth = 0;
  for (auto letter : signature.substr(signature.find('&'))) {
    if (letter == '<' || letter == '>')
      depth += letter == '<' ? 1 : -1;
    else if (depth == 0 && letter == ':')
      name.clear();
    else if (depth == 0 && letter != ']' && letter != ')')
      name += letter;
  }
  return name;
}

} // namespace caps::typed
