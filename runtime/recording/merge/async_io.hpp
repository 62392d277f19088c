#pragma once

#include "runtime/recording/store/integrity.hpp"
#include "runtime/recording/store/recording_writer.hpp"
#include "runtime/recording/store/rows.hpp"

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <future>
#include <mutex>
#include <utility>
#include <vector>

// Background reader and writer threads for merging recording parts, the files
// that the processes of one run have recorded separately.

namespace caps {

/// A bounded, blocking single-producer single-consumer queue that transfers
/// rows in batches.
template <class Row>
class row_queue {
public:
  /// Enqueues a row. Returns false if the consumer has canceled.
  bool put(Row row) {
    producer_batch_.push_back(std::move(row));
    return producer_batch_.size() < rows_in_batch || publish_batch();
  }

  /// Flushes the last batch and signals the end of the stream.
  void end() {
    if (!producer_batch_.empty())
      publish_batch();
    std::lock_guard lock{mutex_};
    ended_ = true;
    changed_.notify_all();
  }

  /// Dequeues the next row. Returns false at the end of the stream.
  bool take(Row& row) {
    if (next_ == consumer_batch_.size() && !take_batch())
      return false;
    row = std::move(consumer_batch_[next_++]);
    return true;
  }

  /// Signals that the consumer accepts no more rows.
  void cancel() {
    std::lock_guard lock{mutex_};
    canceled_ = true;
    changed_.notify_all();
  }

private:
  using batch = std::vector<Row>;

  static constexpr size_t rows_in_batch = 256;
  /// The producer blocks while this many batches are queued.
  static constexpr size_t batches_max = 16;

  bool publish_batch() {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [this] {
      return canceled_ || queued_batches_.size() < batches_max;
    });
    if (canceled_)
      return false;
    queued_batches_.push_back(std::exchange(producer_batch_, {}));
    producer_batch_.reserve(rows_in_batch);
    changed_.notify_all();
    return true;
  }

  bool take_batch() {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [this] { return ended_ || !queued_batches_.empty(); });
    if (queued_batches_.empty())
      return false;
    consumer_batch_ = std::move(queued_batches_.front());
    queued_batches_.pop_front();
    next_ = 0;
    changed_.notify_all();
    return true;
  }

  /// Producer thread only.
  batch producer_batch_;
  /// Consumer thread only.
  batch consumer_batch_;
  size_t next_ = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<batch> queued_batches_;
  bool ended_ = false;
  bool canceled_ = false;
};

/// Prefetches the events of a recording on a background thread. Needs exclusive
/// use of the file until all events have been consumed.
class prefetcher {
public:
  explicit prefetcher(recording_file& file);
  ~prefetcher();

  /// Reads the next event. Returns false at the end, after which the file may
  /// be used again. Rethrows errors from `event_reader::next`.
  bool next(event_row& event);

private:
  void read(recording_file& file);

  row_queue<event_row> rows_;
  /// Declared last, because its destructor waits for the thread.
  std::future<void> reading_;
};

/// Writes events to a recording on a background thread. Needs exclusive use of
/// the `recording_writer` until `finish` returns.
class async_writer {
public:
  explicit async_writer(recording_writer& writer);
  ~async_writer();

  /// Queues an event. Rethrows any error that `recording_writer::add` raised
  /// for an earlier event.
  void add(event_row event);

  /// Blocks until all events are written. Throws like `add`.
  void finish();

private:
  void write(recording_writer& writer);

  row_queue<event_row> rows_;
  /// Declared last, because its destructor waits for the thread.
  std::future<void> writing_;
};

} // namespace caps
