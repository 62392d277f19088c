"""Runs a function in a copy of this process, so that it has no effects here."""

from __future__ import annotations

import os
import pickle
import signal
import warnings
from collections.abc import Callable
from typing import Self

from .. import linux


class SideProcess[T]:
    """A copy of this process as it is now, which calls a function once its result is needed."""

    def __init__(self, function: Callable[[], T]) -> None:
        (start, self._start), (self._result, result) = os.pipe(), os.pipe()
        parent = os.getpid()
        with warnings.catch_warnings(action="ignore"):  # of the threads that libraries keep
            self._id = os.fork()
        if self._id == 0:
            try:
                linux.die_with_parent(parent, signal.SIGKILL)
                for stream in 1, 2:
                    os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
                os.read(start, 1)
                os.write(result, pickle.dumps(function()))
            finally:
                os._exit(0)
        os.close(start)
        os.close(result)

    def result(self) -> T | None:
        """Returns None if the function fails. Its result must pickle to at most 4,096 bytes."""
        os.write(self._start, b"\0")
        answer = os.read(self._result, 4096)
        return pickle.loads(answer) if answer else None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        os.kill(self._id, signal.SIGKILL)
        os.waitpid(self._id, 0)
        os.close(self._start)
        os.close(self._result)
