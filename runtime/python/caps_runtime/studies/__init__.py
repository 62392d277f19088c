"""Parameter sweeps and hyperparameter searches: `caps_runtime.study` and the command `study`.

A study consists of tables. Each cell of a table is a scenario, and a trial is one run of a cell
with one seed and fold. The guide is runtime/experiments/study/README.md.

Start reading at `runner`, which calls the other modules in order. `study_file` parses the file into
a `definition`, and `planning` expands that into trials. `execution` and `slurm` run the trials,
while `stopping` ends poor ones early. `results` aggregates them for `summary` and `page`.
"""

from __future__ import annotations

import os
import warnings
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .. import _pickled, _scenario
from .._errors import RunError
from ..runs import _refuse_in_executor, _warn_of_private_pickle
from ..task import Task

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

    from .runner import Finished
    from .source import Document


@dataclass(frozen=True, eq=False, repr=False)
class StudyResults:
    """The results of a study. Values are scaled as in its tables, so accuracy is in percent.

    Attributes:
        folder: The absolute path of the output directory, which holds study.html.
        tables: One DataFrame per table title, with the mean of the study's metric in each cell. The
            rows of a search are sorted best first. NaN marks a cell that diverged, was stopped
            early or has not run.
        statistics: One row per cell and metric: `table`, and the columns of results.csv.
        runs: One row per run: `table`, `row`, `column`, `seed`, `fold`, `status` ("completed",
            "diverged", "failed", "stopped" or "pending"), the metrics, and `folder` for `load`.
        best: By title, the scenario file with the best configuration of each search.
        markdown: The tables as printed.
    """

    folder: Path
    tables: dict[str, pd.DataFrame]
    statistics: pd.DataFrame
    runs: pd.DataFrame
    best: dict[str, Path]
    markdown: str
    _finished: Finished

    def plot(
        self,
        metric: str | None = None,
        *,
        x: str | None = None,
        table: str | None = None,
        rows: str | Sequence[str] | None = None,
        columns: str | Sequence[str] | None = None,
        ax: Axes | None = None,
    ) -> Axes:
        """Plot each cell's mean ± standard deviation over seeds and folds, and return the axes.

        A run contributes the latest mean over its nodes at each `x`. A line starts once all its
        runs have a value. Runs that diverged are left out, which the legend says.

        Args:
            metric: A column of metrics.csv, such as "train_loss" or "mean_model_test_acc". By
                default the test value of the study's metric, or else of the primary metric.
            x: "time" (seconds), "bytes" (sent by all nodes), "step", or by default the unit in
                which the runs count, such as "epoch". Runs with `evaluation.interval` have only
                "time", their default, and "bytes".
            table: A title; required if there are several tables.
            rows: The labels of the rows to plot; by default all.
            columns: The same for the columns.
            ax: The axes to draw into; by default those of a new pyplot figure.

        Raises:
            ValueError: A metric, axis, table, row or column is unknown; the message lists the
                choices.
        """
        from ..report.plot import show
        from .program import Queries
        from .seed_curves import SeedCurves

        tables = {result.table.title: result for result in self._finished.tables}
        if table is None and len(tables) == 1:
            (table,) = tables
        if table not in tables:
            raise ValueError(f"table: expected one of {list(tables)}, found {table!r}")
        with closing(Queries([])) as queries:
            curves = SeedCurves(tables[table].select(rows, columns), queries)
        metric = metric or f"test_{self._finished.study.objective.name}"
        return show(curves.chart(metric, x or curves.x_choices[0]), ax)

    def __repr__(self) -> str:
        return f"<StudyResults in {self.folder}>"

    def _repr_markdown_(self) -> str:
        return self.markdown.replace("<", "&lt;")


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
    quiet: bool = False,
) -> StudyResults:
    """Run or resume a parameter sweep, as `caps_runtime study` does.

    Args:
        definition: A study file, or a dict with the same keys. A dict allows more than a file. Its
            `base` may be a scenario as a dict, and its `name` names the study (by default,
            `study-<first title>`). A table, row or column may have a dict as its `set`, and its own
            `task`, `protocol` and `compressor`.
        overrides: Settings for every scenario, such as `{"training.epochs": 2}`.
        task: Replaces the task of the base scenario, as in `run`. An object is pickled into `out`.
            Completed runs are reused as long as that pickle stays the same.
        protocol: Replaces the protocol of the base scenario, in the same way.
        compressor: Replaces the compressor of the base scenario, in the same way.
        out: The output directory, whose completed runs are reused; by default runs/<name>.
        only: Run only cells whose name (table/row/column) contains one of these texts.
        seeds: Use only this many of the study's seeds.
        jobs: The number of concurrent runs; by default 1.
        threads: Compute threads per run; by default the cores divided by `jobs`.
        slurm: Start each run as a step of the current Slurm job, whose `--ntasks` and
            `--cpus-per-task` are then the defaults of `jobs` and `threads`.
        plugins: Shared libraries that provide components.
        quiet: Do not print the progress and the tables. If the best value of a search is the
            smallest or largest one tried, that warning goes to `warnings.warn` instead.

    Raises:
        RunError: The study is invalid, a run failed, or all runs diverged.
        ValueError: `seeds`, `jobs` or `threads` is less than 1.
        KeyboardInterrupt: After Ctrl-C, once the partial results are saved.
        TypeError: A setting has no TOML representation, or a task or class cannot be pickled.
    """
    from .planning import Options
    from .runner import default_folder, read_file, run_study

    _refuse_in_executor("study")
    for argument, count in {"seeds": seeds, "jobs": jobs, "threads": threads}.items():
        if count is not None and count < 1:
            raise ValueError(f"{argument}: expected 1 or more, found {count}")
    if isinstance(definition, Mapping):
        name = str(definition.get("name", _default_name(definition)))
    else:
        document, name = read_file(Path(definition).expanduser())
    folder = default_folder(name) if out is None else Path(out).expanduser()
    code = _pickled.settings(folder, task=task, protocol=protocol, compressor=compressor)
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
    )
    log = (lambda line: None) if quiet else print
    with ExitStack() as stack:
        if isinstance(definition, Mapping):
            document = _document(definition, name, folder, stack)
        finished = run_study(document, name, options, log)
    log(f"\n{finished.markdown}")
    _pickled.remove_unused(folder, folder.glob("*/*/*/seed-*/scenario.toml"))
    _warn(finished, quiet=quiet)
    exit_code, reason = finished.failure()
    if finished.is_interrupted:
        raise KeyboardInterrupt("the same call resumes the study")
    if exit_code != 0:
        raise RunError(f"{reason}; see {finished.folder / 'study.md'}", exit_code)
    return _results(finished)


def _default_name(definition: Mapping[str, Any]) -> str:
    """Name a study after its first table, so that different studies keep their own summaries."""
    from .definition import slugify

    try:
        return f"study-{slugify(definition['table'][0]['title'])}"
    except (LookupError, TypeError):  # the parser will say what is wrong
        return "study"


def _document(definition: Mapping[str, Any], name: str, folder: Path, stack: ExitStack) -> Document:
    """Convert a study's dict to TOML, so that it takes the same parser as a study file.

    If the base scenario is a dict too, it becomes a temporary file that lives as long as `stack`.
    """
    from .source import Document

    keys = _with_plain_parts(
        {key: value for key, value in definition.items() if key != "name"}, folder
    )
    if isinstance(keys.get("base"), Mapping):
        keys["base"] = stack.enter_context(_scenario.temporary_file({"name": name, **keys["base"]}))
    return Document("\n".join(_scenario.assignments(keys)))


def _with_plain_parts(keys: dict[str, Any], folder: Path) -> dict[str, Any]:
    """Return `keys` with `_plain_part` applied to each of its tables, rows and columns."""
    return keys | {
        kind: [
            _plain_part(part, folder) if isinstance(part, Mapping) else part for part in keys[kind]
        ]
        for kind in ("table", "row", "column")
        if isinstance(keys.get(kind), (list, tuple))
    }


def _plain_part(part: Mapping[str, Any], folder: Path) -> dict[str, Any]:
    """Turn the Python values of a table, row or column into the strings of its `set`."""
    keys = _with_plain_parts(dict(part), folder)
    code = {kind: keys.pop(kind, None) for kind in ("task", "protocol", "compressor")}
    settings = keys.get("set", [])
    if isinstance(settings, Mapping):
        settings = _scenario.assignments(settings)
    if isinstance(settings, (list, tuple)):  # the parser refuses anything else
        keys["set"] = [*_scenario.assignments(_pickled.settings(folder, **code)), *settings]
    return keys


def _warn(finished: Finished, *, quiet: bool) -> None:
    """Warn of pickled private data and, if no tables were printed, of too narrow searches."""
    if any(finished.folder.glob("pickled_task_*.pt")):
        for trial in finished.trials:
            if trial.outcome and trial.outcome.is_final:
                _warn_of_private_pickle(finished.folder, trial.folder)
    for table in finished.tables if quiet else []:
        for text in table.edge_warnings():
            warnings.warn(text, RuntimeWarning, stacklevel=3)


def _results(finished: Finished) -> StudyResults:
    import pandas as pd

    from .results import runs_frame

    tables = {result.table.title: result for result in finished.tables}
    statistics = pd.concat(
        {title: result.statistics() for title, result in tables.items()}, names=["table"]
    )
    return StudyResults(
        folder=finished.folder.absolute(),
        tables={title: result.means() for title, result in tables.items()},
        statistics=statistics.reset_index("table").reset_index(drop=True),
        runs=runs_frame(finished.study, finished.trials),
        best={title: file.absolute() for title, file in finished.best.items()},
        markdown=finished.markdown,
        _finished=finished,
    )
