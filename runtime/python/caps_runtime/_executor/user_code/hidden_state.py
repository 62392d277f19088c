"""Finds values that user code changes in places where nodes cannot have their own copy.

An example is a counter in a closure or a global variable. All nodes of an executor would share it,
so the results would depend on which executor serves which node.

`reachable_values` serves the dry runs of a task. `ChangeWatch` checks a protocol after each call.
"""

from __future__ import annotations

import collections
import contextlib
import gc
import itertools
import logging
import operator
import sys
from collections.abc import Iterable, Iterator, Mapping
from types import FunctionType, MethodType, ModuleType
from typing import Any

import numpy as np
import torch

from ..transport.tensors import as_array, is_storable
from .generators import GENERATOR_TYPES, global_names
from .sources import is_library_file

#: Bounds on the search, which may reach a dataset.
_MAX_ITEMS = 64
_MAX_OBJECTS = 20_000
_MAX_WATCHED = 1000
_SAMPLED_ELEMENTS = 64

_SCALARS = (int, float, str, bytes, np.number, type(None))


def reachable_values(roots: Iterable[tuple[str, Any]]) -> dict[str, Any]:
    """Summarizes the numbers and arrays that are reachable from named `roots`, by path."""
    result: dict[str, str | bytes] = {}
    seen: dict[int, Any] = {}
    queue = collections.deque(roots)
    while queue and len(seen) < _MAX_OBJECTS:
        path, value = queue.popleft()
        if issubclass(type(value), (int, float, np.number)):
            result[path] = repr(value)
        elif id(value) not in seen:
            seen[id(value)] = value
            if (array := _as_numeric_array(value)) is not None:
                result[path] = _sample(array)
            else:
                queue.extend((f"{path}.{name}", member) for name, member in _members(value))
    return result


def changed_paths(before: Mapping[str, Any], after: Mapping[str, Any]) -> set[str]:
    return {path for path, value in before.items() if after.get(path, value) != value}


class ChangeWatch:
    """Detects any change of the objects that are reachable from named `roots`.

    Attributes:
        generators: The random generators among them, which are not watched.
    """

    def __init__(self, roots: Iterable[tuple[str, Any]]) -> None:
        self.generators: list[Any] = []
        self._watched: list[tuple[str, Any, dict[Any, Any]]] = []
        # Remember the members of each object that the user's code can reach. A tuple cannot change,
        # but its members can.
        queue, seen = collections.deque(roots), {}
        while queue and len(self._watched) < _MAX_WATCHED:
            path, value = queue.popleft()
            if isinstance(value, _SCALARS) or id(value) in seen:
                continue
            seen[id(value)] = value
            if isinstance(value, GENERATOR_TYPES):
                self.generators.append(value)
                continue
            contents = _contents(value)
            if type(value) is not tuple:
                self._watched.append((path, value, contents))
            members_to_watch = (
                (name, member) for name, member in contents.items() if not _is_foreign(member)
            )
            queue.extend((_path(path, value, name), member) for name, member in members_to_watch)
        self._data = [entry for entry in self._watched if not _is_namespace(*entry[1:])]
        self._namespaces = _NamespaceWatch(
            [value for _, value, members in self._watched if _is_namespace(value, members)]
        )

    def changed_path(self) -> str | None:
        """Names a value that has changed since construction, if there is one."""
        # This runs after every call of a method, so skip the namespaces if a fast check allows it.
        are_names_unchanged = self._namespaces.is_unchanged()
        for path, value, before in self._data if are_names_unchanged else self._watched:
            now = _contents(value)
            for name in now if len(now) >= len(before) else before:
                # A missing name yields the dictionary itself, which differs from any real member.
                old, new = before.get(name, before), now.get(name, now)
                if old is not new and not (isinstance(old, _SCALARS) and repr(old) == repr(new)):
                    return _path(path, value, name)
        if not are_names_unchanged:  # in a harmless way, such as by a warning's registry
            self._namespaces.restart()
        return None


class _NamespaceWatch:
    """Checks quickly whether any name in a function, class, module or instance was rebound.

    Such namespaces are most of what `ChangeWatch` watches. The check compares live views of their
    dictionaries by identity, so its loops run in C.
    """

    def __init__(self, objects: list[Any]) -> None:
        self._objects = objects
        self.restart()

    def restart(self) -> None:
        functions = [value for value in self._objects if type(value) is FunctionType]
        cells = [cell for function in functions for cell in function.__closure__ or ()]
        self._owners = [*self._objects, *cells]
        spaces = [vars(value) for value in self._objects if hasattr(value, "__dict__")]
        spaces += [function.__globals__ for function in functions if global_names(function)]
        distinct = {id(space): space for space in spaces}.values()
        self._views = [view for space in distinct for view in (space.keys(), space.values())]
        self._before = self._references()

    def is_unchanged(self) -> bool:
        now = self._references()
        return len(now) == len(self._before) and all(map(operator.is_, now, self._before))

    def _references(self) -> list[Any]:
        return [*itertools.chain.from_iterable(self._views), *gc.get_referents(*self._owners)]


def _is_namespace(value: Any, members: dict[Any, Any]) -> bool:
    """Whether the `_contents` of a value change only if one of its names is bound anew."""
    if isinstance(value, (FunctionType, type, ModuleType, property, staticmethod, classmethod)):
        return True
    return (
        bool(members and type(value).__dictoffset__)
        and members.keys() == getattr(value, "__dict__", {}).keys()
    )


def _path(parent: str, owner: Any, name: Any) -> str:
    if name is None:
        return parent
    if type(owner) is FunctionType and name in owner.__globals__:
        return name
    return f"{parent}[{name!r}]" if isinstance(owner, (dict, list, tuple)) else f"{parent}.{name}"


def _is_foreign(value: Any) -> bool:
    """Whether a value is part of a library or of this package, or only writes a log."""
    is_definition = isinstance(value, (type, FunctionType))
    name = (value if is_definition else type(value)).__module__
    module = value if isinstance(value, ModuleType) else sys.modules.get(name)
    if getattr(module, "__name__", "").lstrip("_").partition(".")[0] == "caps_runtime":
        return True
    if isinstance(value, (type, ModuleType)):
        file = getattr(module, "__file__", None)
        return file is None or is_library_file(file)
    return isinstance(value, logging.Logger)


def _contents(value: Any) -> dict[Any, Any]:
    """Returns the members of an object by name. The name None summarizes the whole."""
    if type(value) is FunctionType:
        defaults = {"__defaults__": value.__defaults__, "__kwdefaults__": value.__kwdefaults__}
        return dict(_members(value), **vars(value), **defaults)
    if isinstance(value, (type, ModuleType)):
        return {
            name: member
            for name, member in vars(value).items()
            if name[:2] != "__" or type(member) is FunctionType
        }
    if isinstance(value, property):
        return {"fget": value.fget}
    if isinstance(value, (staticmethod, classmethod)):
        return {"__func__": value.__func__}
    if isinstance(value, (set, collections.deque)):
        return {None: str([*map(id, itertools.islice(value, _MAX_ITEMS)), len(value)])}
    if isinstance(value, (dict, list)):
        return {**dict(_members(value)), None: len(value)}
    if isinstance(value, itertools.count):
        return {None: repr(value)}
    if (array := _as_numeric_array(value)) is not None:
        return {None: b"%d %b" % (getattr(value, "_version", 0), _sample(array))}
    return dict(_members(value))


def _sample(array: np.ndarray) -> bytes:
    return array.flat[:: array.size // _SAMPLED_ELEMENTS | 1].tobytes()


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
