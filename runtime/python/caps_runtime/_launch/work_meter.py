"""Measures a launched program's work in training steps and FLOPs, for its simulated time.

The runtime charges `compute.step_time` per step. With `compute.peak_tflops`, it charges
`seconds_per_flop` per FLOP instead, and with `compute.measure`, the real CPU time.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator, Sequence

from .._executor.transport.program_wire import Settings

#: The forward pass's share of a step; a backward pass has twice its FLOPs.
_FORWARD = 1 / 3
#: Warn if the FLOPs of the first step and of the mean step differ by more than a factor of
#: `_DEVIATION_MAX`, provided that there were `_COMPARED_STEPS_MIN` steps.
_COMPARED_STEPS_MIN, _DEVIATION_MAX = 5, 1.5
#: Launching a GPU kernel from Python takes at least about this long.
_KERNEL_SECONDS = 5e-6


class _ThreadState(threading.local):
    is_in_backward = False
    has_trained = False


class WorkMeter:
    """Counts a launched program's FLOPs and training steps, from which its compute time follows.

    With `compute.step_time`, the FLOPs of the first step define the unit: if that step has 3
    GFLOPs, a later evaluation of 1 GFLOP takes a third of `step_time`. The unit is unknown until
    the first step ends, so earlier work is charged at that point.

    A step ends when an optimizer applies, or the program discards, the gradients of one or more
    backward passes. In a program without an optimizer, it ends with each backward pass.

    Attributes:
        steps: The completed steps.
        step_flops: The FLOPs that count as one step; 0 until a step with FLOPs has ended.
        has_optimizer: Whether the program has created a torch.optim optimizer.
        largest_parameter: The bytes of the largest tensor that the first step trained.
    """

    def __init__(
        self,
        settings: Settings,
        warn: Callable[[str], None],
        on_step: Callable[[], None] = lambda: None,
        on_phase: Callable[[], None] = lambda: None,
    ) -> None:
        """Calls `on_step` when training continues after a step, and `on_phase` before and after
        each backward pass."""
        self.warn, self._on_step, self._on_phase = warn, on_step, on_phase
        self.thread = _ThreadState()
        self.reset(settings)

    def reset(self, settings: Settings, known_step_flops: float = 0) -> None:
        """Starts counting anew, as for the next call of a Flower client.

        `known_step_flops` is the FLOPs that count as one step if the program takes no step itself.
        """
        self.steps, self.step_flops, self.has_optimizer = 0, 0.0, False
        self.largest_parameter = 0
        self._settings, self._known_step_flops = settings, known_step_flops
        self._is_step_unreported = self._is_update_in_backward = self._has_gradients = False
        #: The backward passes of the current step.
        self._passes = 0
        #: Running totals: all FLOPs, the FLOPs of training, and the FLOPs of training up to the end
        #: of the last backward pass.
        self._flops = self._training_flops = self._gradient_flops = 0.0
        #: The totals that `take` has returned, and the most FLOPs that one call of it returned.
        self._taken_steps = self._taken_flops = self._largest_take = 0.0
        #: The steps that ended before any had FLOPs. Each still costs a whole `step_time`.
        self._empty_steps = 0
        self._operators = 0
        #: The scalars of the backward passes of the current step, and their sum in the last one.
        self._losses: list[float] = []
        self._step_loss: float | None = None

    @property
    def scale(self) -> float:
        """The FLOPs that take `compute.step_time`; 0 if they are unknown, or it does not apply."""
        return 0 if self._settings.seconds_per_flop else self.step_flops

    @property
    def has_begun_training(self) -> bool:
        return bool(self.steps or self._passes)

    def take(self) -> tuple[float, float]:
        """Returns the work since the last call, in steps and in FLOPs."""
        flops, self._taken_flops = self._flops - self._taken_flops, self._flops
        self._largest_take = max(self._largest_take, flops)
        # Convert the running total instead of the new FLOPs, so that the work from before the unit
        # was known is charged as soon as it is.
        total: float = self._empty_steps
        if self.step_flops:
            total += self._flops / self.step_flops
        elif flops and not self.has_optimizer:  # no step may ever come
            total = self._taken_steps + flops / self._assumed_step_flops()
        steps = max(0.0, total - self._taken_steps)
        self._taken_steps = max(total, self._taken_steps)
        return steps, flops

    def take_loss(self) -> float | None:
        """Returns, once, the sum of the scalars on which the last step called `backward`."""
        loss, self._step_loss = self._step_loss, None
        return loss

    # -- the program's events

    def count(self, flops: float, records_gradients: bool) -> None:
        """Adds one operator. `records_gradients` says that it is in a training forward pass."""
        if records_gradients:
            self._report_step()
        self._flops += flops
        self._operators += 1
        if records_gradients or self._passes:
            self._training_flops += flops

    @contextlib.contextmanager
    def backward_pass(self, accumulates: bool, losses: Sequence[float]) -> Iterator[None]:
        """Wraps one backward pass. `losses` are the scalars on which it was called.

        `accumulates` is false for `autograd.grad`, whose result `zero_grad` does not discard.
        """
        self._report_step()
        self.thread.is_in_backward = self.thread.has_trained = True
        self._on_phase()
        self._passes += 1
        self._losses += losses
        try:
            yield
        finally:
            self.thread.is_in_backward = False
        self._gradient_flops = self._training_flops
        self._has_gradients |= accumulates
        if not self.has_optimizer:
            self._assume(
                "the program has no torch.optim optimizer, so each backward pass is a step"
            )
        if self._is_update_in_backward or not self.has_optimizer:
            self._end_step(self._training_flops)
        self._on_phase()

    def apply_gradients(self) -> None:
        """Notes `optimizer.step()`, which ends the step as soon as no backward pass is running."""
        if self.thread.is_in_backward:
            self._is_update_in_backward = True
        elif self._passes:
            self._end_step(self._training_flops)

    def discard_gradients(self) -> None:
        """Notes `zero_grad()`, which ends the step if no optimizer has applied its gradients."""
        if self._has_gradients and not self.thread.is_in_backward:
            self._end_step(self._gradient_flops)

    def finish(self) -> None:
        """Makes `take` return all remaining work, and warns if the times may be misleading."""
        # If no step has defined the unit, estimate it: from the backward passes if there were any,
        # or else from the longest computation. If a step has, check that it was a typical one.
        if self._passes and not self.steps:
            self._assume("no optimizer took a step, so all work was charged at the end")
            self.steps, self.step_flops = self._passes, self._gradient_flops / self._passes
            self._step_loss = sum(self._losses) / self._passes if self._losses else None
        elif self._flops and not self.step_flops:
            if not self._known_step_flops:
                self._assume("without a step, the longest computation counted as a forward pass")
            self.step_flops = self._assumed_step_flops()
        elif self.steps >= _COMPARED_STEPS_MIN and self.step_flops:
            ratio = self._training_flops / self.steps / self.step_flops
            if not 1 / _DEVIATION_MAX <= ratio <= _DEVIATION_MAX:
                change = "more" if ratio > 1 else "less"
                self._assume(f"it is the time of the first step, but others had much {change} work")
        if self.steps and self._settings.seconds_per_flop:
            self._check_rate()

    def _check_rate(self) -> None:
        """Warns if FLOPs at the device's rate are a poor model of this program's time."""
        if not self._flops:
            self.warn(
                "no operator had a FLOP formula, so steps took no time; set compute.step_time"
            )
        elif self._flops * self._settings.seconds_per_flop < self._operators * _KERNEL_SECONDS:
            self.warn(
                "compute times are far too short: the operators are so small that launching them "
                "would take longer than their FLOPs; set compute.step_time to a measured time"
            )

    def _end_step(self, training_flops: float) -> None:
        self._report_step()
        self.steps += 1
        self._step_loss = sum(self._losses) if self._losses else None
        self._losses = []
        self._passes, self._has_gradients, self._is_update_in_backward = 0, False, False
        self._is_step_unreported = True
        self.step_flops = self.step_flops or training_flops
        self._empty_steps += not self.step_flops

    def _report_step(self) -> None:
        """Calls `on_step` for the last completed step, unless that has been done.

        This is delayed until the next step begins. The step's row of metrics.csv thus includes what
        the program logs after `optimizer.step()`.
        """
        if self._is_step_unreported:
            self._is_step_unreported = False
            self._on_step()

    def _assumed_step_flops(self) -> float:
        """Estimates the unit without a step, taking the longest computation as a forward pass."""
        longest = max(self._largest_take, self._flops - self._taken_flops)
        return self._known_step_flops or longest / _FORWARD

    def _assume(self, text: str) -> None:
        """Warns of an assumption about steps, if the run's times depend on `compute.step_time`."""
        if not self._settings.measure and not self._settings.seconds_per_flop:
            self.warn(f"compute.step_time: {text}; compute.peak_tflops does not depend on steps")
