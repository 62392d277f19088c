#include "runtime/recording/merge/prefetcher.hpp"

#include <utility>

namespace caps {

prefetcher::prefetcher(recording_file& file)
  : thread_([this, &file] { read(file); }) {}

prefetcher::~prefetcher() {
  rows_.cancel();
  if (thread_.joinable())
    thread_.join();
}

void prefetcher::read(recording_file& file) {
  try {
    event_reader rows{file};
    event_row x;
    while (rows.next(x) && rows_.put(std::move(x))) {}
  } catch (...) {
    failure_ = std::current_exception();
  }
  rows_.end();
}

bool prefetcher::next(event_row& x) {
  if (rows_.take(x))
    return true;
  if (thread_.joinable())
    thread_.join();
  if (failure_)
    std::rethrow_exception(std::exchange(failure_, nullptr));
  return false;
}

} // namespace caps
