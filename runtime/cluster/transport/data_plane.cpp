// Routes messages between local actors and those in the run's other processes.
// Route messages are handled here and reach no actor: with them, the head tells
// the node processes how to reach each other, and relays bytes between those
// whose direct connection is cut. `settings_.head` is the head's index, and is
// unset in the head itself.

#include "runtime/cluster/transport/data_plane.hpp"

#include "actors/observation/event_sink.hpp"
#include "messages/base/errors.hpp"
#include "messages/traced_message.hpp"
#include "runtime/cluster/transport/session.hpp"
#include "runtime/os/fd_passing.hpp"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>

#include <caf/actor_config.hpp>
#include <caf/actor_proxy.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/make_actor.hpp>
#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <utility>

namespace caps {

namespace {

/// Returns the shape of the shared-memory pool from which all local links send.
/// It has the sum of their slots, but no more than fit into 256 GiB, because
/// each receiver maps the whole pool. It is never smaller than one link needs.
slot_shape pool_shape(const std::vector<wire_limits>& links) {
  constexpr size_t mapped_bytes_max = size_t{256} << 30;
  slot_shape largest;
  size_t total = 0;
  for (const auto& link : links) {
    total += link.slots.count;
    if (link.slots.count > largest.count)
      largest = link.slots;
  }
  total = std::min(total, mapped_bytes_max / largest.stride());
  return {largest.bytes, std::max(largest.count, static_cast<uint32_t>(total))};
}

/// Converts an `observed_message`, the in-process envelope with recording
/// metadata, to a serializable `traced_message`. Other messages are returned
/// unchanged.
caf::message with_trace(caf::message message) {
  if (!message.match_elements<observed_message>())
    return message;
  const auto& [content, origin] = message.get_as<observed_message>(0);
  return caf::make_message(
    traced_message{origin.stamp, origin.versioned, origin.bytes, origin.digest,
                   origin.cause, origin.states, content});
}

/// The inverse of `with_trace`, applied by the receiver. Event numbers refer to
/// the sending process.
caf::message from_trace(caf::message message) {
  if (!message.match_elements<traced_message>())
    return message;
  auto& traced = message.get_mutable_as<traced_message>(0);
  observed_message result;
  auto& origin = result.origin;
  origin.kind = message_kind(traced.content);
  origin.stamp = traced.stamp;
  origin.versioned = traced.versioned;
  origin.bytes = traced.bytes;
  origin.digest = traced.digest;
  origin.cause = traced.cause;
  origin.states = traced.states;
  result.content = std::move(traced.content);
  return caf::make_message(std::move(result));
}

} // namespace

/// Holds the link to each process, or a function that makes it, or neither.
/// Thread-safe.
class data_plane::route_table {
public:
  using link_factory = std::function<std::shared_ptr<wire_link>()>;

  explicit route_table(size_t processes) : routes_(processes) {}

  /// Returns null if the link has not been made.
  std::shared_ptr<wire_link> get(size_t process) const {
    std::lock_guard lock{mutex_};
    return routes_.at(process).link;
  }

  std::shared_ptr<wire_link> open(size_t process) {
    std::lock_guard lock{mutex_};
    auto& entry = routes_.at(process);
    if (entry.make_link)
      entry.link = std::exchange(entry.make_link, {})();
    return entry.link;
  }

  /// Returns the link if it has been made; otherwise it never will be.
  std::shared_ptr<wire_link> close(size_t process) {
    std::lock_guard lock{mutex_};
    routes_.at(process).make_link = nullptr;
    return routes_[process].link;
  }

  /// Returns the previous link.
  std::shared_ptr<wire_link> put(size_t process,
                                 std::shared_ptr<wire_link> next,
                                 link_factory make_next = {}) {
    std::lock_guard lock{mutex_};
    routes_.at(process).make_link = std::move(make_next);
    return std::exchange(routes_[process].link, std::move(next));
  }

  void add_local_actor(node_id id, const caf::actor& handle) {
    std::lock_guard lock{mutex_};
    local_actors_[id] = handle.address();
  }

  /// Answers a `flow_mark` in place of an unreachable receiver. The messages
  /// before it were dropped, so their sender need not wait.
  void acknowledge_if_mark(node_id from, node_id to,
                           const caf::message& content) {
    if (!content.match_elements<flow_mark>())
      return;
    auto mark = content.get_as<flow_mark>(0);
    if (std::exchange(mark.use, flow_mark::purpose::acknowledgment)
        != flow_mark::purpose::mark)
      return;
    mark.stamp.source = to;
    std::lock_guard lock{mutex_};
    caf::anon_send(caf::actor_cast<caf::actor>(local_actors_[from]),
                   std::move(mark));
  }

private:
  struct route {
    std::shared_ptr<wire_link> link;
    link_factory make_link;
  };

  mutable std::mutex mutex_;
  std::vector<route> routes_;
  std::map<node_id, caf::actor_addr> local_actors_;
};

/// A local proxy for an actor in another process.
class data_plane::remote_proxy : public caf::actor_proxy {
public:
  remote_proxy(caf::actor_config& config,
               std::function<void(const caf::message&)> send)
    : actor_proxy(config), send_(std::move(send)) {}

  void enqueue(caf::mailbox_element_ptr element,
               caf::execution_unit*) override {
    send_(with_trace(element->move_content_to_message()));
  }

  void kill_proxy(caf::execution_unit* context, caf::error reason) override {
    cleanup(std::move(reason), context);
  }

private:
  std::function<void(const caf::message&)> send_;
};

data_plane::data_plane(caf::actor_system& system, settings all)
  : system_(system), settings_(std::move(all)),
    routes_(std::make_shared<route_table>(settings_.streams.size())),
    peers_(settings_.streams.size()) {
  for (size_t i = 0; i < peers_.size(); ++i)
    if (auto& stream = settings_.streams[i])
      routes_->put(i, make_link(i, std::move(stream)));
}

data_plane::~data_plane() {
  io_.stop();
  if (thread_.joinable())
    thread_.join();
  // No link is made from here on.
  std::vector<std::shared_ptr<wire_link>> current;
  for (size_t i = 0; i < peers_.size(); ++i)
    current.push_back(routes_->put(i, nullptr));
  if (slots_ != nullptr)
    slots_->close(); // the peers may outlive their links
  // Lets all sessions send their remaining data concurrently.
  for (const auto& weak_link : links_)
    if (auto link = weak_link.lock())
      link->end();
  // Stop the links explicitly: nodes that are still sending keep them alive.
  for (const auto& weak_link : links_)
    if (auto link = weak_link.lock())
      link->stop();
  current.clear();
  settings_.route = nullptr; // may own threads that post to `io_`
}

std::shared_ptr<wire_link>
data_plane::make_link(size_t process, std::unique_ptr<byte_stream> stream) {
  std::lock_guard lock{make_link_mutex_};
  auto limits = settings_.limits.at(process);
  if (!stream->local())
    limits.slots.count = 0;
  auto& peer = peers_[process];
  auto session = dynamic_cast<const session_stream*>(stream.get());
  peer.host = session != nullptr ? session->peer() : "";
  peer.address = session != nullptr ? session->peer_address() : "";
  peer.started.reset();
  wire_events events;
  events.arrived
    = std::bind_front(&data_plane::receive, this, process, ++peer.generation);
  events.broken = std::bind_front(settings_.broken, process);
  if (settings_.closed)
    events.closed = std::bind_front(settings_.closed, process);
  if (settings_.advanced)
    events.advanced = [this, process] {
      for (const auto& [id, receiver] : receivers_)
        settings_.advanced(process, id, receiver);
    };
  if (limits.slots.count > 0 && slots_ == nullptr)
    slots_ = std::make_shared<slot_pool>(pool_shape(settings_.limits));
  auto result = std::make_shared<wire_link>(
    io_, std::move(stream), system_, limits, std::move(events), meter_, slots_);
  std::erase_if(links_, [](const auto& x) { return x.expired(); });
  links_.push_back(result);
  return result;
}

caf::actor data_plane::make_proxy(node_id from, node_id to, size_t process) {
  // Only a node process may block on a full queue. The head never does, which
  // rules out a deadlock with the messages that it relays.
  auto send
    = [from, to, process, routes = routes_,
       may_block = settings_.head.has_value()](const caf::message& content) {
        auto link = routes->open(process);
        if (link == nullptr || !link->send(from, to, content, may_block))
          routes->acknowledge_if_mark(from, to, content);
      };
  caf::actor_config config;
  return caf::make_actor<remote_proxy, caf::actor>(
    system_.next_actor_id(), system_.node(), &system_, config, send);
}

void data_plane::start(std::map<node_id, caf::actor> receivers) {
  receivers_ = std::move(receivers);
  for (const auto& [id, handle] : receivers_)
    routes_->add_local_actor(id, handle);
  for (const auto& weak_link : links_)
    weak_link.lock()->start();
  thread_ = std::thread{[this] { io_.run(); }};
}

// -- changing routes ----------------------------------------------------------

void data_plane::end(size_t process) {
  if (auto link = routes_->close(process))
    link->end();
}

void data_plane::replace(size_t process, std::unique_ptr<byte_stream> stream) {
  boost::asio::dispatch(io_, [=, this, opened = std::move(stream)]() mutable {
    auto next = make_link(process, std::move(opened));
    // Start before publishing the link, so that its handshake precedes any
    // message.
    next->start();
    end(process);
    routes_->put(process, next);
  });
}

void data_plane::open_on_demand(size_t process, stream_factory make_stream) {
  end(process);
  routes_->put(process, nullptr, [=, this]() -> std::shared_ptr<wire_link> {
    try {
      auto link = make_link(process, make_stream());
      link->start();
      return link;
    } catch (const std::exception& e) {
      settings_.broken(process, message_of(e));
      return nullptr;
    }
  });
}

void data_plane::open(size_t process) {
  routes_->open(process);
}

std::function<void(const caf::message&)>
data_plane::route_sender(size_t process) const {
  return [process, routes = routes_](const caf::message& content) {
    if (auto link = routes->get(process))
      link->send(no_node, no_node, content, /*may_block=*/false);
  };
}

void data_plane::take_streams_from(int socket) {
  boost::asio::post(io_, [this, socket] {
    streams_.emplace(io_, socket);
    wait_for_streams();
  });
}

void data_plane::wait_for_streams() {
  streams_->async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](const auto& problem) {
                         if (problem)
                           return;
                         auto passed = receive_fd(streams_->native_handle());
                         if (!passed) // the sender has disconnected
                           return;
                         auto stream
                           = std::make_unique<plain_stream>(passed->file);
                         if (passed->number < peers_.size())
                           replace(passed->number, std::move(stream));
                         wait_for_streams();
                       });
}

bool data_plane::is_opening(size_t process) const {
  auto link = routes_->get(process);
  return link != nullptr && link->is_opening();
}

bool data_plane::is_receiving(size_t process,
                              std::chrono::nanoseconds time) const {
  auto link = routes_->get(process);
  return link != nullptr && link->time_since_progress() < time;
}

link_report data_plane::traffic() const {
  link_report result;
  meter_->add_to(result);
  return result;
}

// -- receiving and relaying ---------------------------------------------------

std::string data_plane::receive(size_t process, uint64_t generation,
                                node_id from, node_id to,
                                caf::message content) {
  // Route messages have the address `no_node`, and reach no actor. The head
  // ignores those from a link that has since been replaced.
  if (!settings_.head && to == no_node)
    return generation == peers_[process].generation
             ? route_at_head(process, content)
             : "";
  if (process == settings_.head && to == no_node && settings_.route) {
    settings_.route(content);
    return {};
  }
  auto i = receivers_.find(to);
  if (i == receivers_.end())
    return fmt::format("a message for {}, which is not in this process", to);
  auto problem = settings_.authorize(process, from, to, content);
  if (problem.empty())
    i->second->enqueue(nullptr, caf::make_message_id(),
                       from_trace(std::move(content)), nullptr);
  return problem;
}

std::string data_plane::route_at_head(size_t process,
                                      const caf::message& content) {
  auto is_peer
    = [&](size_t other) { return other < peers_.size() && other != process; };
  if (content.match_elements<relayed_bytes>()
      && is_peer(content.get_as<relayed_bytes>(0).peer))
    forward(process, content.get_as<relayed_bytes>(0));
  else if (content.match_elements<route_report>()
           && is_peer(content.get_as<route_report>(0).peer))
    note_route(process, content.get_as<route_report>(0));
  else if (content.match_elements<peer_started>()
           && content.get_as<peer_started>(0).process == process
           && !peers_[process].started)
    introduce(content.get_as<peer_started>(0));
  else
    return "an invalid route message";
  return {};
}

void data_plane::forward(size_t source, relayed_bytes message) {
  // `peer` names the receiver on the way to the head, and the sender on the way
  // from it. The head sets it, so a process cannot forge the sender.
  auto target = std::exchange(message.peer, static_cast<uint32_t>(source));
  if (peers_[source].started && peers_[target].started)
    routes_->get(source)->forward(routes_->get(target),
                                  caf::make_message(std::move(message)));
}

void data_plane::note_route(size_t source, const route_report& report) {
  const auto& sender = peers_[source].started;
  const auto& receiver = peers_[report.peer].started;
  if (!sender || !receiver)
    return;
  std::pair<size_t, size_t> route{source, report.peer};
  auto has_changed = report.is_cut ? cut_routes_.insert(route).second
                                   : cut_routes_.erase(route) > 0;
  // Both ends report their route. Tell the user only when the first end leaves
  // the direct route, and when the last one returns.
  if (!has_changed || cut_routes_.contains({route.second, route.first}))
    return;
  auto [first, second] = std::minmax(sender->host, receiver->host);
  if (report.is_cut)
    settings_.note(fmt::format("relaying between hosts {} and {} through the "
                               "head: they have no direct connection",
                               first, second));
  else
    settings_.note(fmt::format("hosts {} and {} are connected directly again",
                               first, second));
}

void data_plane::introduce(peer_started message) {
  auto& peer = peers_[message.process];
  if (message.incarnation < peer.incarnation_min)
    return;
  // Trust the connection and its certificate, not what the process claims.
  message.address = peer.address;
  if (!peer.host.empty())
    message.host = peer.host;
  // The new process gets its own entry last, and so knows that it has them all.
  for (const auto& other : peers_)
    if (other.started)
      route_sender(message.process)(caf::make_message(*other.started));
  peer.started = message;
  broadcast(caf::make_message(message));
}

void data_plane::announce(const peer_evicted& message) {
  boost::asio::post(io_, [this, message] {
    peers_[message.process].started.reset();
    peers_[message.process].incarnation_min = uint64_t{message.incarnation} + 1;
    broadcast(caf::make_message(message));
  });
}

void data_plane::broadcast(const caf::message& content) {
  for (const auto& peer : peers_)
    if (peer.started)
      route_sender(peer.started->process)(content);
}

} // namespace caps
