// The unencrypted `byte_stream`: a non-blocking socket to another process on
// this host. A read or write returns 0 if it would block, and `nullopt` if the
// peer has disconnected.

#include "runtime/cluster/transport/byte_stream.hpp"

#include <algorithm>
#include <cerrno>

#include <sys/socket.h>

namespace caps {

namespace {

/// Maximum number of buffers per system call.
constexpr size_t iovecs_per_call = 64;

msghdr header_of(std::span<const iovec> parts) {
  msghdr result{};
  result.msg_iov = const_cast<iovec*>(parts.data());
  result.msg_iovlen = std::min(parts.size(), iovecs_per_call);
  return result;
}

/// Returns 0 if the failed call would have blocked, and `nullopt` otherwise.
std::optional<size_t> result_from_errno() {
  if (errno == EAGAIN || errno == ENOBUFS)
    return 0;
  return std::nullopt;
}

} // namespace

std::optional<size_t> plain_stream::write(std::span<const iovec> parts) {
  auto message = header_of(parts);
  for (;;) {
    auto count = ::sendmsg(handle(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count >= 0)
      return static_cast<size_t>(count);
    if (errno != EINTR)
      return result_from_errno();
  }
}

std::optional<size_t> plain_stream::read(std::span<const iovec> parts) {
  auto message = header_of(parts);
  for (;;) {
    auto count = ::recvmsg(handle(), &message, MSG_DONTWAIT);
    if (count > 0)
      return static_cast<size_t>(count);
    if (count == 0)
      return std::nullopt;
    if (errno != EINTR)
      return result_from_errno();
  }
}

} // namespace caps
