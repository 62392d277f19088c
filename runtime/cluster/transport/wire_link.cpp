#include "runtime/cluster/transport/wire_link.hpp"

#include "runtime/cluster/transport/fd_passing.hpp"

#include <boost/asio/post.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace caps {

namespace {

namespace asio = boost::asio;

using descriptor = asio::posix::stream_descriptor;

/// Maximum number of buffers per write, and the size beyond which no more
/// messages are batched.
constexpr size_t parts_max = 64;
constexpr size_t call_bytes = size_t{64} << 10;

/// Free receive buffers to retain: the number of payloads that one edge can
/// have in use.
constexpr size_t spare_payloads = 8;

/// Returns the number of retransmitted TCP segments; 0 for other sockets.
uint64_t retransmissions_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  return getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0
           ? info.tcpi_total_retrans
           : 0;
}

} // namespace

wire_link::wire_link(asio::io_context& io, std::unique_ptr<byte_stream> stream,
                     caf::actor_system& system, const wire_limits& limits,
                     wire_events events, std::shared_ptr<link_meter> meter)
  : io_(io), socket_(std::in_place, io, stream->handle()),
    stream_(std::move(stream)), system_(system), limits_(limits),
    events_(std::move(events)),
    pool_(std::make_shared<receive_pool>(limits.payload_bytes, spare_payloads)),
    meter_(std::move(meter)) {
  if (limits.slots.count > 0)
    writer_ = std::make_shared<slot_writer>(limits.slots, limits.devices);
}

wire_link::~wire_link() {
  stop();
}

void wire_link::stop() {
  std::lock_guard lock{mutex_};
  give_up();
  probe_timer_.reset();
  if (socket_) {
    socket_->release(); // the stream closes it
    socket_.reset();
  }
}

void wire_link::start() {
  if (writer_ == nullptr) {
    asio::post(socket_->get_executor(), [self = shared_from_this()] {
      self->open();
      if (!self->stream_->local())
        self->probe_peer_clock();
      self->read();
    });
    return;
  }
  // The peer may have exited before the handshake.
  send_fd(stream_->handle(), writer_->file()) ? read_handshake() : close();
}

void wire_link::end() {
  std::lock_guard lock{mutex_};
  give_up();
  // Wakes the pending read, which then releases its reference to this link.
  if (socket_)
    ::shutdown(stream_->handle(), SHUT_RDWR);
}

// -- sending ------------------------------------------------------------------

void wire_link::send(node_id from, node_id to, const caf::message& content) {
  wire_frame frame{system_, from, to, content, writer_};
  std::unique_lock lock{mutex_};
  if (limits_.drop_superseded && from > no_node && to > no_node)
    make_room(from, to, frame.bytes());
  else if (!has_room(frame.bytes())
           && !io_.get_executor().running_in_this_thread())
    emptied_.wait(lock, [&] { return has_room(frame.bytes()); });
  if (!closed_)
    push(from, to, std::move(frame));
}

void wire_link::send_probe(const wire_probe& x, int64_t now) {
  std::lock_guard lock{mutex_};
  if (!closed_ && queued_bytes_ < limits_.waiting_bytes)
    push(no_node, no_node, wire_frame{x, now});
}

void wire_link::push(node_id from, node_id to, wire_frame frame) {
  meter_->take(from, to);
  queued_bytes_ += frame.bytes();
  queue_.push_back({from, to, std::move(frame)});
  if (writing_)
    return; // sent when the stream becomes writable
  write();
  if (has_more()) {
    writing_ = true;
    asio::post(socket_->get_executor(),
               [self = shared_from_this()] { self->wait_to_write(); });
  }
}

bool wire_link::has_room(size_t bytes) const {
  return closed_ || queue_.empty()
         || queued_bytes_ + bytes <= limits_.waiting_bytes;
}

void wire_link::make_room(node_id from, node_id to, size_t bytes) {
  while (!has_room(bytes)) {
    auto i = std::ranges::find_if(queue_, [&](const queued_frame& x) {
      return x.from == from && x.to == to && !x.begun;
    });
    if (i == queue_.end())
      return;
    queued_bytes_ -= i->frame.bytes();
    meter_->replace(from, to);
    queue_.erase(i);
    std::pair edge{from, to};
    if (std::ranges::find(replaced_, edge) == replaced_.end()) {
      replaced_.push_back(edge);
      events_.replaced(from, to);
    }
  }
}

void wire_link::give_up() {
  closed_ = true;
  for (const auto& x : queue_)
    meter_->leave(x.from, x.to);
  queue_.clear();
  queued_bytes_ = 0;
  emptied_.notify_all();
}

bool wire_link::has_more() const {
  return !closed_ && (!queue_.empty() || stream_->unsent());
}

void wire_link::begin(queued_frame& x) {
  x.begun = true;
  auto whole = x.frame.bytes();
  if (limits_.has_node(x.from))
    x.frame.deduplicate(dedup_, x.from);
  queued_bytes_ -= whole - x.frame.bytes();
  meter_->begin(x.from, x.to, x.frame.all_bytes());
}

void wire_link::write() {
  while (has_more()) {
    parts_.clear();
    size_t bytes = 0;
    for (auto& x : queue_) {
      if (parts_.size() + 4 > parts_max || bytes >= call_bytes)
        break;
      if (!x.begun)
        begin(x);
      x.frame.append_unsent(parts_);
      bytes += x.frame.rest();
    }
    auto sent = stream_->write(parts_);
    if (!sent)
      give_up(); // the read side reports the disconnect
    if (!sent || *sent == 0)
      return;
    while (*sent > 0) {
      auto& first = queue_.front();
      auto part = std::min(*sent, first.frame.rest());
      first.frame.advance(part);
      *sent -= part;
      if (first.frame.rest() == 0) {
        queued_bytes_ -= first.frame.bytes();
        meter_->leave(first.from, first.to);
        queue_.pop_front();
      }
    }
    emptied_.notify_all();
  }
}

void wire_link::wait_to_write() {
  socket_->async_wait(descriptor::wait_write,
                      [self = shared_from_this()](const auto& problem) {
                        if (problem)
                          return;
                        std::lock_guard lock{self->mutex_};
                        self->write();
                        self->writing_ = self->has_more();
                        if (self->writing_)
                          self->wait_to_write();
                      });
}

void wire_link::add_to(link_report& result) {
  auto before = result.sent.size();
  meter_->add_to(result);
  std::lock_guard lock{mutex_};
  auto again = closed_ ? 0 : retransmissions_of(stream_->handle());
  for (auto i = before; i < result.sent.size(); ++i)
    result.sent[i].retransmissions = again;
}

} // namespace caps
