// The handlers and the kinds of messages that a role (a protocol's code on one
// node) has declared. Messages and snapshots refer to handlers by name, so this
// table maps names to functions, and pointers to member functions
// (`member_key`) back to names.

#include "actors/protocols/core/handler_table.hpp"

#include "actors/node/reports/event_tracer.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/registry.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caps {

void handler_table::add_handler(std::string name, handler_function function,
                                member_key key) {
  if (std::ranges::contains(handlers_, name, &named_handler::name))
    throw error(
      fmt::format("handler '{}' is declared twice; messages and continuations, "
                  "also those of groups, need different names",
                  name));
  handlers_.push_back({std::move(name), std::move(function), key});
}

void handler_table::add_message(message_kind kind) {
  if (find_message(kind.name) != nullptr)
    throw error(fmt::format("message '{}' is declared twice", kind.name));
  if (!is_message_name(kind.name))
    throw error(fmt::format(
      "'{}' cannot name a message; use letters, digits and underscores, and "
      "not the name of a recorded event such as 'start' or 'stop'",
      kind.name));
  messages_.push_back(std::move(kind));
}

const handler_function& handler_table::handler(std::string_view name) const {
  auto i = std::ranges::find(handlers_, name, &named_handler::name);
  if (i != handlers_.end())
    return i->function;
  auto names = handler_names();
  throw error(fmt::format("there is no handler '{}'; declared: {}", name,
                          names.empty() ? "none" : join(names)));
}

const std::string&
handler_table::name_of(const member_continuation& then) const {
  auto i = std::ranges::find(handlers_, then.key, &named_handler::key);
  if (i != handlers_.end())
    return i->name;
  std::vector<std::string> names;
  for (const auto& known : handlers_)
    if (known.key != member_key{})
      names.push_back(known.name);
  auto where
    = then.site.line() == 0
        ? "with kept values"
        : fmt::format("at {}:{}", then.site.file_name(), then.site.line());
  throw error(fmt::format(
    "the continuation {} is not declared; add declare<&my_role::function>() to "
    "the role's constructor; declared: {}",
    where, names.empty() ? "none" : join(names)));
}

std::vector<std::string> handler_table::handler_names() const {
  std::vector<std::string> names;
  for (const auto& known : handlers_)
    names.push_back(known.name);
  return names;
}

const handler_table::message_kind*
handler_table::find_message(std::string_view name) const noexcept {
  auto i = std::ranges::find(messages_, name, &message_kind::name);
  return i != messages_.end() ? &*i : nullptr;
}

} // namespace caps
