"""Answers the requests for a gradient and for local steps in a lane."""

from __future__ import annotations

import time
from collections.abc import Sequence

import torch

from ..model.device_vectors import DeviceVectors
from ..optimization.shared_optimizers import OptimizerPool
from ..steps.training import Session, Trainer
from ..transport import task_wire as wire
from ..transport.heap import host_vector
from .pool import LanePool


def gradient_in_lane(
    lanes: LanePool, vectors: DeviceVectors, request: wire.Gradient
) -> wire.ComputedGradient:
    attributes = lanes.attributes_of(request.model)
    with lanes.next_lane() as lane:
        report = lanes.gradient(lane, request.model, attributes, request.step, vectors.read)
        vectors.input(request.result).copy_(lane.gradient)
        if report.is_pending:
            _score_rows(request.scores, 1)[0].copy_(lane.numbers, non_blocking=True)
            return wire.ComputedGradient(report, False, None, lanes.work_of(lane))
    lanes.join()
    return wire.ComputedGradient(report, vectors.has_new_weights(), None)


def train_in_lane(
    lanes: LanePool,
    vectors: DeviceVectors,
    trainer: Trainer,
    optimizers: OptimizerPool,
    request: wire.Train,
) -> wire.TakenSteps:
    """Queues local steps on the node's own vectors, and ends the session."""
    start = request.start
    assert start is not None
    deadline = time.monotonic() + request.seconds
    session = Session(trainer, optimizers.load_state(*start.optimizer_states), start)
    weights, gradient = (
        vectors.weights_of(start.model),
        vectors.input(vectors.place(start.gradient)),
    )
    rows, reports = iter(_score_rows(request.scores, len(request.steps))), []
    attributes = lanes.attributes_of(start.model)
    with lanes.next_lane() as lane:
        for step in request.steps:
            report = lanes.gradient(lane, start.model, attributes, step, vectors.edit)
            reports.append(report)
            if report.is_pending:
                next(rows).copy_(lane.numbers, non_blocking=True)
            else:  # it may have changed them
                attributes = lanes.attributes_of(start.model)
            is_late = len(reports) * lanes.seconds > 4 * request.seconds
            is_last = step is request.steps[-1] or is_late or time.monotonic() >= deadline
            # The node keeps the last gradient. Store it now, because the update may modify it.
            if is_last:
                gradient.copy_(lane.gradient)
            # Without optimizers, the runtime steps a built-in one.
            if session.optimizers and (
                any(report.missing) or not session.update_flat(weights, lane.gradient, step.rates)
            ):
                with vectors.in_place(weights):
                    session.update(lane.gradients(report.missing), step.rates)
                    session.correct_drift(step.rates)
            if is_last:
                break
        return wire.TakenSteps(reports, optimizers.return_state(), lanes.work_of(lane))


def _score_rows(address: int, count: int) -> Sequence[torch.Tensor]:
    return (
        host_vector(torch.float64, count * wire.LaneWork.row_size, address).view(count, -1).unbind()
    )
