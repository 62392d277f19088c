#pragma once

#include "actors/observation/run_event.hpp"

namespace caps {

/// Returns `row`, with the training metrics of `earlier` if it has none. Their
/// number of samples comes with them, because it is their weight in the mean
/// over the nodes.
inline metrics_row with_earlier_training(metrics_row row,
                                         const metrics_row& earlier) {
  if (row.train.empty() && !earlier.train.empty()) {
    row.train = earlier.train;
    row.train_samples = earlier.train_samples;
  }
  return row;
}

/// Returns `row` with the metrics of `earlier` that it lacks. A launched
/// program logs at steps of its own choice, so its result is the last value of
/// each metric.
inline metrics_row with_earlier_metrics(metrics_row row,
                                        const metrics_row& earlier) {
  for (auto split :
       {&metrics_row::train, &metrics_row::validation, &metrics_row::test})
    for (const auto& [name, value] : earlier.*split)
      if (!(row.*split).get(name))
        (row.*split).set(name, value);
  return row;
}

/// Updates `last`, the row that holds a node's final metrics, with the node's
/// newest `row`.
/// A second row of the same step has seen no new batches, so it keeps the
/// training metrics of the first.
/// @param has_model false for a launched program, whose model the runtime does
///   not see
inline void update_last_row(metrics_row& last, const metrics_row& row,
                            bool has_model) {
  if (!has_model)
    last = with_earlier_metrics(with_earlier_training(row, last), last);
  else if (row.step == last.step && !row.crashed)
    last = with_earlier_training(row, last);
  else
    last = row;
}

} // namespace caps
