"""What a study has produced, from which its table and figure are made."""

from __future__ import annotations

import math
from dataclasses import dataclass
from pathlib import Path

from ..report.formats import duration
from .definition import Cell, Study, metric_of_field
from .digits import rounded
from .metric_check import RUN_FIELDS
from .trial import DIVERGED, INTERRUPTED, Trial
from .tuning import Search

#: The exit code for invalid input.
_INVALID = 2


@dataclass
class Finished:
    """A study whose trials have ended.

    Attributes:
        trials: The runs that the table shows. A cell whose search has chosen nothing has none.
        searches: The tuning of each cell that has keys to tune.
        runs_before, runs_made: The number of selected trials that needed no execution, and the
            number of executions.
        text: The results, as they are printed.
    """

    study: Study
    folder: Path
    trials: list[Trial]
    searches: dict[Cell, Search]
    runs_before: int
    runs_made: int
    is_interrupted: bool
    text: str = ""

    @property
    def all_trials(self) -> list[Trial]:
        """The trials of the searches, and then those of the table."""
        return [trial for search in self.searches.values() for trial in search.trials] + self.trials

    def failure(self) -> tuple[int, str]:
        """Return the exit code and its reason. Divergence counts only if no trial completed.

        A trial is selected unless `--only` excludes it. Its result is final if it has completed or
        diverged; any other result is a failure.
        """
        if self.is_interrupted:
            return INTERRUPTED, "interrupted"
        ended = {own: own.result for own in self.all_trials if own.is_selected and own.result}
        for trial, result in ended.items():
            if not result.is_final:
                return result.exit_code, progress(self.study, trial)
        if ended and all(result.diverged for result in ended.values()):
            others = ", or a column's function returned no number" if self.study.functions else ""
            return DIVERGED, f"all runs diverged{others}"
        # A cell without results may be the one whose protocol logs the metric.
        is_complete = all(trial.is_over for trial in self.all_trials)
        if is_complete and (problems := self.unknown_columns()):
            return _INVALID, problems[0]
        return 0, ""

    def unknown_columns(self) -> list[str]:
        """Describe each column of `secondary` that none of the completed runs knows."""
        outcomes = [own.outcome for own in self.trials if own.outcome and own.outcome.secondary]
        problems = []
        for name in self.study.secondary if outcomes else ():
            # Only some scenarios have a field such as epsilon. The table omits its column.
            if name not in RUN_FIELDS and all(name in own.unknown for own in outcomes):
                similar = next(filter(None, (own.unknown[name] for own in outcomes)), None)
                advice = f"did you mean '{similar}'?" if similar else "correct or remove it"
                problems.append(f"secondary: no run reports '{name}'; {advice}")
        return problems


def progress(study: Study, trial: Trial) -> str:
    """Describe a trial that has just ended, or that successive halving has paused."""

    def score(value: float) -> str:
        if metric_of_field(trial.metric) is None:
            return f"{value:g}"
        objective = study.tuning.objective if trial.candidate else study.objective
        return rounded(objective.scale * value, None, objective.digits)

    def after(position: int) -> str:
        return f"{score(trial.value_at(position))} after {trial.unit} {position}"

    outcome = trial.outcome
    if trial.stopped_at is not None:
        state = "diverged (NC)" if trial.result else f"{after(trial.stopped_at)}, stopped"
    elif outcome is None:
        state = after(trial.position) if trial.values else "not evaluated"
    else:
        if outcome.value is None:
            state = "diverged (NC)" if outcome.diverged else f"failed: {outcome.error}"
        else:
            state = "completed" if math.isnan(outcome.value) else score(outcome.value)
        state += f"{', degraded' if outcome.degraded else ''}, {duration(outcome.wall_seconds)}"
    return f"{trial.name}: {state}"
