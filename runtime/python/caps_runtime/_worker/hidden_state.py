"""Finds values that a forward pass changes in places where nodes cannot have their own copy."""

from __future__ import annotations

import collections
import contextlib
import itertools
from collections.abc import Iterable, Iterator, Mapping
from types import FunctionType, MethodType, ModuleType
from typing import Any

import numpy as np
import torch

from .generators import global_names
from .tensors import as_array, is_storable

#: Bounds on the search, which may reach a dataset.
_MAX_ITEMS = 64
_MAX_OBJECTS = 20_000
_SAMPLED_ELEMENTS = 64


def reachable_values(roots: Iterable[tuple[str, Any]]) -> dict[str, Any]:
    """Summarizes the numbers and arrays that are reachable from named `roots`, by path."""
    result, queue, seen = {}, collections.deque(roots), {}
    while queue and len(seen) < _MAX_OBJECTS:
        path, value = queue.popleft()
        if issubclass(type(value), (int, float, np.number)):
            result[path] = repr(value)
        elif id(value) not in seen:
            seen[id(value)] = value
            if (array := _as_numeric_array(value)) is not None:
                result[path] = array.flat[:: array.size // _SAMPLED_ELEMENTS | 1].tobytes()
            else:
                queue.extend((f"{path}.{name}", x) for name, x in _members(value))
    return result


def changed_paths(before: Mapping[str, Any], after: Mapping[str, Any]) -> set[str]:
    return {path for path, value in before.items() if after.get(path, value) != value}


def _as_numeric_array(value: Any) -> np.ndarray | None:
    if type(value) in (torch.Tensor, torch.nn.Parameter) and is_storable(value) and value.is_cpu:
        with contextlib.suppress(RuntimeError):  # no storage, as within torch.func
            return as_array(value)
    return value if type(value) is np.ndarray and value.dtype.kind in "biufc" else None


def _members(value: Any) -> Iterator[tuple[Any, Any]]:
    kind = type(value)
    if kind is FunctionType:
        for name, cell in zip(value.__code__.co_freevars, value.__closure__ or ()):
            with contextlib.suppress(ValueError):  # not yet assigned
                yield name, cell.cell_contents
        yield from ((name, value.__globals__.get(name)) for name in global_names(value))
    elif kind is MethodType:
        yield "self", value.__self__
    elif issubclass(kind, dict):
        yield from itertools.islice(dict.items(value), _MAX_ITEMS)
    elif kind in (list, tuple):
        yield from enumerate(value[:_MAX_ITEMS])
    elif kind.__dictoffset__ and not issubclass(kind, (type, ModuleType)):
        for name, member in getattr(value, "__dict__", {}).items():
            if name in ("_modules", "_buffers", "_parameters") and hasattr(member, "items"):
                yield from member.items()
            else:
                yield name, member
