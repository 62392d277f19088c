#include "runtime/cluster/control/peer_connections.hpp"

#include "runtime/cluster/transport/dial.hpp"
#include "runtime/os/standard_streams.hpp"

#include <boost/asio/post.hpp>

#include <fmt/format.h>

#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

constexpr auto head_connect_timeout = 60s;

/// Allows for one lost SYN. The peer is known to be listening, and a firewall
/// that drops packets delays the start by this much in each direction.
constexpr auto peer_connect_timeout = 2500ms;

/// Names one incarnation's listener. The listening socket outlives it, so the
/// next incarnation may accept connections that were not meant for it.
std::string listener_id(const launch_spec& order, uint32_t incarnation) {
  return fmt::format("{}/{}", order.network->run, incarnation);
}

void log_peer_message(uint32_t process, std::string_view severity,
                      const std::string& text) {
  print_diagnostic("process {}: {}: {}\n", process, severity, text);
}

} // namespace

peer_connections::peer_connections(const launch_spec& order,
                                   std::set<size_t> neighbors)
  : order_(order), neighbors_(std::move(neighbors)),
    tls_(std::make_shared<tls_context>(load_identity(order.network->identity))),
    admission_(listener_id(order, order.incarnation), order.where.processes()),
    listener_({order.network->listener, tls_,
               std::bind_front(&process_admission::decide, &admission_),
               std::bind_front(log_peer_message, order.process, "warning")}) {}

std::unique_ptr<byte_stream> peer_connections::dial_head() const {
  const auto& x = *order_.network;
  return dial({x.head_address, x.head_port}, *tls_,
              {x.head_name, cluster_role::head},
              process_request(x.run, order_.process, order_.incarnation),
              clock::now() + head_connect_timeout)
    .stream;
}

void peer_connections::start(data_plane& plane) {
  boost::asio::post(plane.executor(), [this, &plane] {
    plane_ = &plane;
    // The head keeps this name only if the process runs on its own host.
    peer_started own{order_.process, order_.incarnation,
                     order_.network->head_name, "", listener_.port()};
    plane.send_route(order_.where.processes(), caf::make_message(own));
  });
}

void peer_connections::handle(const caf::message& content) {
  if (content.match_elements<peer_started>())
    add(content.get_as<peer_started>(0));
  else if (content.match_elements<peer_evicted>())
    forget(content.get_as<peer_evicted>(0).process);
  else if (content.match_elements<route_step>())
    advance(content.get_as<route_step>(0));
  ready_ = ready_ || (announced_ && pending_.empty());
}

void peer_connections::add(const peer_started& x) {
  announced_ |= x.process == order_.process;
  if (x.process == order_.process || order_.sockets.at(x.process) >= 0)
    return;
  forget(x.process);
  auto& peer = pending_[x.process].peer = x;
  if (peer.address.empty())
    peer.address = order_.network->head_address;
  auto is_neighbor = neighbors_.contains(x.process);
  if (is_neighbor)
    admission_.assign(x.process, x.host);
  if (!announced_)
    return; // the peer started earlier, so it takes the first step
  send(x, is_neighbor ? action::dial : action::use_relay);
  if (!is_neighbor)
    fix_route(x.process, nullptr);
}

void peer_connections::forget(uint32_t process) {
  pending_.erase(process);
  admission_.assign(process, "");
  admission_.take(process);
  plane_->end(process);
}

void peer_connections::advance(const route_step& x) {
  auto i = pending_.find(x.peer);
  if (i == pending_.end() || x.incarnation != order_.incarnation)
    return;
  // Unless the peer says otherwise, it has given up on this connection.
  auto accepted = admission_.take(x.peer);
  if (x.next == action::use_direct)
    fix_route(x.peer, std::move(accepted));
  else if (x.next == action::use_relay)
    fix_route(x.peer, nullptr);
  else if (!std::exchange(i->second.has_dialed, true))
    start_dial(i->second.peer,
               x.next == action::dial ? action::dial_back : action::use_relay);
}

void peer_connections::start_dial(const peer_started& peer, action on_failure) {
  dials_.remove_if(
    [](const auto& x) { return x.wait_for(0s) == std::future_status::ready; });
  dials_.push_back(std::async(std::launch::async, [=, this] {
    std::unique_ptr<byte_stream> stream;
    try {
      stream = dial({peer.address, peer.port}, *tls_,
                    {peer.host, cluster_role::host},
                    process_request(listener_id(order_, peer.incarnation),
                                    order_.process, order_.incarnation),
                    clock::now() + peer_connect_timeout, session_expiry::never)
                 .stream;
    } catch (const std::exception& e) {
      log_peer_message(order_.process, "note",
                       fmt::format("host {}: {}", peer.host, e.what()));
    }
    boost::asio::post(plane_->executor(),
                      [=, this, x = std::move(stream)]() mutable {
                        report_dial(peer, on_failure, std::move(x));
                      });
  }));
}

void peer_connections::report_dial(const peer_started& peer, action on_failure,
                                   std::unique_ptr<byte_stream> stream) {
  auto i = pending_.find(peer.process);
  if (i == pending_.end() || i->second.peer.incarnation != peer.incarnation)
    return;
  auto next = stream ? action::use_direct : on_failure;
  send(peer, next);
  if (next != action::dial_back)
    fix_route(peer.process, std::move(stream));
}

void peer_connections::send(const peer_started& peer, action next) {
  plane_->send_route(
    order_.where.processes(),
    caf::make_message(route_step{peer.process, peer.incarnation, next}));
}

void peer_connections::fix_route(uint32_t process,
                                 std::unique_ptr<byte_stream> stream) {
  if (stream)
    plane_->replace(process, std::move(stream));
  else
    plane_->relay(process);
  pending_.erase(process);
  ready_ = ready_ || (announced_ && pending_.empty());
}

} // namespace caps
