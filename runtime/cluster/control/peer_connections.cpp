#include "runtime/cluster/control/peer_connections.hpp"

#include "models/base/errors.hpp"
#include "runtime/cluster/transport/dial.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <utility>

namespace caps {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

constexpr auto peer_connect_timeout = 60s;

/// Timeout of a restarted process. It exits if a peer has failed or is cut off,
/// and the head restarts it with the current list of peers.
constexpr auto redial_timeout = 5s;

/// Returns which peers may connect to this process.
process_admission::settings admission_settings_of(const network_spec& network,
                                                  const launch_spec& order) {
  process_admission::settings result;
  result.run = network.run;
  result.incarnation = order.incarnation;
  auto head = network.peers.size() - 1;
  for (size_t i = 0; i < head; ++i) {
    auto inherited = order.sockets[i] >= 0 || i == order.process;
    result.hosts.push_back(inherited ? "" : network.peers[i].name);
    if (!inherited && i > order.process && order.incarnation == 0)
      result.awaited.insert(i);
  }
  return result;
}

} // namespace

peer_connections::peer_connections(const launch_spec& order) {
  for (auto socket : order.sockets)
    streams_.push_back(socket < 0 ? nullptr
                                  : std::make_unique<plain_stream>(socket));
  if (order.network)
    connect(order);
}

void peer_connections::connect(const launch_spec& order) {
  const auto& network = *order.network;
  auto deadline = clock::now() + peer_connect_timeout;
  tls_ = std::make_shared<tls_context>(load_identity(network.identity));
  admission_.emplace(admission_settings_of(network, order));
  listener_.emplace(tls_listener::settings{
    network.listener, tls_,
    [this](const connection_request& x) { return admission_->decide(x); },
    [own = order.process](const std::string& line) {
      std::fputs(fmt::format("process {}: warning: {}\n", own, line).c_str(),
                 stderr);
    }});
  auto head = network.peers.size() - 1;
  for (size_t i = 0; i <= head; ++i)
    if (i != order.process && streams_[i] == nullptr
        && network.peers[i].port != 0
        && (order.incarnation > 0 || i < order.process || i == head))
      streams_[i] = call(order, i);
  for (auto missing = admission_->missing(); !missing.empty();
       missing = admission_->missing()) {
    if (clock::now() > deadline)
      throw error(fmt::format("process {} ({}) has not connected to process {} "
                              "within {} s",
                              missing[0], network.peers[missing[0]].name,
                              order.process, peer_connect_timeout.count()),
                  exit_code::lost);
    admission_->wait(100ms);
  }
  for (size_t i = 0; i < head; ++i)
    if (streams_[i] == nullptr)
      streams_[i] = admission_->take(i);
}

std::unique_ptr<byte_stream> peer_connections::call(const launch_spec& order,
                                                    size_t process) {
  const auto& network = *order.network;
  const auto& peer = network.peers[process];
  auto is_head = process + 1 == network.peers.size();
  auto is_redial = order.incarnation > 0 && !is_head;
  auto there
    = dial({peer.address, peer.port}, *tls_,
           {peer.name, is_head ? cluster_role::head : cluster_role::host},
           process_request(network.run, order.process, order.incarnation),
           clock::now() + (is_redial ? redial_timeout : peer_connect_timeout),
           is_head ? session_expiry::timeout : session_expiry::never);
  if (is_head)
    return std::move(there.stream);
  return admission_->register_outgoing(process,
                                       there.reply.value("life", uint32_t{0}),
                                       order.process, std::move(there.stream));
}

std::vector<std::unique_ptr<byte_stream>> peer_connections::take_streams() {
  return std::move(streams_);
}

void peer_connections::set_connection_handler(
  std::function<void(size_t process, std::unique_ptr<byte_stream>)> f) {
  if (admission_)
    admission_->set_connection_handler(std::move(f));
}

} // namespace caps
