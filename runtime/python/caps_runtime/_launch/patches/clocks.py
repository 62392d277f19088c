"""Makes the standard library's clocks and `sleep` follow simulated time in a launched program.

For the versions that were tested, see `hooks.PYTHON`.
"""

from __future__ import annotations

import asyncio
import datetime
import logging
import os
import pkgutil
import sched
import signal
import sys
import time
import timeit
from collections.abc import Callable
from types import ModuleType
from typing import Any

from ..callers import THREAD_MODULES, caller, is_program_code, module_of, package_of
from .hooks import PYTHON, Function

#: `time.time()` at the start of every run: 2025-01-01 00:00 UTC.
EPOCH_NS = 1_735_689_600 * 10**9

#: These wait for real processes and sockets, so they keep the real clock.
_REAL_TIME_PACKAGES = {
    *("asyncio", "concurrent", "multiprocessing", "selectors", "subprocess"),
    *("botocore", "filelock", "grpc", "http", "socket", "ssl", "urllib3", "wandb"),
}
#: These are not simulated, so the user's code gets a warning if it calls them.
_REAL_TIME_FUNCTIONS = (
    (asyncio, "sleep"),
    (os, "times"),
    (os.path, "getmtime"),
    (signal, "alarm"),
    (signal, "setitimer"),
)
#: Each reading of a clock exceeds the last one by at least this much, so that no interval is zero
#: and polling loops end.
_TICK_NS = 1000


def install(
    now: Callable[[], int],
    sleep: Callable[[float], None],
    is_simulated: Callable[[], bool],
    warn: Callable[[str], None],
) -> Callable[[], None]:
    """Replaces the clocks and `sleep`, also in the modules that have already imported them.

    Args:
        now: Returns the simulated nanoseconds since the start of the run.
        sleep: Lets that many simulated seconds pass.
        is_simulated: Whether the calling thread gets these; others keep the real ones.

    Returns:
        A function that forgets the earlier readings, before the process serves another node.
    """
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

    functions = {"sleep": checked_sleep, **_clocks(read), **_calendar_functions()}
    _replace_everywhere([_Replacement(*entry, is_simulated) for entry in functions.items()])
    _replace_datetime()
    # Log records have times relative to `_startTime`.
    PYTHON.replace(logging, "_startTime", EPOCH_NS)
    for owner, name in _REAL_TIME_FUNCTIONS:
        PYTHON.warn_of(owner, name, warn, f"{name} of {owner.__name__} keeps the real clock")
    return restart


class _Replacement:
    """Replaces one function of `time`, and picks the simulated or the real one for each call.

    It is an object because programs store clocks as class attributes. A Python function would
    become a method there, which the built-in original does not.
    """

    def __init__(self, name: str, simulated: Function, is_simulated: Callable[[], bool]) -> None:
        self.__name__, self.real = name, PYTHON.require(time, name)
        self._simulated, self._is_simulated = simulated, is_simulated

    def __reduce__(self) -> tuple[Any, ...]:
        return pkgutil.resolve_name, (f"time:{self.__name__}",)

    def __call__(self, *arguments: Any) -> Any:
        is_simulated = self._is_simulated() and not _needs_real_time()
        return (self._simulated if is_simulated else self.real)(*arguments)


def _needs_real_time() -> bool:
    frame = caller()
    if module_of(frame) in THREAD_MODULES:  # the timeout of a real or a simulated lock
        return not is_program_code(caller(THREAD_MODULES))
    return package_of(frame) in _REAL_TIME_PACKAGES


def _clocks(read: Callable[[], int]) -> dict[str, Function]:
    """Returns the simulated clocks of `time` by name, in seconds and in their `_ns` forms."""
    nanoseconds: dict[str, Function] = {
        "time": lambda: EPOCH_NS + read(),
        "clock_gettime": lambda clock: EPOCH_NS * (clock == time.CLOCK_REALTIME) + read(),
        **dict.fromkeys(("monotonic", "perf_counter", "process_time", "thread_time"), read),
    }
    result: dict[str, Function] = {}
    for name, clock in nanoseconds.items():
        result |= {
            f"{name}_ns": clock,
            name: lambda *arguments, clock=clock: clock(*arguments) / 1e9,
        }
    return result


def _calendar_functions() -> dict[str, Function]:
    """Returns versions of `ctime`, `strftime` and others that default to the simulated time."""

    def of_seconds(real: Function) -> Function:
        return lambda seconds=None: real(time.time() if seconds is None else seconds)

    asctime, strftime = time.asctime, time.strftime
    return {
        **{name: of_seconds(getattr(time, name)) for name in ("ctime", "gmtime", "localtime")},
        "asctime": lambda moment=None: asctime(moment or time.localtime()),
        "strftime": lambda pattern, moment=None: strftime(pattern, moment or time.localtime()),
    }


def _replace_everywhere(replacements: list[_Replacement]) -> None:
    """Replaces the real functions in all imported modules, as after `from time import sleep`."""
    by_id = {id(replacement.real): replacement for replacement in replacements}
    for members in [
        vars(module) for module in list(sys.modules.values()) if type(module) is ModuleType
    ]:
        if not by_id.keys().isdisjoint(map(id, members.values())):
            members.update(
                {name: by_id[id(value)] for name, value in members.items() if id(value) in by_id}
            )
    # These captured the real clock as a default argument.
    for function in (timeit.timeit, timeit.repeat, timeit.Timer.__init__, sched.scheduler.__init__):
        function.__defaults__ = tuple(
            by_id.get(id(value), value) for value in function.__defaults__ or ()
        )


def _replace_datetime() -> None:
    def now(cls: Any, tz: Any = None) -> Any:
        return cls.fromtimestamp(time.time(), tz)

    def utcnow(cls: Any) -> Any:
        return now(cls, datetime.UTC).replace(tzinfo=None)

    def today(cls: Any) -> Any:
        return cls.fromtimestamp(time.time())

    for owner, method in (
        (datetime.datetime, now),
        (datetime.datetime, utcnow),
        (datetime.date, today),
    ):
        PYTHON.replace(owner, method.__name__, classmethod(method))
