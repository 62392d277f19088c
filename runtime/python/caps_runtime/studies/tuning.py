"""Chooses the values of a cell's tuned keys from the scores of its candidates."""

from __future__ import annotations

import csv
import io
import math
from collections import defaultdict
from collections.abc import Iterable
from statistics import fmean
from typing import Any

from .._csv_text import with_formula_guard
from .definition import Candidate, Cell, Study, value_text
from .trial import Trial


class Search:
    """The outcome of a cell's tuning trials.

    The best candidate has the best mean, over its seeds and folds, of the tuning metric.
    Candidates with a trial that diverged or was stopped early are out. Ties favor earlier ones.
    Nothing is chosen while a trial is unfinished or has failed, because it might have won.

    Attributes:
        best: The chosen candidate, if any.
        scores: The unscaled mean score of each candidate that is not out.
        all_diverged: Whether the search is complete, but has no candidate to choose.
    """

    def __init__(self, study: Study, cell: Cell, trials: list[Trial]) -> None:
        self.cell = cell
        self.trials = trials
        self._objective = study.tuning.objective
        values = defaultdict(list)
        for trial in trials:
            values[trial.candidate].append(trial.result.value if trial.result else None)
        self.scores = {
            candidate: fmean(value or 0.0 for value in own)
            for candidate, own in values.items()
            if candidate and None not in own
        }
        self._failed = [trial for trial in trials if trial.status == "failed"]
        is_complete = not self._failed and all(trial.is_over for trial in trials)
        self.best = max(self.scores, key=self._rank) if is_complete and self.scores else None
        self.all_diverged = is_complete and not self.scores

    @property
    def chosen(self) -> dict[str, Any]:
        """The chosen value of each tuned key; empty if there is no `best`."""
        return dict(self.best.values) if self.best else {}

    @property
    def warnings(self) -> list[str]:
        """Says why nothing was chosen, or which chosen values are at an end of their range."""
        if self._failed:
            candidate = self._failed[0].candidate
            assert candidate is not None
            problems = [
                f"not tuned, because a run with {candidate.label} failed; repeat the command"
            ]
        elif self.all_diverged:
            problems = ["not tuned, because every candidate diverged; try smaller steps"]
        else:
            problems = list(filter(None, map(self._edge_warning, self.chosen)))
        return [f"Warning in {self.cell.label}: {problem}" for problem in problems]

    def _rank(self, candidate: Candidate) -> float:
        return self._objective.score(self.scores.get(candidate, math.nan))

    def _edge_warning(self, key: str) -> str | None:
        """There is no warning if the best value is 0, is not a number, or ties with another."""
        assert self.best is not None
        value, best = self.best.values[key], self._rank(self.best)
        others = {other: other.values[key] for other in self.cell.candidates}
        others = {other: tried for other, tried in others.items() if tried != value}
        if not others or any(type(x) not in (int, float) for x in (value, *others.values())):
            return None
        is_inside = min(others.values()) < value < max(others.values())
        if value == 0 or is_inside or best in map(self._rank, others):
            return None
        return (
            f"the best {key}, {value_text(value)}, is the "
            f"{'largest' if value > max(others.values()) else 'smallest'} value tried; "
            "extend the search, because a better one may lie beyond it"
        )


def trials_csv(study: Study, searches: Iterable[Search]) -> str:
    """Return tuning.csv: each trial's values and score, and which were chosen."""
    tuning = study.tuning
    title = f"validation {tuning.objective.name}" if tuning.is_by_validation else tuning.metric
    rows = []
    keys: dict[str, str] = {}
    for search in searches:
        for trial in search.trials:
            assert trial.candidate is not None
            values = {key: value_text(value) for key, value in trial.candidate.values.items()}
            keys |= values
            score = trial.result.value if trial.result else None
            if trial.status == "stopped" and trial.stopped_at is not None:
                score = trial.value_at(trial.stopped_at)
            rows.append(
                {
                    "method": search.cell.method,
                    "setting": search.cell.setting,
                    **values,
                    "seed": trial.seed,
                    "fold": trial.fold,
                    "status": trial.status,
                    title: score,
                    "chosen": trial.candidate is search.best,
                }
            )
    text = io.StringIO()
    columns = dict.fromkeys(["method", "setting", *keys, *rows[0]])
    lines: list[list[Any]] = [
        list(columns),
        *([row.get(column) for column in columns] for row in rows),
    ]
    csv.writer(text, lineterminator="\n").writerows(map(with_formula_guard, line) for line in lines)
    return text.getvalue()
