"""Tuned comparisons of methods: `caps_runtime.study`, and the commands `study` and `compare`.

A study has methods and settings. Each pair of them is a cell, which is tuned on validation data and
then runs with all seeds. Each run is a trial. The guide is
runtime/docs/tutorials/compare_methods.md.

Start reading at `runner`, which calls the other modules in order. `study_file` parses the file into
a `definition`, and `planning` expands that into trials. `execution` and `slurm` run those whose
`inputs` have changed, while `stopping` ends poor ones early. `tuning` chooses the best values, and
`outputs` writes the results, whose numbers `columns` reads from the runs.
"""

from __future__ import annotations

import os
import warnings
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .. import _callbacks, _pickled, _private_tasks, _scenario
from .._errors import RunError
from .._termination import exiting_at_termination
from ..runs import _refuse_in_executor
from ..task import Task
from .callbacks import TrialRow
from .columns import ColumnFunction
from .results import StudyResults

if TYPE_CHECKING:
    from .finished import Finished


def study(
    definition: str | os.PathLike[str] | Mapping[str, Any],
    overrides: Mapping[str, Any] | None = None,
    *,
    task: Task | Callable[..., Task] | str | None = None,
    protocol: type | str | None = None,
    compressor: type | str | None = None,
    out: str | os.PathLike[str] | None = None,
    only: str | Sequence[str] = (),
    seeds: int | None = None,
    jobs: int | None = None,
    threads: int | None = None,
    slurm: bool = False,
    plugins: Sequence[str | os.PathLike[str]] = (),
    callbacks: Sequence[Callable[[TrialRow], Any]] = (),
    quiet: bool = False,
) -> StudyResults:
    """Run or resume a study, as `caps_runtime study` does.

    Args:
        definition: A study file, or a dict with the same keys. In a dict, a method may also be a
            protocol class or a protocol's name, and a method or setting may have its own `task`,
            `protocol` and `compressor`, like the arguments below. `name` names the study. A column
            in `metric`, `secondary` or `tuning.metric` may be a function of a `Run`.
        overrides: Settings for every scenario, such as `{"training.epochs": 2}`.
        task: Replaces the task of the base scenario, as in `run`. An object is pickled into `out`,
            unless the study sets ``[privacy]``.
            Completed runs are reused as long as its code and data stay the same.
        protocol: Replaces the protocol of the base scenario, in the same way.
        compressor: Replaces the compressor of the base scenario, in the same way.
        out: The output directory, whose completed runs are reused; by default runs/<name>.
        only: Run only cells whose name (method/setting) contains one of these texts.
        seeds: Use only this many of the study's seeds.
        jobs: The number of concurrent runs; by default 1.
        threads: Compute threads per run; by default the cores divided by `jobs`.
        slurm: Start each run as a step of the current Slurm job, whose `--ntasks` and
            `--cpus-per-task` are then the defaults of `jobs` and `threads`.
        plugins: Shared libraries that provide components.
        callbacks: As for `run`: each gets every row of metrics.csv of the runs that this call
            executes, and can end that run. `row.trial` has the run's `name`, `method`, `setting`,
            `seed` and `folder`, and as `candidate` the values that a tuning run tries, or None.
        quiet: Do not print the progress and the table. If a chosen value is the smallest or largest
            one tried, that warning goes to `warnings.warn` instead.

    Raises:
        RunError: The study is invalid, a run failed, or all runs diverged.
        ValueError: `seeds`, `jobs` or `threads` is less than 1.
        KeyboardInterrupt: After Ctrl-C, once the partial results are saved.
        SystemExit: With code 130 after SIGTERM or SIGHUP, once the partial results are saved.
        TypeError: A setting has no TOML representation, or a task or class cannot be pickled.
    """
    from . import results
    from .function_columns import named_functions
    from .planning import Options
    from .runner import default_folder, read_file, run_study
    from .source import Document

    _refuse_in_executor("study")
    for argument, count in {"seeds": seeds, "jobs": jobs, "threads": threads}.items():
        if count is not None and count < 1:
            raise ValueError(f"{argument}: expected 1 or more, found {count}")
    callbacks = _callbacks.checked(callbacks)
    functions: dict[str, ColumnFunction] = {}
    if isinstance(definition, Mapping):
        definition, functions = named_functions(definition)
        name = str(definition.get("name", "study"))
    else:
        document, name = read_file(Path(definition).expanduser())
    folder = default_folder(name) if out is None else Path(out).expanduser()
    given = definition if isinstance(definition, Mapping) else {"include": definition}
    privacy = _pickled.Privacy(_private_tasks.sets_privacy([given, overrides]))
    code = _pickled.settings(folder, privacy, task=task, protocol=protocol, compressor=compressor)
    options = Options(
        base_settings=tuple(_scenario.assignments(code)),
        settings=tuple(_scenario.assignments(overrides or {})),
        out=folder,
        only=(only,) if isinstance(only, str) else tuple(only),
        seeds=seeds,
        jobs=jobs,
        threads=threads,
        slurm=slurm,
        plugins=tuple(os.fspath(plugin) for plugin in plugins),
        functions=functions,
        callbacks=callbacks,
    )
    log = (lambda line: None) if quiet else print
    if isinstance(definition, Mapping):
        document = Document.of(_plain_definition(definition, folder, privacy))
    with exiting_at_termination():
        finished = run_study(document, name, options, log)
    log(f"\n{finished.text.rstrip()}")
    scenarios = [*folder.glob("**/seed-*/scenario.toml"), *folder.glob("**/best.toml")]
    _pickled.remove_unused(folder, scenarios)
    _warn(finished, quiet=quiet)
    raise_on_failure(finished)
    return results.of(finished)


def raise_on_failure(finished: Finished) -> None:
    exit_code, reason = finished.failure()
    if finished.is_interrupted:
        raise KeyboardInterrupt("the same call resumes the study")
    if exit_code != 0:
        raise RunError(f"{reason}; see {finished.folder / 'study.html'}", exit_code)


def _plain_definition(
    definition: Mapping[str, Any], folder: Path, privacy: _pickled.Privacy
) -> dict[str, Any]:
    """Return the keys of a study, with scenario keys in place of Python objects."""
    keys = {key: value for key, value in definition.items() if key != "name"}
    for kind in ("methods", "settings"):
        if isinstance(keys.get(kind), Mapping):  # the parser refuses anything else
            keys[kind] = {
                label: _plain_part(part, folder, privacy) for label, part in keys[kind].items()
            }
    return keys


def _plain_part(part: Any, folder: Path, privacy: _pickled.Privacy) -> Any:
    """Pickle the task and the classes of a method or setting, and return its scenario keys."""
    if isinstance(part, str) and ":" not in part:
        return {"protocol.name": part}
    if isinstance(part, (str, type)):
        part = {"protocol": part}
    elif isinstance(part, Task) or callable(part):
        part = {"task": part}
    if not isinstance(part, Mapping):
        return part
    code = {
        kind: part[kind]
        for kind in ("task", "protocol", "compressor")
        if kind in part and not isinstance(part[kind], Mapping)
    }
    others = {key: value for key, value in part.items() if key not in code}
    if isinstance(code.get("protocol"), str) and ":" not in code["protocol"]:
        others = {"protocol.name": code.pop("protocol"), **others}
    return _pickled.settings(folder, privacy, **code) | others


def _warn(finished: Finished, *, quiet: bool) -> None:
    """Warn of too narrow searches, if no table was printed."""
    for search in finished.searches.values() if quiet else []:
        for text in search.warnings:
            warnings.warn(text, RuntimeWarning, stacklevel=3)
