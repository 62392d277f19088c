#pragma once

#include "runtime/recording/merge/row_queue.hpp"
#include "runtime/recording/store/recording_writer.hpp"

#include <exception>
#include <thread>

namespace caps {

/// Writes events to a recording on a background thread. Needs exclusive use of
/// the `recording_writer` until `finish` returns.
class async_writer {
public:
  explicit async_writer(recording_writer& writer);
  ~async_writer();

  async_writer(const async_writer&) = delete;
  async_writer& operator=(const async_writer&) = delete;

  /// Queues an event. Rethrows any error that `recording_writer::add` raised
  /// for an earlier event.
  void add(event_row x);

  /// Blocks until all events are written. Throws like `add`.
  void finish();

private:
  void write(recording_writer& writer);

  row_queue<event_row> rows_;
  std::exception_ptr failure_;
  std::thread thread_;
};

} // namespace caps
