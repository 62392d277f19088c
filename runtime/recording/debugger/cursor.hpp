#pragma once

#include "runtime/recording/debugger/event_query.hpp"
#include "runtime/recording/debugger/node_index.hpp"
#include "runtime/recording/format/recording_file.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

namespace caps {

/// The unit by which the `step` and `back` commands move.
enum class stride : uint8_t {
  event,
  /// A local update of any node (at a parameter server: a new version).
  step,
  /// One round of local updates on every training node.
  round,
  /// One epoch on every node, delimited by the reported metrics.
  epoch,
};

/// Parses "event", "step", "round" or "epoch", or their plurals. Returns
/// `nullopt` for other text.
std::optional<stride> stride_of(std::string_view text);

/// Navigates a recording by event, step, round, epoch, time or condition. The
/// position is the sequence number of the last handled event, or `start()`
/// before the first.
///
/// A move past either end of the recording stops there and returns false.
class cursor {
public:
  explicit cursor(recording_file& file);

  int64_t position() const noexcept { return position_; }
  int64_t start() const noexcept { return file_.first() - 1; }
  int64_t end() const noexcept { return file_.last(); }

  /// Returns the time of the last handled event in nanoseconds since the run
  /// began; 0 at the start.
  int64_t time();

  /// Moves by `n` > 0 strides.
  bool forward(int64_t n, stride unit) { return move(n, unit); }
  bool back(int64_t n, stride unit) { return move(-n, unit); }

  void to_start() { position_ = start(); }
  void to_end() { position_ = end(); }

  /// Restores a position obtained from a cursor on the same recording.
  void to_position(int64_t position) noexcept { position_ = position; }

  /// Moves to an event.
  /// @throws input_error if it does not exist
  void to_event(int64_t sequence);

  /// Moves to the last event that began at or before `time`. On the real clock,
  /// the times of adjacent events may be out of order.
  void to_time(std::chrono::nanoseconds time);

  /// Moves to the event at which the last live training node finished its
  /// `n`-th step, round or epoch. Counting begins at 1; 0 is the start.
  /// @throws input_error if that point was never reached, naming the node that
  ///   fell short
  void to(int64_t n, stride unit);

  /// Moves to the next (`until`) or previous (`until_back`) matching event.
  /// Returns false without moving if there is none.
  bool until(const event_query& filter);
  bool until_back(const event_query& filter);

  /// The numbers of rounds and epochs that the training nodes have finished. A
  /// node no longer counts for rounds once it has been absent.
  int64_t rounds() { return rounds_at(position_); }
  int64_t epochs();

  /// Returns the progress of every node at the current position.
  std::vector<node_progress> nodes() { return index_.at(position_); }

private:
  struct epoch_end {
    int64_t epoch = 0;
    int64_t sequence = 0;
  };

  /// Moves back if `n` is negative.
  bool move(int64_t n, stride unit);
  bool move_to_match(const event_query& filter, std::string_view order);
  bool forward_steps(int64_t n);
  bool back_steps(int64_t n);
  /// Whether the node's steps count toward the run's steps and rounds: those of
  /// the server in a federated run, and otherwise those of the training nodes.
  bool marks_progress(const recorded_node& node) const;
  bool move_rounds(int64_t n);
  bool move_epochs(int64_t n);
  /// Returns the event at which the last training node completed step `n`.
  std::optional<int64_t> find_step_completion(int64_t n);
  /// Returns the steps of the slowest node that has not been absent so far, or
  /// those of the fastest node if all have been.
  int64_t completed_steps(const std::vector<node_progress>& nodes);
  int64_t rounds_at(int64_t position);
  const std::vector<epoch_end>& epoch_ends();

  recording_file& file_;
  node_index index_;
  int64_t position_;
  int64_t steps_per_round_;
  bool is_federated_;
  std::optional<std::vector<epoch_end>> epoch_ends_;
  /// The event of each node's first absence, by node id; read on first use.
  std::optional<std::map<int64_t, int64_t>> absences_;
};

} // namespace caps
