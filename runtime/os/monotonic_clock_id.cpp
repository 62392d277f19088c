// Identifies this process's monotonic clock by boot ID and time namespace. A
// recording stores it, because timestamps are comparable only between processes
// with the same ID.

#include "runtime/os/monotonic_clock_id.hpp"

#include <filesystem>
#include <fstream>

namespace caps {

std::string monotonic_clock_id() {
  std::ifstream file{"/proc/sys/kernel/random/boot_id"};
  std::string boot;
  file >> boot;
  if (boot.empty())
    return {};
  // The link target contains the namespace's inode number.
  std::error_code unknown;
  auto space = std::filesystem::read_symlink("/proc/self/ns/time", unknown);
  return boot + " " + space.string();
}

} // namespace caps
