// Starts, caches and replaces the Python process that runs a user's protocol
// class for all nodes.

#include "runtime/bridge/protocols/protocol_executor.hpp"

#include "messages/base/files.hpp"
#include "runtime/scenario/task_options.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include <unistd.h>

namespace caps {

std::shared_ptr<protocol_executor>
protocol_executor::of(const std::string& entry_point, duration timeout) {
  // Commands parse a scenario many times, and loading may take seconds.
  static std::mutex mutex;
  static std::map<std::pair<std::string, source_files::contents>,
                  std::shared_ptr<protocol_executor>>
    executors;
  auto file = entry_point_file(entry_point);
  auto sources = source_files::being_parsed();
  // The code is part of the cache key, so that an edited file, or the copy that
  // an earlier run saved, gets an executor of its own.
  auto code = sources->kept();
  code.emplace(file, text_of_file(file));
  std::lock_guard lock{mutex};
  auto& result = executors[{entry_point, std::move(code)}];
  if (result == nullptr)
    result
      = std::make_shared<protocol_executor>(entry_point, *sources, timeout);
  sources->include(result->sources_);
  return result;
}

protocol_executor::protocol_executor(std::string entry_point,
                                     const source_files& sources,
                                     duration timeout)
  : entry_point_(std::move(entry_point)),
    sources_(std::make_shared<source_files>(sources.kept(), sources.run())),
    load_timeout_(timeout.count() == 0
                    ? timeout
                    : std::max<duration>(timeout, std::chrono::minutes{2})),
    encoded_description_(start()),
    description_(
      wire_reader{encoded_description_}.as<protocol_wire::load::reply>()) {}

protocol_executor::~protocol_executor() {
  abandon_if_inherited();
}

std::string protocol_executor::start() {
  std::string reply;
  retry_on_executor_exit([&] {
    auto started = std::make_unique<process>(sources_, load_timeout_);
    started->channel.post(protocol_wire::load{entry_point_}, load_timeout_);
    reply = started->channel.next_message().bytes();
    process_ = std::move(started);
  });
  parent_ = ::getpid();
  return reply;
}

/// In a forked process, leaks the inherited `process` on purpose: its
/// destructor would end the executor of the parent process.
void protocol_executor::abandon_if_inherited() noexcept {
  if (parent_ != ::getpid())
    std::ignore = process_.release();
}

void protocol_executor::use(
  const std::function<void(executor_channel&, shared_file&)>& job) {
  std::lock_guard lock{mutex_};
  abandon_if_inherited();
  retry_on_executor_exit([&] {
    // A replacement loads the class again, and must find the same code.
    if (process_ == nullptr && start() != encoded_description_) {
      process_.reset();
      throw input_error(
        "the code of " + entry_point_
        + " has changed since it was loaded; do not edit it during a run");
    }
    try {
      job(process_->channel, process_->arena);
    } catch (const executor_lost_error&) {
      process_.reset();
      throw;
    }
  });
}

} // namespace caps
