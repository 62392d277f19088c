#include "runtime/wire/tls_stream.hpp"

#include "models/errors.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace caps {

namespace {

/// Parts smaller than this go together: a record has its price.
constexpr size_t small_part = 4096;

/// What is read from the socket at once, at most.
constexpr size_t read_ahead_bytes = size_t{256} << 10;

/// What is enciphered before it is sent, with one call: seven records, which
/// with their heads and tags are just under two of TCP's largest packets.
constexpr size_t write_bytes = 7 * tls_records::content_max;

/// A record without data, a new key above all, costs as much as so many bytes
/// of data. Who sends those without these only keeps this end busy.
constexpr size_t idle_record_bytes = 4096;
constexpr size_t owed_bytes_max = 32 * idle_record_bytes;

// RFC 8446, sections 4.6.3 and 6.1.
constexpr std::array<uint8_t, 5> key_update{24, 0, 0, 1, 0};
constexpr std::array<uint8_t, 5> key_update_asking_back{24, 0, 0, 1, 1};
constexpr std::array<uint8_t, 2> close_notify{1, 0};

std::span<uint8_t> span_of(const iovec& x) {
  return {static_cast<uint8_t*>(x.iov_base), x.iov_len};
}

/// Takes the first of `parts` away; if it is small, together with those after
/// it that fit into `room`.
std::span<const uint8_t> take_together(std::span<const iovec>& parts,
                                       std::span<uint8_t> room) {
  auto take
    = [&] { return span_of(std::exchange(parts, parts.subspan(1))[0]); };
  if (parts[0].iov_len >= small_part)
    return take();
  auto end = room.begin();
  while (!parts.empty() && parts[0].iov_len < small_part
         && std::cmp_less_equal(parts[0].iov_len, room.end() - end))
    end = std::ranges::copy(take(), end).out;
  return {room.begin(), end};
}

} // namespace

tls_stream::half::half(const traffic_secret& secret, tls_records::direction way,
                       size_t room)
  : records(secret, way),
    bytes(std::make_unique_for_overwrite<uint8_t[]>(room)) {}

tls_stream::tls_stream(int socket, openssl_ptr<SSL> connection,
                       uint64_t records_a_key)
  : socket_(socket),
    // Beyond what is sent at once: the last data, and a new key before it.
    out_(traffic_secret::own(connection.get()), tls_records::direction::out,
         write_bytes + 2 * tls_records::record_max),
    records_a_key_(records_a_key),
    in_(traffic_secret::of_peer(connection.get()), tls_records::direction::in,
        read_ahead_bytes) {
  if (SSL_has_pending(connection.get()) == 1)
    throw error("more than the handshake was read of a connection");
}

tls_stream::~tls_stream() {
  if (!send())
    return;
  seal(record_type::alert, close_notify);
  send();
}

// -- writing ------------------------------------------------------------------

void tls_stream::seal(record_type type, std::span<const uint8_t> plain) {
  if (!out_.gone && out_.records.seal(type, plain, out_.after()))
    out_.end += plain.size() + tls_records::overhead;
  else
    out_.gone = true;
}

bool tls_stream::put(std::span<const uint8_t> plain) {
  if (owes_key_.exchange(false) || out_.records.count() >= records_a_key_) {
    seal(record_type::handshake, key_update);
    out_.gone = out_.gone || !out_.records.renew_key();
  }
  seal(record_type::data, plain);
  return !out_.gone && (out_.end < write_bytes || send());
}

bool tls_stream::send() {
  while (!out_.gone && out_.size() > 0) {
    iovec rest{out_.first(), out_.size()};
    auto count = socket_.write({&rest, 1});
    if (count == 0)
      return false;
    out_.gone = !count;
    out_.begin += count.value_or(0);
  }
  out_.begin = out_.end = 0;
  return !out_.gone;
}

std::optional<size_t> tls_stream::write(std::span<const iovec> parts) {
  std::array<uint8_t, tls_records::content_max> gathered;
  size_t taken = 0;
  auto has_room = send();
  while (has_room && !parts.empty()) {
    auto rest = take_together(parts, gathered);
    while (has_room && !rest.empty()) {
      auto bytes = std::min(rest.size(), tls_records::content_max);
      has_room = put(rest.first(bytes));
      rest = rest.subspan(bytes);
      taken += bytes;
    }
  }
  if (has_room)
    send();
  return out_.gone ? std::nullopt : std::optional{taken};
}

// -- reading ------------------------------------------------------------------

bool tls_stream::receive() {
  // The record that has begun must fit.
  if (in_.size() == 0
      || in_.begin + tls_records::record_max > read_ahead_bytes) {
    std::memmove(in_.bytes.get(), in_.first(), in_.size());
    in_.end -= std::exchange(in_.begin, 0);
  }
  iovec room{in_.after(), read_ahead_bytes - in_.end};
  auto count = socket_.read({&room, 1});
  in_.gone = !count;
  in_.end += count.value_or(0);
  return count > 0;
}

std::span<uint8_t> tls_stream::next_record() {
  auto has = [this](size_t bytes) {
    while (in_.size() < bytes)
      if (!receive())
        return false;
    return true;
  };
  if (in_.gone || !has(tls_records::head_bytes))
    return {};
  auto size = tls_records::size_of(in_.first());
  in_.gone = !size;
  if (!size || !has(*size))
    return {};
  std::span result{in_.first(), *size};
  in_.begin += *size;
  return result;
}

size_t tls_stream::open(std::span<const uint8_t> record, uint8_t* to) {
  auto found = in_.records.open(record, to);
  auto is_data = found && found->type == record_type::data;
  if (is_data && found->bytes > 0) {
    owed_bytes_ -= std::min(owed_bytes_, found->bytes);
    return found->bytes;
  }
  auto is = [&](std::span<const uint8_t> message) {
    return found && found->type == record_type::handshake
           && std::ranges::equal(std::span{to, found->bytes}, message);
  };
  auto asks_back = is(key_update_asking_back);
  if (asks_back)
    owes_key_ = true;
  auto goes_on
    = asks_back || is(key_update) ? in_.records.renew_key() : is_data;
  owed_bytes_ += idle_record_bytes;
  in_.gone = !goes_on || owed_bytes_ > owed_bytes_max;
  return 0;
}

size_t tls_stream::fill(std::span<uint8_t> room) {
  while (plain_.empty()) {
    auto record = next_record();
    if (record.empty())
      return 0;
    if (record.size() - tls_records::overhead > room.size()) {
      auto in_place = record.data() + tls_records::head_bytes;
      plain_ = {in_place, open(record, in_place)};
    } else if (auto bytes = open(record, room.data())) {
      return bytes;
    }
  }
  auto bytes = std::min(plain_.size(), room.size());
  std::memcpy(room.data(), plain_.data(), bytes);
  plain_ = plain_.subspan(bytes);
  return bytes;
}

std::optional<size_t> tls_stream::read(std::span<const iovec> parts) {
  size_t taken = 0;
  for (const auto& part : parts)
    for (auto room = span_of(part); !room.empty();) {
      auto bytes = fill(room);
      if (bytes == 0)
        return in_.gone && taken == 0 ? std::nullopt : std::optional{taken};
      room = room.subspan(bytes);
      taken += bytes;
    }
  return taken;
}

} // namespace caps
