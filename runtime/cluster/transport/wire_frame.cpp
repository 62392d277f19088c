// Serializes a message for another process. The bytes of each tensor, its
// payload, go into a slot of shared memory, follow the message on the socket,
// or are omitted if the receiver has cached them (`payload_reuse::kept`).

#include "runtime/cluster/transport/wire_frame.hpp"

#include "messages/base/errors.hpp"
#include "messages/error_code.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

namespace caps {

namespace {

/// Returns the payload in host memory, copying it from its device if needed.
payload_segment in_host_memory(payload_segment segment) {
  if (segment.storage->host_data() != nullptr)
    return segment;
  auto copy = std::make_shared<host_storage>(segment.bytes);
  segment.storage->copy_to(copy->data());
  return {std::move(copy), segment.bytes};
}

} // namespace

int64_t wire_time() noexcept {
  using namespace std::chrono;
  return nanoseconds{steady_clock::now().time_since_epoch()}.count();
}

wire_frame::wire_frame(caf::actor_system& system, node_id from, node_id to,
                       const caf::message& content,
                       std::shared_ptr<slot_writer> slots)
  : writer_(std::move(slots)) {
  // Leave room for the header, whose sizes are known only at the end. Payloads
  // are collected by reference, so the serializer does not copy tensors.
  text_.resize(sizeof(wire_header));
  std::vector<payload_segment> payloads;
  {
    out_of_band_payloads apart{payloads};
    caf::binary_serializer sink{system, text_};
    auto copy = content;
    if (auto problem = sink(copy))
      throw error("cannot send a message: " + describe(system, problem));
  }
  auto message_bytes = text_.size() - sizeof(wire_header);
  for (const auto& segment : payloads)
    add_entry(segment);
  finish_header(message_bytes, from, to);
}

wire_frame::wire_frame(const wire_probe& probe, int64_t now) {
  wire_header head;
  head.magic = wire_probe::magic_number;
  head.sent_at = now;
  text_.resize(sizeof head + sizeof probe);
  std::memcpy(text_.data(), &head, sizeof head);
  std::memcpy(text_.data() + sizeof head, &probe, sizeof probe);
  bytes_ = text_.size();
}

wire_frame::~wire_frame() {
  // A frame that was moved from has no entries.
  if (rest() > 0)
    for (const auto& entry : entries_)
      if (entry.slot != wire_entry::no_slot)
        writer_->give_back(entry.slot);
}

void wire_frame::add_entry(const payload_segment& segment) {
  wire_entry entry;
  entry.bytes = segment.bytes;
  // A payload that gets no slot goes through the socket, so a sender never
  // waits for shared memory.
  if (writer_ != nullptr && segment.bytes >= slot_payload_min)
    if (auto slot = writer_->write(segment)) {
      entry.slot = *slot;
      slot_bytes_ += segment.bytes;
    }
  entries_.push_back(entry);
  if (entry.slot == wire_entry::no_slot) {
    inline_payloads_.push_back(
      {entries_.size() - 1, segment, in_host_memory(segment)});
    bytes_ += segment.bytes;
  }
}

void wire_frame::finish_header(size_t message_bytes, node_id from, node_id to) {
  wire_header head;
  head.from = from;
  head.to = to;
  head.message_bytes = static_cast<uint32_t>(message_bytes);
  head.payloads = static_cast<uint32_t>(entries_.size());
  head.sent_at = wire_time();
  std::memcpy(text_.data(), &head, sizeof head);
  auto table = reinterpret_cast<const char*>(entries_.data());
  text_.insert(text_.end(), table,
               table + entries_.size() * sizeof(wire_entry));
  bytes_ += text_.size();
}

void wire_frame::deduplicate(dedup_cache& cache, node_id from) {
  // The entries are already serialized at the end of `text_`, so patch them
  // there too.
  auto table = text_.size() - entries_.size() * sizeof(wire_entry);
  for (const auto& payload : inline_payloads_) {
    auto& entry = entries_[payload.entry];
    entry.reuse = cache.next({from, payload.entry}, payload.own);
    if (entry.reuse == payload_reuse::kept)
      bytes_ -= entry.bytes;
    std::memcpy(&text_[table + payload.entry * sizeof entry], &entry,
                sizeof entry);
  }
}

void wire_frame::append_unsent(std::vector<iovec>& result) const {
  auto skip = sent_;
  auto add = [&](const void* data, size_t size) {
    auto left_out = std::min(skip, size);
    skip -= left_out;
    if (left_out < size)
      result.push_back({static_cast<char*>(const_cast<void*>(data)) + left_out,
                        size - left_out});
  };
  add(text_.data(), text_.size());
  for (const auto& payload : inline_payloads_)
    if (entries_[payload.entry].reuse != payload_reuse::kept)
      add(payload.in_host.storage->host_data(), payload.in_host.bytes);
}

void wire_frame::advance(size_t bytes) noexcept {
  sent_ += bytes;
}

} // namespace caps
