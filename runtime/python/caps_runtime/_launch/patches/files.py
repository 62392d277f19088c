"""Reports a launched program's file accesses to `FileUse`.

Ranks that exchange data through files bypass the simulated network, so the run warns of that.

For the versions that were tested, see `hooks.PYTHON`, `PYTORCH` and `SAFETENSORS`.
"""

from __future__ import annotations

import linecache
import os
import sys
import urllib.parse
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

import torch

from ..callers import caller, is_user_code, source_line
from ..file_use import FileUse
from .child import sitecustomize
from .hooks import PYTHON, PYTORCH, SAFETENSORS, Function, stand_in


def install(files: FileUse, warn: Callable[[str], None]) -> None:
    def write_archive(original: Function, path: Any) -> Any:
        files.note_write(path)
        return original(path)

    _watch_python(files)
    _watch_existence(files, warn)
    PYTORCH.wrap(torch.serialization, "_open_zipfile_writer", write_archive)
    sitecustomize.AfterImport("safetensors", lambda module: _watch_safetensors(files, module))


def _is_empty(path: Any) -> bool:
    try:
        return os.path.getsize(path) == 0
    except (OSError, ValueError):
        return False


def _watch_python(files: FileUse) -> None:
    """Observes `open`, renames, links and SQLite connections through Python's audit events."""

    def on_open(path: Any, _: Any, flags: int) -> None:
        is_writable = flags & os.O_ACCMODE != os.O_RDONLY
        only_writes = flags & (os.O_WRONLY | os.O_TRUNC | os.O_EXCL | os.O_APPEND)
        # An empty file that is opened for writing is taken for a lock file, which carries no data.
        is_lock = is_writable and _is_empty(path)
        if not only_writes and not is_lock:
            files.note_read(path)
        if is_writable:
            files.note_write(path)

    def on_rename(source: Any, destination: Any, *_: Any) -> None:
        files.note_rename(source, destination)

    def on_connect(database: Any) -> None:
        if isinstance(database, str) and database.startswith("file:"):
            database = urllib.parse.unquote(urllib.parse.urlsplit(database).path)
        files.note_read(database)
        files.note_write(database)

    handlers: dict[str, Function] = {
        "open": on_open,
        "os.link": on_rename,
        "os.rename": on_rename,
        "sqlite3.connect": on_connect,
    }
    sys.addaudithook(lambda event, arguments: event in handlers and handlers[event](*arguments))


def _watch_existence(files: FileUse, warn: Callable[[str], None]) -> None:
    """Detects ranks that signal each other by creating a file and testing whether it exists."""

    def exists(original: Function, path: Any, **options: Any) -> bool:
        result = original(path, **options)
        if (frame := caller()) and is_user_code(frame):
            if _is_empty(path) and not files.has_written(path):  # a marker from another node
                files.note_read(path)
            if "while not" in linecache.getline(frame.f_code.co_filename, frame.f_lineno):
                line = source_line(frame)
                warn(f"{line}: waiting for a file is not simulated, so runs may not repeat")
        return result

    for owner, names in ((os.path, ("exists", "isfile")), (Path, ("exists", "is_file"))):
        for name in names:
            PYTHON.wrap(owner, name, exists)


def _watch_safetensors(files: FileUse, module: ModuleType) -> None:
    reader = SAFETENSORS.require(module, "safe_open")

    def read(filename: Any, *arguments: Any, **options: Any) -> Any:
        files.note_read(filename)
        return reader(filename, *arguments, **options)

    def write(
        original: Function, tensor_dict: Any, filename: Any, *rest: Any, **options: Any
    ) -> None:
        files.note_write(filename)
        original(tensor_dict, filename, *rest, **options)

    SAFETENSORS.replace(module, "safe_open", stand_in(reader, read))
    SAFETENSORS.wrap(module, "serialize_file", write)
