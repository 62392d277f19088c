"""Refuses to hold out training samples that are augmented.

Validation and test samples that come from ``Task.train`` would pass through its random transforms,
and so give wrong scores. The runtime cannot turn those transforms off.
"""

from __future__ import annotations

from collections.abc import Callable

from ...task import Task
from ..errors import TaskError
from ..transport.task_wire import Settings
from .datasets import PrivateSplit, Split


def check_held_out_samples(
    task: Task, settings: Settings, split: object, seed: Callable[[int], None]
) -> None:
    """Raises TaskError if the run holds out samples of `split` that change between two reads.

    `seed` seeds all random generators. A `PrivateSplit` checks each dataset when it builds it.
    """
    if settings.holdouts.takes_validation and task.validation is None:
        advice = "pass a set without random transforms as Task.validation"
    elif settings.holdouts.takes_tests:
        advice = (
            "replace evaluation.client_holdout with a function of the node as Task.test, whose "
            "sets have no random transforms"
        )
    else:
        return

    def check(part: Split | None, seed: Callable[[int], None]) -> None:
        if part is None:
            raise TaskError(f"the samples of a stream cannot be held out; {advice}")
        if part.has_changing_samples(seed):
            raise TaskError(
                "the samples of Task.train change between two reads, as with augmentation, so "
                f"those that are held out would give wrong scores; {advice}"
            )

    if isinstance(split, PrivateSplit):
        split.check_holdout = check
    elif isinstance(split, Split):
        check(split, seed)
