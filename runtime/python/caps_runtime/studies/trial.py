"""One run of a study (a trial), and reading its results from its directory.

A study that is started again uses those files to reuse finished trials and resume unfinished ones.
"""

from __future__ import annotations

import csv
import difflib
import glob
import hashlib
import io
import math
import os
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .. import _files
from .._errors import DataError, InputError
from .definition import Cell, Study, Table, is_evaluated
from .program import Queries
from .source import tomllib
from .target_cost import cost_of_target
from .text import shortest

#: Exit codes of the runtime; see `caps_runtime --help-all`.
DIVERGED, LOST, INTERRUPTED = 4, 5, 130
_SOURCE_BYTES_MAX = 1 << 26


@dataclass
class Outcome:
    """How a run ended.

    Attributes:
        value: The study's metric; None if the run failed or diverged.
        secondary: The secondary metrics that the run has, by name.
    """

    exit_code: int = 0
    value: float | None = None
    secondary: dict[str, float] = field(default_factory=dict)
    diverged: bool = False
    #: Whether the run reported a problem that it survived, such as the loss of a node.
    degraded: bool = False
    error: str = ""
    warnings: list[str] = field(default_factory=list)
    wall_seconds: float = 0.0
    #: The epoch, step, round or interval at which the scenario's [stopping] ended the run; else 0.
    ended_at: int = 0
    #: A sentence on which results are projected to the large model of [target]; empty without one.
    target_note: str = ""

    @property
    def is_final(self) -> bool:
        """Whether another attempt would give the same result."""
        return self.value is not None or self.diverged


@dataclass(eq=False)
class Trial:
    """One run of a study: a cell with one seed and one fold.

    A *cell* is one combination of the study's settings. A *position* is the progress of the run in
    its `unit`, such as epoch 3. Early stopping here is the study's: it ends trials that do worse
    than others, unlike the scenario's own [stopping].

    Attributes:
        settings: All overrides of the base scenario.
        unit: "epoch", "step", "round" or "interval".
        interval_ns: `evaluation.interval`; 0 in the other units.
        is_selected: Whether `--only` admits the cell.
        length, first_compared: Early stopping compares the positions in this half-open range.
        values: In a search, the study's metric by position so far.
        is_partial: Whether `folder` holds an unfinished run of this trial, which can be resumed.
        stopped_at: The position at which early stopping ended the run.
        awaits_verdict: Whether early stopping has yet to decide on one of `values`.
    """

    table: Table
    cell: Cell
    seed: int
    fold: int
    folder: Path
    settings: tuple[str, ...] = ()
    unit: str = "epoch"
    is_selected: bool = True
    length: int = 0
    first_compared: int = 1
    values: dict[int, float] = field(default_factory=dict)
    is_partial: bool = False
    outcome: Outcome | None = None
    stopped_at: int | None = None
    awaits_verdict: bool = False
    interval_ns: int = 0

    @property
    def name(self) -> str:
        fold = f" fold {self.fold}" if self.table.folds else ""
        return f"{self.cell.name} seed {self.seed}{fold}"

    @property
    def is_over(self) -> bool:
        return self.stopped_at is not None or (self.outcome is not None and not self.awaits_verdict)

    @property
    def position(self) -> int:
        """The last position with a value; 0 if there is none."""
        return max(self.values, default=0)

    @property
    def position_key(self) -> str:
        """The name of positions in CSV and JSON."""
        return "global_step" if self.unit == "step" else self.unit

    @property
    def result(self) -> Outcome | None:
        """The outcome to tabulate; None if the trial is unfinished or was stopped early.

        A trial that was stopped at a value that is not finite counts as diverged.
        """
        if self.stopped_at is None:
            return self.outcome if self.is_over else None
        return None if math.isfinite(self.value_at(self.stopped_at)) else Outcome(diverged=True)

    def value_at(self, position: int) -> float:
        """Return the first value at or after `position`, or else the last one."""
        return self.values[min((at for at in self.values if at >= position), default=self.position)]


class TrialFiles:
    """Reads and writes the directories of a study's trials, which may be somebody else's."""

    def __init__(self, study: Study, queries: Queries) -> None:
        self._study = study
        self._queries = queries

    def logs_values(self, trial: Trial) -> bool:
        """Return whether a trial reports the study's metric after each evaluation."""
        return trial.table.is_search and is_evaluated(self._study.metric.name)

    def restore(self, trial: Trial, scenario: str) -> None:
        """Load the results that the trial's directory holds from an earlier invocation.

        They are ignored if the resolved `scenario` or its Python code has changed since. If a
        plugin or a data file is newer than the results, they get a warning.

        Raises:
            InputError: The summary lacks the study's metric.
        """
        if _text_or_nothing(trial.folder / "scenario.toml") != scenario:
            return
        # Without a summary, the runtime checks the code when it resumes the run.
        if (trial.folder / "summary.json").exists() and _has_code_changed(trial.folder):
            return
        outcome = self.read_outcome(trial)
        if self.logs_values(trial):
            trial.values = self._read_values(trial)
        # A completed run is reused only if early stopping has all the values that it needs.
        # Otherwise the trial keeps no outcome, and runs again.
        if outcome is None or not outcome.is_final:
            trial.is_partial = self.is_resumable(trial)
        elif (
            outcome.diverged
            or not self.logs_values(trial)
            or trial.position >= (outcome.ended_at or trial.length)
        ):
            trial.outcome = outcome
            outcome.warnings[:0] = [
                f"this result is from before {file} was modified; to run again, use a new --out"
                for file in _newer_inputs(scenario, trial.folder / "summary.json")[:1]
            ]

    def is_resumable(self, trial: Trial) -> bool:
        """Return whether a trial's run was killed or interrupted. Raises like `restore`."""
        if outcome := self.read_outcome(trial):
            return outcome.exit_code == INTERRUPTED
        return not os.path.lexists(trial.folder / "summary.json")

    def read_outcome(self, trial: Trial) -> Outcome | None:
        """Read summary.json; None if it is missing or corrupt. Raises like `restore`."""
        file = trial.folder / "summary.json"
        try:
            summary = _files.read_json(file)
            outcome = Outcome(
                exit_code=int(summary["exit_code"]),
                diverged=summary["exit_code"] == DIVERGED,
                degraded=summary["status"] == "degraded",
                error=str(summary["error"] or ""),
                warnings=[str(warning) for warning in summary["warnings"]],
                wall_seconds=_number(summary["wall_seconds"]) or 0.0,
                ended_at=int(dict(summary.get("stopping", {})).get(trial.position_key, 0)),
                target_note=str(dict(summary.get("target", {})).get("note", "")),
            )
        except (DataError, LookupError, TypeError, ValueError, OverflowError):
            return None
        if outcome.exit_code != 0:
            return outcome
        name = self._study.metric.name
        outcome.value = _number(summary.get(name))
        if outcome.value is not None:
            outcome.secondary = self._read_secondary(trial, summary)
        # The summary has null for both missing and non-finite values. The runtime's metrics tell
        # them apart.
        elif name in summary and self._queries.metrics(trial.folder).final.get(name) is not None:
            outcome.diverged, outcome.error = True, f"{name} is not finite"
        else:
            fields = [key for key, value in summary.items() if _number(value) is not None]
            similar = difflib.get_close_matches(name, fields, n=1)
            example = f", such as '{similar[0]}'" if similar else ""
            raise InputError(
                f"{self._study.name}: {file} has no numeric field '{name}'; set `metric` to one "
                f"of its fields{example}"
            )
        return outcome

    def write_values(self, trial: Trial) -> None:
        text = io.StringIO()
        writer = csv.writer(text, lineterminator="\n")
        writer.writerow([trial.position_key, self._study.metric.name])
        writer.writerows((position, shortest(value)) for position, value in trial.values.items())
        _files.check_may_write(trial.folder)
        trial.folder.mkdir(parents=True, exist_ok=True)
        _files.write(trial.folder / "values.csv", text.getvalue())

    def _read_values(self, trial: Trial) -> dict[int, float]:
        """Read values.csv; empty if the file is missing or corrupt, or holds another metric."""
        rows = csv.DictReader(io.StringIO(_text_or_nothing(trial.folder / "values.csv")))
        try:
            return {
                int(row[trial.position_key]): float(row[self._study.metric.name]) for row in rows
            }
        except (csv.Error, KeyError, TypeError, ValueError):
            return {}

    def _read_secondary(self, trial: Trial, summary: dict[str, Any]) -> dict[str, float]:
        study = self._study
        if study.target is not None:
            run = self._queries.metrics(trial.folder)
            summary = summary | cost_of_target(run, study.target, study.objective)
        values = {metric.name: _number(summary.get(metric.name)) for metric in study.secondary}
        return {name: value for name, value in values.items() if value is not None}


def _has_code_changed(run: Path) -> bool:
    """Return whether a Python file that a run imported has been edited or deleted since."""
    for line in _text_or_nothing(run / "sources/sha256sums.txt").splitlines():
        digest, _, file = line.partition("  ")
        try:
            with _files.open_regular(Path(file)) as stream:
                if hashlib.sha256(stream.read(_SOURCE_BYTES_MAX)).hexdigest() != digest:
                    return True
        except (DataError, OSError, ValueError):
            return True
    return False


def _newer_inputs(scenario: str, result: Path) -> list[str]:
    """Return the plugins and data files of a resolved scenario that were modified after `result`.

    A run keeps no digest of these files. Their times also change when they are merely copied, so a
    newer file is no reason to discard a result.
    """
    tables = tomllib.loads(scenario)
    values = [*tables.get("plugins", {}).get("load", []), *tables.get("data", {}).values()]
    # A resolved scenario has absolute paths, in which "{node}" stands for each node's id.
    paths = [value for value in values if isinstance(value, str) and os.path.isabs(value)]
    files = (file for path in paths for file in glob.glob(glob.escape(path).replace("{node}", "*")))
    ended = os.path.getmtime(result)
    return sorted(file for file in files if os.path.isfile(file) and os.path.getmtime(file) > ended)


def _text_or_nothing(file: Path) -> str:
    try:
        return _files.read_text(file)
    except DataError:
        return ""


def _number(value: Any) -> float | None:
    is_number = isinstance(value, (int, float)) and not isinstance(value, bool)
    return float(value) if is_number and abs(value) <= sys.float_info.max else None
