// Passes file descriptors between local processes over a Unix socket
// (SCM_RIGHTS).

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caps {

/// A received descriptor, which the caller must close, and the sender's tag for
/// it.
struct passed_fd {
  int file = -1;
  uint32_t number = 0;
};

/// Sends a descriptor without blocking and returns whether it was sent. It
/// stays open in this process.
bool send_fd(int socket, int file, uint32_t number = 0);

/// Receives a descriptor without blocking. Returns `nullopt` both if none has
/// arrived and if the peer has disconnected.
std::optional<passed_fd> receive_fd(int socket);

/// Several received descriptors and the accompanying data.
struct passed_fds {
  std::string text;
  std::vector<int> files;
};

/// Sends data and descriptors in one message; `flags` are passed to `sendmsg`.
bool send_fds(int socket, std::string_view text, const std::vector<int>& files,
              int flags = 0);

/// Receives one message; `flags` are passed to `recvmsg`. Returns `nullopt` on
/// error or if the peer has disconnected.
///
/// The buffers have room for `text_max` bytes and `files_max` descriptors. A
/// message that does not fit is truncated without an error, so the sender must
/// keep to these limits.
std::optional<passed_fds> receive_fds(int socket, size_t text_max,
                                      size_t files_max, int flags = 0);

} // namespace caps
