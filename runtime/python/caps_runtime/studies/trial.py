"""One run of a study (a trial), and reading its results from its directory.

A study that is started again uses those files to reuse finished trials and resume unfinished ones.
"""

from __future__ import annotations

import csv
import difflib
import io
import math
import os
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from .. import _files
from .._errors import DataError, InputError
from .columns import RunColumns, as_number
from .definition import TARGET_FIELDS, Candidate, Cell, Study, slugify
from .inputs import Inputs
from .program import Queries
from .target_cost import cost_of_target

#: Exit codes of the runtime; see `caps_runtime --help-all`.
DIVERGED, LOST, INTERRUPTED = 4, 5, 130


@dataclass
class Outcome:
    """How a run ended.

    Attributes:
        value: The trial's metric; None if the run failed or diverged, and NaN if it has completed
            without measuring that metric, as a launched program may.
        secondary: The numbers at the top level of summary.json, the study's columns, and the costs
            of the target if reached.
        unknown: The study's columns that the run does not know, each with the most similar one.
    """

    exit_code: int = 0
    value: float | None = None
    secondary: dict[str, float] = field(default_factory=dict)
    unknown: dict[str, str | None] = field(default_factory=dict)
    diverged: bool = False
    #: Whether the run reported a problem that it survived, such as the loss of a node.
    degraded: bool = False
    error: str = ""
    warnings: list[str] = field(default_factory=list)
    wall_seconds: float = 0.0
    #: The epoch, step, round or interval at which the scenario's [stopping] ended the run; else 0.
    ended_at: int = 0
    #: Whether the run is of a launched program, whose model the runtime does not have.
    is_launched: bool = False
    #: Whether the run simulates the costs of the large model of [target].
    is_projected: bool = False
    #: A sentence on which results are projected to that model, or else on the assumed host costs.
    target_note: str = ""

    @property
    def is_final(self) -> bool:
        """Whether another attempt would give the same result."""
        return self.value is not None or self.diverged


@dataclass(eq=False)
class Trial:
    """One run of a study: a cell with one seed, and in a search one candidate and one fold.

    A *position* is the progress of the run in its `unit`, such as epoch 3. Early stopping here is
    the study's: it ends trials that do worse than others, unlike the scenario's own [stopping].

    Attributes:
        name: Identifies the trial in messages.
        metric: The column that is its value; in a search, the tuning metric.
        settings: All overrides of the base scenario.
        scenario: The resolved scenario, as TOML.
        candidate: The values that the trial tries; None unless it belongs to a search.
        reports_values: Whether it reports `metric` after each evaluation, for early stopping.
        unit: "epoch", "step", "round" or "interval".
        interval_ns: The time in `evaluation.every`; 0 in the other units.
        is_selected: Whether `--only` admits the cell.
        length, first_compared: Early stopping compares the positions in this half-open range.
        values: The reported values so far, by position.
        is_partial: Whether `folder` holds an unfinished run of this trial, which can be resumed.
        stopped_at: The position at which early stopping ended the run.
        awaits_verdict: Whether early stopping has yet to decide on one of `values`.
    """

    name: str
    cell: Cell
    seed: int
    folder: Path
    metric: str
    settings: tuple[str, ...]
    scenario: str
    candidate: Candidate | None = None
    fold: int = 0
    reports_values: bool = False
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
    def status(self) -> str:
        """One of "completed", "diverged", "failed", "stopped" and "pending"."""
        if self.result is None:
            return "stopped" if self.is_over else "pending"
        if self.result.is_final:
            return "diverged" if self.result.diverged else "completed"
        return "failed"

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

    def __init__(self, study: Study, folder: Path, queries: Queries) -> None:
        self._study = study
        self._queries = queries
        self.inputs = Inputs(queries, folder)

    def restore(self, trial: Trial) -> None:
        """Load the results that the trial's directory holds, unless its inputs have changed.

        Raises:
            InputError: The summary lacks the trial's metric.
        """
        if os.path.lexists(trial.folder):
            self._load(trial)
            return
        # A study of schema 9 named its directories differently, so look for the same scenario.
        folders = self.inputs.runs_of_schema_9(trial.folder.name)
        method = slugify(trial.cell.method)
        for folder in sorted(folders, key=lambda folder: method not in folder.parts):
            earlier = replace(trial, folder=folder)
            self._load(earlier)
            if earlier.outcome is not None:
                trial.folder, trial.outcome, trial.values = folder, earlier.outcome, earlier.values
                break

    def _load(self, trial: Trial) -> None:
        if not self.inputs.are_unchanged(trial.folder, trial.scenario, trial.cell.inputs):
            return
        outcome = self.read_outcome(trial)
        if trial.reports_values:
            trial.values = self._read_values(trial)
        # A completed run is reused only if early stopping has all the values that it needs.
        # Otherwise the trial keeps no outcome, and runs again.
        if outcome is None or not outcome.is_final:
            # A run resumes with its own pickles, whose line numbers may no longer be right.
            has_same_code = self.inputs.scenario_of(trial.folder, trial.scenario) == trial.scenario
            trial.is_partial = has_same_code and self.is_resumable(trial)
        elif (
            outcome.diverged
            or not trial.reports_values
            or trial.position >= (outcome.ended_at or trial.length)
        ):
            trial.outcome = outcome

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
                wall_seconds=as_number(summary["wall_seconds"]) or 0.0,
                ended_at=int(dict(summary.get("stopping", {})).get(trial.position_key, 0)),
                is_launched="result" not in summary,
                is_projected="target" in summary,
                target_note=_assumption(summary),
            )
        except (DataError, LookupError, TypeError, ValueError, OverflowError):
            return None
        if outcome.exit_code != 0:
            return outcome
        study, name = self._study, trial.metric
        is_tuning = trial.candidate is not None
        columns = RunColumns(trial.folder, summary, study.functions, hides_test_data=is_tuning)
        outcome.value = columns.value(name)
        if not is_tuning:
            self._read_secondary(trial, summary, columns, outcome)
        if outcome.value is not None:
            return outcome
        # The summary has null for both missing and non-finite values. The runtime's metrics tell
        # them apart.
        if name in study.functions:
            outcome.diverged = is_tuning  # such a candidate is out
            outcome.value = None if is_tuning else math.nan
        elif name in summary and self._queries.metrics(trial.folder).final.get(name) is not None:
            outcome.diverged, outcome.error = True, f"{name} is not finite"
        elif not (is_tuning or study.is_metric_given):
            outcome.value = math.nan
        else:
            similar = _most_similar(name, columns)
            example = f", such as '{similar}'" if similar else ""
            raise InputError(
                f"{study.name}: {file} has no numeric field '{name}'; set "
                f"`{'tuning.' if is_tuning else ''}metric` to one of its fields{example}"
            )
        return outcome

    def write_values(self, trial: Trial) -> None:
        text = io.StringIO()
        writer = csv.writer(text, lineterminator="\n")
        writer.writerow([trial.position_key, trial.metric])
        writer.writerows((position, repr(value)) for position, value in trial.values.items())
        _files.make_directory(trial.folder)
        _files.write(trial.folder / "values.csv", text.getvalue())

    def _read_values(self, trial: Trial) -> dict[int, float]:
        """Read values.csv; empty if the file is missing or corrupt, or holds another metric."""
        rows = csv.DictReader(io.StringIO(_text_or_nothing(trial.folder / "values.csv")))
        try:
            return {int(row[trial.position_key]): float(row[trial.metric]) for row in rows}
        except (csv.Error, KeyError, TypeError, ValueError):
            return {}

    def _read_secondary(
        self, trial: Trial, summary: dict[str, Any], columns: RunColumns, outcome: Outcome
    ) -> None:
        study = self._study
        values = {name: as_number(value) for name, value in summary.items()}
        for name in study.secondary:
            if name not in TARGET_FIELDS:
                values[name] = columns.value(name)
                if not columns.has(name):
                    outcome.unknown[name] = _most_similar(name, columns)
        if study.target is not None:
            run = self._queries.metrics(trial.folder)
            costs = cost_of_target(run, study.target, study.objective)
            values |= {name: as_number(value) for name, value in costs.items()}
        outcome.secondary = {name: value for name, value in values.items() if value is not None}


def _most_similar(name: str, columns: RunColumns) -> str | None:
    """Suggest a column for an unknown name, which may be the start or the end of its path."""
    names = columns.names()
    longer = [own for own in names if f".{name}." in f".{own}."]
    return next(iter(longer or difflib.get_close_matches(name, names, n=1)), None)


def _assumption(summary: dict[str, Any]) -> str:
    """Return a sentence on what the times of a run assume; empty if that needs no mention."""
    if note := dict(summary.get("target", {})).get("note"):
        return str(note)
    profile = summary.get("host_profile") or "ideal"
    is_simulated = summary.get("clock") == "virtual" and profile != "ideal"
    return f"Times are simulated with {profile} host costs." if is_simulated else ""


def _text_or_nothing(file: Path) -> str:
    try:
        return _files.read_text(file)
    except DataError:
        return ""
