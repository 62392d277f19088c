"""Resolves ``Task.parts``, the patterns of the tensors that each node owns."""

from __future__ import annotations

from collections.abc import Sequence
from fnmatch import fnmatchcase

import torch

from ...task import Task
from ..errors import TaskError
from ..names import plain_name
from ..transport.task_wire import Part
from .inventory import Inventory
from .slots import Slot


def describe_parts(task: Task, inventory: Inventory, nodes: int) -> list[Part]:
    """Groups the parameters and buffers by their owners. Returns none if the task has no parts.

    A tied parameter belongs to the owners of all its names. A buffer may have no owner.
    """
    if task.parts is None:
        return []
    owners: dict[Slot, set[int]] = {slot: set() for slot in inventory.parameters + inventory.state}
    first_pattern: dict[Slot, str] = {}
    # A module that is used in several places has a name for each.
    prefixes: dict[torch.nn.Module, list[str]] = {}
    for prefix, module in task.model.named_modules(remove_duplicate=False):
        prefixes.setdefault(module, []).append(prefix)
    names = {slot: _names(slot, prefixes) for slot in [*owners, *inventory.constants]}
    for node in range(nodes):
        for pattern in _patterns(task.parts(node), node):
            matches = [slot for slot in owners if _matches(names[slot], pattern)]
            if not matches and not any(_matches(own, pattern) for own in names.values()):
                raise TaskError(
                    f"Task.parts({node}): '{pattern}' matches no tensor; check it and nodes.count. "
                    f"The model has {_listed(inventory.parameters)}"
                )
            for slot in matches:
                owners[slot].add(node)
                first_pattern.setdefault(slot, pattern)
    if orphans := [slot for slot in inventory.parameters if not owners[slot]]:
        raise TaskError(
            f"Task.parts: none of the {nodes} nodes owns {_listed(orphans)}; give each parameter "
            "an owner, or freeze it with requires_grad_(False)"
        )
    groups: dict[tuple[int, ...], list[Slot]] = {}
    for slot in filter(owners.get, owners):
        groups.setdefault(tuple(sorted(owners[slot])), []).append(slot)
    return [
        Part(first_pattern[slots[0]], sorted(slot.name for slot in slots), list(ids))
        for ids, slots in groups.items()
    ]


def _patterns(declared: object, node: int) -> Sequence[str]:
    patterns = [] if declared is None else [declared] if isinstance(declared, str) else declared
    if not isinstance(patterns, (list, tuple)) or not all(isinstance(x, str) for x in patterns):
        raise TaskError(
            f"Task.parts({node}) returned {declared!r:.60}, expected the name of a submodule, a "
            'pattern such as "layers.[0-3].*", a list of these, or None'
        )
    return list(map(plain_name, patterns))


def _names(slot: Slot, prefixes: dict[torch.nn.Module, list[str]]) -> list[str]:
    first, *others = prefixes[slot.module]
    own = slot.name.removeprefix(first)
    return [slot.name, *slot.aliases, *(prefix + own for prefix in others)]


def _matches(names: Sequence[str], pattern: str) -> bool:
    """Whether `pattern` matches a name of a tensor, or of a module that contains it."""
    return any(fnmatchcase(name, pattern) or fnmatchcase(name, f"{pattern}.*") for name in names)


def _listed(slots: Sequence[Slot], shown: int = 4) -> str:
    more = f" and {len(slots) - shown} more" if len(slots) > shown else ""
    return ", ".join(f"'{slot.name}'" for slot in slots[:shown]) + more
