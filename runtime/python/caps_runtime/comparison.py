"""`compare`, which tabulates the final metrics of runs, after training them if necessary."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from . import _program
from .runs import Run, _output_folder, _set_flags, _train

if TYPE_CHECKING:
    import pandas as pd


def compare(
    *runs: Run | str | os.PathLike[str],
    overrides: Mapping[str, Any] | None = None,
    seeds: int | None = None,
    out: str | os.PathLike[str] | None = None,
    force: bool = False,
    threads: int | None = None,
) -> pd.DataFrame:
    """Return one row per run: its final metrics, and the scenario keys in which the runs differ.

    The metrics are those of `caps_runtime report --tables` (final.csv), followed by `source`, the
    path of the run. Reading a run executes none of its code.

    Args:
        runs: `Run` objects, run directories or recordings. You can instead pass scenario files
            (.toml), which are then run first. All other arguments apply only to scenario files.
        overrides: Settings for every scenario, such as `{"training.epochs": 1}`.
        seeds: Runs per scenario, with consecutive seeds starting at the scenario's; by default 1.
        out: The directory for the runs; by default runs/compare-<time>.
        force: Replace earlier results in `out`.
        threads: Compute threads; by default one per core.

    Raises:
        RunError: A run is missing or corrupt, a scenario is invalid, or training failed.
        ValueError: There are no runs, scenarios are mixed with runs, or an argument has no effect.
        TypeError: A run is neither a `Run` nor a path, or a setting has no TOML representation.
        FileExistsError: `out` is not empty and `force` is not set.
    """
    for run in runs:
        if not isinstance(run, (Run, str, os.PathLike)):
            raise TypeError(
                f"expected a Run or a path, found {type(run).__name__}; "
                "pass several runs as separate arguments, as in compare(*runs)"
            )
    paths = [run.folder if isinstance(run, Run) else Path(run).expanduser() for run in runs]
    are_scenarios = {path.suffix == ".toml" and not path.is_dir() for path in paths}
    if len(are_scenarios) != 1:
        raise ValueError("expected either runs or scenario files, and at least one")
    options = _set_flags(overrides) + _program.flags(seeds=seeds, threads=threads)
    if are_scenarios == {False}:
        if options or out is not None or force:
            raise ValueError(
                "overrides, seeds, out, force and threads apply only to scenario files"
            )
        return _tabulate(paths)
    with _output_folder(out, "compare", force) as folder:
        options += _program.flags(out=folder, force=force)
        _train(["compare", *options, "--", *map(str, paths)], Run(folder))
    # files.txt lists the outputs of this command, among them a directory NAME-seedN for each run.
    results = [folder / name for name in (folder / "files.txt").read_text().splitlines()]
    return _tabulate(sorted(filter(Path.is_dir, results), key=_name_and_seed))


def _name_and_seed(run: Path) -> tuple[str, int]:
    name, _, seed = run.name.rpartition("-seed")
    return name, int(seed)


def _tabulate(paths: Sequence[Path]) -> pd.DataFrame:
    """Return a table of the runs' final metrics and of the settings in which they differ."""
    import pandas as pd

    from .report import data, tables

    runs = [data.read_metrics(path) for path in paths]
    final = tables.final_table(runs)
    frame = pd.DataFrame(final.rows, columns=[column.key for column in final.columns])
    numeric = [column.key for column in final.columns if column.format]
    frame[numeric] = frame[numeric].apply(pd.to_numeric)
    settings = {
        key: [_from_toml(value) for value in values]
        for key, values in tables.differing_settings(runs).items()
        if key not in frame
    }
    further = pd.DataFrame({"source": [run.source for run in runs], **settings})
    return frame.join(further).set_index("run")


def _from_toml(value: str | None) -> Any:
    """Convert a number, bool, string or array; leave other values as text."""
    with suppress(ValueError):
        return None if value is None else json.loads(value)
    return value
