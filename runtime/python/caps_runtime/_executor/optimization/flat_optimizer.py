"""Steps a stock optimizer on whole vectors, at a cost that does not grow with the parameter count.

On a GPU, most of such a step's time goes to Python's loops over the parameters. The update is the
same for each element, so a copy of the optimizer may treat neighboring parameters as one.
"""

from __future__ import annotations

import collections
import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

import torch

from ..transport.heap import addresses_of
from ..transport.task_wire import StepRates
from ..transport.tensors import Tensors
from .optimizers import OptimizerSet
from .schedulers import overriding


class IrregularStateError(Exception):
    """The state is more than a step counter and one value per weight."""


class _Start(NamedTuple):
    """Where an entry of the state begins in the node's vectors."""

    kind: str
    offset: int


@dataclass
class _Run:
    """Parameters of one group that are neighbors in the weights and in each vector of the state."""

    start: int
    numel: int
    entries: dict[str, _Start]
    #: The vector with the step counters, if the optimizer has any.
    counter_kind: str | None

    def continues_with(self, other: _Run) -> bool:
        ends = {key: _Start(kind, i + self.numel) for key, (kind, i) in self.entries.items()}
        return (other.start, other.entries) == (self.start + self.numel, ends)


class FlatOptimizer:
    """Stands in for element-wise optimizers, as long as their state keeps its structure."""

    def __init__(
        self, optimizers: OptimizerSet, starts: Mapping[torch.Tensor, int], state: Tensors
    ) -> None:
        """`starts` locates each parameter in the weights. The optimizers must point at `state`."""
        self._groups: list[tuple[Any, dict[str, Any], list[_Run]]] = []
        copies, covered = [], 0
        for member in optimizers.members:
            copy = object.__new__(type(member))
            groups = [dict(group) for group in member.param_groups]
            vars(copy).update(vars(member), param_groups=groups, state={})
            copies.append(copy)
            for group in groups:
                runs = [
                    _run_of(member, p, starts[p], state) for p in group["params"] if p in starts
                ]
                covered += sum(r.numel * len(r.entries) + bool(r.counter_kind) for r in runs)
                self._groups.append((copy, group, list(_joined(runs))))
        kinds = {run.counter_kind for *_, runs in self._groups for run in runs} - {None}
        if covered != sum(map(len, state.values())) or len(kinds) > 1:
            raise IrregularStateError
        self._counter_kind = next(iter(kinds), None)
        self._copies = OptimizerSet(copies, {}, {}, False, [])

    def step(
        self, weights: torch.Tensor, gradient: torch.Tensor, state: Tensors, rates: StepRates
    ) -> bool:
        """Updates `weights` and `state`, and may modify `gradient`.

        Returns False and changes nothing if the step needs the parameters one by one.
        """
        counters = state[self._counter_kind] if self._counter_kind else None
        if counters is not None and len(set(counters.tolist())) > 1:
            return False
        with overriding(self._copies.groups, json.loads(rates.hyperparameters), rates.factor):
            for copy, _, _ in self._groups:
                copy.state = collections.defaultdict(dict)
            for copy, group, runs in self._groups:
                group["params"] = [weights.narrow(0, run.start, run.numel) for run in runs]
                for run, parameter in zip(runs, group["params"]):
                    if group.get("momentum") and "momentum_buffer" not in run.entries:
                        return False  # a scheduler has turned it on
                    parameter.grad = gradient.narrow(0, run.start, run.numel)
                    entries = copy.state[parameter]
                    for key, (kind, index) in run.entries.items():
                        entries[key] = state[kind].narrow(0, index, run.numel)
                    if counters is not None and run.counter_kind:
                        entries["step"] = counters[0].clone()
            self._copies.step(is_stock=True)
        if counters is not None:
            counters.add_(1)
        return True


def _run_of(optimizer: Any, parameter: torch.Tensor, start: int, state: Tensors) -> _Run:
    entries = dict(optimizer.state.get(parameter, {}))
    if not entries and type(optimizer) is not torch.optim.SGD:  # the next step would create them
        raise IrregularStateError
    counter = _start_in(state, entries.pop("step"), 1) if "step" in entries else None
    if "mu_product" in entries or parameter.is_complex():
        raise IrregularStateError
    starts = {key: _start_in(state, entry, parameter.numel()) for key, entry in entries.items()}
    return _Run(start, parameter.numel(), starts, counter.kind if counter else None)


def _start_in(state: Tensors, entry: Any, numel: int) -> _Start:
    if torch.is_tensor(entry) and entry.is_contiguous() and entry.numel() == numel:
        for kind, vector in state.items():
            if entry.device == vector.device and entry.data_ptr() in addresses_of(vector):
                return _Start(kind, (entry.data_ptr() - vector.data_ptr()) // entry.element_size())
    raise IrregularStateError


def _joined(runs: list[_Run]) -> Iterator[_Run]:
    last = None
    for run in runs:
        if last is not None and last.continues_with(run):
            last.numel += run.numel
        else:
            yield (last := run)
