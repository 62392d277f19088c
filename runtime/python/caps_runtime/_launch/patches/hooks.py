"""The means of patching, and the tested versions of each library."""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ..._worker.errors import TaskError

Function = Callable[..., Any]


@dataclass(frozen=True)
class Library:
    """Each method raises `TaskError` if the installed version lacks the attribute."""

    name: str
    tested_versions: str

    def require(self, owner: Any, name: str) -> Any:
        """Returns an attribute of a module or class."""
        if not hasattr(owner, name):
            raise TaskError(
                f"caps_runtime launch needs {owner.__name__}.{name}, which this version of "
                f"{self.name} lacks; it was tested with {self.name} {self.tested_versions}"
            )
        return getattr(owner, name)

    def replace(self, owner: Any, name: str, value: Any) -> None:
        self.require(owner, name)
        setattr(owner, name, value)

    def wrap(self, owner: Any, name: str, wrapper: Function) -> None:
        """Replaces a function with `wrapper`, which gets the original as its first argument."""
        original = self.require(owner, name)

        @functools.wraps(original)
        def patched(*arguments: Any, **options: Any) -> Any:
            return wrapper(original, *arguments, **options)

        setattr(owner, name, patched)


PYTHON = Library("Python", "3.11")
PYTORCH = Library("PyTorch", "1.13 and 2.16")
NUMPY = Library("NumPy", "1.24 and 2.4")
FLOWER = Library("Flower", "1.23 and 1.42")


def stand_in(original: type, create: Function, *others: type) -> type:
    """Returns a class that calls `create` instead of a constructor. It accepts the instances of
    `original` and `others`, and a class that derives from it derives from `original`."""

    class StandIn(type):
        def __new__(cls, name: str, bases: tuple[type, ...], members: dict[str, Any]) -> type:
            bases = tuple(original if isinstance(x, StandIn) else x for x in bases)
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
