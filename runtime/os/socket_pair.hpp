#pragma once

#include "runtime/os/unique_fd.hpp"

#include <string_view>

namespace caps {

/// Two connected Unix sockets that are closed on `exec`.
struct unix_socket_pair {
  unique_fd here;
  unique_fd there;
};

/// @param type such as `SOCK_STREAM`
/// @param purpose completes the error message "cannot ..."
/// @throws error if descriptors are exhausted
unix_socket_pair make_socket_pair(int type, std::string_view purpose);

} // namespace caps
