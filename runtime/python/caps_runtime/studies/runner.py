"""Runs a study, from its file to its table and figure.

First each cell is tuned, then it runs with all seeds. Each run is called a trial. Trials that the
output directory already holds are not repeated, unless their inputs have changed.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path

from .. import _files, _program
from .._console import wrapped
from .._errors import InputError, printable
from . import outputs, study_file
from .definition import Study
from .directory_lock import directory_lock
from .execution import TrialPool
from .finished import Finished, progress
from .metric_check import check_metric
from .planning import Options, Planner, check_options
from .program import Queries
from .source import Document
from .stopping import Schedule, schedules_of
from .trial import Trial, TrialFiles
from .tuning import Search, trials_csv


def local_or_installed(file: Path) -> Path:
    """Return `file`, or if it does not exist, the installed example at that path."""
    installed = Path(_program.find()).resolve().parents[1] / "share/caps" / file
    return installed if not file.exists() and installed.is_file() else file


def read_file(file: Path) -> tuple[Document, str]:
    """Return a study file and the name of the study."""
    name = Path(file.stem).stem  # delays.study.toml is called "delays"
    return Document.read(local_or_installed(file)), name


def run_study(
    document: Document, name: str, options: Options, log: Callable[[str], None]
) -> Finished:
    """Execute the trials that the output directory lacks, and write the table and the figure.

    Args:
        log: Receives the progress lines.

    Raises:
        RunError: The study, an option or a scenario is invalid; this is raised before any training.
            Or a run does not report the study's metric, which may show only after that run.
    """
    with closing(Queries(options.plugins)) as queries, ExitStack() as stack:
        study = study_file.parse(
            document,
            name,
            functools.partial(queries.objective, overrides=options.settings),
            functools.partial(
                check_metric,
                overrides=options.settings,
                functions=options.functions,
                queries=queries,
            ),
            before=options.base_settings,
            after=options.settings,
            stack=stack,
        )
        check_options(study, options)
        study = replace(study, seeds=study.seeds[: options.seeds], functions=options.functions)
        folder = options.out or default_folder(name)
        with directory_lock(folder):
            finished = _run_in(
                folder, study, options, queries, lambda line: log(wrapped(printable(line)))
            )
            # Write the outputs even after an interrupt, with the results so far.
            _save_choices(finished, options, queries)
            finished.text = printable(outputs.write(finished, queries))
            return finished


def _run_in(
    folder: Path, study: Study, options: Options, queries: Queries, log: Callable[[str], None]
) -> Finished:
    files = TrialFiles(study, folder, queries)
    pool = TrialPool(options, files, log)
    planner = Planner(study, options, folder, queries, files)

    def run(action: str, schedules: list[Schedule]) -> int:
        """Complete the schedules, and return the number of trials that were done before."""
        for schedule in schedules:
            schedule.due()  # stops the trials that successive halving dropped earlier
        selected = [trial for own in schedules for trial in own.trials if trial.is_selected]
        done = sum(trial.is_over for trial in selected)
        if selected and not pool.interrupts:
            log(
                f"{study.name}: {done} of {len(selected)} {action} done, {pool.jobs} at a time; "
                f"output in {folder}"
            )
        pool.run(
            schedules,
            lambda trial: log(f"[{pool.made}/{pool.due}] {progress(study, trial)}"),
        )
        return done

    # Plan every cell first, so that an invalid scenario fails before any training. This also finds
    # the results that `folder` already holds.
    tuned = {cell: planner.tuning_trials(cell) for cell in study.cells if cell.candidates}
    final = {cell: planner.final_trials(cell, None) for cell in study.cells if cell not in tuned}
    schedules = [own for trials in tuned.values() for own in schedules_of(study, trials)]
    done = run("tuning runs", schedules)

    searches = {cell: Search(study, cell, trials) for cell, trials in tuned.items()}
    for cell, search in searches.items():
        final[cell] = planner.final_trials(cell, search.best) if search.best else []
    trials = [trial for cell in study.cells for trial in final[cell]]
    done += run("runs", [Schedule(trials)])
    study = replace(study, secondary=study.secondary or _usual_columns(study, trials))
    return Finished(study, folder, trials, searches, done, pool.made, pool.interrupts > 0)


def _usual_columns(study: Study, trials: list[Trial]) -> tuple[str, ...]:
    """Return the further columns of a study that names none: the costs that its runs report."""
    outcomes = [trial.outcome for trial in trials if trial.outcome and trial.outcome.secondary]
    reported = dict.fromkeys(field for outcome in outcomes for field in outcome.secondary)
    columns = ["epsilon", "bytes_sent", "bytes_between_sites"]
    if any(outcome.is_projected for outcome in outcomes):
        columns += ["compute_utilization", "tokens_per_second"]
    columns.append("virtual_seconds" if "virtual_seconds" in reported else "wall_seconds")
    # A launched program logs metrics of its own choice, and may have no test set.
    if any(outcome.is_launched for outcome in outcomes):
        for prefix in ("mean_train_", "mean_val_", "mean_test_"):
            columns[:0] = [field for field in reported if field.startswith(prefix)]
    return tuple(field for field in columns if field in reported and field != study.metric)


def _save_choices(finished: Finished, options: Options, queries: Queries) -> None:
    """Write tuning.csv, and for each tuned cell best.toml, its scenario with the chosen values."""
    if finished.searches:
        text = trials_csv(finished.study, finished.searches.values())
        _files.write(finished.folder / "tuning.csv", text)
    else:
        _files.remove(finished.folder / "tuning.csv")
    for cell in finished.study.cells:
        file = _files.beneath(finished.folder, cell.name) / "best.toml"
        search = finished.searches.get(cell)
        if search and search.best:
            settings = (*cell.settings, *search.best.settings, *options.settings)
            _files.write(file, queries.scenario(cell.base, settings)["toml"])
        else:
            _files.remove(file)


def default_folder(name: str) -> Path:
    try:
        return _files.beneath(Path(), f"runs/{name}")
    except InputError as error:
        raise InputError(f"{error}; to write to runs/{name} anyway, name it with --out") from None
