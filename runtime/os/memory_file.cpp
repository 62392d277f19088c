#include "runtime/os/memory_file.hpp"

#include "messages/base/errors.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <sys/mman.h>
#include <unistd.h>

namespace caps {

unique_fd make_memory_file(const std::string& name, std::string_view content) {
  unique_fd result{::memfd_create(name.c_str(), MFD_CLOEXEC)};
  if (!result
      || ::pwrite(result.get(), content.data(), content.size(), 0)
           != std::ssize(content))
    throw error(fmt::format("cannot create the memory file '{}': {}", name,
                            std::strerror(errno)));
  return result;
}

} // namespace caps
