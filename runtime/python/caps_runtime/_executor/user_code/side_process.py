"""Runs a function in a copy of this process, which cannot create or replace files."""

from __future__ import annotations

import multiprocessing
import os
import signal
import tempfile
import warnings
from collections.abc import Callable
from typing import Self

from .. import linux


class SideProcess[T]:
    """A copy of this process as it is now, which calls a function once its result is needed."""

    def __init__(self, function: Callable[[], T]) -> None:
        self._connection, child = multiprocessing.Pipe()
        parent = os.getpid()
        with warnings.catch_warnings(action="ignore"):  # of the threads that libraries keep
            self._id = os.fork()
        if self._id == 0:
            try:
                linux.die_with_parent(parent, signal.SIGKILL)
                for stream in 1, 2:
                    os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
                child.recv()
                tempfile.gettempdir()  # its first call writes a file
                linux.forbid_new_file_contents()
                child.send(function())
            finally:
                os._exit(0)
        child.close()

    def result(self) -> T | None:
        """Returns None if the function fails."""
        try:
            self._connection.send(None)
            result: T = self._connection.recv()
        except (EOFError, OSError):
            return None
        return result

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        os.kill(self._id, signal.SIGKILL)
        os.waitpid(self._id, 0)
        self._connection.close()
