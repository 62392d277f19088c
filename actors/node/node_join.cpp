// Joining a run in progress, and the state transfer that this needs.

#include "actors/node/node.hpp"

#include "actors/node/node_events.hpp"
#include "actors/node/payload_tensor.hpp"
#include "messages/payload_chunks.hpp"
#include "models/base/checksums.hpp"
#include "models/base/errors.hpp"
#include "models/io/state_archive.hpp"
#include "models/tensor/state_values.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <array>
#include <limits>
#include <span>
#include <utility>
#include <vector>

namespace caps {

namespace {

uint64_t checksum_of(const tensor_payload& x) {
  if (x.empty())
    return 0;
  if (auto data = x.storage()->host_data())
    return checksum({data, x.size_bytes()});
  std::vector<std::byte> copy(x.size_bytes());
  x.storage()->copy_to(copy.data());
  return checksum(copy);
}

/// Covers weights and buffers; `rest` has its own checksums.
uint64_t digest_of(const state_transfer& x) {
  std::array both{checksum_of(x.weights), checksum_of(x.buffers)};
  return checksum(std::as_bytes(std::span{both}));
}

/// Opens a serialized state; empty if it is missing or corrupt.
std::optional<state_reader> open_state(std::optional<std::string> file,
                                       const std::string& name,
                                       c10::Device device) {
  if (!file)
    return std::nullopt;
  try {
    return state_reader{from_safetensors(*file, name), name, device};
  } catch (const error&) {
    return std::nullopt;
  }
}

} // namespace

void node::visit_shared(state_visitor& visitor) {
  visit_nested(visitor, "optimizer", optimizer());
  visitor.enter("protocol");
  protocol_.share_state(visitor);
  visitor.leave();
}

void node::send_state(node_id to, int64_t view) {
  state_transfer x;
  x.view = view;
  x.weights = weights_payload();
  x.buffers = to_payload(parameters().buffers().read());
  state_writer rest;
  visit_shared(rest);
  x.rest = to_payload_chunks(to_safetensors(rest.contents()));
  x.digest = digest_of(x);
  node_context::send(to, std::move(x));
}

void node::save_own_state() {
  state_writer all;
  auto made = step();
  visit_value(all, "step", made);
  auto weights = parameters().weights().read();
  visit_value(all, "weights", weights);
  auto buffers = parameters().buffers().read();
  visit_value(all, "buffers", buffers);
  visit_shared(all);
  environment_->states->keep(id(), to_safetensors(all.contents()));
}

void node::join_with(const observed_message& x) {
  const auto& shared = x.content.get_as<state_transfer>(0);
  auto first = views_.beginning();
  if (phase_ != phase::away || first == nullptr || first->number != shared.view
      || first->donor != shared.stamp.source)
    return;
  handle(x.origin, x.content, [&] {
    guarded([&] {
      begin(fmt::format("the state of node {}", shared.stamp.source),
            [&](const node_view&) { return load_donor_state(shared); });
    });
  });
}

bool node::load_donor_state(const state_transfer& x) {
  if (x.digest != digest_of(x))
    throw input_error(
      fmt::format("the state transfer from node {} is corrupt: digest mismatch",
                  x.stamp.source));
  auto weights = accept(x.stamp, x.weights);
  auto buffers
    = accept(x.stamp, x.buffers, parameters().layout().buffer_numel());
  if (!weights.defined() || !buffers.defined())
    return false;
  auto name = fmt::format("the state of node {}", x.stamp.source);
  state_reader rest{from_safetensors(bytes_in(x.rest), name), name, device()};
  visit_shared(rest);
  rest.finish();
  trained_.resume_from(x.stamp.step, weights, buffers);
  return true;
}

void node::join_with_own_state() {
  auto name = fmt::format("the saved state of node {}", id());
  auto kept = open_state(environment_->states->find(id()), name, device());
  if (!kept) {
    request_rejoin();
    return;
  }
  begin("its own saved state", [&](const node_view& view) {
    int64_t made = 0;
    at::Tensor weights, buffers;
    visit_value(*kept, "step", made);
    visit_value(*kept, "weights", weights);
    visit_value(*kept, "buffers", buffers);
    visit_shared(*kept);
    kept->finish();
    // The other nodes expect it at the view's first step.
    trained_.resume_from(view.from_step < 0 ? made : view.from_step, weights,
                         buffers);
    return true;
  });
}

void node::begin(const std::string& origin,
                 const std::function<bool(const node_view&)>& take) {
  auto view = *views_.take_next(std::numeric_limits<int64_t>::max());
  install_view(view);
  // Use the last view that takes effect at this step: the neighbors in that
  // view wait for the node's first message.
  while (auto next = views_.take_next(view.from_step))
    install_view(*next);
  phase_ = phase::training;
  // Other roles are sent their state; a server resets and then requests it.
  if (std::exchange(lost_state_, false)
      && role() == node_role::parameter_server)
    trained_ = training_state{environment_, own_};
  protocol_.make(environment_->protocol, *this);
  if (take && !take(view))
    return;
  stalls_.begins(now());
  report_event(event_severity::info,
               fmt::format("node {} begins in view {} at step {}{}{}", id(),
                           view.number, step(), origin.empty() ? "" : " with ",
                           origin));
  caf::anon_send(membership_, node_begun{next_stamp(), view.number});
  caf::anon_send(evaluator_, node_back{next_stamp(), trained_.epoch()});
  auto content = caf::make_message(start_training{now().count()});
  protocol_.handle_local(content);
  stop_waiting();
  enter_views();
}

} // namespace caps
