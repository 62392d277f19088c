// A socket to a Python process, with one JSON value per line.

#include "runtime/os/json_channel.hpp"

#include <array>
#include <cerrno>

#include <sys/socket.h>

namespace caps {

void json_channel::send(const json_object& message) const {
  send_bytes(json_line(message) + '\n');
}

void json_channel::send_bytes(std::string_view bytes) const {
  for (auto rest = bytes; !rest.empty();) {
    auto sent = ::send(descriptor_, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent >= 0)
      rest.remove_prefix(static_cast<size_t>(sent));
    else if (errno != EINTR)
      return;
  }
}

std::optional<std::string> json_channel::receive() {
  while (!received_.contains('\n')) {
    std::array<char, 4096> part;
    auto size = ::recv(descriptor_, part.data(), part.size(), 0);
    if (size > 0)
      received_.append(part.data(), static_cast<size_t>(size));
    else if (size == 0 || errno != EINTR)
      return std::nullopt;
  }
  auto line = received_.substr(0, received_.find('\n'));
  received_.erase(0, line.size() + 1);
  return line;
}

} // namespace caps
