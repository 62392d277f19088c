"""Reads and checks what a protocol class declares: options, traits and state."""

from __future__ import annotations

import dataclasses
import difflib
import inspect
import math
import os
from typing import Any

from .. import protocol
from .errors import TaskError
from .loading import check_version, import_source, source_code

#: The program's own base classes. A protocol may derive from those of the installed package.
_BASES = {x._kind: x for x in (protocol.PeerProtocol, protocol.FederatedProtocol)}
_REQUIRED_METHODS = {"peer": ("message", "update")}
_CHOICES = {
    "order": ("exchange_within_update", "update_then_exchange"),
    "modes": ("sync", "async", "overlap"),
}


def load_protocol(entry_point: str) -> tuple[type, list[bytes]]:
    """Returns the class and the source code of its own modules."""
    source, _, name = entry_point.rpartition(":")
    if source.endswith(".py") and not os.path.isfile(source):
        raise TaskError(f"{source}: is not a regular file, expected a Python file")
    module, root = import_source(source)
    cls = getattr(module, name, None)
    if not inspect.isclass(cls):
        raise TaskError(f"{source} has no class '{name}'")
    if not hasattr(cls, "protocol_version") or not hasattr(cls, "_kind"):
        bases = " or ".join(f"caps_runtime.{x.__name__}" for x in _BASES.values())
        raise TaskError(f"{name} must derive from {bases}")
    check_version(cls.protocol_version, protocol.PeerProtocol.protocol_version)
    for method in _REQUIRED_METHODS.get(cls._kind, ()):
        if method not in own_attributes(cls):
            raise TaskError(f"{name} must define the method '{method}'")
    _check_spelling(cls)
    return cls, source_code(module, root)


def own_classes(cls: type) -> list[type]:
    """Returns the class and its bases, except for those of this package."""
    base = next(x for x in reversed(cls.__mro__) if "_kind" in vars(x))
    return [x for x in cls.__mro__ if x not in base.__mro__]


def own_attributes(cls: type) -> dict[str, Any]:
    return {name: x for base in reversed(own_classes(cls)) for name, x in vars(base).items()}


def describe_options(cls: type) -> list[dict[str, Any]]:
    result = []
    for name, x in own_attributes(cls).items():
        if _is_option(x):
            _check_option(name, x)
            result.append({"name": name, **dataclasses.asdict(x)})
    return result


def describe_instance(instance: Any) -> dict[str, Any]:
    """Returns the traits and the state, which may depend on the options."""
    base = _BASES[instance._kind]
    return {
        name: _state(name, getattr(instance, name))
        if name.endswith("state")
        else _trait(name, getattr(instance, name), getattr(base, name))
        for name in base.__annotations__
    }


def _is_option(value: Any) -> bool:
    return type(value).__name__ == "_Option"


def _is_finite(value: Any) -> bool:
    return type(value) in (int, float) and math.isfinite(value)


def _check_spelling(cls: type) -> None:
    """A misspelled trait would be ignored."""
    known = _BASES[cls._kind].__annotations__
    for name, value in own_attributes(cls).items():
        if name in known or name.startswith("_") or callable(value) or _is_option(value):
            continue
        if close := difflib.get_close_matches(name, known, 1, 0.85):
            raise TaskError(f"{cls.__name__}.{name} has no effect; did you mean '{close[0]}'?")


def _check_option(name: str, x: Any) -> None:
    is_number = _is_finite(x.default)
    bounds = [y for y in (x.min, x.max) if y is not None]
    if not (name.isascii() and isinstance(x.doc, str)):
        problem = "its name must be ASCII and its description a string"
    elif not is_number and type(x.default) not in (bool, str):
        problem = f"the default must be a bool, finite number or string, not {x.default!r}"
    elif bounds and not (is_number and all(map(_is_finite, bounds))):
        problem = "min and max must be finite numbers, and apply only to numbers"
    elif type(x.default) is int and any(type(y) is not int for y in bounds):
        problem = f"an integer needs integer bounds; for a real number, write {x.default}.0"
    elif x.choices and (x.default not in x.choices or {*map(type, x.choices)} != {str}):
        problem = "choices must be strings that include the default"
    elif x.path and (x.default != "" or x.choices):
        problem = 'a path must have the default "" and no choices'
    elif (x.min is not None and x.default < x.min) or (x.max is not None and x.default > x.max):
        problem = "the default is out of range"
    else:
        return
    raise TaskError(f"option '{name}': {problem}")


def _trait(name: str, value: Any, default: Any) -> Any:
    choices = _CHOICES.get(name)
    if isinstance(default, tuple):
        expected = f"a list of one or more of {choices}"
        is_valid = isinstance(value, (list, tuple)) and value and all(x in choices for x in value)
    elif choices:
        expected, is_valid = f"one of {choices}", value in choices
    elif isinstance(default, float):
        expected, is_valid = "a number", _is_finite(value)
    else:
        expected, is_valid = f"a {type(default).__name__}", type(value) is type(default)
    if not is_valid:
        raise TaskError(f"the trait '{name}' must be {expected}, not {value!r}")
    return value


def _state(attribute: str, fields: Any) -> list[dict[str, Any]]:
    if not hasattr(fields, "items") or not all(
        isinstance(name, str) and type(x).__name__ == "State" for name, x in fields.items()
    ):
        raise TaskError(
            f"'{attribute}' must map names to declarations, as in "
            f'{{"momentum": caps_runtime.State("zeros")}}, but is {fields!r}'
        )
    result = []
    for name, x in fields.items():
        is_named = isinstance(x.initial, str) and x.initial in ("zeros", "weights", "buffers")
        if not is_named and not _is_finite(x.initial):
            raise TaskError(
                f'state \'{name}\' must start as "zeros", "weights", "buffers" or a finite '
                f"number, not {x.initial!r}"
            )
        flags = {key: bool(y) for key, y in vars(x).items() if key != "initial"}
        result.append({"name": name, "initial": x.initial, **flags})
    return result
