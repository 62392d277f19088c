"""Finds out, by a dry run, which tensors of a model belong to a node.

Executors serve all nodes, so whatever training changes must travel with each request. The rest,
such as frozen weights and attention masks, stays in the executors. The dry run sees only the first
steps. Flags and numbers therefore always belong to the node (attributes.py), and guards.py stops a
run that changes anything else later.
"""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

import torch
from torch.nn.modules.batchnorm import _NormBase

from ..errors import TaskError
from ..names import plain_name, plain_state_dict, with_plain_names
from ..transport.task_wire import Buffer, FrozenTensor
from ..transport.tensors import have_same_bits, is_storable
from ..user_code.hidden_state import SCALARS, Change, ChangeWatch
from .attributes import Attributes
from .guards import Outputs, is_declared_cache, shared_state_advice, watch_task
from .kept_views import viewed_parameters
from .objective import Objective
from .slots import Slot, Versions, attribute_slots, buffer_slots, parameter_slots

#: Runs a forward pass on batch 0 or 1, always with the same seed, and returns its loss.
DryRunPass = Callable[[int], torch.Tensor]

#: A buffer with more elements is taken for a constant table, such as packed frozen weights.
_MAX_STATISTIC_ELEMENTS = 1 << 16


@dataclass
class Inventory:
    """A model's values, divided into those that each node owns and those that all nodes share."""

    #: Trainable parameters; they form a node's weight vector.
    parameters: list[Slot]
    #: Other values that the first steps change; they begin a node's buffer vector, `local` last.
    state: list[Slot]
    #: All other flags and numbers of the modules; they end that vector.
    attributes: Attributes
    #: Tensors that all nodes share and that must not change.
    constants: list[Slot]
    #: The paths of the values that nodes share although they change, since they affect no result.
    caches: set[str]
    #: The caches that a step only writes.
    outputs: Outputs
    #: The keys of the model's state dictionary.
    persistent: set[str]
    #: Trainable parameters that another tensor is a view of.
    aliased: set[Slot]
    #: The part of `state` that nodes do not average, unless the scenario says so.
    local: set[Slot] = field(default_factory=set)

    def unsaved_state(self) -> list[Slot]:
        """Lists the non-boolean `state` that checkpoints omit, even from their extra state."""
        suffix = "_extra_state"
        owners = tuple(key[: -len(suffix)] for key in self.persistent if key.endswith(suffix))
        return [
            slot
            for slot in self.state
            if slot.name not in self.persistent
            and not slot.name.startswith(owners)
            and slot.tensor().dtype != torch.bool
        ]

    def describe_buffers(self) -> list[Buffer]:
        return [
            Buffer(slot.name, list(slot.shape), slot in self.local, slot.is_averageable())
            for slot in self.state
        ]

    def describe_frozen(self) -> list[FrozenTensor]:
        return [
            FrozenTensor(slot.name, list(slot.shape))
            for slot in self.constants
            if slot.name in self.persistent
        ]


def take_inventory(
    objective: Objective, dry_run_pass: DryRunPass, is_private: bool, fixes_attributes: bool = False
) -> Inventory:
    """Classifies the values of a model by dry runs, and leaves them unchanged.

    A buffer that looks like a statistic counts as state even if no dry run changes it. With
    `is_private` (differential privacy) it counts as a constant instead: a statistic of the samples
    would be released without noise.
    """
    model = objective.model
    parameters = parameter_slots(model)
    trainable = [slot for slot in parameters if slot.value.requires_grad]
    _check_trainable(model, trainable)
    registered = [slot for slot in parameters if not slot.value.requires_grad] + buffer_slots(model)
    attributes = attribute_slots(model)
    shapes = _state_dict_shapes(model)

    def checked_pass(batch: int) -> torch.Tensor:
        loss = dry_run_pass(batch)
        if resized := shapes.items() ^ _state_dict_shapes(model).items():
            raise TaskError(
                f"the forward pass creates or resizes '{min(name for name, _ in resized)}'; "
                "call the model once before returning the task"
            )
        return loss

    # A view of a parameter changes with the weights, so it is neither state nor a constant.
    views = _views_of(trainable, registered + attributes)
    task = objective.task
    declared = _named(registered + attributes, list(map(plain_name, task.state)))
    registered, attributes = (
        [slot for slot in slots if slot not in views and not is_declared_cache(task, slot.path)]
        for slots in (registered, attributes)
    )
    dry_run = _DryRun(objective, checked_pass, trainable, registered, attributes)
    dry_run.changed.update(declared)
    dry_run.run()
    queues = dry_run.find_queues()
    caches = dry_run.caches | (dry_run.written_numbers if is_private else set())
    state, constants = [], []
    # A dry run covers only a few steps. A module with state of its own may count steps, and change
    # its other buffers at a later one, so these are more likely to be state too.
    stateful = {slot.module for slot in dry_run.changed if not isinstance(slot.module, _NormBase)}
    for slot in filter(Slot.has_original_shape, registered + attributes):
        is_statistic = slot.name in shapes and _resembles_statistic(slot, slot.module in stateful)
        if slot in dry_run.changed or (is_statistic and not is_private):
            state.append(slot)
        elif slot.path not in caches and (torch.is_tensor(slot.value) or slot.path != slot.name):
            constants.append(slot)
    caches |= {slot.path for slot in registered if not slot.has_original_shape()}
    unkept = caches | {slot.name for slot in state}
    kept = Attributes(
        model,
        trainable,
        lambda name: name in unkept or is_declared_cache(task, name),
        is_private or fixes_attributes,
    )
    aliased = {*views.values(), *viewed_parameters(trainable)}
    result = Inventory(
        trainable, state, kept, constants, caches, dry_run.outputs, set(shapes), aliased
    )
    # By default, nodes average only finite floats that are in checkpoints and are not queues.
    result.local = {
        slot
        for slot in result.state
        if not slot.is_averageable() or slot.name not in shapes or slot in queues
    }
    result.state.sort(key=result.local.__contains__)
    return result


class _NodeState(NamedTuple):
    tensors: dict[Slot, torch.Tensor]
    #: As from `Attributes.values`.
    scalars: list[Any]


class _DryRun:
    """Lets two nodes take turns with the model, and sorts what their forward passes write.

    Attributes:
        changed: The values that carry over from a node's step to its next.
        caches: The paths of the written values that the loss does not depend on.
        outputs: The caches that a pass replaces without reading them.
        written_numbers: The paths of the numbers that are written, and need not carry over.
    """

    def __init__(
        self,
        objective: Objective,
        dry_run_pass: DryRunPass,
        trainable: list[Slot],
        registered: list[Slot],
        attributes: list[Slot],
    ) -> None:
        self._objective, self._pass = objective, dry_run_pass
        self._trainable, self._registered, self._attributes = trainable, registered, attributes
        self._initial = _copy_values(trainable + registered + attributes)
        self._fingerprints = {slot: slot.fingerprint() for slot in registered + attributes}
        self._scalars = Attributes(objective.model, trainable)
        self._versions = Versions(trainable)
        self._watch = self._new_watch()
        self.changed: set[Slot] = set()
        self.caches: set[str] = set()

    def run(self) -> None:
        """Fills the attributes. Raises `TaskError` if a node would depend on other nodes' steps."""
        # Any buffer that a pass writes to is state, and so is a tensor that it modifies in place.
        first = self._first_step()
        self._keep_written(self._registered)
        self._keep_written([slot for slot in self._attributes if slot.is_in_place()])
        after_first, summary = self._node_state(), self._new_watch().values()
        second, is_cache_read = self._second_step()
        # Unlike a counter, a cache has the same value after each pass with the same inputs.
        outputs = self.outputs.paths
        drifting = _differing_paths(summary, self._new_watch().values())
        self.changed.update(
            slot
            for slot in self._attributes
            if slot.path not in outputs
            and slot in after_first.tensors
            and slot.has_original_shape()
            and not have_same_bits(slot.tensor(), after_first.tensors[slot])
        )
        drifting -= outputs
        kept = drifting & {*self._scalars.numbers()}
        losses = self._after_another_node(after_first, kept)
        if not self._are_same(losses, [second, first]):
            # Some written attribute was not a cache after all, but, for example, a flag for
            # data-dependent initialization. Count them all as state, and try again.
            self._keep_written([slot for slot in self._attributes if slot.path not in outputs])
            kept = {*self._scalars.numbers()}
            losses = self._after_another_node(after_first, kept)
        # The last pass has repeated the first, so whatever follows from a node's state has its
        # value of then. An integer that does not is a tensor's version, which keys a cache.
        drifting &= _differing_paths(summary, self._new_watch().values())
        scalars = self._scalars.numbers()
        versions = {path for path in drifting if type(scalars.get(path)) is int}
        self.changed = {slot for slot in self.changed if slot.name not in versions}
        self.caches |= versions
        state = {slot.path for slot in self.changed}
        drifting = {path for path in drifting - {*scalars} if path.partition("[")[0] not in state}
        if drifting or not self._are_same(losses, [second, first]):
            raise TaskError(self._describe_shared_state(drifting))
        # A number may be the key of a cache, such as its length. Otherwise, nodes can keep it.
        self.written_numbers = set() if is_cache_read else self.caches & {*scalars} - versions
        self.caches -= self.written_numbers
        self._restore()

    def _first_step(self, batch: int = 0) -> torch.Tensor:
        """Runs a pass from the initial state."""
        self._restore()
        self._perturb(batch)
        return self._pass(batch)

    def _second_step(self) -> tuple[torch.Tensor, bool]:
        """Repeats the pass, and fills `outputs`. Returns the loss, and whether it read a cache."""
        state = {slot.path for slot in self.changed}
        written = [
            change
            for change in self._watch.changes()
            if change.path not in state and not isinstance(change.new, SCALARS)
        ]
        self.outputs = Outputs(change for change in written if type(change.new) is torch.Tensor)
        self.outputs.arm()
        self._perturb()
        loss = self._pass(0)
        self.outputs.drop_read_entries(self._watch.changes())
        return loss, len(self.outputs.paths) < len(written)

    def _after_another_node(self, after_first: _NodeState, kept: set[str]) -> list[torch.Tensor]:
        """Repeats the second and the first step after a node with other weights and samples.

        This fills `caches` with all that is written, except for the state and the `kept` numbers.
        """
        self.caches.clear()
        for change in reversed(self._written(kept)):  # that node is the first in its executor
            change.assign(change.old)
        with contextlib.suppress(Exception):  # reported by the step that needs these samples
            self._first_step(batch=1)
        self._keep_written(self._registered)
        self.caches |= {change.path for change in self._written(kept)} | self.outputs.paths
        self._restore(after_first)
        self._perturb()
        return [self._pass(0), self._first_step()]

    def _written(self, kept: set[str]) -> list[Change]:
        state = kept | {slot.path for slot in self.changed}
        changes = self._watch.changes()
        return [change for change in changes if change.path.partition("[")[0] not in state]

    def _describe_shared_state(self, drifting: set[str]) -> str:
        candidates = drifting or self.caches - self.outputs.paths
        if not candidates:
            return (
                "the same batch, weights and seed gave different losses, so the task has state "
                "that cannot be kept per node; store it in Task.model with register_buffer, and "
                "use the global random generators"
            )
        return (
            f"the task has state that cannot be kept per node, such as '{min(candidates)}', which "
            f"changes from step to step; {shared_state_advice(min(candidates))}"
        )

    def find_queues(self) -> set[Slot]:
        """Returns the ring buffers, such as a memory bank, which nodes do not average by default.

        A ring buffer is recognized by two signs: its module has an integer that changes, the write
        position, and successive passes change different elements. Call this after `run`.
        """
        with_position = {
            slot.module for slot in self.changed if not slot.tensor().is_floating_point()
        }
        slots = [
            slot
            for slot in self.changed
            if slot.module in with_position
            and not isinstance(slot.module, _NormBase)
            and slot.is_averageable()
        ]
        if not slots:
            return set()
        self._first_step()
        first = _copy_values(slots)
        self._pass(0)
        second = _copy_values(list(first))
        self._restore()
        writes = {
            slot: (first[slot] != self._initial[slot], second[slot] != first[slot])
            for slot in second
        }
        return {
            slot
            for slot, (in_first, in_second) in writes.items()
            if in_first.any() and in_second.any() and not (in_first & in_second).any()
        }

    def _new_watch(self) -> ChangeWatch:
        return watch_task(self._objective.task, self._objective.model)

    def _keep_written(self, slots: list[Slot]) -> None:
        self.changed.update(
            slot
            for slot in filter(Slot.has_original_shape, slots)
            if slot.fingerprint() != self._fingerprints[slot]
            or not have_same_bits(slot.tensor(), self._initial[slot])
        )

    def _node_state(self) -> _NodeState:
        return _NodeState(_copy_values([*self.changed, *self._attributes]), self._scalars.values())

    def _restore(self, state: _NodeState | None = None) -> None:
        """Gives the model the initial weights and a node's state, by default the initial one."""
        tensors, scalars = state or (self._initial, self._scalars.initial)
        values = zip(self._scalars.names, scalars, self._scalars.values())
        self._scalars.assign([now if name in self.caches else own for name, own, now in values])
        for slot in self._initial:
            if slot in self.changed:
                slot.assign(tensors.get(slot, self._initial[slot]))
        for slot in self._trainable:
            slot.assign(self._initial[slot])
        self._versions.advance()

    def _perturb(self, batch: int = 0) -> None:
        """Sets the weights near the initial ones, without advancing their versions.

        The change imitates an optimizer step. Without it, a moving average of the weights would
        stay the same, and not be found.
        """
        for slot in self._trainable:
            slot.assign(self._initial[slot])
            slot.tensor().mul_(1.01 if batch else 0.99).add_(1e-3)

    def _are_same(self, losses: list[torch.Tensor], expected: list[torch.Tensor]) -> bool:
        """Compares exactly on the CPU, but not on a GPU, where kernels may round differently."""
        if self._objective.device.type == "cpu":
            return all(map(have_same_bits, losses, expected))
        tolerance = self._objective.tolerance()
        return all(
            torch.allclose(loss.cpu(), other.cpu(), tolerance, atol=1e-5, equal_nan=True)
            for loss, other in zip(losses, expected)
        )


def _differing_paths(before: dict[str, str], after: dict[str, str]) -> set[str]:
    return {path for path, value in before.items() if after.get(path, value) != value}


def _views_of(parameters: list[Slot], others: list[Slot]) -> dict[Slot, Slot]:
    """Maps those of `others` that share memory with a parameter to that parameter."""
    owners = {slot: slot.addresses() for slot in parameters}
    starts = {slot: slot.value.data_ptr() for slot in others if is_storable(slot.value)}
    return {
        view: owner
        for view, start in starts.items()
        for owner, owned in owners.items()
        if start in owned
    }


def _named(slots: list[Slot], names: Sequence[str]) -> list[Slot]:
    if unknown := set(names) - {slot.name for slot in slots}:
        raise TaskError(
            f"Task.state: '{min(unknown)}' is not a buffer, frozen parameter or numeric attribute"
        )
    return [slot for slot in slots if slot.name in names]


def _copy_values(slots: list[Slot]) -> dict[Slot, torch.Tensor]:
    return {slot: slot.tensor().clone() for slot in slots if slot.has_original_shape()}


def _state_dict_shapes(model: torch.nn.Module) -> dict[str, torch.Size | None]:
    return {name: getattr(value, "shape", None) for name, value in plain_state_dict(model).items()}


def _resembles_statistic(slot: Slot, has_changing_sibling: bool) -> bool:
    """Whether a buffer that the dry run left alone, as in a skipped layer, may change later."""
    if slot.is_parameter or not slot.module.training or "Frozen" in slot.layer_type():
        return False
    value = slot.tensor()
    if not has_changing_sibling and not isinstance(slot.module, _NormBase):
        if value.dim() > 1 or value.numel() > _MAX_STATISTIC_ELEMENTS:  # a mask or table
            return False
        if not torch.equal(value.float().to(value), value):  # a node's copy would be rounded
            return False
    return bool(value.double().abs().max() < 2**24)  # survives averaging in float32


def _check_trainable(model: torch.nn.Module, trainable: list[Slot]) -> None:
    for name, parameter in with_plain_names(model.named_parameters()).items():
        if parameter.requires_grad and not is_storable(parameter):
            raise TaskError(
                f"the parameter '{name}' is {parameter.dtype} with layout {parameter.layout}; "
                "only dense real parameters can be trained (see torch.view_as_complex)"
            )
    if not trainable:
        raise TaskError("the model has no parameters with requires_grad = True")
    ordered = sorted(trainable, key=lambda slot: slot.value.data_ptr())
    for lower, upper in itertools.pairwise(ordered):
        if upper.value.data_ptr() in lower.addresses():
            raise TaskError(
                f"the distinct parameters '{lower.name}' and '{upper.name}' overlap in memory; "
                "to tie them, use the same nn.Parameter for both"
            )
