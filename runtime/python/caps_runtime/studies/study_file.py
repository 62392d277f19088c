"""Parses and validates the TOML file of a study.

runtime/docs/tutorials/compare_methods.md lists the keys. The key ``target`` is a score to reach,
unrelated to a scenario's [target].
"""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from .. import _scenario
from . import search_space
from .columns import reads_test_data
from .definition import (
    GOODPUT_FIELDS,
    TARGET_FIELDS,
    Cell,
    Objective,
    Published,
    Stopping,
    Study,
    Tuning,
    folder_names,
    metric_of_field,
)
from .source import Document, Entry, Keys, assigned_values

_FOLDS_MAX = 10_000


class _Base(NamedTuple):
    """A scenario file and its overrides. `sources` is as in `Cell`."""

    file: Path
    settings: tuple[str, ...]
    sources: dict[str, Entry]


def parse(
    document: Document,
    name: str,
    find_objective: Callable[[list[Cell], str | None], Objective],
    check_metric: Callable[[Entry, list[Cell]], None],
    *,
    before: Sequence[str],
    after: Sequence[str],
    stack: ExitStack,
) -> Study:
    """Parse a study.

    Args:
        find_objective: Looks up a metric, or the primary one for None, in the cells' scenarios.
        check_metric: Refuses a metric that those scenarios do not report.
        before, after: Overrides that precede and follow those of each cell.
        stack: Keeps the file of a base scenario that the study gives as a table.

    Raises:
        InputError: With file, line and key.
    """
    keys = Keys(document.root())
    # Report a misspelled key first, because looking up the objective may load a dataset.
    known = "base seeds target tune methods settings tuning inputs metric best secondary tolerance"
    for key in known.split():
        keys.find(key)
    keys.finish()
    seeds = _read_seeds(keys.find("seeds"), [1])
    tuning, draws = _read_tuning(keys.find("tuning"), seeds)
    cells = _read_cells(keys, name, tuning, draws, before, after, stack)
    if (entry := keys.find("tuning")) and not _has_search_space(keys):
        entry.fail("tuning: there is nothing to tune; add the key tune")

    field = keys.get("metric", "")
    if field in TARGET_FIELDS:
        keys.require("metric").fail(f"metric: remove it; with a target, the table has '{field}'")
    secondary, titles = _read_secondary(keys.find("secondary"))
    for entry in filter(None, [keys.find("metric"), *secondary]):
        if entry.value in TARGET_FIELDS and not keys.find("target"):
            entry.fail(f"{entry.value}: requires the key target")
        check_metric(entry, cells)
    objective = find_objective(cells, metric_of_field(field))
    field = field or f"mean_test_{objective.name}"
    aggregates = metric_of_field(field) is not None
    has_own_tuning_metric = "metric" in keys.table.value.get("tuning", {})
    is_tuned = any(cell.candidates for cell in cells) and not has_own_tuning_metric
    is_ranked = bool(keys.find("target")) or is_tuned
    declared = objective.minimize if aggregates else _known_direction(field)
    smallest = _read_direction(keys, field, declared, is_needed=aggregates and is_ranked)
    if aggregates:
        objective = replace(objective, minimize=smallest)
    tuning = _with_tuning_metric(
        tuning, keys.find("tuning"), objective, cells, find_objective, check_metric
    )
    target = _read_target(keys.find("target"), objective)
    columns = [*(TARGET_FIELDS if target is not None else ()), *(item.value for item in secondary)]
    return Study(
        name=name,
        seeds=seeds,
        cells=cells,
        tuning=tuning,
        metric=field,
        is_metric_given=bool(keys.find("metric")),
        smallest=smallest,
        tolerance=keys.finite("tolerance", 2.0),
        objective=objective,
        target=target,
        secondary=tuple(column for column in dict.fromkeys(columns) if column != field),
        titles=titles,
    )


def _read_secondary(entry: Entry | None) -> tuple[list[Entry], dict[str, str]]:
    """Return the entries that name the further columns, and the headings that they are given."""
    if entry is None:
        return [], {}
    if not isinstance(entry.value, dict):
        return entry.items("an array of columns, or a table of them by heading"), {}
    items: list[Entry] = []
    titles: dict[str, str] = {}
    for title in entry.value:
        items.append(item := entry.child(title))
        if not title.strip():
            entry.expected("headings that are not empty")
        if titles.setdefault(item.scalar(str), title) != title:
            item.fail(f"secondary: '{item.value}' is listed twice; remove one")
    return items, titles


def _with_tuning_metric(
    tuning: Tuning,
    table: Entry | None,
    objective: Objective,
    cells: list[Cell],
    find_objective: Callable[[list[Cell], str | None], Objective],
    check_metric: Callable[[Entry, list[Cell]], None],
) -> Tuning:
    """Add the column that ranks the candidates; by default the validation value of `objective`."""
    keys = Keys(table) if table else None
    if keys is None or (entry := keys.find("metric")) is None:
        if keys and (best := keys.find("best")):
            best.fail("best: requires the key metric in [tuning]")
        return replace(tuning, metric=f"mean_val_{objective.name}", objective=objective)
    field = entry.scalar(str)
    if field in TARGET_FIELDS or reads_test_data(field):
        entry.fail(
            f"metric: tuning must not depend on the test set, as '{field}' does; choose another "
            f"column, such as 'mean_val_{objective.name}'"
        )
    name = metric_of_field(field)
    if tuning.stopping and name is None:
        entry.fail(
            f"metric: '{field}' is known only at the end of a run, so early_stopping cannot use "
            "it; remove one of them"
        )
    check_metric(entry, cells)
    own = find_objective(cells, name) if name else Objective(field, _known_direction(field), 1.0)
    smallest = _read_direction(keys, field, own.minimize, is_needed=True)
    return replace(tuning, metric=field, objective=replace(own, minimize=smallest))


def _known_direction(field: str) -> bool | None:
    """Return whether a field that is no metric of the model is minimized; None if unknown."""
    return False if field in GOODPUT_FIELDS else None


def _read_cells(
    study: Keys,
    name: str,
    tuning: Tuning,
    draws: int,
    before: Sequence[str],
    after: Sequence[str],
    stack: ExitStack,
) -> list[Cell]:
    """Return the cross product of the methods and the settings."""
    methods, settings = _named(study, "methods", name), _named(study, "settings", "")
    shared = _read_base(entry, name, stack) if (entry := study.find("base")) else None
    forced = assigned_values(tuple(after))
    cells = []
    for (method, keys), folder in zip(methods.items(), folder_names(methods)):
        own_base = keys.find("base")
        base = _read_base(own_base, name, stack) if own_base else shared
        base = base or study.table.fail("base is missing")
        published = _read_published(keys.find("published"), list(settings))
        own_space = search_space.read(keys.find("tune"))
        for (setting, other), subfolder in zip(settings.items(), folder_names(settings)):
            inputs = [path for part in (study, keys, other) for path in _read_inputs(part)]
            own = (*keys.other_settings(), *other.other_settings())
            if both := own_space.keys() - search_space.without(own_space, keys.other_settings()):
                keys.require("tune").fail(f"tune: the method also sets {min(both)}; remove one")
            # A key that is set for this cell in particular is not tuned.
            space = search_space.read(study.find("tune")) | own_space
            space = search_space.without(space, (*own, *after))
            for key in space.keys() - search_space.without(space, tuning.settings):
                space[key].fail(f"tune: [tuning] also sets {key}, for all candidates; remove one")
            sources = base.sources | keys.other_entries() | other.other_entries() | space
            cells.append(
                Cell(
                    name=f"{folder}/{subfolder}" if setting else folder,
                    method=method,
                    setting=setting,
                    base=base.file,
                    settings=(*base.settings, *before, *own),
                    published=published.get(setting, Published()),
                    candidates=search_space.candidates(space, draws),
                    inputs=tuple(inputs),
                    sources={key: entry for key, entry in sources.items() if key not in forced},
                )
            )
    return cells


def _named(study: Keys, kind: str, default: str) -> dict[str, Keys]:
    """Return the entries of [methods] or [settings]; without that table, one empty entry."""
    entry = study.find(kind)
    if entry is None:
        return {default: Keys(replace(study.table, value={}))}
    if not isinstance(entry.value, dict) or not entry.value or "" in entry.value:
        entry.expected('a table of one or more names, such as "fast" = { optimizer.lr = 0.1 }')
    for label, value in entry.value.items():
        if not isinstance(value, dict):
            entry.child(label).expected('a table of keys, such as { protocol.name = "dsgd" }')
    return {label: Keys(entry.child(label)) for label in entry.value}


def _has_search_space(study: Keys) -> bool:
    return any(keys.find("tune") for keys in [study, *_named(study, "methods", "").values()])


def _read_base(entry: Entry, name: str, stack: ExitStack) -> _Base:
    directory = entry.document.directory
    if not isinstance(entry.value, dict):
        return _Base(directory / entry.scalar(str), (), {})
    keys = Keys(entry)
    if isinstance(entry.value.get("include"), str):
        file = directory / keys.require("include").scalar(str)
        return _Base(file, keys.other_settings(), keys.other_entries())
    keys.other_settings()  # refuses values that a scenario cannot have
    scenario, entries = {"name": name, **entry.value}, keys.other_entries()
    file = Path(stack.enter_context(_scenario.temporary_file(scenario, directory)))
    sources = {
        f"{file}:{number}": entries.get(line.partition("=")[0], entry)
        for number, line in enumerate(_scenario.assignments(scenario), 1)
    }
    return _Base(file, (), sources)


def _read_inputs(keys: Keys) -> list[str]:
    """Return the absolute paths in the key `inputs`."""
    entry, paths = keys.find("inputs"), []
    for item in entry.items("an array of files and directories") if entry else []:
        paths.append(
            os.path.abspath(item.document.directory / os.path.expanduser(item.scalar(str)))
        )
        if not os.path.exists(paths[-1]):
            item.fail(f"inputs: {paths[-1]} does not exist; correct or remove it")
    return paths


def _read_tuning(entry: Entry | None, seeds: list[int]) -> tuple[Tuning, int]:
    """Return [tuning], and the number of candidates to draw; 0 for a grid search."""
    if entry is None:
        return Tuning(seeds[:1]), 0
    keys = Keys(entry)
    draws, folds = keys.get("trials", 0), keys.get("folds", 0)
    if keys.find("trials") and not 1 <= draws <= search_space.CANDIDATES_MAX:
        keys.require("trials").expected(f"1 to {search_space.CANDIDATES_MAX}")
    if keys.find("folds") and not 2 <= folds <= _FOLDS_MAX:
        keys.require("folds").expected(f"2 or more, at most {_FOLDS_MAX}")
    own_seeds, stopping = _read_seeds(keys.find("seeds"), seeds[:1]), _read_stopping(keys)
    for key in ("metric", "best"):  # see `_with_tuning_metric`
        keys.find(key)
    settings, sources = keys.other_settings(), keys.other_entries()
    # Scenario keys are in tables, so any other key is a misspelled one of [tuning].
    for key, value in entry.value.items():
        if "." in key or isinstance(value, (dict, list)):
            keys.find(key)
    keys.finish()
    return Tuning(own_seeds, settings, folds, stopping, sources), draws


def _read_stopping(keys: Keys) -> Stopping | None:
    rule = keys.get("early_stopping", "none")
    if rule not in ("median", "halving", "none"):
        keys.require("early_stopping").expected('"median", "halving" or "none"')
    for key in ("min_epochs", "min_steps"):
        if (entry := keys.find(key)) and (entry.scalar(int) < 1 or rule == "none"):
            entry.fail(f"{key}: requires early_stopping and must be an integer >= 1")
    if keys.find("min_epochs") and (entry := keys.find("min_steps")):
        entry.fail("min_steps: conflicts with min_epochs; remove one of them")
    if (entry := keys.find("eta")) and (entry.scalar(int) < 2 or rule != "halving"):
        entry.fail('eta: requires early_stopping = "halving" and must be an integer >= 2')
    if rule == "none":
        return None
    return Stopping(rule, keys.get("min_epochs", 1), keys.get("min_steps", 0), keys.get("eta", 3))


def _read_direction(
    keys: Keys, field: str, declared: bool | None, *, is_needed: bool
) -> bool | None:
    """Return whether the smallest value of `field` is the best; None if that is unknown."""
    place = keys.find("metric") or keys.table
    if declared is None and field.startswith("worst_test_"):
        place.fail(
            f"metric: '{field}' needs a direction in the scenario; add evaluation.metric = "
            f'"{metric_of_field(field)}" and evaluation.mode = "min" or "max" there'
        )
    if best := keys.find("best"):
        if best.scalar(str) not in ("largest", "smallest"):
            best.expected('"largest" or "smallest"')
        return best.value == "smallest"
    if declared is None and is_needed:
        place.fail(
            f"metric: '{field}' does not declare whether lower or higher values are better; "
            'add best = "smallest" or best = "largest"'
        )
    return declared


def _read_seeds(entry: Entry | None, default: list[int]) -> list[int]:
    if entry is None:
        return default
    seeds = [item.scalar(int) for item in entry.items("an array of integers")]
    if not seeds or min(seeds) < 0 or len(set(seeds)) < len(seeds):
        entry.expected("one or more distinct non-negative integers")
    return seeds


def _read_target(entry: Entry | None, objective: Objective) -> float | None:
    """Return the test score at which `seconds_to_target` and `bytes_to_target` are measured."""
    if entry is None:
        return None
    target = entry.finite()
    if objective.name == "acc" and not 0 < target <= 1:
        entry.expected(
            'an accuracy in (0, 1]; for another target, set metric, such as "mean_test_loss"'
        )
    return target


def _read_published(entry: Entry | None, settings: list[str]) -> dict[str, Published]:
    """Return a method's published values by setting."""
    if entry is None:
        return {}
    if len(settings) == 1 and not isinstance(entry.value, dict):
        return {settings[0]: _read_published_runs(entry)}
    if not isinstance(entry.value, dict):
        entry.expected(f'values by setting, such as {{ "{settings[0]}" = 81.2 }}')
    keys = Keys(entry)
    cells = {setting: keys.find(setting) for setting in settings}
    keys.finish()
    return {setting: _read_published_runs(cell) for setting, cell in cells.items() if cell}


def _read_published_runs(cell: Entry) -> Published:
    what = 'a number, "NC" for a run that did not converge, or an array of these for several runs'
    runs = cell.items(what) if isinstance(cell.value, list) else [cell]
    converged = [run for run in runs if run.value != "NC"]
    if any(type(run.value) not in (int, float) for run in converged):
        cell.expected(what)
    return Published(tuple(run.finite() for run in converged), len(runs) - len(converged))
