"""Lets a script end in order at SIGTERM and SIGHUP, which would otherwise kill it at once.

A container or a batch job ends with its main process. The script must therefore live until the
runtime has saved its results.
"""

from __future__ import annotations

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

#: The exit code of the runtime after these signals, by which a batch script requeues its job.
_INTERRUPTED = 130


class Termination:
    """A signal handler that raises `SystemExit`, only once: one cause may send several signals."""

    def __init__(self) -> None:
        self.is_requested = False

    def __call__(self, _number: int, _frame: Any) -> None:
        if not self.is_requested:
            self.is_requested = True
            raise SystemExit(_INTERRUPTED)


@contextmanager
def exiting_at_termination() -> Iterator[None]:
    """Turn SIGTERM and SIGHUP into `SystemExit(130)`, unless the script handles or ignores them.

    Python allows this only in the main thread.
    """
    is_main = threading.current_thread() is threading.main_thread()
    numbers = [
        number
        for number in (signal.SIGTERM, signal.SIGHUP)
        if is_main and signal.getsignal(number) == signal.SIG_DFL
    ]
    handler = Termination()
    try:
        for number in numbers:
            signal.signal(number, handler)
        yield
    finally:
        for number in numbers:
            signal.signal(number, signal.SIG_DFL)
        # Also if the block has caught the exception, or has deferred the signal.
        if handler.is_requested:
            raise SystemExit(_INTERRUPTED) from None
