"""Keeps a task's exception from ending a run with differential privacy, which would leak data.

This applies if the node itself adds the noise: in DP-SGD, or as a client that noises its upload.
It applies only on the real clock. A simulation protects nobody, so there an exception ends the run.

Crafted weights can make a pass fail for exactly the samples with some property: ``BCELoss``, for
example, raises an error for NaN. The end of the run would then reveal, without any noise, that such
a sample exists. The pass therefore counts as zero, and only the owner of the data is told.

On a GPU, such an error is a device-side assertion, after which the process cannot use the GPU any
more. The runtime then repeats the job in a new executor, which skips that pass.
"""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Any

import torch

from ..devices import wait_for
from ..errors import CorruptModelError, FailedPassError
from ..model.objective import Scores
from ..steps.training import StepResult, Trainer
from ..transport.task_wire import TrainingStep

#: Many training scripts call ``sys.exit`` if the loss is not finite.
_TASK_FAILURES = (Exception, SystemExit)

_reported: set[type] = set()


def _report_failure(unit: str, error: BaseException) -> None:
    """Warns once for each type of error, without a traceback, which would take noticeable time."""
    if type(error) not in _reported:
        _reported.add(type(error))
        print(
            f"warning: [privacy] counts each {unit} as zero for which the task raises {error!r}; "
            "for a traceback, simulate the run with --clock virtual",
            file=sys.stderr,
        )


class PrivatePasses:
    """Runs the passes whose failure must count as zero.

    Attributes:
        skipped: The ids of the current job's passes that have made an earlier executor unusable.
    """

    def __init__(self, device: torch.device, hides_failures: bool) -> None:
        self._device, self._hides_failures = device, hides_failures
        self.skipped: Collection[int] = ()

    def attempt[Result](self, unit: str, pass_id: int, work: Callable[[], Result]) -> Result | None:
        """Returns None if `work` fails. `pass_id` must be unique within the job."""
        if not self._hides_failures:
            return work()
        if pass_id in self.skipped:
            return None
        try:
            result = work()
            wait_for(self._device)  # or its failure would show in a later pass
        except CorruptModelError:
            raise
        except _TASK_FAILURES as error:
            _report_failure(unit, error)
            try:
                wait_for(self._device)
            except RuntimeError:
                raise FailedPassError(pass_id) from None
            return None
        return result


@dataclass(frozen=True)
class PrivateClientTrainer(Trainer):
    """The trainer of a client that adds noise to its upload. A failed step has a zero gradient."""

    passes: PrivatePasses

    def gradient(self, step: TrainingStep) -> StepResult:
        return self._attempt(step, functools.partial(super().gradient, step))

    def custom_step(self, step: TrainingStep, optimizers: Callable[[], Any]) -> StepResult:
        return self._attempt(step, functools.partial(super().custom_step, step, optimizers))

    def _attempt(self, step: TrainingStep, work: Callable[[], StepResult]) -> StepResult:
        if result := self.passes.attempt("local step", step.batches[0].seed, work):
            return result
        self.check()
        self.vectors.take_gradients()
        return StepResult(
            [(Scores(torch.zeros(())), 1) for _ in step.batches],
            {
                name: torch.zeros_like(parameter.value)
                for name, parameter in self.vectors.parameters.items()
            },
        )
