#include "runtime/os/openmp_registration.hpp"

#include <fmt/format.h>

#include <unistd.h>

namespace caps {

void remove_openmp_registration() {
  for (auto folder : {"/dev/shm", "/tmp"})
    ::unlink(fmt::format("{}/__KMP_REGISTERED_LIB_{}_{}", folder, ::getpid(),
                         ::getuid())
               .c_str());
}

} // namespace caps
