"""Steps a task's optimizers with the state that a node lends to the worker.

The other side is runtime/bridge/python_optimizer.cpp.
"""

from __future__ import annotations

import contextlib
import json
import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ..errors import CorruptModelError, TaskError
from ..model.slots import Slot
from ..model.vectors import Gradients, SharedVectors, updating
from ..transport.arena import Arena, Place
from ..transport.tensors import aligned
from ..user_code.reproducibility import digest
from .optimizer_state import TensorLists
from .optimizers import OptimizerSet, TaskOptimizer
from .schedulers import overriding, plain_value

#: A step with zero weights and gradients gives these their initial state, except for "step".
_STARTS_AT_ZERO = ("Adadelta", "Adagrad", "Adam", "AdamW", "Muon", "RAdam", "RMSprop", "SGD")


@dataclass(frozen=True)
class Loan:
    """A node's optimizer state."""

    #: One of `OPTIMIZER_FIELDS`.
    field: str
    #: The parameters that this instance of the optimizer updates.
    parameters: list[str]
    #: JSON; empty before the first step.
    structure: str
    vectors: dict[str, Place]
    #: Where the state starts in the arena.
    offset: int
    #: Whether the arena already had these vectors.
    is_unchanged: bool = False


@dataclass(frozen=True)
class Rates:
    """The settings of one step."""

    #: The position in the schedule, and its row of the scheduler's table in JSON.
    position: int
    hyperparameters: str
    #: Multiplies all learning rates.
    factor: float
    #: The resulting rate as the protocol sees it.
    learning_rate: float = 0


class BorrowedOptimizer:
    """One instance of a task's optimizer, which holds the state of whichever node is served."""

    def __init__(
        self,
        source: TaskOptimizer,
        vectors: SharedVectors,
        untrained: Sequence[Slot],
        seed: Callable[[int], None],
    ) -> None:
        self._source, self._vectors, self._untrained, self._seed = source, vectors, untrained, seed
        self._optimizers = source.create()
        self._is_on_device = not any(x.is_cpu for x in source.trainable)
        #: The structure and places of the last `save`, while the device still has that state.
        self.saved: tuple[str, dict[str, Place]] | None = None
        #: A custom step's gradients belong to that state, but each request clears ``grad``.
        self._gradients: Gradients = {}

    def borrow(self, loan: Loan, arena: Arena) -> None:
        places = {kind: tuple(x) for kind, x in loan.vectors.items()}
        is_resident = loan.is_unchanged and self.saved == (loan.structure, places)
        self.loan, self.saved, self._rate = loan, None, None
        self._is_new = not loan.structure
        saved = {"steps": 0} if self._is_new else json.loads(loan.structure)
        self._steps = saved["steps"]
        for name, gradient in self._gradients.items() if is_resident else ():
            self._source.parameters[name].grad = gradient
        self._gradients = {}
        if not (self._is_new or is_resident):
            vectors = {kind: arena.vector(x) for kind, x in places.items()}
            self._optimizers.state.load(saved["state"], vectors, aligns=not self._source.is_stock)

    def step(self, gradients: Gradients, rates: Rates) -> None:
        """Updates the parameters of the loan. The optimizer may modify `gradients`."""
        own = {name: gradients[name] for name in self.loan.parameters}
        if not own:
            return
        if self._source.is_stock and not self._is_new:
            with updating(self._vectors, own), self.scheduled(rates) as optimizers:
                optimizers.step()
            return
        own = {name: x if x is None else aligned(x) for name, x in own.items()}
        # All nodes get the same random numbers, so that replicas stay equal.
        self._seed(digest(self.loan.field, rates.position, self._steps))
        with self._confined(own), updating(self._vectors, own), self.scheduled(rates) as optimizers:
            optimizers.step()

    @contextlib.contextmanager
    def scheduled(self, rates: Rates) -> Iterator[OptimizerSet]:
        """Yields the optimizers with the hyperparameters of one step."""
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
        entries_of = self._optimizers.state.entries_of
        return {
            key: None if self._is_new else entries_of(self._source.parameters[key]).get(name)
            for key in self.loan.parameters
        }

    def write(self, name: str, values: Gradients) -> None:
        if absent := [k for k, x in self.read(name).items() if x is None and values[k].any()]:
            self._initialize(name, absent)
        for key, entry in self.read(name).items():
            if entry is not None:
                entry.copy_(values[key])

    def save(self) -> tuple[dict[str, Any], TensorLists]:
        """Returns the reply's fields, except for the places of the tensors."""
        if self._is_new:
            return {"structure": "", "rate": None}, {}
        source = self._source
        names = source.parameters if source.has_custom_step else set(self.loan.parameters)
        state, tensors = self._optimizers.state.save(names)
        structure = json.dumps({"steps": self._steps, "state": state})
        return {"structure": structure, "rate": self._rate}, tensors

    def keep(self, structure: str, places: dict[str, Place]) -> None:
        """Notes that the arena has the state. Only a device keeps its own copy."""
        if not self._is_on_device:
            self._optimizers.state.clear()
        elif places == {kind: tuple(x) for kind, x in self.loan.vectors.items()}:
            self.saved = structure, places  # otherwise, views of the arena are out of place
            self._gradients = {
                name: x.grad
                for name, x in self._source.parameters.items()
                if self._source.has_custom_step
            }

    def _create_if_new(self) -> None:
        if self._is_new:
            self._optimizers, self._is_new = self._source.create(), False

    def _initialize(self, name: str, keys: list[str]) -> None:
        """Creates the state of parameters that have not been stepped, and destroys their values."""
        kinds = {type(x).__name__ for x in self._optimizers.nested}
        if (
            not (self._source.is_stock and kinds <= {*_STARTS_AT_ZERO})
            or self._source.has_custom_step
        ):
            raise TaskError(
                f"cannot set the optimizer's '{name}' of '{keys[0]}' before its first step; take "
                f"a step first, or use one of {', '.join(_STARTS_AT_ZERO)} without Task.step"
            )
        own = dict.fromkeys(self.loan.parameters)
        for key in keys:
            parameter = self._vectors.parameters[key]
            if self._is_new or not self._optimizers.state.entries_of(parameter.tensor):
                own[key] = parameter.value.zero_().clone()
        with updating(self._vectors, own):
            self._create_if_new()
            self._optimizers.step()
            for optimizer in self._optimizers.nested:
                for parameter, state in optimizer.state.items():
                    if parameter.grad is not None and "step" in state:
                        state["step"] *= 0

    @contextlib.contextmanager
    def _confined(self, own: Gradients) -> Iterator[None]:
        """Keeps a user's optimizer from changing anything but the parameters in `own`."""
        parameters = self._vectors.parameters
        others = [(x, x.value.clone()) for name, x in parameters.items() if name not in own]
        before = {x: x.fingerprint() for x in self._untrained}
        yield
        for slot in [x for x, old in before.items() if x.fingerprint() != old]:
            raise CorruptModelError(
                f"Task.{self.loan.field} changed '{slot.name}', but may change only the parameters "
                "that it trains; update that tensor in Task.step"
            )
        for parameter, value in others:
            parameter.absorb()
            parameter.value.copy_(value)
            parameter.commit()


class Loans:
    """Takes the loans of one request, and gives them back."""

    def __init__(self, arena: Arena, make: Callable[[str], BorrowedOptimizer]) -> None:
        """`make` creates an instance for one of `OPTIMIZER_FIELDS`."""
        self._arena, self._make = arena, make
        self._instances: dict[tuple[str, int], BorrowedOptimizer] = {}
        self._borrowed: list[BorrowedOptimizer] = []

    def borrow(self, *loans: dict[str, Any]) -> list[BorrowedOptimizer]:
        keys = [(loan["field"], index) for index, loan in enumerate(loans)]
        for key, loan in zip(keys, loans):
            if key not in self._instances:
                self._instances[key] = self._make(loan["field"])
            self._instances[key].borrow(Loan(**loan), self._arena)
        for earlier in self._borrowed:
            earlier.saved = None
        self._borrowed = [self._instances[key] for key in keys]
        return self._borrowed

    def give_back(self) -> list[dict[str, Any]]:
        if not self._borrowed:
            return []
        states, tensors = zip(*(x.save() for x in self._borrowed))
        places = self._arena.store(tensors, self._borrowed[0].loan.offset)
        for optimizer, state, own in zip(self._borrowed, states, places):
            state["vectors"] = own
            optimizer.keep(state["structure"], own)
        return list(states)
