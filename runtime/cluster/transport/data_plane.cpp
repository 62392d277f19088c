#include "runtime/cluster/transport/data_plane.hpp"

#include "runtime/cluster/transport/fd_passing.hpp"
#include "runtime/cluster/transport/message_trace.hpp"
#include "runtime/cluster/transport/session.hpp"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>

#include <caf/actor_config.hpp>
#include <caf/actor_proxy.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/make_actor.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <utility>

namespace caps {

namespace {

/// Returns a pool that covers the slots of all links, if the address space of
/// the receivers allows it.
slot_shape pool_shape(const std::vector<wire_limits>& links) {
  constexpr size_t mapped_bytes_max = size_t{256} << 30;
  slot_shape largest;
  size_t total = 0;
  for (const auto& x : links) {
    total += x.slots.count;
    if (x.slots.count > largest.count)
      largest = x.slots;
  }
  total = std::min(total, mapped_bytes_max / largest.stride());
  return {largest.bytes, std::max(largest.count, static_cast<uint32_t>(total))};
}

} // namespace

/// Holds the link that carries the messages for each process: its own, the
/// head's if it is relayed, or null. Thread-safe.
class data_plane::route_table {
public:
  explicit route_table(size_t processes) : links_(processes) {}

  std::shared_ptr<wire_link> get(size_t process) const {
    std::lock_guard lock{mutex_};
    return links_.at(process);
  }

  /// Returns the previous link.
  std::shared_ptr<wire_link> put(size_t process,
                                 std::shared_ptr<wire_link> next) {
    std::lock_guard lock{mutex_};
    return std::exchange(links_.at(process), std::move(next));
  }

private:
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<wire_link>> links_;
};

/// A local proxy for an actor in another process.
class data_plane::remote_proxy : public caf::actor_proxy {
public:
  remote_proxy(caf::actor_config& config,
               std::function<void(const caf::message&)> send)
    : actor_proxy(config), send_(std::move(send)) {}

  void enqueue(caf::mailbox_element_ptr x, caf::execution_unit*) override {
    send_(with_trace(x->move_content_to_message()));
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
  if (slots_ != nullptr)
    slots_->close(); // the peers may outlive their links
  // Lets all sessions send their remaining data concurrently.
  for (const auto& x : links_)
    if (auto link = x.lock())
      link->end();
  // Stop the links explicitly: nodes that are still sending keep them alive.
  for (const auto& x : links_)
    if (auto link = x.lock())
      link->stop();
  for (size_t i = 0; i < peers_.size(); ++i)
    routes_->put(i, nullptr);
  settings_.route = nullptr; // may own threads that post to `io_`
}

std::shared_ptr<wire_link>
data_plane::make_link(size_t process, std::unique_ptr<byte_stream> stream) {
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
  events.replaced = [this](node_id from, node_id to) {
    settings_.note(fmt::format("node {} is falling behind: dropping older "
                               "messages from node {} in favor of newer ones",
                               to, from));
  };
  auto result
    = std::make_shared<wire_link>(io_, std::move(stream), system_, limits,
                                  std::move(events), meter_, slots_for(limits));
  std::erase_if(links_, [](const auto& x) { return x.expired(); });
  links_.push_back(result);
  return result;
}

/// Returns the pool that the local links share. With devices, each link has its
/// own, because it pairs each slot with a device buffer.
std::shared_ptr<slot_pool> data_plane::slots_for(const wire_limits& link) {
  if (link.slots.count == 0 || !link.devices.empty())
    return nullptr;
  if (slots_ == nullptr)
    slots_ = std::make_shared<slot_pool>(pool_shape(settings_.limits));
  return slots_;
}

caf::actor data_plane::make_proxy(node_id from, node_id to, size_t process) {
  auto send = [from, to, process, routes = routes_,
               may_block = settings_.head.has_value()](const caf::message& x) {
    if (auto link = routes->get(process))
      link->send(from, to, x, may_block);
  };
  caf::actor_config config;
  return caf::make_actor<remote_proxy, caf::actor>(
    system_.next_actor_id(), system_.node(), &system_, config, send);
}

void data_plane::start(std::map<node_id, caf::actor> receivers) {
  receivers_ = std::move(receivers);
  for (const auto& x : links_)
    x.lock()->start();
  thread_ = std::thread{[this] { io_.run(); }};
}

// -- changing routes ----------------------------------------------------------

void data_plane::end(size_t process) {
  if (is_relayed(process))
    routes_->put(process, nullptr);
  else if (auto link = routes_->get(process))
    link->end();
}

void data_plane::replace(size_t process, std::unique_ptr<byte_stream> stream) {
  boost::asio::dispatch(io_, [=, this, x = std::move(stream)]() mutable {
    auto next = make_link(process, std::move(x));
    // Start before publishing the link, so that its handshake precedes any
    // message.
    next->start();
    end(process);
    routes_->put(process, next);
  });
}

void data_plane::relay(size_t process) {
  routes_->put(process, routes_->get(settings_.head.value()));
}

bool data_plane::is_relayed(size_t process) const {
  return settings_.head && process != settings_.head
         && routes_->get(process) == routes_->get(*settings_.head);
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
                         auto x = receive_fd(streams_->native_handle());
                         if (!x) // the sender has disconnected
                           return;
                         auto stream = std::make_unique<plain_stream>(x->file);
                         if (x->number < peers_.size())
                           replace(x->number, std::move(stream));
                         wait_for_streams();
                       });
}

bool data_plane::is_opening(size_t process) const {
  auto link = routes_->get(process);
  return link != nullptr && link->is_opening();
}

link_report data_plane::traffic() const {
  link_report result;
  meter_->add_to(result);
  return result;
}

// -- receiving and relaying ---------------------------------------------------

std::optional<size_t> data_plane::process_of(node_id node) const {
  if (node < 0 || node >= std::ssize(settings_.process_of_node))
    return std::nullopt;
  return settings_.process_of_node[static_cast<size_t>(node)];
}

std::string data_plane::receive(size_t process, uint64_t generation,
                                node_id from, node_id to,
                                caf::message content) {
  auto is_current = generation == peers_[process].generation;
  if (!settings_.head && to == no_node)
    return is_current ? route_at_head(process, content) : "";
  if (auto target = process_of(to); target && !settings_.head) {
    auto problem = settings_.authorize(process, from, to, content);
    return problem.empty() && is_current
             ? forward(process, *target, from, to, content)
             : problem;
  }
  if (process == settings_.head && to == no_node && settings_.route) {
    settings_.route(content);
    return {};
  }
  if (auto source = process_of(from); source && process == settings_.head) {
    if (!is_relayed(*source))
      return {}; // sent to an earlier incarnation of this process
    process = *source;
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
  if (content.match_elements<route_step>()) {
    auto step = content.get_as<route_step>(0);
    auto target = std::exchange(step.peer, static_cast<uint32_t>(process));
    if (target < peers_.size())
      return forward(process, target, no_node, no_node,
                     caf::make_message(step));
  } else if (content.match_elements<peer_started>()) {
    const auto& x = content.get_as<peer_started>(0);
    if (x.process == process && !peers_[process].started) {
      introduce(x);
      return {};
    }
  }
  return "an invalid route message";
}

std::string data_plane::forward(size_t source, size_t target, node_id from,
                                node_id to, const caf::message& content) {
  const auto& sender = peers_[source].started;
  const auto& receiver = peers_[target].started;
  if (!sender || !receiver)
    return {};
  if (to != no_node
      && relayed_pairs_.insert(std::minmax(source, target)).second)
    settings_.note(fmt::format("relaying between hosts {} and {} through the "
                               "head: they have no direct connection",
                               std::min(sender->host, receiver->host),
                               std::max(sender->host, receiver->host)));
  try {
    routes_->get(source)->forward(routes_->get(target), from, to, content);
  } catch (const error& e) {
    return fmt::format("a message that cannot be relayed: {}", e.what());
  }
  return {};
}

void data_plane::introduce(peer_started x) {
  auto& peer = peers_[x.process];
  if (x.incarnation < peer.incarnation_min)
    return;
  x.address = peer.address;
  if (!peer.host.empty())
    x.host = peer.host;
  for (const auto& other : peers_)
    if (other.started)
      send_route(x.process, caf::make_message(*other.started));
  peer.started = x;
  broadcast(caf::make_message(x));
}

void data_plane::announce(const peer_evicted& x) {
  boost::asio::post(io_, [this, x] {
    peers_[x.process].started.reset();
    peers_[x.process].incarnation_min = uint64_t{x.incarnation} + 1;
    broadcast(caf::make_message(x));
  });
}

void data_plane::broadcast(const caf::message& content) {
  for (const auto& x : peers_)
    if (x.started)
      send_route(x.started->process, content);
}

void data_plane::send_route(size_t process, const caf::message& content) {
  routes_->get(process)->send(no_node, no_node, content, false);
}

} // namespace caps
