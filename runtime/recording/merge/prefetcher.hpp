#pragma once

#include "runtime/recording/merge/row_queue.hpp"
#include "runtime/recording/store/rows.hpp"
#include "runtime/recording/store/verify.hpp"

#include <exception>
#include <thread>

namespace caps {

/// Prefetches the events of a recording on a background thread. Needs exclusive
/// use of the file until all events have been consumed.
class prefetcher {
public:
  explicit prefetcher(recording_file& file);
  ~prefetcher();

  prefetcher(const prefetcher&) = delete;
  prefetcher& operator=(const prefetcher&) = delete;

  /// Reads the next event. Returns false at the end, after which the file may
  /// be used again. Rethrows errors from `event_reader::next`.
  bool next(event_row& x);

private:
  void read(recording_file& file);

  row_queue<event_row> rows_;
  std::exception_ptr failure_;
  std::thread thread_;
};

} // namespace caps
