"""Stops a run if a step changes a value that all nodes of an executor share.

An executor has one model and one set of closures and globals for all nodes. `Inventory` lists what
each node has its own copy of. A change of anything else would reach other nodes, so the guards here
check for one after every step.
"""

from __future__ import annotations

import argparse
import functools
import operator
import sys
from collections.abc import Callable, Collection, Iterable
from fnmatch import fnmatchcase
from types import FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any

import numpy as np
import torch
from torch.utils._pytree import tree_flatten

from ...task import Task
from ..errors import CorruptModelError
from ..names import plain_name, plain_state_dict
from ..transport.tensors import bits_of, is_storable, span_of
from ..user_code.hidden_state import Change, ChangeWatch, is_from_library
from .attributes import Attributes
from .checkpoint import extra_state
from .slots import Fingerprints, Slot

#: The fields of `Task` whose code takes part in training.
_FUNCTIONS = ("loss", "step", "count", "optimizer", "outer_optimizer")
#: The types from libraries whose attributes only the user's code changes.
_TRANSPARENT = (
    *(torch.nn.Module, torch.Tensor, SimpleNamespace, argparse.Namespace, dict, type, ModuleType),
    *(FunctionType, MethodType, staticmethod, classmethod, functools.partial),
)
_TENSOR_HOOKS = [
    operator.attrgetter(name) for name in ("_backward_hooks", "_post_accumulate_grad_hooks")
]
_GLOBAL_HOOKS = [
    table
    for owner in (torch.nn.modules.module, sys.modules[torch.optim.Optimizer.__module__])
    for name, table in vars(owner).items()
    if name.endswith("_hooks") and isinstance(table, dict)
]


def watch_task(
    task: Task,
    model: torch.nn.Module,
    ignored: Collection[str] = (),
    roots: Iterable[tuple[str, Any]] | None = None,
) -> ChangeWatch:
    """Watches what training can reach, except the `ignored` paths and the `Task.caches`.

    It does not look at the values in the model's parameters and buffers, or in views of the former.
    With `roots`, it watches only what these can reach outside the model and its optimizers.
    """
    tensors = {id(tensor) for tensor in (*model.parameters(), *model.buffers())}
    weights = [span_of(tensor) for tensor in model.parameters() if is_storable(tensor)]

    def ignores(path: str) -> bool:
        is_internal = "__dict__['_" in path  # PyTorch tags parameters when it compiles
        return path in ignored or is_internal or is_declared_cache(task, path)

    def skips(value: Any) -> bool:
        if id(value) in tensors or _is_opaque(value):
            return True
        if type(value) is np.ndarray:
            return any(value.ctypes.data in memory for memory in weights)
        is_dense = type(value) in (torch.Tensor, torch.nn.Parameter) and is_storable(value)
        return is_dense and any(value.data_ptr() in memory for memory in weights)

    if roots is not None:
        known = (torch.nn.Module, torch.optim.Optimizer)
        outside = [(path, value) for path, value in roots if not isinstance(value, known)]
        return ChangeWatch(outside, ignores, lambda value: isinstance(value, known) or skips(value))
    roots = [
        *model.named_modules(),
        *((f"{name}.__dict__", vars(tensor)) for name, tensor in model.named_parameters()),
        *((field, getattr(task, field)) for field in _FUNCTIONS),
    ]
    return ChangeWatch([(plain_name(path), root) for path, root in roots], ignores, skips)


def is_declared_cache(task: Task, path: str) -> bool:
    return any(fnmatchcase(path.partition("[")[0], plain_name(pattern)) for pattern in task.caches)


def shared_state_advice(path: str) -> str:
    return (
        "keep it in a number or a buffer that a module of Task.model creates in __init__, or pass "
        f"Task(caches=['{path.partition('[')[0]}']) if it affects no result"
    )


def tensor_hooks(parameters: Iterable[torch.Tensor]) -> list[dict[int, Any]]:
    """Returns the dictionaries that hold the parameters' gradient hooks."""
    return [table for hooks_of in _TENSOR_HOOKS for table in map(hooks_of, parameters) if table]


def _is_opaque(value: Any) -> bool:
    """Whether a value may change by rules of its own, as a tokenizer or a dataset's cache does."""
    if isinstance(value, torch.utils.data.Dataset):
        return True
    has_attributes = type(value).__dictoffset__ != 0
    return has_attributes and not isinstance(value, _TRANSPARENT) and is_from_library(type(value))


class _Tripwire(torch.Tensor):
    """A tensor that reports its use."""

    report: Callable[[], None]

    @classmethod
    def __torch_function__(cls, function: Any, _: Any, args: Any = (), kwargs: Any = None) -> Any:
        for argument in tree_flatten((args, kwargs))[0]:
            if isinstance(argument, cls):
                argument.report()
        with torch._C.DisableTorchFunction():
            return function(*args, **(kwargs or {}))


class Outputs:
    """The tensors that each step stores in the task, such as attention weights or a second loss.

    Nodes can share such an entry only as long as no step reads what an earlier step has left there.

    Attributes:
        paths: The paths of the entries.
        read: Those that were read between `arm` and their next assignment.
    """

    def __init__(self, entries: Iterable[Change]) -> None:
        self._tripwires = [(entry, self._tripwire(entry)) for entry in entries]
        self.paths = {entry.path for entry, _ in self._tripwires}
        self.read: set[str] = set()

    def arm(self) -> None:
        """Call this before each step."""
        self.read.clear()
        for entry, tripwire in self._tripwires:
            entry.assign(tripwire)

    def drop_read_entries(self, current: Iterable[Change]) -> None:
        """Forgets the entries that were `read`. Any that is still armed gets its tensor back."""
        armed = {change.path for change in current if isinstance(change.new, _Tripwire)}
        for entry, _ in self._tripwires:
            if entry.path in armed:
                entry.assign(entry.new)
        self.paths -= self.read
        self._tripwires = [pair for pair in self._tripwires if pair[0].path in self.paths]

    def _tripwire(self, entry: Change) -> _Tripwire:
        result: _Tripwire = entry.new.detach().as_subclass(_Tripwire)
        result.report = lambda: self.read.add(entry.path)
        return result


class SharingGuard:
    """Detects that a step has changed a value that all nodes share, or has read another's."""

    def __init__(
        self,
        task: Task,
        model: torch.nn.Module,
        constants: list[Slot],
        attributes: Attributes,
        unwatched: Collection[str],
        outputs: Outputs,
    ) -> None:
        """The arguments after `model` are those of `Inventory`."""
        self._attributes, self._outputs = attributes, outputs
        self._persistent = set(plain_state_dict(model))
        self._fingerprints = Fingerprints(constants)
        self._ignored = {*unwatched, *attributes.names}
        self._watch = watch_task(task, model, self._ignored)
        self._parameters = list(model.parameters())
        self._hooks = self._current_hooks()

    def check(self, is_evaluation: bool = False) -> None:
        """Raises `TaskError`. What an evaluation has stored in a module is discarded instead."""
        for change in self._watch.changes() if is_evaluation else ():
            if isinstance(change.owner, torch.nn.Module):
                change.assign(change.old)
        self._check_constants()
        for change in self._watch.changes():
            raise CorruptModelError(
                f"the task changed '{change.path}', which all nodes of an executor share; "
                f"{shared_state_advice(change.path)}"
            )
        for path in sorted(self._outputs.read):
            raise CorruptModelError(
                f"the task read '{path}' as an earlier step has left it, but all nodes of an "
                f"executor share it; {shared_state_advice(path)}"
            )
        if self._current_hooks() != self._hooks:
            raise CorruptModelError(
                "the task added or removed a global hook or a hook of a parameter, which all nodes "
                "of an executor share; register it when you build the model, and let it test a "
                "module's attribute"
            )
        if not is_evaluation:
            self._attributes.round()

    def _current_hooks(self) -> list[Any]:
        tables = [*filter(None, _GLOBAL_HOOKS), *tensor_hooks(self._parameters)]
        return [hook for table in tables for hook in table.items()]

    def _check_constants(self) -> None:
        for slot in self._fingerprints.changed():
            if slot.is_parameter and slot.value.requires_grad:
                raise CorruptModelError(
                    f"'{slot.name}' was unfrozen during training; return the model with "
                    "requires_grad = True, and freeze the parameter in the first step"
                )
            is_buffer = slot.key in slot.module._buffers
            if slot.name in self._persistent or slot.has_original_shape():
                raise CorruptModelError(
                    f"the model changed '{slot.name}', which was constant in the dry runs; "
                    f"pass Task(state=['{slot.name}']) to give each node its own copy"
                )
            if not is_buffer:
                raise CorruptModelError(
                    f"the model changed the type or shape of '{slot.name}', which all nodes of an "
                    f"executor share; {shared_state_advice(slot.name)}"
                )
            # A buffer that is not saved and grows with the input is a cache, as of a position
            # encoding. A number that has changed with it is the cached length.
            self._fingerprints.forget(slot)
            self._ignored.add(slot.path)
            self._attributes.release(slot.module)


class PrivacyGuard:
    """Extends a `SharingGuard` for differential privacy.

    It compares every bit, because any write could store a sample in the model without noise.
    """

    def __init__(self, guard: SharingGuard, model: torch.nn.Module, constants: list[Slot]) -> None:
        self._guard, self._model = guard, model
        self._values = {slot: bits_of(slot.tensor()).clone() for slot in constants}
        self._entries = self._saved_entries()

    def check(self, is_evaluation: bool = False) -> None:
        changed = [
            slot.name
            for slot, old in self._values.items()
            if not slot.has_original_shape()
            or (slot.is_parameter and slot.value.requires_grad)
            or not torch.equal(bits_of(slot.tensor()), old)
        ]
        changed += sorted(name for name, _ in self._entries.items() ^ self._saved_entries().items())
        if changed:
            raise CorruptModelError(
                f"the model changed '{changed[0]}', which may depend on the data and would be "
                "released without noise; keep it constant, or remove [privacy]"
            )
        self._guard.check(is_evaluation)

    def _saved_entries(self) -> dict[str, Any]:
        """Returns the shapes of a checkpoint's tensors, and its extra state."""
        saved = plain_state_dict(self._model)
        shapes = {name: getattr(value, "shape", None) for name, value in saved.items()}
        return shapes | {name: repr(value) for name, value in extra_state(saved).items()}
