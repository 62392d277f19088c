"""Helpers that replace functions of other libraries, and the tested versions of each.

`caps_runtime launch` uses them to redirect an unmodified program to the simulation.
"""

from __future__ import annotations

import ctypes
import functools
import gc
from collections.abc import Callable
from dataclasses import dataclass
from types import ModuleType
from typing import Any

import torch

from ..._executor.errors import TaskError
from ..callers import caller, is_user_code, source_line

Function = Callable[..., Any]


@dataclass(frozen=True)
class Library:
    """Patches the attributes of one third-party library.

    Each method raises `TaskError` if the installed version lacks the attribute. The error names the
    tested versions.
    """

    name: str
    tested_versions: str

    def require(self, owner: Any, name: str) -> Any:
        """Returns an attribute of a module, class or object."""
        if not hasattr(owner, name):
            owner_name = getattr(owner, "__name__", type(owner).__name__)
            raise TaskError(
                f"caps_runtime launch needs {owner_name}.{name}, which this version of "
                f"{self.name} lacks; it was tested with {self.name} {self.tested_versions}"
            )
        return getattr(owner, name)

    def replace(self, owner: Any, name: str, value: Any) -> None:
        """Sets an existing attribute, even on a built-in class such as `datetime`."""
        self.require(owner, name)
        try:
            setattr(owner, name, value)
        except TypeError:  # a built-in class; a subclass would break pickles and C extensions
            [members] = gc.get_referents(vars(owner))
            members[name] = value
            ctypes.pythonapi.PyType_Modified(ctypes.py_object(owner))

    def wrap(self, owner: Any, name: str, wrapper: Function) -> None:
        """Replaces a function with `wrapper`, which gets the original as its first argument."""
        original = self.require(owner, name)

        @functools.wraps(original)
        def patched(*arguments: Any, **options: Any) -> Any:
            return wrapper(original, *arguments, **options)

        if isinstance(owner, ModuleType):  # so that pickle finds it
            patched.__module__, patched.__qualname__ = owner.__name__, name
        self.replace(owner, name, patched)

    def warn_of(self, owner: Any, name: str, warn: Callable[[str], None], text: str) -> None:
        """Warns with the source line if one of the user's files calls the function."""

        def call(original: Function, /, *arguments: Any, **options: Any) -> Any:
            if is_user_code(frame := caller()):
                warn(f"{source_line(frame)}: {text}")
            return original(*arguments, **options)

        self.wrap(owner, name, call)


PYTHON = Library("Python", "3.14 and 3.15")
PYTORCH = Library("PyTorch", "2.10 and 2.16")
NUMPY = Library("NumPy", "2.5 and 2.6")
SAFETENSORS = Library("safetensors", "0.7 and 0.8")
FLOWER = Library("Flower", "1.47")


def wrap_operator(owner: Any, name: str, wrapper: Function) -> None:
    """Like `PYTORCH.wrap`, but TorchScript still recognizes the function."""
    builtins = PYTORCH.require(torch.jit, "_builtins")
    operator = builtins._find_builtin(PYTORCH.require(owner, name))
    PYTORCH.wrap(owner, name, wrapper)
    if operator:
        builtins._register_builtin(getattr(owner, name), operator)


def stand_in(original: Any, create: Function, *others: type) -> type:
    """Returns a replacement for the class `original`, whose constructor calls `create`.

    Unlike a plain function, it still works as a class. `isinstance` accepts the instances of
    `original` and `others`, and a class that derives from it really derives from `original`.
    """

    class StandIn(type):
        def __new__(cls, name: str, bases: tuple[type, ...], members: dict[str, Any]) -> type:
            bases = tuple(original if isinstance(base, StandIn) else base for base in bases)
            return type(name, bases, members)

        def __call__(cls, *arguments: Any, **options: Any) -> Any:
            return create(*arguments, **options)

        def __instancecheck__(cls, value: Any) -> bool:
            return isinstance(value, (original, *others))

        def __getattr__(cls, name: str) -> Any:
            return getattr(original, name)

        def __getitem__(cls, item: Any) -> Any:
            return original[item]

    return type.__new__(StandIn, original.__name__, (), {"__module__": original.__module__})
