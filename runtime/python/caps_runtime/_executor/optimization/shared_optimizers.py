"""Steps a task's optimizers with the state that a node passes to the executor.

A state consists of one flat vector in shared memory per kind of tensor, such as "exp_avg.F32", and
of its structure: all the rest, as JSON. The other side is
runtime/bridge/tasks/python_optimizer.cpp.

An optimizer `is_stock` if its step runs only PyTorch's own code, without hooks or replaced methods.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import math
from collections.abc import Callable, Iterator, Mapping, Sequence

import torch

from .. import linux
from ..errors import CorruptModelError, TaskError
from ..model.slots import Fingerprints, Slot
from ..model.vectors import Gradients, SharedVectors
from ..transport.heap import VectorHeap
from ..transport.task_wire import OptimizerInput, OptimizerOutput, Place, StepRates
from ..transport.tensors import Tensors, aligned
from ..user_code.reproducibility import derive_seed
from .flat_optimizer import FlatOptimizer, IrregularStateError
from .loaded_state import LoadedState
from .optimizer_state import TensorLists
from .optimizers import OptimizerSet, TaskOptimizer
from .schedulers import overriding, plain_value
from .state_memory import StateMemory

#: The optimizers whose state can be created without training: a step with zero weights and
#: gradients leaves it at its initial values, except for the counter "step".
_STARTS_AT_ZERO = ("Adadelta", "Adagrad", "Adam", "AdamW", "Muon", "RAdam", "RMSprop", "SGD")


class SharedOptimizer:
    """One instance of a task's optimizer, which all nodes of an executor use in turn.

    A request calls `load_state` with a node's state, takes steps, and ends with `return_state`.
    """

    def __init__(
        self,
        source: TaskOptimizer,
        vectors: SharedVectors,
        untrained: Sequence[Slot],
        seed: Callable[[int], None],
    ) -> None:
        """`untrained` lists the model's buffers and constants, which a step must not change."""
        self._source, self._vectors, self._untrained, self._seed = source, vectors, untrained, seed
        self.is_stock = source.is_stock
        self._create()
        #: The JSON structure of the most recent state, empty for none, and its parsed form.
        self._structure, self._parsed = b"", None
        #: The decoded objects of that state, if the next request can reuse them.
        self._reusable: LoadedState | None = None
        #: Whether those objects still point at the vectors of an earlier request.
        self._is_stale = False

    def load_state(self, received: OptimizerInput, structure: bytes, memory: StateMemory) -> None:
        """Takes a node's state, whose vectors it may update until `return_state`."""
        names = self._vectors.names
        #: The names of the parameters that this optimizer updates.
        self.names = (
            names if received.parameters is None else [names[i] for i in received.parameters]
        )
        self._steps, self._memory, self._is_new = received.steps, memory, not structure
        self._rate: float | None = None
        self._is_stale = False
        # Clear the cache until `return_state`, so that a failed request leaves nothing to reuse.
        self._loaded, self._reusable = self._reusable, None
        if structure != self._structure:
            self._structure, self._parsed, self._loaded = structure, None, None
        if self._is_new:
            return
        self._parsed = self._parsed or json.loads(structure)
        vectors = memory.open(self._parsed)
        # Pointing the decoded objects at the new vectors is cheaper than decoding the state.
        if self._loaded is not None:
            self._is_stale = True
        else:
            vars(self).pop("_flat", None)
            self._loaded = self._optimizers.state.load(self._parsed, vectors, not self.is_stock)

    def runs_user_code(self) -> bool:
        """Whether the next step does, if only to create the optimizer for a new state."""
        return self._is_new or not self.is_stock

    def step(self, gradients: Gradients, rates: StepRates) -> None:
        """Updates the parameters of the optimizer. The optimizer may modify `gradients`."""
        own_gradients = {name: gradients.get(name) for name in self.names}
        if not own_gradients:
            return
        self._point_at_state()
        if not self.runs_user_code():  # then none of the precautions below is needed
            self._apply(own_gradients, rates)
            return
        if not self.is_stock:  # it may assign to the ``data`` of a cached view
            own_gradients = {
                name: tensor if tensor is None else aligned(tensor.detach())
                for name, tensor in own_gradients.items()
            }
        # All nodes get the same random numbers, so that replicas stay equal.
        self._seed(derive_seed(self._source.field, rates.position, self._steps))
        with self._confined(own_gradients):
            self._apply(own_gradients, rates)

    def step_flat(self, weights: torch.Tensor, gradient: torch.Tensor, rates: StepRates) -> bool:
        """Like `step`, for an element-wise optimizer, if each parameter has a gradient.

        Returns False and changes nothing if this state needs `step`.
        """
        if self._is_new or self._flat is None:
            return False
        has_stepped = self._flat.step(weights, gradient, self._memory.vectors, rates)
        self._steps += has_stepped
        return has_stepped

    @contextlib.contextmanager
    def scheduled(self, rates: StepRates) -> Iterator[OptimizerSet]:
        """Yields the optimizers with the hyperparameters of one step."""
        self._point_at_state()
        self._create_if_new()
        groups = self._optimizers.groups
        with overriding(groups, json.loads(rates.hyperparameters), rates.factor):
            yield self._optimizers
            if self._source.has_custom_step:
                rate = plain_value(groups[self._source.reference_group].get("lr"))
                self._rate = (
                    rate if isinstance(rate, (int, float)) and math.isfinite(rate) else None
                )
        self._steps += 1

    def read(self, name: str) -> Gradients:
        """Returns one kind of state by parameter; None where it does not exist."""
        self._point_at_state()
        entries_of = self._optimizers.state.entries_of
        return {
            key: None if self._is_new else entries_of(self._source.parameters[key]).get(name)
            for key in self.names
        }

    def write(self, name: str, values: Tensors) -> None:
        """Sets one kind of state, such as "exp_avg", from `values` by parameter name."""
        if absent := [
            key for key, entry in self.read(name).items() if entry is None and values[key].any()
        ]:
            self._initialize(name, absent)
        for key, entry in self.read(name).items():
            if entry is not None:
                entry.copy_(values[key])

    def return_state(self) -> tuple[OptimizerOutput, TensorLists]:
        """Writes the state back to the node's vectors, and describes how it has changed.

        If the state no longer fits those vectors, the second result holds its tensors, which
        `OptimizerPool.store` writes once the runtime has allocated new vectors.
        """
        if self._watch is not None:
            self._refuse_change(self._watch.changed_path())
        result, memory = OptimizerOutput(self._steps, applied_rate=self._rate), self._memory
        # Most steps change only the values of tensors, so nothing needs to be encoded.
        if (
            self._is_new
            or self._is_stale
            or (self._loaded is not None and self._loaded.store(memory.vectors))
        ):
            self._reusable = self._loaded
            memory.close()
            return result, {}
        # The structure may have changed, so encode the state. Send the structure only if it
        # differs.
        source, self._loaded = self._source, None
        state, tensors = self._optimizers.state.save(
            source.parameters if source.has_custom_step else set(self.names)
        )
        if self._watch is not None:
            self._refuse_change(source.unkept_change(self._optimizers))
        if (structure := json.dumps(state).encode()) != self._structure:
            result.structure = self._structure = structure
            self._parsed = None
        self._optimizers.state.clear()
        # Only the runtime can allocate vectors, so it must do that first if the sizes have changed.
        needed = {
            kind: Place(parts[0].dtype, sum(map(torch.numel, parts)))
            for kind, parts in tensors.items()
        }
        if needed != {
            kind: Place(place.dtype, place.numel) for kind, place in memory.places.items()
        }:
            result.needed_vectors = needed
            return result, tensors
        memory.store(tensors)
        return result, {}

    def _point_at_state(self) -> None:
        if self._is_stale and self._loaded is not None:
            self._loaded.point_at(self._memory.vectors)
        self._is_stale = False

    @functools.cached_property
    def _flat(self) -> FlatOptimizer | None:
        """Holds until the optimizers are created or their state is decoded anew."""
        self._point_at_state()
        tensors = [parameter.tensor for parameter in self._vectors.parameters.values()]
        starts = dict(zip(tensors, itertools.accumulate(map(torch.numel, tensors), initial=0)))
        with contextlib.suppress(IrregularStateError):
            return FlatOptimizer(self._optimizers, starts, self._memory.vectors)
        return None

    def _refuse_change(self, path: str | None) -> None:
        if path:
            raise CorruptModelError(
                f"Task.{self._source.field} changed '{path}', which all nodes of an executor "
                "share; keep it in tensors and numbers in self.state, create all groups and hooks "
                f"with the optimizer, or pass Task(caches=['{path.partition('[')[0]}']) if it "
                "affects no result"
            )

    def _apply(self, gradients: Gradients, rates: StepRates) -> None:
        try:
            self._vectors.begin_update(gradients)
            if rates.factor == 1 and rates.hyperparameters == "[]":  # nothing is scheduled
                self._create_if_new()
                self._optimizers.step(self.is_stock)
                self._steps += 1
            else:
                with self.scheduled(rates) as optimizers:
                    optimizers.step(self.is_stock)
        finally:
            self._vectors.end_update(gradients, may_assign=not self.is_stock)

    def _create_if_new(self) -> None:
        if self._is_new:
            self._is_new = False
            self._create()

    def _create(self) -> None:
        vars(self).pop("_flat", None)
        self._optimizers = self._source.create()
        self._watch = self._source.watch(self._optimizers)

    def _initialize(self, name: str, keys: list[str]) -> None:
        """Creates the state of parameters that have not been stepped, by a step on zeros.

        This overwrites the parameters, so call `SharedVectors.isolate` first.
        """
        kinds = {type(optimizer).__name__ for optimizer in self._optimizers.nested}
        if not (self.is_stock and kinds <= {*_STARTS_AT_ZERO}) or self._source.has_custom_step:
            raise TaskError(
                f"cannot set the optimizer's '{name}' of '{keys[0]}' before its first step; take "
                f"a step first, or use one of {', '.join(_STARTS_AT_ZERO)} without Task.step"
            )
        gradients: Gradients = dict.fromkeys(self.names)
        for key in keys:
            parameter = self._vectors.parameters[key]
            if self._is_new or not self._optimizers.state.entries_of(parameter.tensor):
                gradients[key] = parameter.value.zero_().clone()
        try:
            self._vectors.begin_update(gradients)
            self._create_if_new()
            self._optimizers.step()
            # This step must not count, or the bias correction of the first real step would be
            # wrong.
            for optimizer in self._optimizers.nested:
                for tensor, state in optimizer.state.items():
                    if tensor.grad is not None and "step" in state:
                        state["step"] *= 0
        finally:
            self._vectors.end_update(gradients, may_assign=not self.is_stock)

    @contextlib.contextmanager
    def _confined(self, own: Gradients) -> Iterator[None]:
        """Keeps a user's optimizer from changing anything but the parameters in `own`."""
        parameters = self._vectors.parameters
        others = [
            (parameter, parameter.value.clone())
            for name, parameter in parameters.items()
            if name not in own
        ]
        attributes = self._vectors.buffers.attributes
        tensors, numbers = Fingerprints(self._untrained), attributes.values()
        yield
        for name in [slot.name for slot in tensors.changed()] + attributes.changed_since(numbers):
            raise CorruptModelError(
                f"Task.{self._source.field} changed '{name}', but may change only the "
                "parameters that it trains; change it in Task.step"
            )
        # The other parameters belong to another optimizer state, so undo any change to them.
        if others:
            self._vectors.absorb()
        for parameter, value in others:
            parameter.value.copy_(value)
            parameter.commit()


class OptimizerPool:
    """Provides a `SharedOptimizer` for each optimizer state in a request.

    A request has two states if the node has both shared and personal parameters.
    """

    def __init__(
        self, heap: VectorHeap, device: torch.device, make: Callable[[str], SharedOptimizer]
    ) -> None:
        """`make` creates an instance for one of `OPTIMIZER_FIELDS`."""
        self._memory, self._make = functools.partial(StateMemory, heap, device), make
        self._instances: dict[tuple[str, int], SharedOptimizer] = {}
        self._in_use: list[SharedOptimizer] = []
        #: The structure last received or returned. It applies if a request omits
        #: `OptimizerInput.structure`.
        self._last_structure = b""
        #: The states that wait for `store`.
        self._outgrown: list[TensorLists] = []
        self._has_loaded_vectors = False

    def load_state(self, *inputs: OptimizerInput) -> list[SharedOptimizer]:
        self._in_use, self._outgrown = [], []
        for index, received in enumerate(inputs):
            if received.structure is not None:
                self._last_structure = received.structure
            # New optimizers had their state in this process, but it is now in shared memory. Give
            # the freed pages back to the system, once.
            if self._last_structure and received.vectors and not self._has_loaded_vectors:
                self._has_loaded_vectors = True
                linux.release_freed_memory()
            if (key := (received.field, index)) not in self._instances:
                self._instances[key] = self._make(received.field)
            self._instances[key].load_state(
                received, self._last_structure, self._memory(received.vectors)
            )
            self._in_use.append(self._instances[key])
        return self._in_use

    def return_state(self) -> list[OptimizerOutput]:
        result = []
        for optimizer in self._in_use:
            returned, tensors = optimizer.return_state()
            if returned.structure is not None:
                self._last_structure = returned.structure
            if returned.needed_vectors is not None:
                self._outgrown.append(tensors)
            result.append(returned)
        return result

    def store(self, places: Mapping[str, Place]) -> None:
        """Writes the next state for which `return_state` has needed new vectors."""
        self._memory(places).store(self._outgrown.pop(0))
