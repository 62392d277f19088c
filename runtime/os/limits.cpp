// Turns the resource limits of a process (ulimit) into clear errors, instead of
// crashes or hangs in a library.

#include "runtime/os/limits.hpp"

#include "messages/base/errors.hpp"
#include "models/tensor/threads.hpp"
#include "runtime/os/crash_handler.hpp"
#include "runtime/os/file_descriptors.hpp"
#include "runtime/os/standard_streams.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <exception>
#include <filesystem>
#include <future>
#include <new>
#include <string>
#include <thread>
#include <vector>

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

namespace caps {

namespace {

[[noreturn]] void report_and_terminate() {
  std::string reason = "terminated unexpectedly";
  try {
    if (auto e = std::current_exception())
      std::rethrow_exception(e);
  } catch (const std::bad_alloc&) {
    reason = "out of memory";
  } catch (const std::exception& e) {
    reason = message_of(e);
  } catch (...) {
    reason = "an exception of unknown type";
  }
  report_crash_if_watched(reason);
  print_diagnostic("error: {}\n", reason);
  ::_exit(static_cast<int>(exit_code::failure));
}

/// Address space that the allocator reserves per thread, excluding the stack.
constexpr size_t heap_space = size_t{64} << 20;

/// OpenBLAS buffer per compute thread. OpenBLAS retries forever if the
/// allocation fails.
constexpr size_t work_space = size_t{128} << 20;

/// Counts the open descriptors; assumes three if /proc is unavailable.
size_t open_files() {
  std::error_code problem;
  std::filesystem::directory_iterator all{descriptor_directory, problem};
  auto found = std::distance(begin(all), end(all));
  return problem ? 3 : static_cast<size_t>(found);
}

} // namespace

/// Only tests that the threads can be created, and leaves none running.
void ensure_threads(size_t computing, size_t others) {
  computing *= static_cast<size_t>(intra_op_threads());
  auto count = computing + others;
  auto bytes = count * heap_space + computing * work_space;
  if (count == 0)
    return;
  // Test the limits by holding the address space and all threads at once.
  std::promise<void> all_started;
  auto done = all_started.get_future().share();
  std::vector<std::thread> threads;
  // This reserves address space without committing memory.
  auto* space = mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  auto enough = space != MAP_FAILED;
  try {
    threads.reserve(count);
    while (enough && threads.size() < count)
      threads.emplace_back([done] { done.wait(); });
  } catch (const std::exception&) {
    enough = false;
  }
  all_started.set_value();
  for (auto& thread : threads)
    thread.join();
  if (space != MAP_FAILED)
    munmap(space, bytes);
  if (!enough)
    throw error(fmt::format("cannot create {} threads with {} MiB of address "
                            "space; check ulimit -v and ulimit -u",
                            count, bytes >> 20));
}

void ensure_files(size_t count) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return;
  auto needed = open_files() + count;
  if (limit.rlim_cur < needed && limit.rlim_cur < limit.rlim_max) {
    rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0)
      limit = raised;
  }
  if (limit.rlim_cur < needed)
    throw error(fmt::format(
      "{} file descriptors are needed, but the limit is {}; raise ulimit -n",
      needed, limit.rlim_cur));
}

void ignore_sigxfsz() {
  std::signal(SIGXFSZ, SIG_IGN);
}

void install_terminate_handler() {
  std::set_terminate(report_and_terminate);
}

} // namespace caps
