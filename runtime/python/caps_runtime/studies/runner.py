"""Runs a study, a sweep over scenario keys, from its file to its tables and figures.

Each run is called a trial. Trials that the output directory already holds are not repeated.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from .. import _files, _program
from .._errors import InputError, printable
from . import page, study_file, summary
from .definition import Study
from .directory_lock import directory_lock
from .execution import TrialPool
from .metric_check import check_metric
from .planning import Options, check_options, plan_trials
from .program import Queries
from .results import TableResult
from .source import Document
from .stopping import schedules_of
from .text import shortest
from .trial import DIVERGED, INTERRUPTED, Trial, TrialFiles


@dataclass
class Finished:
    """A study whose output files are written.

    Attributes:
        markdown: The content of study.md.
        best: The best scenario file of each search, by table title.
        runs_before, runs_made: The number of selected trials that had already ended at the start,
            and the number of executions since then.
    """

    study: Study
    folder: Path
    trials: list[Trial]
    tables: list[TableResult]
    markdown: str
    best: dict[str, Path]
    runs_before: int
    runs_made: int
    is_interrupted: bool

    def failure(self) -> tuple[int, str]:
        """Return the exit code and its reason. Divergence counts only if no trial completed.

        A trial is selected unless `--only` excludes it. Its result is final if it has completed or
        diverged; any other result is a failure.
        """
        if self.is_interrupted:
            return INTERRUPTED, "interrupted"
        ended = {trial: trial.result for trial in self.trials if trial.is_selected and trial.result}
        for trial, result in ended.items():
            if not result.is_final:
                return result.exit_code, summary.progress(self.study, trial)
        if ended and all(result.diverged for result in ended.values()):
            return DIVERGED, "all runs diverged"
        return 0, ""


def read_file(file: Path) -> tuple[Document, str]:
    """Return a study file, or the installed example at that path, and the name of the study."""
    installed = Path(_program.find()).resolve().parents[1] / "share/caps" / file
    document = Document.read(installed if not file.exists() and installed.is_file() else file)
    return document, Path(file.stem).stem  # delays.study.toml is called "delays"


def run_study(
    document: Document, name: str, options: Options, log: Callable[[str], None]
) -> Finished:
    """Execute the trials that the output directory lacks, and write the tables and figures.

    Args:
        log: Receives the progress lines.

    Raises:
        RunError: The study, an option or a scenario is invalid; this is raised before any training.
            Or a run does not report the study's metric, which may show only after that run.
    """
    with closing(Queries(options.plugins)) as queries:
        find_objective = functools.partial(queries.objective, overrides=options.settings)
        check = functools.partial(check_metric, overrides=options.settings, queries=queries)
        study = study_file.parse(document, name, find_objective, check, options.base_settings)
        check_options(study, options)
        study = replace(study, seeds=study.seeds[: options.seeds])
        folder = options.out or default_folder(name)
        with directory_lock(folder):
            return _run_in(folder, study, options, queries, log)


def _run_in(
    folder: Path, study: Study, options: Options, queries: Queries, log: Callable[[str], None]
) -> Finished:
    pool = TrialPool(study, options, TrialFiles(study, queries), log)
    # Plan all trials first, so that an invalid scenario fails before any training. This also finds
    # the results that `folder` already holds.
    planned = {table: plan_trials(study, table, options, folder, queries) for table in study.tables}
    trials = [trial for own in planned.values() for trial in own]
    schedules = [
        schedule
        for table in planned
        for schedule in schedules_of(table, planned[table], study.objective)
    ]
    for schedule in schedules:
        # Stops the trials that successive halving has dropped in earlier invocations, so that they
        # count as done below.
        schedule.due()
    selected = sum(trial.is_selected for trial in trials)
    done = sum(trial.is_selected and trial.is_over for trial in trials)
    log(
        f"{study.name}: {done} of {selected} runs done, {selected - done} remaining, "
        f"{pool.jobs} at a time; output in {folder}"
    )
    pool.run(
        schedules,
        lambda trial: log(printable(f"[{pool.made}/{pool.due}] {summary.progress(study, trial)}")),
    )

    # Write the outputs even after an interrupt, with the results so far.
    tables = [TableResult(study, table, own) for table, own in planned.items()]
    markdown = summary.markdown(study, tables, trials)
    best = {}
    for result in tables:
        title, directory = result.table.title, _files.make_directory(folder, result.table.folder)
        statistics = result.statistics().to_csv(index=False, float_format=shortest)
        _files.write(directory / "results.csv", statistics)
        if cell := result.best:
            best[title] = directory / "best.toml"
            scenario = queries.scenario(study.base, cell.settings + options.settings)
            _files.write(best[title], scenario["toml"])
            so_far = "" if all(trial.is_over for trial in planned[result.table]) else " so far"
            markdown += f"Best configuration of {title}{so_far}: {best[title]}.\n"
    markdown = printable(markdown)
    _files.write(folder / "study.md", markdown)
    page.write(folder, study, tables, queries)
    is_interrupted = pool.interrupts > 0
    return Finished(study, folder, trials, tables, markdown, best, done, pool.made, is_interrupted)


def default_folder(name: str) -> Path:
    try:
        return _files.beneath(Path(), f"runs/{name}")
    except InputError as error:
        raise InputError(f"{error}; to write to runs/{name} anyway, name it with --out") from None
