// Names messages for recordings and error reports, and checks the names that
// protocols give their messages. These must differ from the kinds of the
// runtime's own events.

#include "actors/observation/event_sink.hpp"

#include "messages/protocol_message.hpp"

#include <boost/core/demangle.hpp>
#include <caf/type_erased_tuple.hpp>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <mutex>
#include <set>
#include <typeindex>

namespace caps {

namespace {

/// Turns "caps::deadline_tick" into "deadline_tick".
std::string without_namespaces(const std::string& name) {
  auto colons = name.rfind("::");
  return colons == std::string::npos ? name : name.substr(colons + 2);
}

/// Returns a copy of `label` that lives as long as the program. Labels come
/// from other hosts too, so their number and length are limited.
std::string_view interned(std::string_view label) {
  constexpr size_t labels_max = 1024;
  constexpr size_t length_max = 64;
  static std::mutex mutex;
  static std::set<std::string, std::less<>> labels;
  std::lock_guard lock{mutex};
  if (auto known = labels.find(label); known != labels.end())
    return *known;
  if (labels.size() == labels_max || label.size() > length_max
      || !is_message_name(label))
    return "message";
  return *labels.emplace(label).first;
}

} // namespace

bool is_message_name(std::string_view name) {
  auto is_allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
  };
  return !name.empty() && std::ranges::all_of(name, is_allowed)
         && !std::ranges::contains(
           std::array{event_kind::start, event_kind::stop, event_kind::crash,
                      event_kind::down, event_kind::evaluation,
                      event_kind::proposal, event_kind::view, event_kind::gap,
                      event_kind::gradient_ready, event_kind::timer,
                      event_kind::edge_full, event_kind::transfer_progress},
           name);
}

std::string_view message_kind(const caf::type_erased_tuple& content) {
  // This runs for every traced message, so demangled names are cached. The last
  // type is also cached per thread, which avoids the lock.
  thread_local const std::type_info* last_type = nullptr;
  thread_local std::string_view last_kind;
  static std::mutex mutex;
  static std::map<std::type_index, std::string> kinds;
  auto [number, type] = content.type(0);
  if (type == nullptr)
    return "builtin"; // protocols never send bare built-in types
  if (*type == typeid(protocol_message))
    return interned(content.get_as<protocol_message>(0).label());
  if (type == last_type)
    return last_kind;
  std::lock_guard lock{mutex};
  auto [i, is_new] = kinds.try_emplace(*type);
  if (is_new)
    i->second = without_namespaces(boost::core::demangle(type->name()));
  last_type = type;
  return last_kind = i->second;
}

} // namespace caps
