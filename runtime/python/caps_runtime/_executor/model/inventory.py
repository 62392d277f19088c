"""Finds out, by dry runs, which values of a model belong to a node.

Executors serve all nodes, so whatever training changes must travel with each request. The rest,
such as frozen weights and attention masks, stays in the executors.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

import torch
from torch.nn.modules.batchnorm import _NormBase

from ..errors import TaskError
from ..transport.task_wire import Buffer, FrozenTensor
from ..transport.tensors import have_same_bits, is_storable
from ..user_code.hidden_state import changed_paths, reachable_values
from .kept_views import viewed_parameters
from .objective import Objective
from .slots import Slot, attribute_slots, buffer_slots, flag_slots, parameter_slots

#: Runs a forward pass on batch 0 or 1, always with the same seed, and returns its loss.
DryRunPass = Callable[[int], torch.Tensor]

#: A buffer with more elements is taken for a constant table, such as packed frozen weights.
_MAX_STATISTIC_ELEMENTS = 1 << 16


@dataclass
class Inventory:
    """A model's values, divided into those that each node owns and those that all nodes share."""

    #: Trainable parameters; they form a node's weight vector.
    parameters: list[Slot]
    #: Other values that training changes; they form a node's buffer vector, with `local` last.
    state: list[Slot]
    #: Values that all nodes share and that must not change.
    constants: list[Slot]
    #: The keys of the model's state dictionary.
    persistent: set[str]
    #: Trainable parameters that another tensor is a view of.
    aliased: set[Slot]
    warnings: list[str]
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


def take_inventory(objective: Objective, dry_run_pass: DryRunPass, is_private: bool) -> Inventory:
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

    # Find out what training changes. The values that `Task.state` lists count in any case.
    dry_run = _DryRun(trainable, registered, attributes)
    dry_run.changed.update(_named(registered + attributes, objective.task.state))
    warnings = dry_run.run(checked_pass, objective)
    queues = dry_run.find_queues(checked_pass)
    # A view of a parameter changes with the weights, so it is neither state nor a constant.
    views = _views_of(trainable, registered + attributes)
    registered, attributes = (
        [slot for slot in slots if slot not in views] for slots in (registered, attributes)
    )
    aliased = {*views.values(), *viewed_parameters(trainable)}
    result = Inventory(trainable, [], [], set(shapes), aliased, warnings)
    # A dry run covers only a few steps. A module with state of its own may count steps, and change
    # its other values at a later one, so these are more likely to be state too.
    stateful = {slot.module for slot in dry_run.changed if not isinstance(slot.module, _NormBase)}
    for slot in filter(Slot.has_original_shape, registered):
        is_statistic = slot.name in shapes and _resembles_statistic(slot, slot.module in stateful)
        is_state = (is_statistic and not is_private) or slot in dry_run.changed
        (result.state if is_state else result.constants).append(slot)
    # Such a module may also change a setting of a submodule later, such as a dropout rate. Listing
    # the setting as a constant makes `ConstantGuard` detect that. An attribute that the dry run
    # wrote, but that does not carry over, is a cache, and is in neither list.
    nested = {inner for module in stateful for inner in module.modules()}
    for slot in filter(Slot.has_original_shape, attributes):
        is_setting = slot.module in nested and isinstance(slot.value, (bool, float))
        if slot in dry_run.changed:
            result.state.append(slot)
        elif (slot.module in stateful or is_setting or is_private) and not dry_run.has_written(
            slot
        ):
            result.constants.append(slot)
    result.state += flag_slots(model, stateful)
    # By default, nodes average only finite floats that are in checkpoints and are not queues.
    result.local = {
        slot
        for slot in result.state
        if not slot.is_averageable() or slot.name not in shapes or slot in queues
    }
    result.state.sort(key=result.local.__contains__)
    return result


class _DryRun:
    """Repeats one forward pass and records which values carry over between passes."""

    def __init__(
        self, trainable: list[Slot], registered: list[Slot], attributes: list[Slot]
    ) -> None:
        self._trainable, self._registered, self._attributes = trainable, registered, attributes
        self._initial = _copy_values(trainable + registered + attributes)
        self._fingerprints = {slot: slot.fingerprint() for slot in registered + attributes}
        self.changed: set[Slot] = set()

    def run(self, dry_run_pass: DryRunPass, objective: Objective) -> list[str]:
        """Fills `changed`, and returns warnings."""
        task = objective.task
        roots = [("model", objective.model), ("loss", task.loss), ("step", task.step)]
        # Any buffer or frozen parameter that a pass writes to is state.
        first = self._perturbed(dry_run_pass)
        reachable = reachable_values(roots)
        self._keep_written(self._registered)
        # Unlike a counter, a cached attribute has the same value after each pass.
        after_first = _copy_values(self._attributes)
        self._perturbed(dry_run_pass)
        hidden = changed_paths(reachable, reachable_values(roots))
        after_second = _copy_values(list(after_first))
        self.changed.update(
            slot
            for slot, value in after_second.items()
            if not have_same_bits(value, after_first[slot])
        )
        # If all state was found, restoring it reproduces the first loss, whatever ran in between.
        last = self._after_another_node(dry_run_pass)
        if not _is_same_loss(first, last, objective):
            # Some written attribute was not a cache after all, but, for example, a flag for
            # data-dependent initialization. Count them all as state, and try again.
            self._keep_written(self._attributes)
            last = self._after_another_node(dry_run_pass)
        # What remains has changed where nodes cannot have their own copy. That is an error if it
        # affects the loss, and otherwise a warning.
        hidden -= {f"model.{slot.name}" for slot in [*self.changed, *self._trainable]}
        if hidden:  # values that follow from a node's state are back at their first value
            hidden &= changed_paths(reachable, reachable_values(roots))
        self._restore()
        advice = "store it in Task.model with register_buffer, or as a frozen submodule"
        if not _is_same_loss(first, last, objective):
            example = f", such as '{min(hidden)}'" if hidden else ""
            raise TaskError(
                f"the same batch, weights and seed gave the losses {first.item()} and "
                f"{last.item()}, so the task has state that cannot be kept per node{example}; "
                f"{advice}, and use the global random generators"
            )
        if not hidden:
            return []
        return [
            f"'{min(hidden)}' changes in every forward pass, but all nodes of an executor share "
            f"it; if it affects the results, {advice}"
        ]

    def find_queues(self, dry_run_pass: DryRunPass) -> set[Slot]:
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
        self._perturbed(dry_run_pass)
        first = _copy_values(slots)
        dry_run_pass(0)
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

    def has_written(self, slot: Slot) -> bool:
        return slot.fingerprint() != self._fingerprints[slot] or not have_same_bits(
            slot.tensor(), self._initial[slot]
        )

    def _keep_written(self, slots: list[Slot]) -> None:
        self.changed.update(
            slot for slot in slots if slot.has_original_shape() and self.has_written(slot)
        )

    def _after_another_node(self, dry_run_pass: DryRunPass) -> torch.Tensor:
        """Repeats the first pass after one with other weights and samples."""
        with contextlib.suppress(Exception):  # reported by the step that needs these samples
            self._perturbed(dry_run_pass, batch=1)
        self._keep_written(self._registered)
        return self._perturbed(dry_run_pass)

    def _perturbed(self, dry_run_pass: DryRunPass, batch: int = 0) -> torch.Tensor:
        """Runs a pass from the initial state, with slightly changed weights.

        The change imitates an optimizer step. Without it, a moving average of the weights would
        stay the same, and not be found.
        """
        self._restore()
        for slot in self._trainable:
            slot.tensor().mul_(1.01 if batch else 0.99).add_(1e-3)
        return dry_run_pass(batch)

    def _restore(self) -> None:
        for slot, value in self._initial.items():
            if slot in self.changed:
                slot.assign(value)
        for slot in self._trainable:
            slot.assign(self._initial[slot])
            slot.value.requires_grad = True


def _is_same_loss(first: torch.Tensor, second: torch.Tensor, objective: Objective) -> bool:
    """Compares exactly on the CPU, but not on a GPU, where kernels may round differently."""
    if objective.device.type == "cpu":
        return have_same_bits(first, second)
    return torch.allclose(
        first.cpu(), second.cpu(), objective.tolerance(), atol=1e-5, equal_nan=True
    )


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
    return {name: getattr(value, "shape", None) for name, value in model.state_dict().items()}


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
    for name, parameter in model.named_parameters():
        if parameter.requires_grad and not is_storable(parameter):
            raise TaskError(
                f"the parameter '{name}' is {parameter.dtype} with layout {parameter.layout}; "
                "only dense real parameters can be trained (see torch.view_as_complex)"
            )
    if not trainable:
        raise TaskError("the model has no parameters with requires_grad = True")
    ordered = sorted(trainable, key=lambda slot: slot.value.data_ptr())
    for lower, upper in zip(ordered, ordered[1:]):
        if upper.value.data_ptr() in lower.addresses():
            raise TaskError(
                f"the distinct parameters '{lower.name}' and '{upper.name}' overlap in memory; "
                "to tie them, use the same nn.Parameter for both"
            )
