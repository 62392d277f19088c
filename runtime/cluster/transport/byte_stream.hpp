#pragma once

#include "runtime/os/file_descriptors.hpp"

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace caps {

/// A non-blocking, ordered byte stream to another process.
class byte_stream {
public:
  virtual ~byte_stream() = default;

  /// The underlying socket, for polling.
  virtual int handle() const noexcept = 0;

  /// Whether both ends are on one host and can share memory.
  virtual bool local() const noexcept { return false; }

  /// False while a stream that can reconnect has no connection.
  virtual bool connected() const noexcept { return true; }

  /// Number of retransmitted TCP segments.
  virtual uint64_t retransmissions() const noexcept { return 0; }

  /// Number of bytes that have arrived, but that `read` returns only once the
  /// rest of their block is there. Thread-safe.
  virtual size_t withheld_bytes() const noexcept { return 0; }

  /// Writes as much as possible without blocking. The next call must start with
  /// the bytes that were not accepted. Only one thread may write at a time.
  /// @returns the number of bytes accepted; `nullopt` if the peer has
  ///   disconnected
  virtual std::optional<size_t> write(std::span<const iovec> parts) = 0;

  /// Whether accepted bytes are still buffered. The next `write` sends them.
  virtual bool unsent() const noexcept { return false; }

  /// Reads the available bytes. Only one thread may read at a time.
  /// @returns the number of bytes read; `nullopt` if the peer has disconnected
  virtual std::optional<size_t> read(std::span<const iovec> parts) = 0;
};

/// An unencrypted stream socket between processes on one host.
class plain_stream final : public byte_stream {
public:
  /// Takes ownership of `socket`.
  explicit plain_stream(int socket) noexcept : socket_(socket) {}

  int handle() const noexcept override { return socket_.get(); }

  bool local() const noexcept override { return true; }

  std::optional<size_t> write(std::span<const iovec> parts) override;
  std::optional<size_t> read(std::span<const iovec> parts) override;

private:
  unique_fd socket_;
};

} // namespace caps
