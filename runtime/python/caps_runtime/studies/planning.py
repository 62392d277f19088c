"""Expands a study into trials, and validates all of them before the first one runs.

A trial is one run: a cell with one seed, and in a search one candidate and one fold.
"""

from __future__ import annotations

import functools
import itertools
import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .. import _files
from .._errors import DataError, InputError, RunError
from .callbacks import TrialRow
from .columns import ColumnFunction
from .definition import Candidate, Cell, Stopping, Study, folder_names
from .program import Queries
from .source import Entry, assigned_values, tomllib
from .trial import Trial, TrialFiles

#: Tuning holds out one in this many training samples, unless the scenario has a validation set.
_SAMPLES_PER_VALIDATION_SAMPLE = 10
#: Keys of [data] that stored runs may lack. Each has its dataset (None for all), its default, and
#: the value that such a run had in effect. A study keeps that value, so that its runs are alike.
_EARLIER_DATA_RULES = {"split_seed": (None, 1, -1), "spellings": ("csv", "check", "exact")}


@dataclass(frozen=True)
class Options:
    """The options of `caps_runtime study`; None stands for the default in its `--help`."""

    #: `base_settings` are applied before the settings of each cell, and `settings` after them.
    base_settings: tuple[str, ...] = ()
    settings: tuple[str, ...] = ()
    out: Path | None = None
    #: Texts of which a cell's name, "method/setting", must contain one; empty for all cells.
    only: tuple[str, ...] = ()
    #: How many of the study's seeds to use.
    seeds: int | None = None
    jobs: int | None = None
    threads: int | None = None
    plugins: tuple[str, ...] = ()
    slurm: bool = False
    #: The columns that Python functions compute, by the name that the study uses for them.
    functions: Mapping[str, ColumnFunction] = field(default_factory=dict)
    callbacks: Sequence[Callable[[TrialRow], Any]] = ()

    def selects(self, cell: Cell) -> bool:
        return not self.only or any(map(cell.matches, self.only))


def check_options(study: Study, options: Options) -> None:
    """Raise InputError for options that would be ignored, or would make the tables misleading."""
    overrides = assigned_values(options.settings)
    if "seed" in overrides:
        raise InputError("--set seed: a study sets the seed of each run; edit its 'seeds' list")
    if options.seeds and options.seeds > len(study.seeds):
        raise InputError(
            f"--seeds {options.seeds}: the study lists only {len(study.seeds)}; "
            "extend its 'seeds' list"
        )
    if unmatched := [
        text for text in options.only if not any(cell.matches(text) for cell in study.cells)
    ]:
        raise InputError(f"--only {', '.join(unmatched)}: matches no cell name in {study.name}")
    for key in ("data.fold", "data.folds"):
        if study.tuning.folds and key in overrides:
            raise InputError(f"--set {key}: the study sets the folds; edit its 'folds' key")
    _check_overrides(list(filter(options.selects, study.cells)), overrides)


def _check_overrides(cells: list[Cell], overrides: dict[str, str]) -> None:
    """Refuse settings that replace the study's seeds, or make two cells the same."""
    first_by_values: dict[tuple[Path, frozenset[tuple[str, str]]], Cell] = {}
    for cell in cells:
        own = assigned_values(cell.settings)
        if "seed" in own:
            raise InputError(
                f"{cell.name}: a cell cannot set the seed; use the study's 'seeds' list"
            )
        first = first_by_values.setdefault((cell.base, frozenset((own | overrides).items())), cell)
        if assigned_values(first.settings) != own:
            raise InputError(
                f"--set overrides the keys that distinguish {first.name} from {cell.name}; "
                "remove it, or select one cell with --only"
            )


@dataclass(frozen=True)
class Planner:
    """Makes the trials of cells, with the results that `folder` already holds.

    Its methods raise RunError if a scenario is invalid, or a trial's directory is a link.
    """

    study: Study
    options: Options
    folder: Path
    queries: Queries
    files: TrialFiles

    def final_trials(self, cell: Cell, chosen: Candidate | None) -> list[Trial]:
        """Return a trial for each seed, with the `chosen` values if the cell was tuned."""
        settings = (*cell.settings, *(chosen.settings if chosen else ()), *self.options.settings)
        trials = []
        with _errors_of(cell, cell.sources):
            for seed in self.study.seeds:
                trial, _ = self._trial(cell, settings, seed, f"{cell.name}/seed-{seed}")
                self.files.restore(trial)
                trials.append(trial)
        return trials

    def tuning_trials(self, cell: Cell) -> list[Trial]:
        """Return a trial for each candidate, seed and fold, in this order."""
        tuning = self.study.tuning
        names = folder_names(candidate.label for candidate in cell.candidates)
        trials: list[Trial] = []
        with _errors_of(cell, cell.sources | tuning.sources):
            splits = self._validation_splits(cell)
            for (candidate, name), seed, (fold, split) in itertools.product(
                zip(cell.candidates, names), tuning.seeds, enumerate(splits)
            ):
                run = f"seed-{seed}-fold-{fold}" if tuning.folds else f"seed-{seed}"
                settings = (*self._tuning_settings(cell, candidate), *split)
                trial, scenario = self._trial(
                    cell, settings, seed, f"{cell.name}/tuning/{name}/{run}"
                )
                trial.name = f"{cell.name} {candidate.label}, {run.replace('-', ' ')}"
                trial.candidate, trial.fold = candidate, fold
                trial.metric = tuning.metric
                trials.append(trial)
                if tuning.stopping:
                    trial.reports_values = True
                    _require_same_unit(trial, trials[0])
                    _set_compared_range(trial, scenario, tuning.stopping, self.queries)
                self.files.restore(trial)
        return trials

    def _tuning_settings(self, cell: Cell, candidate: Candidate) -> tuple[str, ...]:
        own = (*candidate.settings, *self.study.tuning.settings)
        return (*cell.settings, *own, *self.options.settings)

    def _validation_splits(self, cell: Cell) -> list[tuple[str, ...]]:
        """Return for each fold the overrides that give a cell's tuning runs a validation set."""
        settings = self._tuning_settings(cell, cell.candidates[0])
        scenario = tomllib.loads(self.queries.scenario(cell.base, settings)["toml"])
        if "test_" in (watched := scenario.get("stopping", {}).get("metric", "")):
            raise InputError(
                f"stopping.metric: tuning must not depend on the test set, as '{watched}' does; "
                'set it to "auto" or to a validation metric'
            )
        data = scenario.get("data", {})
        if folds := self.study.tuning.folds:
            return [(f"data.folds={folds}", f"data.fold={fold}") for fold in range(folds)]
        if data.get("validation") or data.get("folds"):
            return [()]
        planned = self.queries.length(cell.base, settings)
        if planned["has_validation"]:  # the task has its own
            return [()]
        count = min(planned["samples"] // _SAMPLES_PER_VALIDATION_SAMPLE, planned["spare_samples"])
        split = (f"data.validation={max(1, count)}",)
        try:
            self.queries.length(cell.base, (*settings, *split))
        except RunError as error:
            raise InputError(
                f"tune: cannot hold out a tenth of the training samples for validation: {error}"
            ) from None
        return [split]

    @functools.cached_property
    def _earlier_rules(self) -> set[str]:
        """The keys of `_EARLIER_DATA_RULES` whose earlier rule some run in the folder follows."""
        keys = set()
        for file in self.folder.glob("**/seed-*/scenario.toml"):
            with suppress(DataError, ValueError):  # such a run is repeated
                data = _data_of(_files.read_text(file))
                keys |= {
                    key
                    for key, (dataset, _, earlier) in _EARLIER_DATA_RULES.items()
                    if data
                    and dataset in (None, data.get("name"))
                    and data.get(key, earlier) == earlier
                }
        return keys

    def _trial(
        self, cell: Cell, settings: tuple[str, ...], seed: int, path: str
    ) -> tuple[Trial, dict[str, Any]]:
        """Return a trial that has no results yet, and the answer to `Queries.scenario`."""
        title = json.dumps(f"{self.study.name} {cell.name}", ensure_ascii=False)
        settings = (f"name={title}", *settings, f"seed={seed}")
        scenario = self.queries.scenario(cell.base, settings)
        if kept := [
            f"data.{key}={json.dumps(earlier)}"
            for key, (_, default, earlier) in _EARLIER_DATA_RULES.items()
            if key in self._earlier_rules
            and f"data.{key}" not in assigned_values(settings)
            and _data_of(scenario["toml"]).get(key) == default
        ]:
            settings = (*settings, *kept)
            scenario = self.queries.scenario(cell.base, settings)
        trial = Trial(
            name=f"{cell.name} seed {seed}",
            cell=cell,
            seed=seed,
            folder=_files.beneath(self.folder, path).absolute(),
            metric=self.study.metric,
            settings=settings,
            scenario=scenario["toml"],
            unit=scenario["unit"],
            interval_ns=scenario["interval_ns"],
            is_selected=self.options.selects(cell),
        )
        return trial, scenario


def _data_of(scenario: str) -> dict[str, Any]:
    """Return the table [data] of a resolved scenario; empty if it has none."""
    data = tomllib.loads(scenario).get("data")
    return data if isinstance(data, dict) else {}


@contextmanager
def _errors_of(cell: Cell, sources: dict[str, Entry]) -> Iterator[None]:
    """Name the cell in errors. If a key in `sources` is wrong, name its place in the study too."""
    try:
        yield
    except RunError as error:
        # The runtime blames an override, or the temporary file of a base that is given as a table.
        found = re.match(r"--set ([^=:]+)(?:=.*?)?: |(.*?:\d+):\d+: ", str(error))
        if found and (entry := sources.get(found[1] or found[2])):
            place, problem = entry.document.where(entry.path), str(error)[found.end() :]
            raise RunError(f"{place}: {problem} (in {cell.name})", error.exit_code) from None
        raise RunError(f"{cell.name}: {error}", error.exit_code) from None


def _require_same_unit(trial: Trial, first: Trial) -> None:
    if trial.interval_ns != first.interval_ns:
        raise InputError(
            "early_stopping: cannot compare runs that are evaluated at different times; "
            "set the same evaluation.every for all"
        )
    if trial.unit != first.unit:
        raise InputError(
            "early_stopping: cannot compare runs that count "
            + (
                "rounds with others; use federated protocols in all or none"
                if "round" in (trial.unit, first.unit)
                else "epochs and steps; set training.steps for all or none"
            )
        )


def _set_compared_range(
    trial: Trial, scenario: dict[str, Any], rule: Stopping, queries: Queries
) -> None:
    """Set the trial's `first_compared` and `length`, between which it can be stopped early.

    Both are in the trial's unit: epochs, steps, rounds, or evaluation intervals.
    """
    # This query loads the dataset, so it is made only if the scenario's keys do not suffice.
    planned = functools.cache(lambda: queries.length(trial.cell.base, trial.settings))
    if bool(scenario["duration_ns"]) != bool(trial.interval_ns):
        raise InputError(
            "early_stopping: the number of evaluations is unknown before the run; "
            "set training.duration and a time in evaluation.every, or neither"
        )
    if trial.unit == "interval":  # min_epochs and min_steps count intervals
        trial.length = -(-scenario["duration_ns"] // trial.interval_ns)
        trial.first_compared = rule.min_steps or rule.min_epochs
    elif trial.unit == "round":  # min_epochs and min_steps count rounds
        trial.length = scenario["rounds"] or planned()["length"]
        trial.first_compared = rule.min_steps or rule.min_epochs
    elif trial.unit == "epoch":
        if rule.min_steps:
            raise InputError(
                "min_steps: the run counts epochs; set training.steps or use min_epochs"
            )
        trial.length = scenario["epochs"]
        trial.first_compared = rule.min_epochs
    else:
        trial.length = scenario["steps"] or scenario["epochs"] * planned()["steps_per_epoch"]
        # The run counts steps. By default, compare from its first periodic evaluation. If it has
        # none, or `min_epochs` is larger than 1, convert the epochs to steps.
        trial.first_compared = rule.min_steps or (
            scenario["evaluation_every_steps"] if rule.min_epochs == 1 else 0
        )
        if rule.min_epochs and not trial.first_compared:
            if planned()["steps_per_epoch"] is None:
                raise InputError("min_epochs: the length of an epoch is unknown; set min_steps")
            trial.first_compared = rule.min_epochs * planned()["steps_per_epoch"]
