// Writes and reads the configuration that a launcher passes to a node process,
// in an inherited anonymous file that other processes cannot read. Also lists
// and renumbers the sockets that it names.

#include "runtime/cluster/control/launch_spec.hpp"

#include "messages/base/errors.hpp"
#include "runtime/os/file_descriptors.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <string>

#include <unistd.h>

namespace caps {

namespace {

/// Calls `f` on each file descriptor field.
template <class Spec, class F>
void for_each_file(Spec& spec, F f) {
  for (auto& socket : spec.sockets)
    f(socket);
  f(spec.streams);
  if (spec.network)
    f(spec.network->listener);
}

} // namespace

std::vector<int> files_of(const launch_spec& spec) {
  std::vector<int> result;
  for_each_file(spec, [&](int file) {
    if (file >= 0)
      result.push_back(file);
  });
  return result;
}

void remap_descriptors(launch_spec& spec,
                       const std::function<int(int)>& number) {
  for_each_file(spec,
                [&](int& file) { file = file < 0 ? file : number(file); });
}

unique_fd write_launch_spec(const launch_spec& spec) {
  std::vector<char> text;
  if (caf::binary_serializer{nullptr, text}(spec))
    throw error("cannot serialize the launch specification");
  return make_memory_file("launch specification", {text.data(), text.size()});
}

launch_spec read_launch_spec(int file) {
  std::string text;
  char part[4096];
  ssize_t count = 0;
  while (
    (count = ::pread(file, part, sizeof part, static_cast<off_t>(text.size())))
    > 0)
    text.append(part, static_cast<size_t>(count));
  if (count < 0)
    throw error(fmt::format("cannot read the launch specification: {}",
                            std::strerror(errno)));
  launch_spec result;
  if (caf::binary_deserializer{nullptr, text.data(), text.size()}(result))
    throw error(
      "malformed launch specification; --join is for internal use only");
  return result;
}

} // namespace caps
