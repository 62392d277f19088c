"""Expands a study into trials, and validates all of them before the first one runs.

A trial is one run: a cell of a table, with one seed and one cross-validation fold.
"""

from __future__ import annotations

import functools
import itertools
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import _files
from .._errors import InputError, RunError
from .definition import Cell, Study, Table
from .program import Queries
from .source import assigned_values
from .trial import Trial, TrialFiles


@dataclass(frozen=True)
class Options:
    """The options of `caps_runtime study`; None stands for the default in its `--help`."""

    #: `base_settings` are applied before the settings of each cell, and `settings` after them.
    base_settings: tuple[str, ...] = ()
    settings: tuple[str, ...] = ()
    out: Path | None = None
    #: Texts of which a cell's name, "table/row/column", must contain one; empty for all cells.
    only: tuple[str, ...] = ()
    #: How many of the study's seeds to use.
    seeds: int | None = None
    jobs: int | None = None
    threads: int | None = None
    plugins: tuple[str, ...] = ()
    slurm: bool = False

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
    for table in study.tables:
        _check_overrides(table, list(filter(options.selects, table.cells)), overrides)
    cells = [cell for table in study.tables for cell in table.cells]
    if unmatched := [
        text for text in options.only if not any(cell.matches(text) for cell in cells)
    ]:
        raise InputError(f"--only {', '.join(unmatched)}: matches no cell name in {study.name}")


def _check_overrides(table: Table, cells: list[Cell], overrides: dict[str, str]) -> None:
    """Refuse settings that replace the study's folds or seeds, or make two cells the same."""
    for key in ("data.fold", "data.folds"):
        if cells and table.folds and key in overrides:
            raise InputError(f"--set {key}: the study sets the folds; edit its 'folds' key")
    first_by_values: dict[frozenset[tuple[str, str]], Cell] = {}
    for cell in cells:
        own = assigned_values(cell.settings)
        if "seed" in own:
            raise InputError(
                f"{cell.name}: a cell cannot set the seed; use the study's 'seeds' list"
            )
        first = first_by_values.setdefault(frozenset((own | overrides).items()), cell)
        if assigned_values(first.settings) != own:
            raise InputError(
                f"--set overrides the keys that distinguish {first.name} from {cell.name}; "
                "remove it, or select one cell with --only"
            )


def plan_trials(
    study: Study, table: Table, options: Options, folder: Path, queries: Queries
) -> list[Trial]:
    """Return the trials of a table in row order, with the results that `folder` already holds.

    Raises:
        RunError: A scenario is invalid, or a trial's directory is a link.
    """
    files = TrialFiles(study, queries)
    trials: list[Trial] = []
    for cell, seed, fold in itertools.product(table.cells, study.seeds, range(table.folds or 1)):
        name = f"seed-{seed}-fold-{fold}" if table.folds else f"seed-{seed}"
        directory = _files.beneath(folder, f"{cell.name}/{name}").absolute()
        trial = Trial(table, cell, seed, fold, directory)
        trial.is_selected = options.selects(cell)
        trial.settings = (
            *cell.settings,
            "name=" + json.dumps(f"{study.name} {cell.name}", ensure_ascii=False),
            *table.fold_settings(fold),
            *options.settings,
            f"seed={seed}",
        )
        trials.append(trial)
        try:
            scenario = queries.scenario(study.base, trial.settings)
            trial.unit, trial.interval_ns = scenario["unit"], scenario["interval_ns"]
            if table.stopping:
                _require_same_unit(trial, trials[0])
                _set_compared_range(trial, scenario, study.base, queries)
        except RunError as error:
            raise RunError(f"{cell.name}: {error}", error.exit_code) from None
        files.restore(trial, scenario["toml"])
    return trials


def _require_same_unit(trial: Trial, first: Trial) -> None:
    if trial.interval_ns != first.interval_ns:
        raise InputError(
            "stopping: cannot compare runs that are evaluated at different times; "
            "set the same evaluation.interval for all"
        )
    if trial.unit != first.unit:
        raise InputError(
            "stopping: cannot compare runs that count "
            + (
                "rounds with others; use federated protocols in all or none"
                if "round" in (trial.unit, first.unit)
                else "epochs and steps; set training.steps for all or none"
            )
        )


def _set_compared_range(
    trial: Trial, scenario: dict[str, Any], base: Path, queries: Queries
) -> None:
    """Set the trial's `first_compared` and `length`, between which it can be stopped early.

    Both are in the trial's unit: epochs, steps, rounds, or evaluation intervals.
    """
    rule = trial.table.stopping
    assert rule is not None
    # This query loads the dataset, so it is made only if the scenario's keys do not suffice.
    planned = functools.cache(lambda: queries.length(base, trial.settings))
    if bool(scenario["duration_ns"]) != bool(trial.interval_ns):
        raise InputError(
            "stopping: the number of evaluations is unknown before the run; "
            "set both training.duration and evaluation.interval, or neither"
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
