"""One lane: a CUDA stream with its own copy of the model's memory, and its graphs."""

from __future__ import annotations

import contextlib
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

import torch

from ..model.device_vectors import DeviceVectors
from ..model.objective import Objective, Scores
from ..model.vectors import Gradients
from ..steps.training import StepResult
from ..transport.heap import copy_all, views_like
from ..transport.task_wire import LaneWork, TrainingStep
from .batches import memory_like, with_tensors
from .purity import ImpureStepError, Inspection

#: Destroying a graph frees the cuBLAS workspace of its stream, which other graphs still use.
_ALL_GRAPHS: list[torch.cuda.CUDAGraph] = []


@dataclass
class Graph:
    """The pass for one form of batch, and one set of the modules' flags and numbers."""

    batch: list[torch.Tensor]
    captured: torch.cuda.CUDAGraph = field(default_factory=torch.cuda.CUDAGraph)
    #: The sorted names of the metrics, and for each parameter whether it gets no gradient.
    metrics: list[str] = field(default_factory=list)
    missing: list[bool] = field(default_factory=list)
    #: What keeps the constants of the pass alive.
    inputs: object = None
    replays: int = 0


class Lane:
    """Computes the gradient of any node, in memory that no other lane uses.

    All methods but `wait_for` must be called with `stream` as the current one.

    Attributes:
        gradient: The result of the latest replay, [P].
        state: The model's buffers after it, in the layout of a node's.
        numbers: Its norm, loss and metrics; see `LaneWork`.
    """

    def __init__(self, objective: Objective, vectors: DeviceVectors) -> None:
        self._objective, self._vectors, device = objective, vectors, objective.device
        self.stream = torch.cuda.Stream(device)
        self.graphs: dict[Hashable, Graph] = {}
        self._event, self._pool = torch.cuda.Event(), torch.cuda.graph_pool_handle()
        # All graphs of a generator read one seed from the GPU, so each lane needs its own.
        self._shared_generator = torch.cuda.default_generators[device.index]
        self._generator = self._shared_generator.clone_state()
        self.numbers = torch.zeros(LaneWork.row_size, dtype=torch.float64, device=device)
        self._weights, self.gradient = vectors.weights.clone(), torch.empty_like(vectors.weights)
        parameters, state = [own.tensor for own in vectors.parameters.values()], vectors.state
        self.state = vectors.weights.new_empty(sum(tensor.numel() for tensor in state))
        self._gradient_views = views_like(self.gradient, parameters)
        self._state_views = views_like(self.state, state)
        # The copies have the layout of the originals, as the weights of a recurrent layer need.
        storages = {vectors.weights.untyped_storage()._cdata: self._weights.untyped_storage()}
        self._tensors = [*parameters, *state]
        self._memory = [_copy_in(storages, tensor) for tensor in self._tensors]
        self._own_state = self._memory[len(parameters) :]
        pairs = zip(self._memory, views_like(self._weights, parameters))
        self._copied = [(own, view) for own, view in pairs if own.data_ptr() != view.data_ptr()]

    def wait_for(self, other: torch.cuda.Stream) -> None:
        self._event.record(other)
        self._event.wait(self.stream)

    def gradients(self, missing: Sequence[bool]) -> Gradients:
        """Splits `gradient` by parameter."""
        entries = zip(self._vectors.names, self._gradient_views, missing)
        return {name: None if is_missing else view for name, view, is_missing in entries}

    def capture(self, batch: Any, tensors: Sequence[torch.Tensor], step: TrainingStep) -> Graph:
        """Captures a pass on the model that `vectors` has loaded. Raises if it is not pure."""
        graph = Graph(list(map(memory_like, tensors)))
        copy_all(graph.batch, tensors)
        self._weights.copy_(self._vectors.weights)
        copy_all(self._state_views, self._vectors.state)
        inspection = Inspection(
            [*graph.batch, *self._own_state], [tensor.data for tensor in self._tensors]
        )
        with self._showing_own_memory():
            # A first pass also creates the libraries' workspaces for this stream.
            self._pass(graph, batch, step, inspection.watching())
            _ALL_GRAPHS.append(graph.captured)
            # Other threads keep using the GPU meanwhile.
            graph.captured.capture_begin(self._pool, capture_error_mode="thread_local")
            try:
                self._pass(graph, batch, step, contextlib.nullcontext())
            finally:
                self._end_capture(graph)
        graph.inputs = inspection.inputs
        return graph

    def replay(
        self, graph: Graph, weights: torch.Tensor, state: torch.Tensor, batch: list[torch.Tensor]
    ) -> None:
        """Queues a pass, with the random numbers that an ordinary one would draw now."""
        targets, sources = [self._weights, *graph.batch], [weights, *batch]
        for target, source in zip(targets, sources):
            target.copy_(source)
        if self._own_state:
            self.state.copy_(state)
        self._generator.manual_seed(self._shared_generator.initial_seed())
        self._generator.set_offset(self._shared_generator.get_offset())
        graph.captured.replay()
        graph.replays += 1

    def _pass(
        self, graph: Graph, batch: Any, step: TrainingStep, watch: contextlib.AbstractContextManager
    ) -> None:
        """Computes what `Trainer.gradient` does, from and to the lane's flat vectors."""
        vectors = self._vectors
        if self._copied:
            copy_all(*zip(*self._copied))
        copy_all(self._own_state, self._state_views)
        vectors.clear_gradients()
        vectors.begin_step()
        with watch:
            scores = self._objective.training_scores(with_tensors(batch, iter(graph.batch)))
            scores.loss.backward()
        if any(a.data_ptr() != b.data_ptr() for a, b in zip(self._tensors, self._memory)):
            raise ImpureStepError("it gives a parameter or buffer other memory")
        result = StepResult([(Scores(scores.loss.detach()), 1)], vectors.take_gradients())
        result.clip(step)
        vectors.flatten(result.gradients, self.gradient)
        copy_all(self._state_views, self._own_state)
        graph.metrics = sorted(scores.metrics)
        graph.missing = [gradient is None for gradient in result.gradients.values()]
        values = [result.norm, scores.loss.detach(), *map(scores.metrics.get, graph.metrics)]
        if len(values) > len(self.numbers):
            raise ImpureStepError(f"it has more than {len(self.numbers) - 2} metrics")
        for number, value in zip(self.numbers, values):
            number.fill_(value.reshape(()) if torch.is_tensor(value) else value)

    def _end_capture(self, graph: Graph) -> None:
        try:
            graph.captured.capture_end()
        except RuntimeError:
            # After a failed capture, PyTorch's allocator would still wait for its end.
            with contextlib.suppress(RuntimeError):
                torch._C._cuda_endAllocateToPool(self.stream.device_index, self._pool)
            raise

    @contextlib.contextmanager
    def _showing_own_memory(self) -> Iterator[None]:
        originals = [tensor.data for tensor in self._tensors]
        shared_state = self._shared_generator.graphsafe_get_state()
        self._shared_generator.graphsafe_set_state(self._generator)
        try:
            for tensor, own in zip(self._tensors, self._memory):
                tensor.data = own
            yield
        finally:
            self._shared_generator.graphsafe_set_state(shared_state)
            self._vectors.clear_gradients()
            for tensor, original in zip(self._tensors, originals):
                tensor.data = original


def _copy_in(storages: dict[int, torch.UntypedStorage], tensor: torch.Tensor) -> torch.Tensor:
    """Returns the same view of a copy of the tensor's storage. `storages` has the known copies."""
    storage = tensor.untyped_storage()
    if storage._cdata not in storages:
        storages[storage._cdata] = storage.clone()
    view = tensor.storage_offset(), tensor.shape, tensor.stride()
    return tensor.data.new_empty(0).set_(storages[storage._cdata], *view)
