"""The results of a cell, which is one method in one setting, over the seeds of a study."""

from __future__ import annotations

import math

import pandas as pd

from .definition import Cell
from .finished import Finished


class CellResult:
    """The final runs of a cell, and the values that tuning chose for them.

    Attributes:
        trials: All final runs, also unfinished ones.
        completed, diverged, failed, degraded, pending: Numbers of runs. A degraded run has
            completed despite a problem, such as the loss of a node.
        chosen: The tuned values by scenario key.
        has_no_candidate: Whether tuning found only values that diverge, so that nothing ran.
    """

    def __init__(self, finished: Finished, cell: Cell) -> None:
        self._study = finished.study
        self.cell = cell
        self.trials = [trial for trial in finished.trials if trial.cell.name == cell.name]
        outcomes = [trial.outcome for trial in self.trials if trial.outcome]
        self._completed = [outcome for outcome in outcomes if outcome.value is not None]
        self.completed = len(self._completed)
        self.diverged = sum(outcome.diverged for outcome in outcomes)
        self.failed = sum(not outcome.is_final for outcome in outcomes)
        self.degraded = sum(outcome.degraded for outcome in outcomes)
        self.pending = len(self.trials) - len(outcomes)
        self.warnings = list(dict.fromkeys(text for own in outcomes for text in own.warnings))
        self.notes = {outcome.target_note for outcome in outcomes if outcome.target_note}
        search = finished.searches.get(cell)
        self.chosen = search.chosen if search else {}
        self.has_no_candidate = bool(search and search.all_diverged)

    def values(self, field: str) -> list[float]:
        """Return a column, or a cost of the target, of the runs that have it."""
        values = (
            outcome.value if field == self._study.metric else outcome.secondary.get(field)
            for outcome in self._completed
        )
        return [value for value in values if value is not None and not math.isnan(value)]

    def mean(self, field: str) -> float:
        """Return the mean of `values`; NaN unless every run has one."""
        values = self.values(field)
        return (
            pd.Series(values, dtype=float).mean() if len(values) == len(self.trials) else math.nan
        )

    def differs(self, scale: float) -> bool:
        """Return whether the published mean is at least the tolerance and two standard errors away.

        `scale` converts the study's metric to the unit of the published values.
        """
        if not self.cell.published or not (
            self.completed or self.diverged or self.has_no_candidate
        ):
            return False
        ours = scale * pd.Series(self.values(self._study.metric), dtype=float)
        theirs = pd.Series(self.cell.published.values, dtype=float)
        if ours.empty or theirs.empty:
            return ours.empty != theirs.empty
        difference = abs(ours.mean() - theirs.mean())
        return bool(
            difference >= self._study.tolerance
            and difference > 2 * _pooled_standard_error(ours, theirs)
        )


def cell_results(finished: Finished) -> list[CellResult]:
    return [CellResult(finished, cell) for cell in finished.study.cells]


def _pooled_standard_error(first: pd.Series, second: pd.Series) -> float:
    """Return the standard error of the difference of two means; 0 for two single values."""
    squares = len(first) * first.var(ddof=0) + len(second) * second.var(ddof=0)
    return math.sqrt(
        squares / max(1, len(first) + len(second) - 2) * (1 / len(first) + 1 / len(second))
    )
