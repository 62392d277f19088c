"""Ends a launched program at its first use of mpi4py or Horovod, which bypass the simulation.

Code that probes for them finds them missing, and so falls back to `torch.distributed`. Any other
import succeeds, because scripts often keep one that they never use.

For the versions that were tested, see `hooks.PYTHON`.
"""

from __future__ import annotations

import ast
import builtins
import linecache
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from ..._executor.user_code.sources import SOURCES
from ..callers import OWN_PACKAGE, package_of
from ..script import REFUSED_PACKAGES
from .hooks import PYTHON

#: The special methods that count as a use of the package. Merely naming an object, as in `comm =
#: MPI.COMM_WORLD`, does not.
_USES = (
    "add bool call enter float floordiv format ge getitem gt index int iter le len lt mod "
    "mro_entries mul ne radd rfloordiv rmod rmul rsub rtruediv str sub truediv"
)


def install(refuse: Callable[[str], Any]) -> None:
    """`refuse` gets the name of a feature, and ends the run."""
    original = builtins.__import__

    def import_module(
        name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> Any:
        title = REFUSED_PACKAGES.get(name.partition(".")[0])
        if title and level == 0 and not _is_probe(sys._getframe(1)):
            return _placeholder(lambda *_, **__: refuse(f"{title}; use torch.distributed"))
        return original(name, globals, locals, fromlist, level)

    # An entry of None makes any probe find the package missing, even if it is installed. The
    # placeholder never enters `sys.modules`, where a later probe would find it.
    sys.modules.update(dict.fromkeys(REFUSED_PACKAGES))  # type: ignore[arg-type]
    PYTHON.replace(builtins, "__import__", import_module)


def _placeholder(on_use: Callable[..., Any]) -> Any:
    """Returns an object that stands for a package and for everything in it."""

    class Placeholder:
        def __getattr__(self, name: str) -> Placeholder:
            if name.startswith("_"):  # libraries inspect the program's variables
                raise AttributeError(name)
            return self

        def __or__(self, other: object) -> Placeholder:  # as in the annotation `MPI.Comm | None`
            return self

        __ror__ = __or__

        def __eq__(self, other: object) -> bool:
            # `Optional[MPI.Comm]` compares its argument with other types, which is not a use.
            if sys._getframe(1).f_globals.get("__name__") != "typing":
                on_use()
            return self is other

        def __hash__(self) -> int:
            return 0

    for method in _USES.split():
        setattr(Placeholder, f"__{method}__", on_use)
    return Placeholder()


def _is_probe(frame: FrameType | None) -> bool:
    """Whether the import only tests if the package is installed.

    That is assumed if the import catches errors, or if an import that has led to it does.
    """
    while frame:
        if package_of(frame) not in (OWN_PACKAGE, "importlib"):
            if _handles_errors(frame):
                return True
            if frame.f_code.co_name != "<module>":
                break
        frame = frame.f_back
    return False


def _handles_errors(frame: FrameType) -> bool:
    """Whether the frame's line is within `try` with `except`, or within `with suppress`."""
    file = frame.f_code.co_filename
    for statement in ast.walk(
        ast.parse(SOURCES.content(file) or "".join(linecache.getlines(file)))
    ):
        if isinstance(statement, ast.Try):
            catches = bool(statement.handlers)
        elif isinstance(statement, ast.With):
            catches = any("suppress(" in ast.unparse(item) for item in statement.items)
        else:
            continue
        if catches and statement.lineno <= frame.f_lineno <= (statement.body[-1].end_lineno or 0):
            return True
    return False
