#include "tests/support/forking/request.hpp"

#include <algorithm>
#include <cstring>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace caps::test::forking {

namespace {

namespace fs = std::filesystem;

constexpr size_t text_bytes_max = 128 * 1024;
constexpr size_t descriptors_max = 64;

/// Prefixes of the variables that take effect while a program loads.
constexpr std::string_view load_time_variables[]
  = {"ATEN_",     "CAPS_TEST_NO_FORK",
     "CUDA_",     "DNNL_",
     "GLIBC_",    "GOMP_",
     "LD_",       "MALLOC_",
     "MKL_",      "MPL",
     "OMP_",      "ONEDNN_",
     "OPENBLAS_", "PYTHON",
     "PYTORCH_",  "TORCH_"};

/// Lines of /proc/self/status that a process passes on.
constexpr std::string_view inherited_attributes[]
  = {"CapEff", "Cpus_allowed", "Gid", "NoNewPrivs", "Seccomp", "Uid", "Umask"};

template <size_t Count>
bool starts_with_any(std::string_view text,
                     const std::string_view (&prefixes)[Count]) {
  return std::ranges::any_of(prefixes, [text](std::string_view prefix) {
    return text.starts_with(prefix);
  });
}

std::string socket_name(const std::string& program) {
  std::ostringstream state;
  state << program << '\n';
  std::set<std::string_view> variables;
  for (auto entry = environ; *entry != nullptr; ++entry)
    if (starts_with_any(*entry, load_time_variables))
      variables.insert(*entry);
  for (auto variable : variables)
    state << variable << '\n';
  std::ifstream status{"/proc/self/status"};
  for (std::string line; std::getline(status, line);)
    if (starts_with_any(line, inherited_attributes))
      state << line << '\n';
  std::error_code unknown;
  // A server must not stand in for a rebuilt program. An interpreter is a link,
  // which may be created only after its server was offered.
  if (fs::is_regular_file(fs::symlink_status(program, unknown)))
    state << fs::last_write_time(program, unknown).time_since_epoch().count();
  for (const auto* link : {"ns/mnt", "ns/net", "ns/pid", "ns/time", "ns/user"})
    state << fs::read_symlink(fs::path{"/proc/self"} / link, unknown);
  for (const auto* file : {"/proc/self/limits", "/proc/self/cgroup"})
    state << std::ifstream{file}.rdbuf();
  return std::to_string(std::hash<std::string>{}(state.str()));
}

/// Returns a socket on which `attach`, `bind` or `connect`, has succeeded.
int open_socket(const fs::path& folder, const std::string& program,
                int (*attach)(int, const sockaddr*, socklen_t)) {
  // The folder's own path may be too long for a socket address.
  auto directory = open(folder.c_str(), O_PATH | O_CLOEXEC);
  auto path
    = "/proc/self/fd/" + std::to_string(directory) + "/" + socket_name(program);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  auto result = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (attach(result, reinterpret_cast<sockaddr*>(&address), sizeof address)
      != 0) {
    close(result);
    result = -1;
  }
  close(directory);
  return result;
}

/// One packet: a text and descriptors.
struct packet {
  explicit packet(std::string& text) : part{text.data(), text.size()} {
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = sizeof control;
  }

  iovec part;
  alignas(cmsghdr) char control[CMSG_SPACE(descriptors_max * sizeof(int))]{};
  msghdr header{};
};

} // namespace

// The text has a line of numbers, and then null-terminated strings.
bool send_request(int socket, const request& command) {
  std::ostringstream out;
  out << command.arguments.size() << ' ' << command.blocked_signals << ' '
      << command.ignored_signals;
  for (auto number : command.numbers)
    out << ' ' << number;
  out << '\n';
  for (const auto* strings : {&command.arguments, &command.environment})
    for (const auto& string : *strings)
      out << string << '\0';
  auto text = out.str();
  if (text.size() > text_bytes_max
      || command.descriptors.size() > descriptors_max)
    return false;
  packet message{text};
  auto bytes = command.descriptors.size() * sizeof(int);
  auto* rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(bytes);
  std::memcpy(CMSG_DATA(rights), command.descriptors.data(), bytes);
  message.header.msg_controllen = CMSG_SPACE(bytes);
  return sendmsg(socket, &message.header, MSG_NOSIGNAL) > 0;
}

std::optional<request> receive_request(int socket) {
  std::string text(text_bytes_max, '\0');
  packet message{text};
  auto size = recvmsg(socket, &message.header, 0);
  if (size <= 0)
    return std::nullopt;
  text.resize(static_cast<size_t>(size));
  std::istringstream in{text};
  std::string line;
  std::getline(in, line);
  std::istringstream numbers{line};
  request result;
  size_t argument_count = 0;
  numbers >> argument_count >> result.blocked_signals >> result.ignored_signals;
  for (int number = 0; numbers >> number;)
    result.numbers.push_back(number);
  for (std::string string; std::getline(in, string, '\0');)
    (result.arguments.size() < argument_count ? result.arguments
                                              : result.environment)
      .push_back(string);
  result.descriptors.resize(result.numbers.size() + 1);
  std::memcpy(result.descriptors.data(),
              CMSG_DATA(CMSG_FIRSTHDR(&message.header)),
              result.descriptors.size() * sizeof(int));
  return result;
}

int listen_for(const fs::path& folder, const std::string& program) {
  auto result = open_socket(folder, program, bind);
  return listen(result, SOMAXCONN) == 0 ? result : -1;
}

int connect_to(const fs::path& parent, const std::string& program) {
  std::error_code missing;
  for (const auto& folder : fs::directory_iterator{parent, missing})
    if (auto result = open_socket(folder, program, connect); result >= 0)
      return result;
  return -1;
}

} // namespace caps::test::forking
