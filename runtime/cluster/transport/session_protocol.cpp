// One end of a sliding-window protocol that carries an application's bytes over
// successive connections, in order and exactly once. It lets a link between two
// hosts survive the loss of its TCP connection. A route is either that direct
// connection or a relay through a third process. Data is sent over the selected
// route.

#include "runtime/cluster/transport/session_protocol.hpp"

#include "messages/base/errors.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace caps {

namespace {

/// The part of the window that a segment occupies, including bookkeeping.
constexpr size_t window_cost(size_t data_bytes) {
  return data_bytes + 128;
}

/// Returns the buffers of a segment without its first `offset` bytes.
std::array<iovec, 2> segment_buffers(segment_header& header,
                                     std::span<char> data, size_t offset) {
  auto in_header = std::min(offset, sizeof header);
  data = data.subspan(offset - in_header);
  return {
    {{reinterpret_cast<char*>(&header) + in_header, sizeof header - in_header},
     {data.data(), data.size()}}};
}

} // namespace

void session_protocol::rewind() {
  state_of(session_route::direct) = {.next_to_transmit = acknowledged_};
}

// -- sending ------------------------------------------------------------------

bool session_protocol::all_transmitted() const noexcept {
  return state_of(selected_).next_to_transmit
         == acknowledged_ + resend_queue_.size();
}

bool session_protocol::can_collect() const noexcept {
  return !application_closed_ && all_transmitted()
         && resend_bytes_ + window_cost(segment_bytes_max) <= window_bytes;
}

bool session_protocol::collect(byte_stream& application) {
  if (!can_collect())
    return false;
  iovec space{collect_buffer_.data(), collect_buffer_.size()};
  auto count = application.read({&space, 1});
  application_closed_ = !count;
  if (count.value_or(0) == 0)
    return application_closed_;
  resend_queue_.push_back(
    std::make_shared<std::string>(collect_buffer_.data(), *count));
  resend_bytes_ += window_cost(*count);
  return true;
}

std::optional<session_protocol::outgoing_segment>
session_protocol::next_segment(session_route route) {
  auto& state = state_of(route);
  if (state.close_sent)
    return std::nullopt;
  // Every segment acknowledges the delivered data. It may also close the
  // session or, on the selected route, carry the next data.
  outgoing_segment result{{state.next_to_transmit, delivered_}};
  auto is_selected = route == selected_;
  if (peer_closed_
      || (is_selected && application_closed_ && all_transmitted())) {
    result.header.closes = 1;
    state.close_sent = true;
  } else if (is_selected && !all_transmitted()) {
    result.data = resend_queue_[state.next_to_transmit++ - acknowledged_];
    result.header.data_bytes = static_cast<uint32_t>(result.data->size());
  } else if (!state.acknowledgment_due) {
    return std::nullopt;
  }
  state.acknowledgment_due = false;
  if (is_selected)
    bytes_to_acknowledge_ = 0;
  return result;
}

bool session_protocol::transmit(byte_stream& connection, session_route route) {
  auto& output = state_of(route).output;
  if (!output)
    output = next_segment(route);
  if (!output) {
    // An empty write flushes what a TLS stream has buffered.
    if (connection.unsent())
      connection.write({});
    return false;
  }
  auto data = output->data ? std::span<char>{*output->data} : std::span<char>{};
  auto rest = segment_buffers(output->header, data, output->bytes_sent);
  // `receive` reports a failure, after reading the data that preceded it.
  auto count = connection.write(rest).value_or(0);
  output->bytes_sent += count;
  if (output->bytes_sent == sizeof(segment_header) + data.size())
    output.reset();
  return count > 0;
}

// -- receiving ----------------------------------------------------------------

bool session_protocol::receive(byte_stream& connection, session_route route) {
  auto& input = state_of(route).input;
  // `input.data` is empty until the header is complete and checked, so the peer
  // cannot make this end allocate more than one segment.
  while (input.bytes_received < sizeof input.header + input.data.size()) {
    auto count = connection.read(
      segment_buffers(input.header, input.data, input.bytes_received));
    state_of(route).lost = !count;
    if (count.value_or(0) == 0)
      return false;
    input.bytes_received += *count;
    if (input.bytes_received == sizeof input.header) {
      accept_header(input.header);
      input.data.resize(input.header.data_bytes);
    }
  }
  accept_segment(std::exchange(input, {}));
  return true;
}

void session_protocol::accept_header(const segment_header& header) {
  if (header.data_bytes > segment_bytes_max)
    throw error("received an oversized segment");
  if (header.sequence > delivered_ + receive_queue_.size())
    throw error("received a segment out of sequence");
  if (header.acknowledged > acknowledged_ + resend_queue_.size())
    throw error("received an acknowledgment of unsent data");
  // Acknowledged segments need never be sent again, on either route.
  for (; acknowledged_ < header.acknowledged; ++acknowledged_) {
    resend_bytes_ -= window_cost(resend_queue_.front()->size());
    resend_queue_.pop_front();
  }
  for (auto& state : connections_)
    state.next_to_transmit = std::max(state.next_to_transmit, acknowledged_);
}

void session_protocol::accept_segment(incoming_segment segment) {
  peer_closed_ = peer_closed_ || segment.header.closes != 0;
  // After a reconnection or a change of route, the peer resends segments that
  // may have arrived before.
  auto is_duplicate
    = segment.header.sequence < delivered_ + receive_queue_.size();
  if (segment.data.empty() || is_duplicate)
    return;
  receive_bytes_ += window_cost(segment.data.size());
  if (receive_bytes_ > window_bytes)
    throw error("received more data than the window allows");
  receive_queue_.push_back(std::move(segment.data));
}

bool session_protocol::deliver(byte_stream& application) {
  if (receive_queue_.empty())
    return false;
  auto& data = receive_queue_.front();
  iovec rest{data.data() + delivery_offset_, data.size() - delivery_offset_};
  // Data for an application that has closed its stream is discarded.
  auto count = application.write({&rest, 1}).value_or(rest.iov_len);
  delivery_offset_ += count;
  if (delivery_offset_ < data.size())
    return count > 0;
  receive_bytes_ -= window_cost(data.size());
  bytes_to_acknowledge_ += window_cost(data.size());
  // Acknowledge long before the peer's window fills, even with no data to send.
  if (bytes_to_acknowledge_ >= window_bytes / 16)
    keep_alive(selected_);
  receive_queue_.pop_front();
  delivery_offset_ = 0;
  ++delivered_;
  return true;
}

} // namespace caps
