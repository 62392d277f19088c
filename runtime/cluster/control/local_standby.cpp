#include "runtime/cluster/control/local_standby.hpp"

#include "runtime/cluster/transport/fd_passing.hpp"

#include <fmt/format.h>

#include <chrono>

#include <unistd.h>

namespace caps {

namespace {

constexpr std::chrono::seconds end_grace{2};

} // namespace

local_standby::local_standby(child_process process,
                             std::unique_ptr<byte_stream> talk, unique_fd files)
  : process_(std::move(process)), talk_(std::move(talk)),
    files_(std::move(files)) {}

std::string local_standby::name() const {
  return fmt::format("process {}", process_.pid());
}

void local_standby::give(size_t process, const member_files& files) {
  std::lock_guard lock{mutex_};
  for (size_t kind = 0; kind < member_files::kinds; ++kind)
    waiting_.emplace_back(
      static_cast<uint32_t>(process * member_files::kinds + kind),
      unique_fd{::dup(files.all[kind].get())});
  send_fds();
}

bool local_standby::send_fds() {
  while (!waiting_.empty()) {
    const auto& [number, file] = waiting_.front();
    if (!send_fd(files_.get(), file.get(), number))
      return false;
    waiting_.pop_front();
  }
  return true;
}

bool local_standby::tell(const chronicle& x) {
  std::lock_guard lock{mutex_};
  auto sent = send_fds();
  return talk_.tell(x) && sent;
}

bool local_standby::ready() {
  std::lock_guard lock{mutex_};
  return talk_.ready();
}

std::optional<std::string> local_standby::loss() {
  std::lock_guard lock{mutex_};
  return process_.loss();
}

void local_standby::finish() {
  std::lock_guard lock{mutex_};
  talk_.finish();
  process_.finish(end_grace);
}

} // namespace caps
