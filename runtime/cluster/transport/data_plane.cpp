#include "runtime/cluster/transport/data_plane.hpp"

#include "runtime/cluster/transport/fd_passing.hpp"
#include "runtime/cluster/transport/message_trace.hpp"
#include "runtime/cluster/transport/remote_proxy.hpp"

#include <boost/asio/post.hpp>

#include <caf/actor_config.hpp>
#include <caf/make_actor.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caps {

data_plane::data_plane(caf::actor_system& system, settings all)
  : system_(system), settings_(std::move(all)) {
  auto streams = std::move(settings_.streams);
  statuses_.resize(streams.size());
  settings_.incarnations.resize(streams.size());
  spans_hosts_ = std::ranges::any_of(
    streams, [](const auto& x) { return x != nullptr && !x->local(); });
  for (size_t i = 0; i < streams.size(); ++i) {
    connection_slots_.push_back(std::make_shared<connection_slot>());
    if (streams[i] != nullptr)
      connection_slots_[i]->put(make_link(i, std::move(streams[i])));
  }
}

data_plane::~data_plane() {
  io_.stop();
  if (thread_.joinable())
    thread_.join();
  // Lets all sessions send their remaining data concurrently.
  if (spans_hosts_)
    for (size_t i = 0; i < connection_slots_.size(); ++i)
      end(i);
  // Stop the links explicitly: nodes that are still sending keep them alive.
  for (const auto& x : connection_slots_)
    if (auto link = x->put(nullptr))
      link->stop();
  for (const auto& x : replaced_links_)
    if (auto link = x.lock())
      link->stop();
}

std::shared_ptr<wire_link>
data_plane::make_link(size_t process, std::unique_ptr<byte_stream> stream) {
  auto limits = settings_.limits.at(process);
  if (!stream->local())
    limits.slots.count = 0;
  uint64_t number = 0;
  {
    std::lock_guard lock{mutex_};
    number = ++statuses_[process].link;
    statuses_[process].now = link_status::phase::opening;
  }
  return std::make_shared<wire_link>(io_, std::move(stream), system_, limits,
                                     events_of(process, number),
                                     connection_slots_[process]->meter());
}

caf::actor data_plane::make_proxy(node_id from, node_id to, size_t process) {
  caf::actor_config config;
  return caf::make_actor<remote_proxy, caf::actor>(
    system_.next_actor_id(), system_.node(), &system_, config,
    connection_slots_.at(process), from, to);
}

void data_plane::start(std::map<node_id, caf::actor> receivers) {
  receivers_ = std::move(receivers);
  for (const auto& x : connection_slots_)
    if (auto link = x->get())
      link->start();
  thread_ = std::thread{[this] { io_.run(); }};
}

void data_plane::end(size_t process) {
  if (auto link = connection_slots_.at(process)->get())
    link->end();
}

void data_plane::announce(const peer_evicted& x) {
  if (spans_hosts_)
    for (const auto& slot : connection_slots_)
      slot->send(no_node, no_node, caf::make_message(x));
}

void data_plane::evict(const peer_evicted& x) {
  if (x.process < connection_slots_.size()
      && settings_.incarnations[x.process] <= x.incarnation)
    end(x.process);
}

void data_plane::replace(size_t process, std::unique_ptr<byte_stream> stream,
                         uint32_t incarnation) {
  boost::asio::post(io_, [=, this, x = std::move(stream)]() mutable {
    settings_.incarnations[process] = incarnation;
    auto next = make_link(process, std::move(x));
    // Start before publishing the link, so that its handshake precedes any
    // message.
    next->start();
    if (auto before = connection_slots_[process]->put(next)) {
      before->end();
      std::erase_if(replaced_links_, [](const auto& y) { return y.expired(); });
      replaced_links_.push_back(before);
    }
  });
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
                         if (x->number < connection_slots_.size())
                           replace(x->number, std::move(stream));
                         wait_for_streams();
                       });
}

bool data_plane::set(size_t process, const link_status& x) {
  {
    std::lock_guard lock{mutex_};
    if (statuses_[process].link != x.link)
      return false;
    statuses_[process] = x;
  }
  changed_.notify_all();
  return true;
}

bool data_plane::is_open(size_t process) const {
  std::lock_guard lock{mutex_};
  return statuses_.at(process).now == link_status::phase::open;
}

bool data_plane::is_opening(size_t process) const {
  std::lock_guard lock{mutex_};
  return statuses_.at(process).now == link_status::phase::opening;
}

void data_plane::wait_until_open(std::chrono::milliseconds patience) {
  std::unique_lock lock{mutex_};
  changed_.wait_for(lock, patience, [this] {
    return std::ranges::find(statuses_, link_status::phase::opening,
                             &link_status::now)
           == statuses_.end();
  });
}

link_report data_plane::traffic() const {
  link_report result;
  for (const auto& x : connection_slots_)
    if (auto link = x->get())
      link->add_to(result);
    else
      x->meter()->add_to(result);
  return result;
}

wire_events data_plane::events_of(size_t process, uint64_t link) {
  wire_events result;
  result.arrived = [this, process](node_id from, node_id to,
                                   caf::message content) -> std::string {
    if (process == settings_.head && content.match_elements<peer_evicted>()) {
      evict(content.get_as<peer_evicted>(0));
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
  };
  result.broken = [this, process](const std::string& why) {
    settings_.broken(process, why);
  };
  result.opened
    = [this, process, link] { set(process, {link_status::phase::open, link}); };
  result.closed = [this, process, link] {
    if (set(process, {link_status::phase::closed, link}) && settings_.closed)
      settings_.closed(process);
  };
  result.replaced = [this](node_id from, node_id to) {
    settings_.note(fmt::format("node {} is falling behind: dropping older "
                               "messages from node {} in favor of newer ones",
                               to, from));
  };
  return result;
}

} // namespace caps
