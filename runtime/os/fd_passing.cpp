// Passes file descriptors between processes over Unix sockets. `send_fd` tags a
// single descriptor with a `number`, such as that of the process that it leads
// to.

#include "runtime/os/fd_passing.hpp"

#include <cerrno>
#include <cstring>

#include <sys/socket.h>
#include <unistd.h>

namespace caps {

namespace {

/// Allocates an aligned ancillary data buffer for `files` descriptors.
std::vector<std::max_align_t> make_cmsg_buffer(size_t files) {
  auto bytes = CMSG_SPACE(files * sizeof(int));
  return std::vector<std::max_align_t>((bytes + sizeof(std::max_align_t) - 1)
                                       / sizeof(std::max_align_t));
}

} // namespace

bool send_fds(int socket, std::string_view text, const std::vector<int>& files,
              int flags) {
  iovec part{const_cast<char*>(text.data()), text.size()};
  auto bytes = files.size() * sizeof(int);
  auto control = make_cmsg_buffer(files.size());
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = CMSG_SPACE(bytes);
  auto rights = CMSG_FIRSTHDR(&message);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(bytes);
  std::memcpy(CMSG_DATA(rights), files.data(), bytes);
  return sendmsg(socket, &message, MSG_NOSIGNAL | flags)
         == static_cast<ssize_t>(text.size());
}

std::optional<passed_fds> receive_fds(int socket, size_t text_max,
                                      size_t files_max, int flags) {
  passed_fds result;
  result.text.resize(text_max);
  iovec part{result.text.data(), result.text.size()};
  auto control = make_cmsg_buffer(files_max);
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = CMSG_SPACE(files_max * sizeof(int));
  ssize_t count = 0;
  do
    count = recvmsg(socket, &message, MSG_CMSG_CLOEXEC | flags);
  while (count < 0 && errno == EINTR);
  if (count <= 0)
    return std::nullopt;
  result.text.resize(static_cast<size_t>(count));
  if (auto rights = CMSG_FIRSTHDR(&message);
      rights != nullptr && rights->cmsg_type == SCM_RIGHTS) {
    result.files.resize((rights->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(result.files.data(), CMSG_DATA(rights),
                result.files.size() * sizeof(int));
  }
  return result;
}

bool send_fd(int socket, int file, uint32_t number) {
  return send_fds(socket,
                  {reinterpret_cast<const char*>(&number), sizeof number},
                  {file}, MSG_DONTWAIT);
}

std::optional<passed_fd> receive_fd(int socket) {
  passed_fd result;
  auto received = receive_fds(socket, sizeof result.number, 1, MSG_DONTWAIT);
  if (!received || received->files.empty())
    return std::nullopt;
  result.file = received->files.front();
  if (received->text.size() == sizeof result.number) {
    std::memcpy(&result.number, received->text.data(), sizeof result.number);
    return result;
  }
  ::close(result.file);
  return std::nullopt;
}

} // namespace caps
