#include "runtime/os/socket_pair.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <sys/socket.h>

namespace caps {

unix_socket_pair make_socket_pair(int type, std::string_view purpose) {
  int ends[2];
  if (::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) != 0)
    throw error(fmt::format("cannot {}: {}", purpose, std::strerror(errno)));
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

} // namespace caps
