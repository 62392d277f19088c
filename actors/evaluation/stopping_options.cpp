// The options of the scenario's [stopping] table, for early stopping.

#include "actors/evaluation/stopping_options.hpp"

namespace caps {

void stopping_options::describe(option_visitor& visitor) {
  visitor.text(
    "metric", metric,
    "the metric that decides when to stop, averaged over the nodes. Give a "
    "column of metrics.csv, such as val_loss or mean_model_test_acc. A bare "
    "name such as loss refers to the validation set, or to the test set if "
    "there is none. auto uses evaluation.metric");
  visitor.choice("mode", mode, {"auto", "min", "max"},
                 "whether lower (min) or higher (max) values of the metric are "
                 "better. auto decides as described for evaluation.mode");
  visitor.integer("patience", patience, at_least(0),
                  "stop after this many evaluations in a row without an "
                  "improvement. 0 turns this off");
  visitor.real(
    "min_delta", min_delta, non_negative(),
    "the metric must improve by more than this to reset the patience");
  visitor.real("target", target,
               {.max = std::numeric_limits<double>::infinity()},
               "stop as soon as the metric is at least this good. Give an "
               "accuracy as a fraction, such as 0.95. inf means no target");
  if (patience == 0)
    visitor.mark_conflicting("min_delta", "it requires stopping.patience");
  if (!is_enabled())
    for (auto key : {"metric", "mode"})
      visitor.mark_conflicting(
        key, "it requires stopping.patience or stopping.target");
}

} // namespace caps
