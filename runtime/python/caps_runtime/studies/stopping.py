"""Early stopping for searches: decides which trials continue training.

Optuna's pruners compare a trial with whichever trials happen to have finished. A study gives them a
fixed set of other trials (the rivals) instead, so that its results depend neither on `--jobs` nor
on interruptions.

A search is the tuning of one cell, whose candidates compete. A candidate has one trial (a run) per
seed and cross-validation fold. A position is a trial's progress at an evaluation, such as epoch 3.
Under the median rule, a trial `awaits_verdict` until its rivals have reached its position or ended.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Sequence

from .definition import Objective, Study
from .trial import Trial

#: The median rule stops no trial until this many rivals have a value at the same position.
_MEDIAN_RIVALS_MIN = 3


class Schedule:
    """Trains the selected trials to completion. Subclasses stop some of them early."""

    def __init__(self, trials: list[Trial]) -> None:
        self.trials = trials

    def due(self) -> list[Trial]:
        """Return the trials to train next; none once the schedule is complete."""
        return [trial for trial in self.trials if trial.is_selected and not trial.is_over]

    def update(self) -> None:
        """Set `stopped_at` and `awaits_verdict`, after a trial's values or outcome changed."""

    def continues(self, trial: Trial) -> bool:
        """Return whether a trial trains on. Call it only once `awaits_verdict` is false."""
        return trial.stopped_at is None


class MedianStopping(Schedule):
    """Stops a trial whose best value so far is worse than the median of earlier trials' best.

    Golovin et al., "Google Vizier", 2017. `trials` are those of one cell, seed and fold.
    """

    def __init__(self, trials: list[Trial], objective: Objective) -> None:
        super().__init__(trials)
        self._objective = objective
        self._passed: dict[Trial, set[int]] = defaultdict(set)
        self.update()

    def update(self) -> None:
        # A trial is compared only with earlier candidates, so one pass in order is enough.
        for index, trial in enumerate(self.trials):
            trial.awaits_verdict = False
            while trial.stopped_at is None and (position := self._next_position(trial)) is not None:
                is_behind = self._is_behind(trial, position, self.trials[:index])
                if is_behind is None:
                    trial.awaits_verdict = True
                    break
                if is_behind:
                    trial.stopped_at = position
                else:
                    self._passed[trial].add(position)

    def _next_position(self, trial: Trial) -> int | None:
        """Return the trial's first evaluation that has not passed the rule yet, if any."""
        return min(trial.values.keys() - self._passed[trial], default=None)

    def _is_behind(self, trial: Trial, position: int, earlier: list[Trial]) -> bool | None:
        """Return whether the trial is worse at `position` than the median of the `earlier` ones.

        Return None if that cannot be decided yet, because an earlier trial may still get there.
        """
        if not trial.first_compared <= position < trial.length:
            return False
        rivals = []
        for other in earlier:
            # A rival counts only if the rule has let it reach `position`. Its last value does not
            # show that, because an earlier invocation may have trained it beyond where it now
            # stops.
            if (self._next_position(other) or other.position) >= position:
                rivals.append(self._best_score(other, position))
            elif other.is_selected and not other.is_over:
                return None
        scores = [score for score in rivals if score is not None]
        if len(scores) < _MEDIAN_RIVALS_MIN:
            return False
        own = self._best_score(trial, position)
        assert own is not None  # the trial has a value at `position`
        return _are_pruned([own], scores, top_percent=50)[0]

    def _best_score(self, trial: Trial, position: int) -> float | None:
        values = (value for at, value in trial.values.items() if at <= position)
        return max(map(self._objective.score, values), default=None)


class SuccessiveHalving(Schedule):
    """Repeatedly keeps the best 1/eta of the configurations, and trains them eta times as long.

    The positions at which they are compared are called rungs. With eta = 3, nine configurations
    train to epoch 1, the best three to epoch 3, and the best one continues.

    Jamieson and Talwalkar, "Non-stochastic best arm identification", 2016. `trials` are those of
    one cell. A configuration is ranked by the mean over its seeds and folds. Ties favor earlier
    ones.
    """

    def __init__(self, trials: list[Trial], objective: Objective, eta: int) -> None:
        super().__init__(trials)
        self._objective = objective
        self._eta = eta
        by_candidate = defaultdict(list)
        for trial in trials:
            by_candidate[trial.candidate].append(trial)
        self._configurations: list[list[Trial]] = list(by_candidate.values())
        self._rung = max(trial.first_compared for trial in trials)
        self._length = max(trial.length for trial in trials)

    def due(self) -> list[Trial]:
        # Loop, because the values from an earlier invocation may complete several rungs at once.
        while True:
            trials = [trial for runs in self._configurations for trial in runs if not trial.is_over]
            if self._rung >= self._length:
                return [trial for trial in trials if trial.is_selected]
            if behind := [trial for trial in trials if trial.position < self._rung]:
                return [trial for trial in behind if trial.is_selected]
            if any(trial.status == "failed" for trial in self.trials):
                return []  # the failed trial might have been promoted
            self._promote()
            self._rung *= self._eta

    def continues(self, trial: Trial) -> bool:
        # A trial pauses at the rung. `due` returns it again if its configuration is promoted.
        return not self._rung <= trial.position < trial.length

    def _promote(self) -> None:
        """Keep the best 1/eta of the configurations at the current rung, and stop the others."""
        ranked = [runs for runs in self._configurations if all(map(_is_rankable, runs))]
        scores = [
            self._objective.score(sum(trial.value_at(self._rung) for trial in runs) / len(runs))
            for runs in ranked
        ]
        kept = max(1, len(self._configurations) // self._eta)
        promoted = ranked
        if len(ranked) > kept:
            # This percentile lies halfway between the last promoted score and the next one.
            pruned = _are_pruned(scores, scores, 100 * (kept - 0.5) / (len(ranked) - 1))
            survivors = [index for index, is_pruned in enumerate(pruned) if not is_pruned]
            while len(survivors) > kept:  # the pruner keeps all ties
                survivors.remove(min(reversed(survivors), key=scores.__getitem__))
            promoted = [ranked[index] for index in survivors]
        for runs in self._configurations:
            if runs not in promoted:
                for trial in filter(_is_rankable, runs):
                    trial.stopped_at = self._rung
        self._configurations = promoted


def schedules_of(study: Study, trials: list[Trial]) -> list[Schedule]:
    """Split the tuning trials of a cell, ordered by candidate, into the groups that compete."""
    stopping = study.tuning.stopping
    if stopping is None:
        return [Schedule(trials)]
    if stopping.rule == "halving":
        return [SuccessiveHalving(trials, study.tuning.objective, stopping.eta)]
    groups: dict[Hashable, list[Trial]] = defaultdict(list)
    for trial in trials:
        groups[trial.seed, trial.fold].append(trial)
    return [MedianStopping(group, study.tuning.objective) for group in groups.values()]


def _is_rankable(trial: Trial) -> bool:
    """Return whether a trial has a value, and has neither failed nor diverged."""
    return bool(trial.values) and (trial.outcome is None or trial.outcome.value is not None)


def _are_pruned(scores: Sequence[float], rivals: Sequence[float], top_percent: float) -> list[bool]:
    """Return for each score whether it is outside the best `top_percent` of the rivals' scores."""
    from optuna.pruners import PercentilePruner
    from optuna.trial import FrozenTrial, create_trial

    from ._optuna import create_study

    def as_trial(score: float) -> FrozenTrial:
        bounded = min(max(score, -1e300), 1e300)  # percentiles of infinite scores are undefined
        return create_trial(value=bounded, intermediate_values={0: bounded})

    search = create_study(pruner=PercentilePruner(top_percent, n_startup_trials=0))
    search.add_trials(map(as_trial, rivals))
    return [bool(search.pruner.prune(search, as_trial(score))) for score in scores]
