"""Decides for each step whether it runs as a graph, and in which lane.

The runtime and the ordinary passes use the GPU's default stream. A lane first waits for that
stream, and the runtime waits for the lane before it touches a result; see `LaneWork`.
"""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import math
import os
import sys
import warnings
from collections.abc import Callable, Collection, Hashable, Iterator
from typing import Any

import torch

from ..devices import count_and_free_bytes
from ..errors import CorruptModelError
from ..model.device_vectors import DeviceVectors
from ..steps.training import Trainer
from ..transport.task_wire import BatchScores, LaneWork, ModelVectors, StepReport, TrainingStep
from ..transport.tensors import bits_of
from ..user_code.generators import Generators
from .batches import form_of
from .lane import Graph, Lane
from .purity import ImpureStepError

_MAX_LANES = 8
#: A pass that takes this long fills the GPU by itself.
_FILLING_SECONDS = 0.01
#: Bounds the graphs of a lane, and the forms that are remembered in the hope that they recur.
_MAX_FORMS, _MAX_SIGHTINGS = 16, 1000
#: Each graph is compared with the ordinary pass at first, and after so many replays.
_CHECK_INTERVAL = 1000
#: A lane's inspection, its graphs and their inputs take this multiple of a dry run's memory.
_MEMORY_FACTOR = 4


class LanePool:
    """Computes gradients in lanes, as long as the task's steps are pure.

    Attributes:
        obstacle: Why they are not, or empty. From then on, the executor does without the lanes.
        seconds: The time of a pass on the GPU, once it is known.
    """

    def __init__(
        self,
        trainer: Trainer,
        vectors: DeviceVectors,
        generators: Generators,
        nodes: int,
        nondeterministic: Collection[str],
    ) -> None:
        """`nondeterministic` collects the operators without a deterministic kernel."""
        self._trainer, self._vectors, self._generators = trainer, vectors, generators
        self._nondeterministic, device = nondeterministic, trainer.objective.device
        self._default = torch.cuda.default_stream(device)
        needed = _MEMORY_FACTOR * torch.cuda.max_memory_reserved(device)
        room = count_and_free_bytes(device)[1] // 2 // needed
        self._limit = min(int(os.environ.get("CAPS_LANES", _MAX_LANES)), nodes, room)
        self._lanes: collections.deque[Lane] = collections.deque()
        self._sightings: set[Hashable] = set()
        self.seconds = 0.0
        self.obstacle = self._first_obstacle(room)

    def accepts(self, step: TrainingStep) -> bool:
        return not (self.obstacle or len(step.batches) > 1 or step.frozen or step.personal)

    @contextlib.contextmanager
    def next_lane(self) -> Iterator[Lane]:
        """Makes the stream of the lane that has rested longest the current one."""
        if len(self._lanes) < self._useful_lanes():
            self._lanes.appendleft(Lane(self._trainer.objective, self._vectors))
        self._lanes.rotate(-1)
        lane = self._lanes[-1]
        lane.wait_for(self._default)
        torch.cuda.set_stream(lane.stream)
        try:
            yield lane
        except BaseException:
            self.join()
            raise
        finally:
            torch.cuda.set_stream(self._default)

    def join(self) -> None:
        """Makes the default stream wait for the lane that was used last."""
        if self._lanes:
            self._default.wait_stream(self._lanes[-1].stream)

    def work_of(self, lane: Lane) -> LaneWork:
        return LaneWork(lane.stream.stream_id, self._useful_lanes())

    def attributes_of(self, model: ModelVectors) -> bytes:
        """Reads the flags and numbers of a node's modules. Call it before `next_lane`."""
        return self._vectors.attributes_of(model).cpu().numpy().tobytes()

    def gradient(
        self,
        lane: Lane,
        model: ModelVectors,
        attributes: bytes,
        step: TrainingStep,
        load: Callable[[ModelVectors], None],
    ) -> StepReport:
        """Puts a step's gradient into ``lane.gradient``, and updates the node's buffers.

        If the report `is_pending`, its numbers will be in ``lane.numbers``. Otherwise the step was
        an ordinary one, for which `load` has given the model the node's vectors.
        """
        batch, count = self._trainer.read(step.batches[0])
        tensors: list[torch.Tensor] = []
        graph = None
        with self._noting_obstacle():
            key = form_of(batch, tensors), attributes, step.max_grad_norm, step.measures_norm
            if count and (graph := lane.graphs.get(key)) is None and self._recurs(key, lane):
                graph = lane.graphs[key] = self._capture(lane, model, batch, tensors, step)
        if graph is None or self.obstacle:
            return self._ordinary(lane, model, step, (batch, count), load)
        weights, state = self._vectors.weights_of(model), self._vectors.state_of(model)
        if graph.replays % _CHECK_INTERVAL == 0:
            return self._check(
                lane,
                graph,
                lambda: lane.replay(graph, weights, state, tensors),
                lambda: self._ordinary(lane, model, step, (batch, count), load),
                state,
            )
        lane.replay(graph, weights, state, tensors)
        if len(state):
            state.copy_(lane.state)
        scores = BatchScores(count, 0, dict.fromkeys(graph.metrics, 0))
        return StepReport([scores], 0, graph.missing, is_pending=True)

    def _useful_lanes(self) -> int:
        return self._limit if 0 < self.seconds < _FILLING_SECONDS else 1

    def _first_obstacle(self, room: int) -> str:
        task, device = self._trainer.objective.task, self._trainer.objective.device
        reasons = {
            "the GPU lacks the memory": room < 1,
            "CAPS_LANES is 0": self._limit < 1,
            "the task has its own step": task.step is not None,
            "the task has caches": bool(task.caches),
            "the loss scale of float16 depends on the gradient": self._trainer.uses_float16,
            "the model is on several devices": any(
                parameter.tensor.device != device for parameter in self._vectors.parameters.values()
            ),
        }
        return next((reason for reason, applies in reasons.items() if applies), "")

    def _recurs(self, key: Hashable, lane: Lane) -> bool:
        """Whether a graph is worth its capture, because a step of this form has run before."""
        is_known = key in self._sightings
        if len(self._sightings) < _MAX_SIGHTINGS:
            self._sightings.add(key)
        return is_known and len(lane.graphs) < _MAX_FORMS and not self.obstacle

    @contextlib.contextmanager
    def _noting_obstacle(self) -> Iterator[None]:
        try:
            yield
        except ImpureStepError as error:
            self.obstacle = self.obstacle or str(error)

    @contextlib.contextmanager
    def _on_default_stream(self, lane: Lane) -> Iterator[None]:
        """The model's own memory belongs to that stream."""
        self._default.wait_stream(lane.stream)
        with torch.cuda.stream(self._default):
            yield
        lane.wait_for(self._default)

    def _capture(
        self,
        lane: Lane,
        model: ModelVectors,
        batch: Any,
        tensors: list[torch.Tensor],
        step: TrainingStep,
    ) -> Graph:
        vectors, generators = self._vectors, self._generators
        if self._nondeterministic:
            raise ImpureStepError(f"{min(self._nondeterministic)} has no deterministic kernel")
        if (dynamo := sys.modules.get("torch._dynamo.utils")) and dynamo.counters["frames"]:
            raise ImpureStepError("it uses torch.compile")
        with self._on_default_stream(lane):
            vectors.read(model)
        if not vectors.buffers.are_plain():
            raise ImpureStepError("it replaces a buffer, or has state on the host")
        attributes, positions = vectors.buffers.attributes.values(), generators.positions()
        try:
            with generators.preserved(), warnings.catch_warnings(action="ignore"):
                graph = lane.capture(batch, tensors, step)
                if generators.positions() != positions:
                    raise ImpureStepError("it draws random numbers on the host")
        except ImpureStepError:
            raise
        except Exception as error:  # if it is the task's own, the ordinary pass raises it again
            raise ImpureStepError(f"the capture failed: {str(error).splitlines()[:1]}") from None
        finally:
            self.join()
        for name in vectors.buffers.attributes.changed_since(attributes):
            raise ImpureStepError(f"it changes '{name}'")
        return graph

    def _ordinary(
        self,
        lane: Lane,
        model: ModelVectors,
        step: TrainingStep,
        batch: tuple[Any, float],
        load: Callable[[ModelVectors], None],
    ) -> StepReport:
        with self._on_default_stream(lane):
            load(model)
            result = dataclasses.replace(self._trainer, read=lambda _: batch).gradient(step)
            self._vectors.flatten(result.gradients, lane.gradient)
            self._vectors.store()
            return result.report()

    def _check(
        self,
        lane: Lane,
        graph: Graph,
        replay: Callable[[], None],
        ordinary: Callable[[], StepReport],
        state: torch.Tensor,
    ) -> StepReport:
        """Takes a step both ways, and returns the ordinary one. `state` is the node's."""
        start, end = (torch.cuda.Event(enable_timing=True) for _ in range(2))
        replay()  # the first launch of a graph is slow
        start.record()
        replay()
        end.record()
        gradient = lane.gradient.clone()
        report = ordinary()
        (scores,) = report.batches
        numbers = [
            report.norm,
            scores.loss,
            *(value for _, value in sorted(scores.metrics.items())),
        ]
        is_equal = (
            torch.equal(bits_of(gradient), bits_of(lane.gradient))
            and torch.equal(bits_of(lane.state), bits_of(state))
            and (graph.missing, graph.metrics) == (report.missing, sorted(scores.metrics))
            and all(map(_are_same, numbers, lane.numbers.tolist()))
        )
        is_first, graph.replays = graph.replays == 2, graph.replays - 1
        if is_equal:
            self.seconds = self.seconds or start.elapsed_time(end) / 1000
        elif is_first:
            self.obstacle = "a graph gives other results than the ordinary pass"
        else:
            raise CorruptModelError(
                "a step has come to differ from the CUDA graph that stands in for it, so it "
                "depends on something other than the model and the batch; set CAPS_LANES=0"
            )
        return report


def _are_same(first: float, second: float) -> bool:
    return first == second or (math.isnan(first) and math.isnan(second))
