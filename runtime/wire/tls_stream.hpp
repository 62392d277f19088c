#pragma once

#include "runtime/identity/openssl.hpp"
#include "runtime/wire/byte_stream.hpp"
#include "runtime/wire/tls_records.hpp"

#include <atomic>
#include <memory>

namespace caps {

/// A connection with TLS 1.3 between two hosts, after its handshake. Bytes are
/// enciphered from where they lie and deciphered to where they go; only parts
/// that share a record are copied. The thread that reads and the one that
/// writes never wait for each other.
///
/// Whatever is not the next record of the other end, with data or a new key,
/// ends it for good. `read` may write to all the room that it is given: only
/// the bytes that it counts are the other end's.
class tls_stream final : public byte_stream {
public:
  /// A key of AES-GCM is good for five times as many (RFC 8446, section 5.5).
  static constexpr uint64_t records_a_key_default = uint64_t{1} << 22;

  /// Takes over `socket`, which does not block, also if it throws `error`.
  ///
  /// @param connection of a `tls_context`; nothing was read from it or written
  /// to it since its handshake
  /// @param records_a_key after so many, another key is used for what is sent
  tls_stream(int socket, openssl_ptr<SSL> connection,
             uint64_t records_a_key = records_a_key_default);
  ~tls_stream() override;

  tls_stream(const tls_stream&) = delete;
  tls_stream& operator=(const tls_stream&) = delete;

  int handle() const noexcept override { return socket_.handle(); }

  bool unsent() const noexcept override { return out_.size() > 0; }
  std::optional<size_t> write(std::span<const iovec> parts) override;
  std::optional<size_t> read(std::span<const iovec> parts) override;

private:
  /// One direction, with the records between cipher and socket.
  struct half {
    half(const traffic_secret& secret, tls_records::direction way, size_t room);

    uint8_t* first() const noexcept { return bytes.get() + begin; }
    uint8_t* after() const noexcept { return bytes.get() + end; }
    size_t size() const noexcept { return end - begin; }

    tls_records records;
    std::unique_ptr<uint8_t[]> bytes;
    size_t begin = 0;
    size_t end = 0;
    bool gone = false;
  };

  // -- of the thread that writes ----------------------------------------------

  void seal(record_type type, std::span<const uint8_t> plain);
  /// Takes data for one record. Returns whether there is room for another one.
  bool put(std::span<const uint8_t> plain);
  /// Returns whether all has gone.
  bool send();

  // -- of the thread that reads -----------------------------------------------

  /// The next record; empty if it has not all come.
  std::span<uint8_t> next_record();
  /// Returns whether something has come.
  bool receive();
  /// Returns how many bytes of data the record has put at `to`.
  size_t open(std::span<const uint8_t> record, uint8_t* to);
  /// Returns how many bytes it has filled; 0 if none have come.
  size_t fill(std::span<uint8_t> room);

  plain_stream socket_;
  half out_;
  uint64_t records_a_key_;
  /// Whether the other end has asked for another key.
  std::atomic<bool> owes_key_{false};
  half in_;
  /// What was deciphered within `in_` and not read yet.
  std::span<const uint8_t> plain_;
  /// Data that would make up for the records that had none.
  size_t owed_bytes_ = 0;
};

} // namespace caps
