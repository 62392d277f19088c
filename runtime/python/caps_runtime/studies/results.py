"""Aggregates trials by cell, and compares the cells with published values.

A trial is one run of a study, and a cell of a table has one per seed and fold. A scaled value is
multiplied for display, as for percent. A position is a trial's progress, such as epoch 3.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

import pandas as pd

from .definition import Cell, Metric, Study, Table
from .source import assigned_values
from .text import mean_and_deviation, shortest
from .trial import Outcome, Trial


class CellResult:
    """The results of one cell, aggregated over those of its trials that have ended.

    Attributes:
        trials: All trials of the cell, also unfinished ones.
        stopped: The position and value of each trial that was stopped early.
    """

    def __init__(self, study: Study, cell: Cell, trials: list[Trial]) -> None:
        self._study = study
        self.cell = cell
        self.trials = trials
        outcomes = [trial.result for trial in trials if trial.result]
        self._completed = [outcome for outcome in outcomes if outcome.value is not None]
        self.completed = len(self._completed)
        self.diverged = sum(outcome.diverged for outcome in outcomes)
        self.failed = sum(not outcome.is_final for outcome in outcomes)
        self.degraded = sum(outcome.degraded for outcome in outcomes)
        self.warnings = list(
            dict.fromkeys(text for outcome in outcomes for text in outcome.warnings)
        )
        self.target_notes = {outcome.target_note for outcome in outcomes if outcome.target_note}
        self.stopped = [
            (trial.stopped_at, trial.value_at(trial.stopped_at))
            for trial in trials
            if trial.stopped_at is not None and not trial.result
        ]
        self.is_empty = not outcomes and not self.stopped
        self.is_over = all(trial.is_over for trial in trials)

    def values(self, metric: Metric) -> list[float]:
        """Return the unscaled values of the completed trials that have `metric`."""
        if metric is self._study.metric:
            return [outcome.value for outcome in self._completed if outcome.value is not None]
        return [
            outcome.secondary[metric.name]
            for outcome in self._completed
            if metric.name in outcome.secondary
        ]

    def scaled(self, metric: Metric) -> pd.Series:
        return metric.scale * _series(self.values(metric))

    @property
    def published(self) -> pd.Series:
        return _series(self.cell.published.values)

    @property
    def mean(self) -> float | None:
        """The unscaled mean of the study's metric; None if a trial diverged or was stopped."""
        if not self.completed or self.diverged or self.stopped:
            return None
        return _series(self.values(self._study.metric)).mean()

    @property
    def rank(self) -> tuple[float, float]:
        """A sort key for the cells of a search, where larger is better.

        Complete cells come first, ordered by their value. Stopped cells follow, ordered by how far
        they got and then by their value. A cell in which any trial diverged comes last.
        """
        if (mean := self.mean) is not None:
            return math.inf, -mean if self._study.smallest else mean
        if self.diverged or not self.stopped:
            return -math.inf, 0
        positions, values = map(_series, zip(*self.stopped))
        return positions.mean(), self._study.objective.score(values.mean())

    @property
    def differs(self) -> bool:
        """Whether the published mean is at least the tolerance and two standard errors away."""
        if not self.cell.published or not (self.completed or self.diverged):
            return False
        ours, theirs = self.scaled(self._study.metric), self.published
        if ours.empty or theirs.empty:
            return ours.empty != theirs.empty
        difference = abs(ours.mean() - theirs.mean())
        return bool(
            difference >= self._study.tolerance
            and difference > 2 * _pooled_standard_error(ours, theirs)
        )

    def text(self, metric: Metric) -> str:
        """Return the entry for a table, such as "81.20 ± 0.31, 1 NC (80.10) *".

        "NC" counts the runs that did not converge. The published value is in parentheses, and "*"
        marks a cell that `differs` from it.
        """
        if metric is not self._study.metric:
            return self._secondary_text(metric)
        text = _text_of_runs(self.values(metric), self.diverged, metric)
        counts = {"degraded": self.degraded, "failed": self.failed, "stopped": len(self.stopped)}
        text += "".join(f", {count} {kind}" for kind, count in counts.items() if count)
        if self.stopped and not self.completed:
            positions, values = zip(*self.stopped)
            when = " to ".join(map(str, sorted({min(positions), max(positions)})))
            text = (
                f"stopped after {self.trials[0].unit} {when}: {mean_and_deviation(values, metric)}"
            )
        if published := self.cell.published:
            unscaled = replace(metric, scale=1.0)
            text += f" ({_text_of_runs(published.values, published.diverged, unscaled)})"
        return f"{text} *" if self.differs else text

    def _secondary_text(self, metric: Metric) -> str:
        values = self.values(metric)
        lacking = "never" if metric.needs_target and self.completed else "-"
        if not values:
            return lacking
        text, missing = mean_and_deviation(values, metric), self.completed - len(values)
        return f"{text}, {missing} {lacking}" if missing else text


class TableResult:
    """The results of a table.

    Attributes:
        rows: By row and column, as in the study file.
        ranked: The same in display order. A search lists the rows best first, by their first
            column.
    """

    def __init__(self, study: Study, table: Table, trials: list[Trial]) -> None:
        self._study = study
        self.table = table
        by_cell = defaultdict(list)
        for trial in trials:
            by_cell[trial.cell.name].append(trial)
        self.rows = [
            [CellResult(study, cell, by_cell[cell.name]) for cell in row] for row in table.rows
        ]
        self.ranked = self.rows
        if table.is_search:
            self.ranked = sorted(self.rows, key=lambda row: row[0].rank, reverse=True)

    @property
    def best(self) -> Cell | None:
        """The best cell of a search, if any is complete."""
        first = self.ranked[0][0]
        return first.cell if self.table.is_search and first.mean is not None else None

    def select(
        self, rows: str | Sequence[str] | None, columns: str | Sequence[str] | None
    ) -> dict[str, CellResult]:
        """Return cells by the labels that distinguish them. None selects all rows or columns.

        Raises:
            ValueError: A label is unknown.
        """
        cells = {
            (result.cell.row, result.cell.column): result for row in self.ranked for result in row
        }
        rows = _chosen("rows", rows, [row[0].cell.row for row in self.ranked])
        columns = _chosen("columns", columns, self.table.columns)
        label = "{0}" if len(columns) == 1 else "{1}" if len(rows) == 1 else "{0}, {1}"
        return {label.format(row, column): cells[row, column] for row in rows for column in columns}

    def texts(self, metric: Metric) -> pd.DataFrame:
        return self._frame([[cell.text(metric) for cell in row] for row in self.ranked])

    def means(self) -> pd.DataFrame:
        """Return the scaled means of the study's metric; NaN where `CellResult.mean` is None."""
        means = self._frame([[cell.mean for cell in row] for row in self.ranked])
        return self._study.metric.scale * means.astype(float)

    def statistics(self) -> pd.DataFrame:
        """Return one row per cell and metric, scaled as displayed (results.csv)."""
        primary = self._study.metric
        records = []
        for result in (cell for row in self.ranked for cell in row if not cell.is_empty):
            for metric in (primary, *self._study.secondary):
                values = result.scaled(metric)
                published = result.published.mean() if metric is primary else math.nan
                names = (result.cell.row, result.cell.column, metric.name)
                counts = (result.diverged, result.failed, result.degraded, len(result.stopped))
                records.append(
                    (*names, values.mean(), values.std(), published, len(values), *counts)
                )
        columns = "row column metric mean std published runs diverged failed degraded stopped"
        return pd.DataFrame(records, columns=columns.split())

    def warnings(self) -> list[str]:
        """Return the notes on projections to [target], each cell's warnings and `edge_warnings`."""
        lines = sorted({note for row in self.ranked for cell in row for note in cell.target_notes})
        for result in (cell for row in self.ranked for cell in row if cell.warnings):
            first, *others = result.warnings
            more = f" (and {len(others)} more)" if others else ""
            lines.append(f"Warning in {result.cell.name}: {first}{more}")
        return lines + self.edge_warnings()

    def edge_warnings(self) -> list[str]:
        """Warn of each searched key whose best value is the smallest or largest one tried.

        Only columns whose trials have all ended are considered.
        """
        columns = [column for column in zip(*self.ranked) if all(cell.is_over for cell in column)]
        lines = (
            _edge_warning(column, key) for column in columns for key in self.table.searched_keys
        )
        return list(filter(None, lines))

    def findings(self) -> list[str]:
        """Return for each column the range of its means, and the rows that need attention."""
        labels = [f"{name}: " for name in self.table.columns] if len(self.rows[0]) > 1 else [""]
        return [label + self._finding(cells) for label, cells in zip(labels, zip(*self.ranked))]

    def _finding(self, column: Sequence[CellResult]) -> str:
        metric = self._study.metric
        mean_of = {cell: cell.mean for cell in column if cell.mean is not None}
        complete = sorted(mean_of, key=lambda cell: mean_of[cell])
        means = [
            f"{mean_and_deviation(result.values(metric), metric)} ({result.cell.row})"
            for result in complete
        ]
        if len(means) > 1:
            text = f"{metric.name} ranges from {means[0]} to {means[-1]}."
        else:
            text = f"{metric.name} is {means[0]}." if means else "No complete results."
        remarks = {
            "Differs from the published value": [
                result.cell.row for result in column if result.differs
            ],
            "Diverged": [result.cell.row for result in column if result.diverged],
            "Failed": [result.cell.row for result in column if result.failed],
        }
        return text + "".join(
            f" {kind}: {'; '.join(rows)}." for kind, rows in remarks.items() if rows
        )

    def _frame(self, entries: list[list[object]]) -> pd.DataFrame:
        labels = [row[0].cell.row for row in self.ranked]
        return pd.DataFrame(entries, index=labels, columns=self.table.columns)


def _chosen(argument: str, given: str | Sequence[str] | None, labels: list[str]) -> list[str]:
    chosen = labels if given is None else [given] if isinstance(given, str) else list(given)
    if not chosen or not set(chosen) <= set(labels):
        raise ValueError(f"{argument}: expected some of {labels}, found {given!r}")
    return chosen


def _edge_warning(column: Sequence[CellResult], key: str) -> str | None:
    """Return a warning if the best value of `key` is at an end of the searched range.

    There is no warning if that value is 0, is not a number, or is tied with another value.
    """
    values = {}
    for result in column:
        with suppress(KeyError, ValueError):
            values[result] = float(assigned_values(result.cell.settings)[key])
    tried = set(values.values())
    if len(tried) < 2:
        return None
    best = max(values, key=lambda result: result.rank)
    value = values[best]
    is_tied = any(other != value and result.rank == best.rank for result, other in values.items())
    if best.mean is None or is_tied or value == 0 or min(tried) < value < max(tried):
        return None
    return (
        f"Warning in {best.cell.name}: the best {key}, {shortest(value)}, is the "
        f"{'largest' if value == max(tried) else 'smallest'} value tried; extend the search, "
        "because a better one may lie beyond it"
    )


def runs_frame(study: Study, trials: list[Trial]) -> pd.DataFrame:
    """Return one row per trial, with its scaled metrics."""
    records = []
    for trial in trials:
        outcome = trial.result or Outcome()
        values = {study.metric.name: outcome.value, **outcome.secondary}
        records.append(
            {
                "table": trial.table.title,
                "row": trial.cell.row,
                "column": trial.cell.column,
                "seed": trial.seed,
                "fold": trial.fold,
                "status": _status(trial),
                **{
                    metric.name: math.nan
                    if (value := values.get(metric.name)) is None
                    else metric.scale * value
                    for metric in (study.metric, *study.secondary)
                },
                "folder": trial.folder,
            }
        )
    return pd.DataFrame(records)


def _status(trial: Trial) -> str:
    if trial.result is None:
        return "stopped" if trial.is_over else "pending"
    if trial.result.is_final:
        return "diverged" if trial.result.diverged else "completed"
    return "failed"


def _series(values: Sequence[float]) -> pd.Series:
    return pd.Series(values, dtype=float)


def _text_of_runs(values: Sequence[float], diverged: int, metric: Metric) -> str:
    if not diverged:
        return mean_and_deviation(values, metric)
    return f"{mean_and_deviation(values, metric)}, {diverged} NC" if values else "NC"


def _pooled_standard_error(first: pd.Series, second: pd.Series) -> float:
    """Return the standard error of the difference of two means; 0 for two single values."""
    squares = len(first) * first.var(ddof=0) + len(second) * second.var(ddof=0)
    return math.sqrt(
        squares / max(1, len(first) + len(second) - 2) * (1 / len(first) + 1 / len(second))
    )
