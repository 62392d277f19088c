"""Makes the `time` module follow simulated time."""

from __future__ import annotations

import os
import pkgutil
import subprocess  # noqa: F401  it must bind the real clock
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

#: `time.time()` at the start of every run: 2025-01-01 00:00 UTC.
EPOCH_NS = 1_735_689_600 * 10**9

#: These wait for real processes and sockets, so they keep the real clock.
_REAL_TIME_PACKAGES = {
    *("asyncio", "concurrent", "multiprocessing", "queue", "selectors", "subprocess", "threading"),
    *("filelock", "http", "socket", "ssl", "urllib3"),
}
#: Each reading exceeds the last one, so that no interval is zero and polling loops end.
_TICK_NS = 1000

#: The process and thread whose time is simulated.
_owner: tuple[int, int] | None = None


def restore_time() -> None:
    """Gives the real clocks back, also to modules that have imported the simulated ones."""
    global _owner
    _owner = None


def simulate_time(now: Callable[[], int], sleep: Callable[[float], None]) -> Callable[[], None]:
    """Replaces the clocks and `sleep` for the calling thread; others keep the real ones.

    Args:
        now: Returns the simulated nanoseconds since the start of the run.
        sleep: Lets that many simulated seconds pass.

    Returns:
        A function that forgets the earlier readings, before the process serves another node.
    """
    global _owner
    _owner = os.getpid(), threading.get_ident()
    reading = -_TICK_NS

    def read() -> int:
        nonlocal reading
        reading = max(now(), reading + _TICK_NS)
        return reading

    def restart() -> None:
        nonlocal reading
        reading = -_TICK_NS

    def checked_sleep(seconds: float) -> None:
        if not seconds >= 0:
            raise ValueError("sleep length must be non-negative")
        sleep(float(seconds))

    class Replacement:
        """Unlike a function, and like a built-in, it does not become a method of a class."""

        def __init__(self, name: str, simulated: Callable[..., Any]) -> None:
            self.__name__, self._real, self._simulated = name, getattr(time, name), simulated

        def __reduce__(self) -> tuple[Any, ...]:
            return pkgutil.resolve_name, (f"time:{self.__name__}",)

        def __call__(self, *arguments: Any) -> Any:
            caller = sys._getframe().f_back
            package = caller and caller.f_globals.get("__name__", "").partition(".")[0]
            if (os.getpid(), threading.get_ident()) != _owner or package in _REAL_TIME_PACKAGES:
                return self._real(*arguments)
            return self._simulated(*arguments)

    functions: dict[str, Callable[..., Any]] = {"sleep": checked_sleep}
    for name, start in (("time", EPOCH_NS), ("monotonic", 0), ("perf_counter", 0)):
        functions[name] = lambda start=start: (start + read()) / 1e9
        functions[f"{name}_ns"] = lambda start=start: start + read()
    for name, function in functions.items():
        setattr(time, name, Replacement(name, function))
    return restart
