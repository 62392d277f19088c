// The result that `caps_runtime fork` reports to the debugger that started it.
// A fork is a new run that branches off a recording. Its outcome is passed as
// JSON in a memory file that both processes have open, so that the debugger can
// read it even if the fork is killed. It holds no metrics: it says whether a
// run was written, whether the settings are valid only in a fork at the start,
// and any error that the fork has not printed.

#include "runtime/run/fork_outcome.hpp"

#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cerrno>
#include <cstring>

#include <unistd.h>

namespace caps {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(fork_outcome, has_run, needs_start, failure)

void fork_outcome::write_to(int file) const {
  auto text = nlohmann::json(*this).dump(
    -1, ' ', false, nlohmann::json::error_handler_t::replace);
  if (::pwrite(file, text.data(), text.size(), 0) != std::ssize(text)
      || ::ftruncate(file, std::ssize(text)) != 0)
    throw error(fmt::format("cannot report the fork's outcome: {}",
                            std::strerror(errno)));
}

fork_outcome fork_outcome::read_from(int file) {
  auto fields = nlohmann::json::parse(
    text_of_file(fmt::format("{}/{}", descriptor_directory, file)), nullptr,
    false);
  return fields.is_object() ? fields.get<fork_outcome>() : fork_outcome{};
}

} // namespace caps
