#pragma once

#include <cstddef>
#include <vector>

namespace caps {

/// A full mesh of Unix socket pairs between processes that are about to start.
/// The sockets are unnamed, so no other process can connect or eavesdrop.
class socket_mesh {
public:
  /// @throws error if a socket pair cannot be created
  explicit socket_mesh(size_t processes);
  ~socket_mesh();

  socket_mesh(const socket_mesh&) = delete;
  socket_mesh& operator=(const socket_mesh&) = delete;

  /// Returns the sockets of `process` by peer index; -1 for itself.
  const std::vector<int>& of(size_t process) const { return ends_.at(process); }

  /// Transfers ownership of the socket from `process` to `other` to the caller.
  int take(size_t process, size_t other);

  /// Closes the sockets of `process` after it has inherited them.
  void close(size_t process);

  /// Number of descriptors in a mesh of this size.
  static size_t descriptor_count(size_t processes) {
    return processes * (processes - 1);
  }

private:
  std::vector<std::vector<int>> ends_;
};

} // namespace caps
