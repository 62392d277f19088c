"""Parameter sweeps and hyperparameter searches: `caps_runtime.study` and the command `study`.

`runner` is the outline. It parses a `definition` with `study_file`, expands it into trials
(`planning`), lets the program train them (`execution`) while Optuna prunes (`stopping`), and
presents the `results` (`summary`, `page`). See runtime/experiments/study/README.md.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .. import _scenario
from .._errors import RunError

if TYPE_CHECKING:
    import pandas as pd

    from .runner import Finished


@dataclass(frozen=True, eq=False, repr=False)
class StudyResults:
    """The results of a study. Values are scaled as in its tables, so accuracy is in percent.

    Attributes:
        folder: The absolute path of the output directory, which holds study.html.
        tables: By title, the means of the study's metric, with the table's rows and columns. A
            search is sorted best first. NaN marks a cell that diverged, stopped or has not run.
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

    def __repr__(self) -> str:
        return f"<StudyResults in {self.folder}>"

    def _repr_markdown_(self) -> str:
        return self.markdown.replace("<", "&lt;")


def study(
    definition: str | os.PathLike[str] | Mapping[str, Any],
    overrides: Mapping[str, Any] | None = None,
    *,
    out: str | os.PathLike[str] | None = None,
    only: str | Sequence[str] = (),
    seeds: int | None = None,
    jobs: int = 1,
    threads: int | None = None,
    plugins: Sequence[str | os.PathLike[str]] = (),
    quiet: bool = False,
) -> StudyResults:
    """Run or resume a parameter sweep, as `caps_runtime study` does.

    Args:
        definition: A study file, or a dict with the same keys. In a dict, `base` may be a
            scenario as a dict, and `name` replaces the name of the file [study].
        overrides: Settings for every scenario, such as `{"training.epochs": 2}`.
        out: The output directory, whose completed runs are reused; by default runs/<name>.
        only: Run only cells whose name (table/row/column) contains one of these texts.
        seeds: Use only this many of the study's seeds.
        jobs: The number of concurrent runs.
        threads: Compute threads per run; by default the cores divided by `jobs`.
        plugins: Shared libraries that provide components.
        quiet: Do not print the progress and the tables.

    Raises:
        RunError: The study is invalid, a run failed, or all runs diverged.
        KeyboardInterrupt: After Ctrl-C, once the partial results are saved.
    """
    from .planning import Options
    from .runner import read_file, run_study
    from .source import Document

    for argument, count in {"seeds": seeds, "jobs": jobs, "threads": threads}.items():
        if count is not None and count < 1:
            raise ValueError(f"{argument}: expected 1 or more, found {count}")
    options = Options(
        settings=tuple(_scenario.assignments(overrides or {})),
        out=None if out is None else Path(out).expanduser(),
        only=(only,) if isinstance(only, str) else tuple(only),
        seeds=seeds,
        jobs=jobs,
        threads=threads,
        plugins=tuple(map(os.fspath, plugins)),
    )
    log = (lambda line: None) if quiet else print
    with ExitStack() as stack:
        if isinstance(definition, Mapping):
            keys = dict(definition)
            name = str(keys.pop("name", "study"))
            if isinstance(keys.get("base"), Mapping):
                scenario = {"name": name, **keys["base"]}
                keys["base"] = stack.enter_context(_scenario.temporary_file(scenario))
            document = Document("\n".join(_scenario.assignments(keys)))
        else:
            document, name = read_file(Path(definition).expanduser())
        finished = run_study(document, name, options, log)
    log(f"\n{finished.markdown}")
    exit_code, reason = finished.failure()
    if finished.is_interrupted:
        raise KeyboardInterrupt("the same call resumes the study")
    if exit_code != 0:
        raise RunError(f"{reason}; see {finished.folder / 'study.md'}", exit_code)
    return _results(finished)


def _results(finished: Finished) -> StudyResults:
    import pandas as pd

    from .results import runs_frame

    tables = {result.table.title: result for result in finished.tables}
    statistics = pd.concat({title: x.statistics() for title, x in tables.items()}, names=["table"])
    return StudyResults(
        folder=finished.folder.absolute(),
        tables={title: result.means() for title, result in tables.items()},
        statistics=statistics.reset_index("table").reset_index(drop=True),
        runs=runs_frame(finished.study, finished.trials),
        best={title: file.absolute() for title, file in finished.best.items()},
        markdown=finished.markdown,
    )
