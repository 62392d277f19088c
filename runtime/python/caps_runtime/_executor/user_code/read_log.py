"""Logs what the user's code reads, so that a study can repeat a run once any of it has changed.

Each line of the log is a JSON array `[kind, name, state]`; studies/inputs.py compares them.

    "file"       a path, and its `file_state` when it was opened
    "directory"  a path, and its `file_state` when it was listed
    "variable"   an environment variable that the user's own code has read, and None
    "package"    the top-level name of an installed package, and the directories of all packages

Python raises no audit event for a file that a library opens in C, so the log lacks those.
"""

from __future__ import annotations

import importlib.util
import json
import os
import re
import sys
from contextlib import suppress
from types import FrameType
from typing import Any

from .sources import is_library_file

#: The modules whose functions, such as `os.getenv`, look up a variable for their caller.
_LOOKUP_MODULES = ("os", "collections.abc", "_collections_abc")
#: The same for listing a directory.
_LISTING_MODULES = ("os", "glob", "pathlib", "pathlib._abc", "pathlib._local")
#: These list directories only to find modules, which are logged when they are loaded.
_MODULE_FINDERS = re.compile(r"_frozen_importlib|importlib[._](_bootstrap|metadata)|pkg_resources")
#: The names of this package, and of its copy in the program.
_OWN_PACKAGE = ("caps_runtime", "_caps_runtime")
#: The audit events of loading compiled code, and the index of the path in their arguments.
_LIBRARY_LOADS = {"import": 1, "ctypes.dlopen": 0}
#: These hold no inputs of training. Importing pandas may read every time zone.
_SYSTEM_PATH = re.compile(r"/(proc|sys|etc|dev(?!/shm/)|usr/share/zoneinfo)(/|$)")
_PACKAGE_PATH = re.compile(r"(.*?/(?:site|dist)-packages)/(\w+)(/|\.py$|\..*so$)")


def file_state(path: str) -> list[int] | None:
    """Returns the size and the time of the last change in ns; None if `path` does not exist."""
    with suppress(OSError):
        status = os.stat(path)
        return [status.st_size, status.st_mtime_ns]
    return None


class ReadLog:
    """Appends to the log of a run, which all of its executors share."""

    def __init__(self, log: str) -> None:
        flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_NOFOLLOW
        self._descriptor = os.open(log, flags, 0o666)
        self._seen: set[tuple[str, str]] = set()

    def install(self) -> None:
        """Logs the packages that this process has imported, and everything that it reads later."""
        for module in list(sys.modules.values()):
            if isinstance(file := getattr(module, "__dict__", {}).get("__file__"), str):
                self._note_package(file)
        sys.addaudithook(self._note_event)

        # Reading a variable raises no audit event. Each lookup in `os.environ` ends in this method.
        look_up = type(os.environ).__getitem__

        def note_variable(environment: Any, name: Any) -> Any:
            frame = _caller(sys._getframe(1), _LOOKUP_MODULES)
            is_ours = _module_name(frame).startswith(_OWN_PACKAGE)
            is_ours |= os.fsdecode(name).startswith("CAPS_PICKLED_TASK_")  # a changing path
            if not (is_ours or is_library_file(frame.f_code.co_filename)):
                self._write("variable", os.fsdecode(name), None)
            return look_up(environment, name)

        type(os.environ).__getitem__ = note_variable  # type: ignore[method-assign]

    def _note_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            if not arguments[2] & (os.O_WRONLY | os.O_CREAT):  # "r+" counts as reading
                self._note_path("file", arguments[0])
        elif event in _LIBRARY_LOADS:
            self._note_path("file", arguments[_LIBRARY_LOADS[event]])
        elif event in ("os.listdir", "os.scandir"):  # `glob` and `os.walk` raise these too
            module = _module_name(_caller(sys._getframe(1), _LISTING_MODULES))
            if not (_MODULE_FINDERS.match(module) or module.startswith(_OWN_PACKAGE)):
                self._note_path("directory", arguments[0] or ".")

    def _note_path(self, kind: str, argument: Any) -> None:
        with suppress(OSError, TypeError, ValueError):  # such as for a file descriptor
            path = os.path.abspath(os.fsdecode(argument))
            if path.endswith(".pyc"):
                path = importlib.util.source_from_cache(path)
            if (kind, path) in self._seen or _SYSTEM_PATH.match(path):
                return
            if is_library_file(path):
                self._note_package(path)
            elif kind == "directory" or not os.path.isdir(path):
                self._write(kind, path, file_state(path))

    def _note_package(self, file: str) -> None:
        found = _PACKAGE_PATH.match(file)
        if found and ("package", found[2]) not in self._seen and os.path.isfile(file):
            folders = [entry for entry in sys.path if str(entry).endswith("-packages")]
            self._write("package", found[2], sorted({found[1], *map(os.path.abspath, folders)}))
            # One of its files shows whether the package was replaced during the run.
            self._write("file", file, file_state(file))

    def _write(self, kind: str, name: str, state: Any) -> None:
        if (kind, name) not in self._seen:
            self._seen.add((kind, name))
            os.write(self._descriptor, f"{json.dumps([kind, name, state])}\n".encode())


def _caller(frame: FrameType, skipped_modules: tuple[str, ...]) -> FrameType:
    while frame.f_back and _module_name(frame) in skipped_modules:
        frame = frame.f_back
    return frame


def _module_name(frame: FrameType) -> str:
    return frame.f_globals.get("__name__") or ""
