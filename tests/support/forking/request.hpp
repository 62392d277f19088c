#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

/// Starts a program by forking a server that has loaded it already, as the fork
/// server of AFL does. Loading LibTorch or importing PyTorch takes several
/// times as long as a small run. See "Fork servers" in tests/README.md.
///
///     client (client.cpp)     stands in for the program until that has ended
///     standby (standby.cpp)   listens, and lives as long as the test session
///       server (server.cpp)   the loaded program, stopped before its `main`
///         supervisor          one per request; reports the pid and wait status
///           program           continues with the client's arguments and files
namespace caps::test::forking {

/// The server finds its listening socket here.
constexpr int listener_fd = 3;

/// What a program would inherit from the client through `exec`.
struct request {
  /// Starts with the program's name.
  std::vector<std::string> arguments;
  /// "NAME=value" entries.
  std::vector<std::string> environment;
  /// Bit i stands for signal i.
  uint32_t blocked_signals = 0;
  uint32_t ignored_signals = 0;
  /// The numbers of the client's open descriptors.
  std::vector<int> numbers;
  /// This process's descriptors for `numbers`, followed by the working
  /// directory.
  std::vector<int> descriptors;
};

/// Returns false if the request is too large or the server has gone.
bool send_request(int socket, const request& command);

/// Returns `nullopt` if the client has gone.
std::optional<request> receive_request(int socket);

/// Returns a socket in `folder` on which a server for `program` receives
/// requests, or -1.
///
/// The socket's name is a digest of everything that a forked process could not
/// take over from a client: the variables that libraries read while they load,
/// the user, the resource limits and the namespaces. A client thus finds a
/// server only if a fork behaves like a new process.
int listen_for(const std::filesystem::path& folder, const std::string& program);

/// Returns a connection to a matching `listen_for` in any folder of `parent`,
/// or -1 if there is none.
int connect_to(const std::filesystem::path& parent, const std::string& program);

} // namespace caps::test::forking
