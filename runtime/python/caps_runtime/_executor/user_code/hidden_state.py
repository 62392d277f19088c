"""Finds values that user code changes in places where nodes cannot have their own copy.

An example is a counter in a closure or a global variable. All nodes of an executor would share it,
so the results would depend on which executor serves which node.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import gc
import itertools
import logging
import operator
import sys
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from types import FunctionType, MemberDescriptorType, MethodType, ModuleType
from typing import Any

import numpy as np
import torch

from ..names import WRAPPED
from ..transport.tensors import as_array, is_storable
from .generators import GENERATOR_TYPES, global_names
from .sources import is_library_file

#: Bounds on the search, which may reach a dataset.
_MAX_ITEMS = 64
_MAX_WATCHED = 1000
_MAX_WATCHED_PER_ROOT = 20
#: A container or array up to these sizes is compared in full, and a larger one only in part.
_MAX_COMPARED_ITEMS = 1024
_MAX_COMPARED_ELEMENTS = 4096
_SAMPLED_ELEMENTS = 64

SCALARS = (int, float, str, bytes, np.number, type(None))
#: The attributes in which a module keeps its submodules and tensors.
_MODULE_TABLES = ("_modules", "_buffers", "_parameters")
_CONTAINERS = (dict, list, set, collections.deque)

#: Stands for the value of an entry that does not exist.
MISSING: Any = object()


@dataclass(frozen=True)
class Change:
    """An entry of `owner` that was added, replaced or removed.

    If `name` is None, the owner has changed as a whole, as a list that has grown.
    """

    path: str
    owner: Any
    name: Any
    old: Any
    new: Any

    def assign(self, value: Any) -> None:
        """Sets or removes the entry, if it is one that can be set."""
        owner, name = self.owner, self.name
        if isinstance(owner, list):
            if name is None:
                del owner[value:]
            elif value is not MISSING and name < len(owner):
                owner[name] = value
        elif type(owner) is FunctionType and name in owner.__code__.co_freevars:
            cells = dict(zip(owner.__code__.co_freevars, owner.__closure__ or ()))
            cells[name].cell_contents = value
        elif name is not None and isinstance(table := _table_of(owner, name), dict):
            if value is MISSING:
                table.pop(name, None)
            else:
                table[name] = value


@dataclass
class _Watched:
    path: str
    value: Any
    #: Returns the members of `value` by name.
    read: Callable[[], dict[Any, Any]]
    before: dict[Any, Any]
    #: The objects that refer to all members, or none if only `read` can show a change.
    holders: list[Any]


class ChangeWatch:
    """Detects any change of the objects that are reachable from named `roots`.

    Attributes:
        generators: The random generators among them, which are not watched.
    """

    def __init__(
        self,
        roots: Iterable[tuple[str, Any]],
        ignores: Callable[[str], bool] = lambda _: False,
        skips: Callable[[Any], bool] = lambda _: False,
    ) -> None:
        """An entry whose path it `ignores` may change. It does not look into what it `skips`."""
        self.generators: list[Any] = []
        self._ignores = ignores
        self._watched: list[_Watched] = []
        # Remember the members of each object that the user's code can reach. A tuple cannot change,
        # but its members can.
        queue, seen = collections.deque(roots), {}
        limit = _MAX_WATCHED + _MAX_WATCHED_PER_ROOT * len(queue)
        while queue and len(self._watched) < limit:
            path, value = queue.popleft()
            if isinstance(value, SCALARS) or id(value) in seen or ignores(path):
                continue
            seen[id(value)] = value
            if isinstance(value, GENERATOR_TYPES):
                self.generators.append(value)
                continue
            read = _reader_of(value)
            members = read()
            if type(value) is not tuple:
                self._watched.append(_Watched(path, value, read, members, _holders(value)))
            searched = _MAX_ITEMS if isinstance(value, (dict, list, tuple)) else None
            found = [
                (_path(path, value, name), member)
                for name, member in itertools.islice(members.items(), searched)
            ]
            if isinstance(value, _CONTAINERS) and not is_from_library(type(value)):
                found.append((f"{path}.__dict__", getattr(value, "__dict__", None)))
            found += [(base.__name__, base) for base in type(value).__mro__[:-1]]
            queue.extend(item for item in found if not (_is_foreign(item[1]) or skips(item[1])))
        self._restart()

    def changes(self) -> list[Change]:
        """Lists the entries that differ from those at construction."""
        # This runs after every step, so compare most objects by identity, in loops that run in C.
        references = gc.get_referents(*self._holders)
        is_quiet = len(references) == len(self._references) and all(
            map(operator.is_, references, self._references)
        )
        result = []
        for watched in self._others if is_quiet else self._watched:
            for change in _differences(watched):
                watched.holders = []  # it is likely to change again
                if not self._ignores(change.path):
                    result.append(change)
        if not is_quiet:
            self._restart()
        return result

    def changed_path(self) -> str | None:
        """Names a value that has changed since construction, if there is one."""
        return next((change.path for change in self.changes()), None)

    def values(self) -> dict[str, str]:
        """Summarizes the numbers, arrays and lengths at construction, by path."""
        values = {
            _path(watched.path, watched.value, name): repr(member)
            for watched in self._watched
            for name, member in watched.before.items()
            if isinstance(member, SCALARS)
        }
        return {path: value for path, value in values.items() if not self._ignores(path)}

    def _restart(self) -> None:
        self._others = [watched for watched in self._watched if not watched.holders]
        holders = (holder for watched in self._watched for holder in watched.holders)
        self._holders = list({id(holder): holder for holder in holders}.values())
        self._references = gc.get_referents(*self._holders)


def _differences(watched: _Watched) -> Iterator[Change]:
    before, now = watched.before, watched.read()
    # A new member says more than the change of the summary that it causes.
    for name in sorted(before | now, key=lambda name: name is None):
        old, new = before.get(name, MISSING), now.get(name, MISSING)
        if old is not new and not (isinstance(old, SCALARS) and _is_same_scalar(old, new)):
            yield Change(_path(watched.path, watched.value, name), watched.value, name, old, new)


def _is_same_scalar(old: Any, new: Any) -> bool:
    return type(old) is type(new) and (old == new or repr(old) == repr(new))


def _holders(value: Any) -> list[Any]:
    """Returns the objects whose direct references change whenever a member of `value` does."""
    if isinstance(value, _CONTAINERS):
        return [value] if len(value) <= _MAX_COMPARED_ITEMS else []
    if isinstance(value, (torch.Tensor, np.ndarray, bytearray)) or _is_builtin_iterator(value):
        return []
    if type(value) is FunctionType:
        scope = [value.__globals__] if global_names(value) else []
        return [value, vars(value), *(value.__closure__ or ()), *scope]
    if isinstance(value, type):
        return gc.get_referents(vars(value))  # the dictionary behind the proxy
    attributes = getattr(value, "__dict__", {})
    return [value, attributes, *(attributes.get(name) for name in _MODULE_TABLES)]


def _table_of(owner: Any, name: Any) -> Any:
    """Returns the dictionary that holds a member."""
    if isinstance(owner, dict):
        return owner
    if type(owner) is FunctionType and name in owner.__globals__:
        return owner.__globals__
    attributes = getattr(owner, "__dict__", {})
    tables = (attributes.get(table, ()) for table in _MODULE_TABLES)
    return next((table for table in tables if name in table), attributes)


def _path(parent: str, owner: Any, name: Any) -> str:
    if name is None or (type(name) is str and name == WRAPPED) or _is_builtin_iterator(owner):
        return parent
    if isinstance(owner, (dict, list, tuple)):
        return f"{parent}[{name!r}]"
    is_global = type(owner) is FunctionType and name in owner.__globals__
    return name if is_global or not parent else f"{parent}.{name}"


def is_from_library(definition: type | ModuleType) -> bool:
    """Whether a class or module is not part of the user's own code."""
    name = definition.__module__ if isinstance(definition, type) else None
    module = definition if name is None else sys.modules.get(name)
    file = getattr(module, "__file__", None)
    # The classes of a notebook or a pickled task belong to a "__main__" without a file.
    return name != "__main__" and (file is None or is_library_file(file))


def _is_foreign(value: Any) -> bool:
    """Whether a value is part of a library or of this package, or only writes a log."""
    is_definition = isinstance(value, (type, FunctionType))
    name = (value if is_definition else type(value)).__module__
    module = value if isinstance(value, ModuleType) else sys.modules.get(name)
    if getattr(module, "__name__", "").lstrip("_").partition(".")[0] == "caps_runtime":
        return True
    if isinstance(value, (type, ModuleType)):
        return is_from_library(value)
    return isinstance(value, logging.Logger)


def _reader_of(value: Any) -> Callable[[], dict[Any, Any]]:
    """Returns a function that lists an object's members. The name None summarizes the whole."""
    if type(value) is np.ndarray and value.dtype.kind in "biufc":
        return lambda: {None: _sample(value)}
    if type(value) is bytearray:
        return lambda: {None: _sample(np.frombuffer(value, np.uint8))}
    if type(value) in (torch.Tensor, torch.nn.Parameter):
        return _tensor_reader(value)
    return functools.partial(_contents, value)


def _tensor_reader(tensor: torch.Tensor) -> Callable[[], dict[Any, Any]]:
    def version() -> int:
        return 0 if tensor.is_inference() else int(tensor._version)

    # Writes through `.data` do not advance the version, so sample the values if that is cheap.
    with contextlib.suppress(RuntimeError):  # no storage, as within torch.func
        if is_storable(tensor) and tensor.is_cpu:
            array, address = as_array(tensor), tensor.data_ptr()
            return lambda: {
                None: b"%d %b" % (version(), _sample(array)) if tensor.data_ptr() == address else 0
            }
    return lambda: {None: version()}


def sampling_stride(numel: int) -> int:
    """Returns the distance between the elements of an array that are compared after each step."""
    return 1 if numel <= _MAX_COMPARED_ELEMENTS else numel // _SAMPLED_ELEMENTS | 1


def _sample(array: np.ndarray) -> bytes:
    stride = sampling_stride(array.size)
    return (array if stride == 1 else array.flat[::stride]).tobytes()


def _is_builtin_iterator(value: Any) -> bool:
    """Whether a value is a generator, or another iterator that has no attributes."""
    kind = type(value)
    return hasattr(kind, "__next__") and not kind.__dictoffset__ and is_from_library(kind)


def _compared_items(container: Any) -> int:
    return _MAX_COMPARED_ITEMS if len(container) <= _MAX_COMPARED_ITEMS else _MAX_ITEMS


def _contents(value: Any) -> dict[Any, Any]:
    if type(value) is FunctionType:
        defaults = {"__defaults__": value.__defaults__, "__kwdefaults__": value.__kwdefaults__}
        return dict(_variables(value), **vars(value), **defaults)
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
    if type(value) is MethodType:
        return {"self": value.__self__}
    if isinstance(value, functools.partial):
        return {"func": value.func, "args": value.args, "keywords": value.keywords}
    if isinstance(value, (set, collections.deque)):
        return {None: str([*map(id, itertools.islice(value, _compared_items(value))), len(value)])}
    if isinstance(value, dict):
        items = itertools.islice(dict.items(value), _compared_items(value))
        return {**dict(items), None: len(value)}
    if isinstance(value, (list, tuple)):
        return {**dict(enumerate(value[: _compared_items(value)])), None: len(value)}
    if isinstance(value, itertools.count):
        return {None: repr(value)}
    if _is_builtin_iterator(value):  # its position shows in what it refers to, or in what is left
        line = getattr(getattr(value, "gi_frame", None), "f_lasti", 0)
        position = line + operator.length_hint(value)
        return {**dict(enumerate(gc.get_referents(value))), None: position}
    result: dict[Any, Any] = dict(vars(value)) if type(value).__dictoffset__ else {}
    kind: type = type(value)
    result[None] = kind
    result.update((name, getattr(value, name, None)) for name in _slot_names(kind))
    for table in _MODULE_TABLES:
        if hasattr(result.get(table), "items"):
            result.update(result.pop(table).items())
    return result


@functools.cache
def _slot_names(kind: type) -> list[str]:
    """Lists the attributes that the user's classes declare in ``__slots__``."""
    return [
        name
        for base in kind.__mro__
        if not is_from_library(base)
        for name, member in vars(base).items()
        if type(member) is MemberDescriptorType
    ]


def _variables(function: FunctionType) -> Iterator[tuple[str, Any]]:
    """Lists the variables of a function's closure, and the global ones that it uses."""
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
        with contextlib.suppress(ValueError):  # not yet assigned
            yield name, cell.cell_contents
    yield from ((name, function.__globals__.get(name)) for name in global_names(function))
