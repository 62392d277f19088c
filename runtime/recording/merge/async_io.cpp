// Background reader and writer threads for merging recording parts, the files
// that the processes of one run have recorded separately.

#include "runtime/recording/merge/async_io.hpp"

#include <utility>

namespace caps {

namespace {

constexpr int64_t events_between_commits = 100'000;

} // namespace

prefetcher::prefetcher(recording_file& file)
  : reading_(std::async(std::launch::async, [this, &file] { read(file); })) {}

prefetcher::~prefetcher() {
  rows_.cancel();
}

void prefetcher::read(recording_file& file) try {
  event_reader rows{file};
  event_row event;
  while (rows.next(event) && rows_.put(std::move(event))) {}
  rows_.end();
} catch (...) {
  rows_.end();
  throw;
}

bool prefetcher::next(event_row& event) {
  if (rows_.take(event))
    return true;
  if (reading_.valid())
    reading_.get();
  return false;
}

async_writer::async_writer(recording_writer& writer)
  : writing_(
      std::async(std::launch::async, [this, &writer] { write(writer); })) {}

async_writer::~async_writer() {
  rows_.end();
}

void async_writer::write(recording_writer& writer) try {
  for (event_row event; rows_.take(event);) {
    writer.add(event);
    if (event.sequence % events_between_commits == 0)
      writer.commit();
  }
} catch (...) {
  rows_.cancel();
  throw;
}

void async_writer::add(event_row event) {
  if (!rows_.put(std::move(event)))
    finish();
}

void async_writer::finish() {
  rows_.end();
  writing_.get();
}

} // namespace caps
