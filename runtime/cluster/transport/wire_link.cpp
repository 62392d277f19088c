// A message connection between two processes: a byte stream plus, within one
// host, shared-memory slots in each direction. It queues and writes outgoing
// frames, and validates incoming ones, because the peer may be faulty or
// malicious. A payload is the bytes of a tensor, and a slot is a buffer for
// one.

#include "runtime/cluster/transport/wire_link.hpp"

#include "messages/base/errors.hpp"
#include "messages/error_code.hpp"
#include "messages/message_checks.hpp"
#include "messages/types.hpp"
#include "runtime/os/fd_passing.hpp"

#include <boost/asio/post.hpp>

#include <caf/binary_deserializer.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <string_view>
#include <utility>

#include <sys/socket.h>

namespace caps {

namespace {

namespace asio = boost::asio;

using descriptor = asio::posix::stream_descriptor;

/// Maximum number of buffers per write, and the size beyond which no more
/// messages are batched.
constexpr size_t parts_max = 64;
constexpr size_t call_bytes = size_t{64} << 10;

/// The text that accompanies the descriptors of the shared memory.
constexpr std::string_view slot_handshake = "caps";

/// Bytes that a link may read before yielding to other links on its thread.
constexpr size_t read_quantum_bytes = size_t{8} << 20;

/// Interval at which a link checks whether it may forward again; far shorter
/// than the time to send a full queue.
constexpr auto throttle_interval = std::chrono::milliseconds{2};

/// Interval between clock probes.
constexpr auto clock_probe_interval = std::chrono::seconds{1};

} // namespace

wire_link::wire_link(asio::io_context& io, std::unique_ptr<byte_stream> stream,
                     caf::actor_system& system, const wire_limits& limits,
                     wire_events events, std::shared_ptr<link_meter> meter,
                     std::shared_ptr<slot_pool> slots)
  : io_(io), socket_(std::in_place, io, stream->handle()),
    stream_(std::move(stream)), system_(system), limits_(limits),
    events_(std::move(events)), meter_(std::move(meter)) {
  if (limits.slots.count == 0)
    return;
  if (slots == nullptr)
    slots = std::make_shared<slot_pool>(limits.slots);
  writer_ = std::make_shared<slot_writer>(std::move(slots), limits.slots.count);
}

wire_link::~wire_link() {
  stop();
}

void wire_link::stop() {
  std::lock_guard lock{mutex_};
  give_up();
  probe_timer_.reset();
  throttle_timer_.reset();
  if (socket_) {
    socket_->release(); // the stream closes it
    socket_.reset();
  }
}

void wire_link::start() {
  // Without shared memory there is no handshake. Another host has its own
  // clock, whose offset is needed to measure the latency of messages.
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
  auto sent = send_fds(stream_->handle(), slot_handshake, writer_->files(),
                       MSG_DONTWAIT);
  sent ? read_handshake() : close();
}

void wire_link::end() {
  std::lock_guard lock{mutex_};
  give_up();
  // Wakes the pending read, which then releases its reference to this link.
  if (socket_)
    ::shutdown(stream_->handle(), SHUT_RDWR);
}

// -- sending ------------------------------------------------------------------

bool wire_link::send(node_id from, node_id to, const caf::message& content,
                     bool may_block) {
  // Serialize before locking, so that senders can do it in parallel.
  wire_frame frame{system_, from, to, content, writer_};
  std::unique_lock lock{mutex_};
  // The I/O thread must never wait, because it is the thread that drains the
  // queue.
  if (may_block && !io_.get_executor().running_in_this_thread())
    emptied_.wait(lock, [&] { return has_room(frame.bytes()); });
  // Marks stay out of the statistics of their edge.
  auto is_mark = content.match_elements<flow_mark>();
  if (is_mark)
    from = to = no_node;
  if (closed_)
    return false;
  push(from, to, std::move(frame));
  // Behind this side's own data, an acknowledgment would come so late that the
  // other side's link runs idle. So it overtakes the frames that still wait.
  if (is_mark && !queue_.empty() && !queue_.back().begun
      && content.get_as<flow_mark>(0).use == flow_mark::purpose::acknowledgment)
    queue_.splice(std::ranges::find(queue_, false, &queued_frame::begun),
                  queue_, std::prev(queue_.end()));
  return !closed_;
}

void wire_link::forward(const std::shared_ptr<wire_link>& next,
                        const caf::message& content) {
  next->send(no_node, no_node, content, /*may_block=*/false);
  downstream_ = next;
}

void wire_link::send_probe(const wire_probe& probe, int64_t now) {
  std::lock_guard lock{mutex_};
  if (!closed_ && queued_bytes_ < limits_.waiting_bytes)
    push(no_node, no_node, wire_frame{probe, now});
}

void wire_link::push(node_id from, node_id to, wire_frame frame) {
  meter_->take(from, to);
  queued_bytes_ += frame.bytes();
  queue_.push_back({from, to, std::move(frame)});
  if (writing_)
    return; // sent when the stream becomes writable
  // Write on the sender's thread, and leave only the rest to the I/O thread.
  write();
  if (has_more()) {
    writing_ = true;
    asio::post(socket_->get_executor(),
               [self = shared_from_this()] { self->wait_to_write(); });
  }
}

bool wire_link::has_room(size_t bytes) const {
  // An empty queue accepts any message, or an oversized one would wait forever.
  return closed_ || queue_.empty()
         || queued_bytes_ + bytes <= limits_.waiting_bytes;
}

void wire_link::give_up() {
  closed_ = true;
  for (const auto& queued : queue_)
    meter_->leave(queued.from, queued.to);
  queue_.clear();
  queued_bytes_ = 0;
  emptied_.notify_all();
}

bool wire_link::has_more() const {
  return !closed_ && (!queue_.empty() || stream_->unsent());
}

void wire_link::begin(queued_frame& frame) {
  frame.begun = true;
  auto whole = frame.frame.bytes();
  // Deduplicate in the order of transmission, in which the receiver fills its
  // cache.
  if (limits_.has_node(frame.from))
    frame.frame.deduplicate(dedup_, frame.from);
  queued_bytes_ -= whole - frame.frame.bytes();
  meter_->begin(frame.from, frame.to, frame.frame.all_bytes(),
                stream_->retransmissions());
}

void wire_link::write() {
  while (has_more()) {
    // Gather several small frames into one write.
    parts_.clear();
    size_t bytes = 0;
    for (auto& queued : queue_) {
      if (parts_.size() + 4 > parts_max || bytes >= call_bytes)
        break;
      if (!queued.begun)
        begin(queued);
      queued.frame.append_unsent(parts_);
      bytes += queued.frame.rest();
    }
    auto sent = stream_->write(parts_);
    if (!sent)
      give_up(); // the read side reports the disconnect
    if (!sent || *sent == 0)
      return;
    // The stream may have accepted only a prefix. Remove the completed frames.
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

// -- receiving ----------------------------------------------------------------

void wire_link::read_handshake() {
  socket_->async_wait(descriptor::wait_read, [self = shared_from_this()](
                                               const auto& problem) {
    if (problem)
      return;
    auto memory = receive_fds(self->stream_->handle(), slot_handshake.size(), 2,
                              MSG_DONTWAIT);
    if (!memory) { // the peer exited before the handshake
      self->close();
      return;
    }
    try {
      std::vector<unique_fd> files(memory->files.begin(), memory->files.end());
      self->reader_ = std::make_shared<slot_reader>(files, self->limits_.slots);
    } catch (const error& e) {
      self->fail(e.what());
      return;
    }
    self->open();
    self->read();
  });
}

void wire_link::open() {
  read_frame_header();
  opening_ = false;
}

void wire_link::expect_bytes(void* data, size_t bytes, step next) {
  wanted_.assign(1, {data, bytes});
  next_buffer_ = 0;
  next_ = next;
}

void wire_link::wait_to_read() {
  socket_->async_wait(descriptor::wait_read,
                      [self = shared_from_this()](const auto& problem) {
                        if (!problem)
                          self->read();
                      });
}

/// Fills the buffers in `wanted_` and calls the next step, until the stream has
/// no more data. A frame passes through `on_header`, `on_body` and
/// `on_payloads`.
void wire_link::read() {
  size_t bytes_read = 0;
  for (;;) {
    while (next_buffer_ < wanted_.size()) {
      auto& part = wanted_[next_buffer_];
      if (part.iov_len == 0) {
        ++next_buffer_;
        continue;
      }
      if (bytes_read >= read_quantum_bytes) {
        asio::post(socket_->get_executor(),
                   [self = shared_from_this()] { self->read(); });
        return;
      }
      auto count = stream_->read(std::span{wanted_}.subspan(next_buffer_));
      if (!count) {
        close();
        return;
      }
      if (*count == 0) {
        wait_to_read();
        return;
      }
      bytes_read += *count;
      if (is_frame_slow())
        report_progress();
      if (next_ == &wire_link::on_payloads)
        meter_->receive_payload(*count);
      // One read may fill several buffers, and end in the middle of one.
      for (auto rest = *count; rest > 0;) {
        auto& target = wanted_[next_buffer_];
        auto taken = std::min(rest, target.iov_len);
        target.iov_base = static_cast<char*>(target.iov_base) + taken;
        target.iov_len -= taken;
        rest -= taken;
        if (target.iov_len == 0)
          ++next_buffer_;
      }
    }
    if (!(this->*next_)())
      return;
  }
}

bool wire_link::is_frame_slow() const {
  // Small frames do not count, or the notices of progress, which are such
  // frames, could keep causing each other on a link with a high latency.
  constexpr size_t small_frame_bytes = 4096;
  if (next_ != &wire_link::on_payloads
      && (next_ != &wire_link::on_body || text_.size() <= small_frame_bytes))
    return false;
  auto since = std::min(head_arrived_at_, send_time().value_or(INT64_MAX));
  return wire_time() - limits_.progress_interval.count() >= since;
}

void wire_link::report_progress() {
  if (time_since_progress() < limits_.progress_interval)
    return;
  advanced_at_ = wire_time();
  if (events_.advanced)
    events_.advanced();
}

bool wire_link::read_frame_header() {
  expect_bytes(&head_, sizeof head_, &wire_link::on_header);
  if (!is_throttled()) {
    downstream_.reset();
    return true;
  }
  // The link that this one relays to is full. Pausing here passes the back
  // pressure on to the sender.
  throttle_timer_.emplace(io_, throttle_interval);
  throttle_timer_->async_wait([self = shared_from_this()](const auto& problem) {
    if (!problem && self->read_frame_header())
      self->read();
  });
  return false;
}

bool wire_link::is_throttled() const {
  auto next = downstream_.lock();
  if (next == nullptr)
    return false;
  std::lock_guard lock{next->mutex_};
  return !next->has_room(0);
}

bool wire_link::on_header() {
  if (head_.magic == wire_probe::magic_number && head_.payloads == 0
      && head_.message_bytes == 0) {
    expect_bytes(&probe_, sizeof probe_, &wire_link::on_probe);
    return true;
  }
  // The sizes come from the peer, so check them before allocating.
  if (head_.magic != wire_header::magic_number
      || head_.payloads > message_payloads_max
      || head_.message_bytes > message_text_bytes_max(limits_.vector_bytes))
    return fail("an invalid frame header");
  head_arrived_at_ = wire_time();
  text_.resize(head_.message_bytes + head_.payloads * sizeof(wire_entry));
  expect_bytes(text_.data(), text_.size(), &wire_link::on_body);
  return true;
}

bool wire_link::on_body() {
  payloads_.clear();
  wanted_.clear();
  next_buffer_ = 0;
  next_ = &wire_link::on_payloads;
  // Locate each payload: in shared memory, in the cache, or next in the stream.
  auto next = text_.data() + head_.message_bytes;
  auto room = limits_.message_bytes;
  for (uint32_t i = 0; i < head_.payloads; ++i, next += sizeof(wire_entry)) {
    wire_entry entry;
    std::memcpy(&entry, next, sizeof entry);
    if (entry.bytes > room)
      return fail(fmt::format(
        "a payload of {} bytes, but the limit is {} for the whole message",
        entry.bytes, limits_.message_bytes));
    room -= entry.bytes;
    if (entry.slot == wire_entry::no_slot) {
      if (!expect_inline_payload(entry))
        return false;
      continue;
    }
    auto storage
      = reader_ != nullptr ? reader_->read(entry.slot, entry.bytes) : nullptr;
    if (storage == nullptr)
      return fail(
        fmt::format("a payload in invalid shared-memory slot {}", entry.slot));
    payloads_.push_back({std::move(storage), entry.bytes});
  }
  return true;
}

bool wire_link::expect_inline_payload(const wire_entry& entry) {
  // The sender tracks this end's cache (see `dedup_cache`). `kept` means that
  // it has omitted the bytes, and `keep` that they follow and are to be cached.
  dedup_key place{head_.from, payloads_.size()};
  if (entry.reuse == payload_reuse::kept) {
    auto i = kept_.find(place);
    if (i == kept_.end() || i->second.bytes != entry.bytes)
      return fail("a reference to a payload that is not cached");
    payloads_.push_back(i->second);
    return true;
  }
  // The peer must not make the cache grow without bound, so check the node and
  // the budget that a correct sender observes.
  auto keeps
    = entry.reuse == payload_reuse::keep && limits_.has_node(head_.from);
  if (!keeps && entry.reuse != payload_reuse::none)
    return fail("a payload with an invalid cache mode");
  if (keeps && !kept_budget_.admit(place, entry.bytes))
    return fail("a payload that does not fit in the cache");
  if (keeps)
    kept_.erase(place); // its buffer may be reusable
  auto memory = pool_->take(entry.bytes);
  wanted_.push_back({memory.data, entry.bytes});
  payloads_.push_back({std::move(memory.storage), entry.bytes});
  if (keeps)
    kept_[place] = payloads_.back();
  return true;
}

bool wire_link::on_payloads() {
  caf::message content;
  {
    out_of_band_payloads apart{payloads_};
    caf::binary_deserializer source{system_, text_.data(), head_.message_bytes};
    if (auto problem = load_checked(source, content))
      return fail("a malformed message: " + describe(system_, problem));
    if (source.remaining() > 0 || content.empty())
      return fail("a malformed message: empty or followed by trailing bytes");
  }
  // An actor could take CAF's own types, such as atoms, for a system message.
  // Only those have a type number.
  if (content.type(0).first != 0)
    return fail("a message with a forbidden CAF type");
  payloads_.clear();
  if (auto sent_at = send_time();
      sent_at && !content.match_elements<flow_mark>())
    meter_->receive(head_.from, head_.to, wire_time() - *sent_at);
  auto problem = events_.arrived(head_.from, head_.to, std::move(content));
  return problem.empty() ? read_frame_header() : fail(problem);
}

std::optional<int64_t> wire_link::send_time() const {
  auto offset = stream_->local() ? std::optional<int64_t>{0} : clock_.offset();
  return offset ? std::optional{head_.sent_at - *offset} : std::nullopt;
}

bool wire_link::on_probe() {
  // Answer a request. Use a reply only if it answers the latest request.
  if (probe_.asked_at == 0)
    send_probe({head_.sent_at}, wire_time());
  else if (probe_.asked_at == probe_sent_at_)
    clock_.take(probe_sent_at_, head_.sent_at, wire_time());
  return read_frame_header();
}

void wire_link::probe_peer_clock() {
  {
    std::lock_guard lock{mutex_};
    if (closed_)
      return;
  }
  // On a very slow link, `read` gets nothing until a whole segment has arrived.
  auto before = std::exchange(withheld_bytes_, stream_->withheld_bytes());
  if (before > 0 && withheld_bytes_ > before)
    report_progress();
  probe_sent_at_ = wire_time();
  send_probe({}, probe_sent_at_);
  probe_timer_.emplace(socket_->get_executor(), clock_probe_interval);
  probe_timer_->async_wait([self = shared_from_this()](const auto& problem) {
    if (!problem)
      self->probe_peer_clock();
  });
}

bool wire_link::fail(const std::string& reason) {
  events_.broken("received " + reason);
  close();
  return false;
}

void wire_link::close() {
  {
    std::lock_guard lock{mutex_};
    give_up();
  }
  ::shutdown(stream_->handle(), SHUT_RDWR);
  opening_ = false;
  payloads_.clear();
  kept_.clear();
  if (probe_timer_)
    probe_timer_->cancel();
  if (events_.closed)
    events_.closed();
}

} // namespace caps
