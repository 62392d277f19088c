"""Tells the callbacks of `study` which trial a row of metrics.csv belongs to."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any


@dataclass(frozen=True)
class TrialInfo:
    """Identifies one run of a study.

    Attributes:
        name: Unique within the study, such as "d-sgd/iid seed 1".
        setting: Empty if the study has no settings.
        candidate: The values that a tuning run tries, by scenario key; None for a final run.
        folder: The run's directory.
    """

    name: str
    method: str
    setting: str
    seed: int
    candidate: dict[str, Any] | None
    folder: Path


class TrialRow(dict[str, float]):
    """A row of metrics.csv as a callback of `run` gets it, with the attribute `trial`."""

    def __init__(self, row: dict[str, float], trial: TrialInfo) -> None:
        super().__init__(row)
        self.trial = trial
