// The actor system through which the head starts, watches and stops processes
// on its hosts. Between hosts it uses BASP, CAF's wire protocol, over
// connections that TLS has already authenticated. BASP trusts its peers, so
// each incoming frame is checked here first.

#include "runtime/cluster/control/control_plane.hpp"

#include "messages/base/errors.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/io/basp/header.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/scribe_impl.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <set>

#include <fcntl.h>

namespace caps {

namespace {

namespace basp = caf::io::basp;

using node_owner_map = std::map<caf::node_id, std::string>;

/// BASP addresses published actors by port, even if there is no listener.
constexpr uint16_t agent_port = 1;

constexpr std::chrono::seconds basp_handshake_timeout{10};

/// What a peer in some role may send.
struct role_limits {
  /// Prefix of the names that its message types are registered under.
  std::string type_prefix;
  uint32_t frame_bytes_max;
};

/// The head's frames may be large, because a launch request contains a scenario
/// with all its edges.
const role_limits head_limits{"head/", 64 << 20};
const role_limits agent_limits{"agent/", 1 << 20};

caf::actor_system_config& configure_control(caf::actor_system_config& config,
                                            bool spans_hosts) {
  const auto& head = head_limits.type_prefix;
  config.add_message_type<heartbeat_request>(head + "heartbeat");
  config.add_message_type<launch_request>(head + "launch");
  config.add_message_type<stop_request>(head + "stop");
  config.add_message_type<chunk_request>(head + "chunk");
  config.add_message_type<release_request>(head + "release");
  const auto& agent = agent_limits.type_prefix;
  config.add_message_type<agent_reply>(agent + "reply");
  config.add_message_type<process_exited>(agent + "exited");
  config.add_message_type<part_offer>(agent + "offer");
  config.add_message_type<part_chunk>(agent + "chunk");
  // The control actors block on processes and files, so each has its own
  // thread. One scheduler thread suffices for the rest.
  config.set("scheduler.max-threads", 1);
  config.set("scheduler.policy", caf::atom("sharing"));
  if (spans_hosts)
    config.load<caf::io::middleman>().set("middleman.workers", 0);
  return config;
}

/// Checks each frame before the BASP broker allocates memory for it or decodes
/// it. The broker reads one header or one payload at a time.
class checked_scribe final : public caf::io::network::scribe_impl {
public:
  checked_scribe(caf::actor_system& system,
                 control_plane::connection connection,
                 const role_limits& limits,
                 std::shared_ptr<node_owner_map> owners)
    : scribe_impl(dynamic_cast<caf::io::network::default_multiplexer&>(
                    system.middleman().backend()),
                  duplicate(connection.stream.handle())),
      peer_(std::move(connection.peer)), receiver_(connection.receiver->id()),
      on_violation_(std::move(connection.on_violation)), limits_(limits),
      owners_(std::move(owners)) {}

  bool consume(caf::execution_unit* unit, const void* data,
               size_t size) override {
    if (detached())
      return false;
    caf::binary_deserializer in{unit, static_cast<const char*>(data), size};
    try {
      in_payload_ ? check_payload(in) : check_header(in);
    } catch (const error& e) {
      on_violation_(e.what());
      io_failure(unit, caf::io::network::operation::read);
      return false;
    }
    in_payload_ = !in_payload_;
    if (!is_ignored())
      return scribe_impl::consume(unit, data, size);
    // The broker never sees an ignored frame, so request the next read here.
    configure_read(caf::io::receive_policy::exactly(
      in_payload_ ? header_.payload_len : basp::header_size));
    return true;
  }

private:
  static int duplicate(int socket) {
    auto result = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
    if (result < 0)
      throw error(fmt::format("cannot be connected: {}", std::strerror(errno)));
    return result;
  }

  /// Whether to drop the current frame silently. The peer's middleman sends
  /// these frames by itself, so they are no violation, but they are unsafe:
  /// named receivers are CAF's system actors, and a down message could name
  /// another host's actor. Monitors still fire when the connection closes.
  bool is_ignored() const {
    return header_.has(basp::header::named_receiver_flag)
           || header_.operation == basp::message_type::monitor_message
           || header_.operation == basp::message_type::down_message;
  }

  void check_header(caf::binary_deserializer& in) {
    if (in(header_) || header_.payload_len == 0)
      throw error("sent a malformed control frame");
    if (header_.payload_len > limits_.frame_bytes_max)
      throw error(fmt::format("announced a control frame of {} bytes; the "
                              "limit is {}",
                              header_.payload_len, limits_.frame_bytes_max));
    auto is_for_receiver
      = node_ && header_.operation == basp::message_type::direct_message
        && header_.dest_actor == receiver_;
    if (!is_for_receiver && !is_ignored() && !basp::is_handshake(header_))
      throw error("sent a control frame to an actor that it may not address");
  }

  void check_payload(caf::binary_deserializer& in) {
    if (is_ignored())
      return;
    basp::is_handshake(header_) ? check_node(in) : check_message_type(in);
  }

  /// Binds the node ID of a handshake to the peer's certificate.
  void check_node(caf::binary_deserializer& in) {
    caf::node_id claimed;
    if (in(claimed) || claimed == caf::none)
      throw error("sent a malformed control handshake");
    if (node_.value_or(claimed) != claimed
        || owners_->try_emplace(claimed, peer_).first->second != peer_)
      throw error("uses the CAF node ID of another host");
    node_ = claimed;
  }

  /// A message starts with its forwarding stack and the names of its types.
  void check_message_type(caf::binary_deserializer& in) const {
    size_t stages = 0;
    uint16_t type_number = 0;
    std::string types;
    if (in.begin_sequence(stages) || in.begin_object(type_number, types))
      throw error("sent a malformed control frame");
    // The peer's middleman answers requests for an actor that has exited.
    if (types == "@<>+@error")
      throw error("closed the connection");
    // CAF writes the types as "@<>" followed by "+name" for each element.
    // Accept only one element, of a type of the peer's role. A forwarding stack
    // could pass the reply on to another actor, so it must be empty.
    if (stages != 0 || !types.starts_with("@<>+" + limits_.type_prefix)
        || types.find('+') != types.rfind('+'))
      throw error("sent a control message that its role may not send");
  }

  std::string peer_;
  caf::actor_id receiver_;
  std::function<void(const std::string&)> on_violation_;
  const role_limits& limits_;
  std::shared_ptr<node_owner_map> owners_;
  std::optional<caf::node_id> node_;
  basp::header header_{};
  bool in_payload_ = false;
};

caf::actor basp_broker_of(caf::actor_system& system) {
  return system.middleman().named_broker<caf::io::basp_broker>(
    caf::atom("BASP"));
}

} // namespace

control_plane::control_plane(bool spans_hosts)
  : system_(configure_control(config_, spans_hosts)),
    node_owners_(std::make_shared<node_owner_map>()) {
  // Reserve this process's own node ID, so that no peer can claim it.
  node_owners_->emplace(system_.node(), "");
}

void control_plane::publish_agent(connection link) {
  auto agent = link.receiver;
  caf::io::scribe_ptr scribe = caf::make_counted<checked_scribe>(
    system_, std::move(link), head_limits, node_owners_);
  caf::anon_send(basp_broker_of(system_), caf::publish_atom::value,
                 std::move(scribe), agent_port, std::move(agent),
                 std::set<std::string>{});
}

agent_actor control_plane::connect_to_agent(connection link) {
  caf::io::scribe_ptr scribe = caf::make_counted<checked_scribe>(
    system_, std::move(link), agent_limits, node_owners_);
  agent_actor result;
  caf::scoped_actor self{system_};
  self
    ->request(basp_broker_of(system_), basp_handshake_timeout,
              caf::connect_atom::value, std::move(scribe), agent_port)
    .receive(
      [&](const caf::node_id&, const caf::strong_actor_ptr& agent,
          const std::set<std::string>&) {
        result = caf::actor_cast<agent_actor>(agent);
      },
      [](const caf::error&) {});
  if (!result)
    throw error("did not complete the control handshake");
  return result;
}

} // namespace caps
