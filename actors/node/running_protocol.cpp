#include "actors/node/running_protocol.hpp"

#include "messages/base/errors.hpp"
#include "messages/run_control.hpp"
#include "models/io/state_archive.hpp"

#include <caf/make_type_erased_tuple_view.hpp>
#include <caf/type_erased_tuple.hpp>

#include <fmt/format.h>

#include <exception>
#include <utility>

namespace caps {

namespace {

/// Stands in for a protocol whose construction threw. A node cannot report a
/// failure before it starts, so the exception is rethrown then.
class failed_protocol final : public protocol {
public:
  caf::behavior behavior() override {
    return {[this](const start_training&) { std::rethrow_exception(cause_); }};
  }

private:
  std::exception_ptr cause_ = std::current_exception();
};

} // namespace

void running_protocol::make(factory_ptr factory, node_context& node) {
  auto old_factory = std::exchange(factory_, std::move(factory));
  try {
    protocol_ = factory_->make(node);
    handlers_ = protocol_->behavior();
  } catch (const std::exception&) {
    protocol_ = std::make_unique<failed_protocol>();
    handlers_ = protocol_->behavior();
  }
}

bool running_protocol::handle(caf::message& msg) {
  return protocol_->buffer_message(msg) || handle_local(msg);
}

bool running_protocol::handle_local(caf::type_erased_tuple& content) {
  return static_cast<bool>(handlers_(content));
}

void running_protocol::handle(gradient_ready x) {
  if (protocol_->on_gradient(x))
    return;
  auto content = caf::make_type_erased_tuple_view(x);
  handle_local(content);
}

void running_protocol::change(const factory_ptr& factory, node_context& node,
                              c10::Device device) {
  if (factory == factory_)
    return;
  // The old protocol may refer to its factory.
  auto old_factory = std::exchange(factory_, factory);
  state_writer memory;
  if (!protocol_->visit_state(memory))
    throw error("cannot change the protocol's options mid-run: it does not "
                "implement visit_state");
  auto before = node.stream(); // constructors may draw from it
  auto next = factory_->make(node);
  node.stream() = before;
  auto handlers = next->behavior();
  try {
    state_reader reader{memory.contents(), "its state", device};
    next->visit_state(reader);
    reader.finish();
  } catch (const input_error& e) {
    throw error(fmt::format("cannot change these protocol options mid-run: {}",
                            e.what()));
  }
  handlers_ = std::move(handlers);
  protocol_ = std::move(next);
}

bool running_protocol::visit_state(state_visitor& visitor) {
  visitor.enter("protocol");
  auto shown = protocol_->visit_state(visitor);
  visitor.leave();
  return shown;
}

} // namespace caps
