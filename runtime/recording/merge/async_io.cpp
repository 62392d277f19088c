// Background reader and writer threads for merging recording parts, the files
// that the processes of one run have recorded separately.

#include "runtime/recording/merge/async_io.hpp"

#include <utility>

namespace caps {

namespace {

constexpr int64_t events_between_commits = 100'000;

} // namespace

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
    event_row event;
    while (rows.next(event) && rows_.put(std::move(event))) {}
  } catch (...) {
    failure_ = std::current_exception();
  }
  rows_.end();
}

bool prefetcher::next(event_row& event) {
  if (rows_.take(event))
    return true;
  if (thread_.joinable())
    thread_.join();
  if (failure_)
    std::rethrow_exception(std::exchange(failure_, nullptr));
  return false;
}

async_writer::async_writer(recording_writer& writer)
  : thread_([this, &writer] { write(writer); }) {}

async_writer::~async_writer() {
  if (!thread_.joinable())
    return;
  rows_.end();
  thread_.join();
}

void async_writer::write(recording_writer& writer) {
  try {
    event_row event;
    while (rows_.take(event)) {
      writer.add(event);
      if (event.sequence % events_between_commits == 0)
        writer.commit();
    }
  } catch (...) {
    failure_ = std::current_exception();
    rows_.cancel();
  }
}

void async_writer::add(event_row event) {
  if (!rows_.put(std::move(event)))
    finish();
}

void async_writer::finish() {
  rows_.end();
  thread_.join();
  if (failure_)
    std::rethrow_exception(std::exchange(failure_, nullptr));
}

} // namespace caps
