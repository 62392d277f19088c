// Owns a node's protocol instance, and migrates its state when a fork changes
// options mid-run.

#include "actors/node/running_protocol.hpp"

#include "messages/base/errors.hpp"
#include "messages/call_site.hpp"
#include "models/io/state_archive.hpp"

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

std::unique_ptr<protocol> construct_protocol(const protocol_factory& from,
                                             node_context& context) {
  constexpr std::string_view function = "the protocol's constructor";
  call_scope scope{function};
  if (from.plugin_file_name.empty())
    return from.make(context);
  try {
    return from.make(context);
  } catch (const std::exception& e) {
    throw error(fmt::format("in {}: {}", function, message_of(e)));
  } catch (...) {
    throw error(fmt::format("in {}: an exception of unknown type", function));
  }
}

} // namespace

void running_protocol::make(factory_ptr factory, node_context& node) {
  try {
    instance_ = construct_protocol(*factory, node);
    failure_ = nullptr;
  } catch (const std::exception&) {
    instance_.reset();
    failure_ = std::current_exception();
  }
  factory_ = std::move(factory);
}

std::string running_protocol::change(const factory_ptr& factory,
                                     node_context& node, c10::Device device) {
  if (factory == factory_)
    return {};
  // Save the old instance and restore it into the new one. The old instance
  // stays in place if that fails.
  state_writer memory;
  (*this)->visit_state(memory);
  auto before = node.stream(); // constructors may draw from it
  auto next = construct_protocol(*factory, node);
  node.stream() = before;
  try {
    state_reader reader{memory.contents(), "its state", device};
    next->visit_state(reader);
    reader.finish();
  } catch (const input_error& e) {
    return e.what();
  }
  instance_ = std::move(next);
  factory_ = factory;
  return {};
}

} // namespace caps
