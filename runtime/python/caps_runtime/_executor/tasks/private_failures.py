"""Keeps a task's exception from ending a run with differential privacy, which would leak data.

This applies if the node itself adds the noise: in DP-SGD, or as a client that noises its upload.

Crafted weights can make a pass fail for exactly the samples with some property: ``BCELoss``, for
example, raises an error for NaN. The end of the run would then reveal, without any noise, that such
a sample exists. The pass therefore counts as zero, and only the owner of the data is told.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

import torch

from ..errors import CorruptModelError
from ..model.objective import Scores
from ..transport.task_wire import TrainingStep
from .training import StepResult, Trainer

#: Many training scripts call ``sys.exit`` if the loss is not finite.
TASK_FAILURES = (Exception, SystemExit)

_reported: set[type] = set()


def report_failure(unit: str, error: BaseException) -> None:
    """Warns once for each type of error, without a traceback, which would take noticeable time."""
    if type(error) not in _reported:
        _reported.add(type(error))
        print(
            f"warning: [privacy] counts each {unit} as zero for which the task raises {error!r}; "
            "for a traceback, simulate the run without [privacy]",
            file=sys.stderr,
        )


class PrivateClientTrainer(Trainer):
    """The trainer of a client that adds noise to its upload. A failed step has a zero gradient."""

    def gradient(self, step: TrainingStep) -> StepResult:
        try:
            return super().gradient(step)
        except TASK_FAILURES as error:
            return self._failed_step(step, error)

    def custom_step(self, step: TrainingStep, optimizers: Callable[[], Any]) -> StepResult:
        try:
            return super().custom_step(step, optimizers)
        except TASK_FAILURES as error:
            return self._failed_step(step, error)

    def _failed_step(self, step: TrainingStep, error: BaseException) -> StepResult:
        if isinstance(error, CorruptModelError):
            raise error
        report_failure("local step", error)
        self.check()
        self.vectors.take_gradients()
        return StepResult(
            [(Scores(torch.zeros(())), 1) for _ in step.batches],
            {
                name: torch.zeros_like(parameter.value)
                for name, parameter in self.vectors.parameters.items()
            },
        )
