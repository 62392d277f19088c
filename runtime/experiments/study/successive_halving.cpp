#include "runtime/experiments/study/successive_halving.hpp"

#include <algorithm>

namespace caps {

namespace {

/// Returns the mean score of a configuration's runs at `position`, or `nullopt`
/// if a run failed or diverged.
std::optional<double> value_of(const halving::setting& runs, int64_t position,
                               const metric_objective& objective) {
  double sum = 0;
  for (auto x : runs) {
    auto value = value_at(x->values, position);
    if (!value || (x->outcome && !x->outcome->value))
      return std::nullopt;
    sum += *value;
  }
  return objective.score(sum / static_cast<double>(runs.size()));
}

/// Whether a run is over or has reached `position`.
bool has_reached_rung(const study_run& x, int64_t position) {
  auto is_there
    = position > 0 && !x.values.empty() && x.values.rbegin()->first >= position;
  return x.is_over() || is_there;
}

} // namespace

halving::halving(const stopping_rule& rule, std::vector<setting> settings,
                 metric_objective objective)
  : eta_(rule.eta), objective_(std::move(objective)),
    settings_(std::move(settings)) {
  int64_t first = 1;
  int64_t length = 0;
  for (const auto& runs : settings_)
    for (auto x : runs) {
      first = std::max(first, x->first_compared);
      length = std::max(length, x->length);
    }
  rungs_ = rungs_of(first, rule.eta, length);
}

int64_t halving::until() const {
  return rung_ < rungs_.size() ? rungs_[rung_] : 0;
}

std::vector<study_run*> halving::next() {
  for (;;) {
    std::vector<study_run*> result;
    for (const auto& runs : settings_)
      for (auto x : runs)
        if (!has_reached_rung(*x, until()))
          result.push_back(x);
    if (!result.empty() || until() == 0)
      return result;
    prune_rung();
    ++rung_;
  }
}

void halving::prune_rung() {
  auto position = until();
  std::vector<std::optional<double>> values;
  for (const auto& runs : settings_)
    values.push_back(value_of(runs, position, objective_));
  std::vector<setting> kept;
  for (auto i : select_promoted(values, eta_))
    kept.push_back(settings_[i]);
  for (const auto& runs : settings_)
    if (std::ranges::find(kept, runs) == kept.end())
      for (auto x : runs)
        if (auto value = value_at(x->values, position);
            value && (!x->outcome || x->outcome->value))
          x->stopped = study_stop{position, *value, x->unit};
  settings_ = std::move(kept);
}

} // namespace caps
