"""Inspects the call stack to tell whether the launched program or a library made a call.

The patches need this distinction: the program gets simulated threads, locks and clocks, while
libraries keep the real ones.
"""

from __future__ import annotations

import functools
import sys
from collections.abc import Collection
from types import FrameType

from .._executor.user_code.sources import is_library_file

#: These modules create locks and threads on behalf of their callers.
THREAD_MODULES = frozenset(
    ("threading", "queue", "concurrent.futures._base", "concurrent.futures.thread")
)
OWN_PACKAGE = __name__.partition(".")[0]
#: These parts of PyTorch keep real threads, because those wait for processes and files.
_TORCH_INFRASTRUCTURE = ("torch._", "torch.utils", "torch.multiprocessing", "torch.cuda")

_is_library_file = functools.cache(is_library_file)


def module_of(frame: FrameType | None) -> str:
    return (frame and frame.f_globals.get("__name__")) or ""


def package_of(frame: FrameType | None) -> str:
    return module_of(frame).partition(".")[0]


def caller(skipped: Collection[str] = ()) -> FrameType | None:
    """Returns the innermost frame outside this package and the `skipped` modules or packages."""
    frame: FrameType | None = sys._getframe(1)
    while frame:
        module = module_of(frame)
        package = module.partition(".")[0]
        if package != OWN_PACKAGE and package not in skipped and module not in skipped:
            break
        frame = frame.f_back
    return frame


def is_called_by_pytorch() -> bool:
    """Whether the patched function was called by PyTorch or Triton, and not by the program."""
    return package_of(caller(("contextlib",))) in ("torch", "triton")


def is_user_code(frame: FrameType | None) -> bool:
    """Whether the frame is in one of the user's own files, and not in an installed package."""
    if frame is None or package_of(frame) == OWN_PACKAGE:
        return False
    return not _is_library_file(frame.f_globals.get("__file__") or frame.f_code.co_filename)


def is_program_code(frame: FrameType | None) -> bool:
    """Whether the frame belongs to the launched program, and so runs in simulated time.

    That covers the user's files, and installed modules that import PyTorch, because those may
    train. None also counts: `caller` returns it in a thread pool, where it may skip all frames.
    """
    if frame is None or is_user_code(frame):
        return True
    uses_torch = "torch" in frame.f_globals or any(
        value is sys.modules["torch.distributed"] for value in list(frame.f_globals.values())
    )
    return uses_torch and not module_of(frame).startswith(_TORCH_INFRASTRUCTURE)


def source_line(frame: FrameType | None = None) -> str:
    """Returns "file:line" of the innermost frame outside PyTorch and the thread modules."""
    frame = frame or sys._getframe()
    while frame.f_back and (
        package_of(frame) in (OWN_PACKAGE, "torch", "contextlib")
        or module_of(frame) in THREAD_MODULES
    ):
        frame = frame.f_back
    file = frame.f_code.co_filename
    if file == "<dynamic-code>":  # from cloudpickle
        file = frame.f_globals.get("__file__", file)
    return f"{file}:{frame.f_lineno}"
