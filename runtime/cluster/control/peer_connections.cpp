// Connects a node process to the processes on other hosts. Each pair has a
// session, a byte stream that survives reconnections. If the direct route is
// cut, the head relays its bytes. Each restart of a process is a new
// incarnation, with new sessions.

#include "runtime/cluster/control/peer_connections.hpp"

#include "messages/payload_chunks.hpp"
#include "runtime/cluster/transport/dial.hpp"
#include "runtime/os/standard_streams.hpp"

#include <boost/asio/post.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

constexpr auto head_connect_timeout = 60s;

/// The size of the chunks in which a session's bytes are relayed through the
/// head. Every link accepts payloads of this size, and receives them without a
/// pooled buffer.
constexpr size_t relayed_bytes_max = size_t{61} << 10;

/// Builds the connection request that a process sends to the listener of the
/// head or of another node process.
nlohmann::json process_request(const std::string& run, uint32_t process,
                               uint32_t incarnation) {
  return {{"run", run}, {"process", process}, {"incarnation", incarnation}};
}

/// Names one incarnation's listener. The listening socket outlives it, so the
/// next incarnation may accept connections that were not meant for it.
std::string listener_id(const launch_spec& spec, uint32_t incarnation) {
  return fmt::format("{}/{}", spec.network->run, incarnation);
}

void log_peer_message(uint32_t process, std::string_view severity,
                      const std::string& text) {
  print_diagnostic("process {}: {}: {}\n", process, severity, text);
}

} // namespace

peer_connections::peer_connections(const launch_spec& spec,
                                   std::set<size_t> neighbors,
                                   std::chrono::nanoseconds failure_timeout)
  : spec_(spec), neighbors_(std::move(neighbors)),
    // A session must switch to the relay before the failure timeout. Detecting
    // a stall and probing the relay take up to 1.5 times the stall timeout.
    stall_timeout_(std::min(default_stall_timeout, failure_timeout * 2 / 3)),
    tls_(std::make_shared<tls_context>(load_identity(spec.network->identity))),
    listener_({spec.network->listener, tls_,
               std::bind_front(&peer_connections::admit, this),
               std::bind_front(log_peer_message, spec.process, "warning")}) {}

std::unique_ptr<byte_stream> peer_connections::dial_head() {
  const auto& network = *spec_.network;
  auto head
    = dial({network.head_address, network.head_port}, *tls_,
           {network.head_name, cluster_role::head},
           process_request(network.run, spec_.process, spec_.incarnation),
           clock::now() + head_connect_timeout);
  head_address_ = head.address.host;
  return std::move(head.stream);
}

void peer_connections::start(data_plane& plane) {
  boost::asio::post(plane.executor(), [this, &plane] {
    plane_ = &plane;
    // Announce this process under the head's host name. That is right on the
    // head's own host. For any other host, the head replaces it with the name
    // in that host's certificate.
    peer_started own{spec_.process, spec_.incarnation, spec_.network->head_name,
                     "", listener_.port()};
    plane.route_sender(spec_.placement.processes())(caf::make_message(own));
  });
}

bool peer_connections::is_connected() const {
  std::lock_guard lock{mutex_};
  return std::ranges::all_of(sessions_, [](const auto& entry) {
    return entry.second.session.connected();
  });
}

void peer_connections::handle(const caf::message& content) {
  if (content.match_elements<peer_started>())
    add(content.get_as<peer_started>(0));
  else if (content.match_elements<peer_evicted>())
    forget(content.get_as<peer_evicted>(0).process);
  else if (content.match_elements<relayed_bytes>())
    receive(content.get_as<relayed_bytes>(0));
}

void peer_connections::add(peer_started peer) {
  // The head sends a process its own announcement last, after those of all
  // running peers.
  if (peer.process == spec_.process)
    announced_ = true;
  // A process that has a local socket to this one needs no session.
  if (peer.process == spec_.process || spec_.sockets.at(peer.process) >= 0)
    return;
  // This incarnation replaces any earlier one. An empty address means that the
  // peer runs on the head's host.
  forget(peer.process);
  if (peer.address.empty())
    peer.address = head_address_;
  plane_->open_on_demand(peer.process,
                         [this, peer] { return begin_session(peer); });
  if (neighbors_.contains(peer.process))
    plane_->open(peer.process);
}

void peer_connections::forget(uint32_t process) {
  plane_->end(process);
  std::lock_guard lock{mutex_};
  sessions_.erase(process);
}

void peer_connections::receive(const relayed_bytes& message) {
  if (message.incarnation != spec_.incarnation || message.bytes.empty())
    return;
  plane_->open(message.peer);
  std::string bytes(message.bytes.size_bytes(), '\0');
  message.bytes.storage()->copy_to(reinterpret_cast<std::byte*>(bytes.data()));
  session_with(message.peer).session.receive_relayed(std::move(bytes));
}

std::unique_ptr<byte_stream>
peer_connections::begin_session(const peer_started& peer) {
  endpoint address{peer.address, peer.port};
  // The session may outlive this object.
  auto to_head = plane_->route_sender(spec_.placement.processes());
  auto send = [to_head, peer](std::string bytes) {
    for (auto& chunk : to_payload_chunks(std::move(bytes), relayed_bytes_max))
      to_head(caf::make_message(
        relayed_bytes{peer.process, peer.incarnation, std::move(chunk)}));
  };
  auto report = [to_head, peer, address, own = spec_.process](bool is_cut) {
    if (is_cut)
      log_peer_message(own, "warning",
                       fmt::format("no direct connection to host {} at {}: "
                                   "relaying through the head",
                                   peer.host, address.text()));
    to_head(caf::make_message(route_report{peer.process, is_cut}));
  };
  auto authenticate = [tls = tls_, host = peer.host](SSL* connection) {
    authenticate_listener(connection, *tls, {host, cluster_role::host});
  };
  auto request = process_request(listener_id(spec_, peer.incarnation),
                                 spec_.process, spec_.incarnation);
  // The peer dials as soon as it hears from the new session. Hold the lock
  // until the session is registered, so that `admit` finds it.
  std::lock_guard lock{mutex_};
  auto stream = std::make_unique<session_stream>(session_settings{
    .peer = peer.host,
    .expiry = session_expiry::never,
    .target = resume_target{address, *tls_, authenticate, request},
    .relay = relay_route{send, report, spec_.process < peer.process},
    .stall_timeout = stall_timeout_});
  sessions_[peer.process] = {peer, stream->session()};
  return stream;
}

peer_connections::peer_session
peer_connections::session_with(uint32_t process) const {
  std::lock_guard lock{mutex_};
  auto i = sessions_.find(process);
  return i == sessions_.end() ? peer_session{} : i->second;
}

connection_decision
peer_connections::admit(const connection_request& client) const {
  if (!client.subject)
    return refused("no client certificate presented");
  // Accept a connection only for an existing session, between exactly these two
  // incarnations, and only from the host on which the head says the peer runs.
  auto [peer, session] = session_with(client.request.value("process", 0U));
  auto expected = process_request(listener_id(spec_, spec_.incarnation),
                                  peer.process, peer.incarnation);
  if (session.ended() || client.request != expected
      || client.subject->name != peer.host)
    return refused("unknown session");
  return {{{"welcome", true}}, {}, session};
}

} // namespace caps
