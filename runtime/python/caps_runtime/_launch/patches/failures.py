"""Fails the run on errors of a launched program that Python would only print or ignore.

For the versions that were tested, see `hooks.PYTHON`.
"""

from __future__ import annotations

import os
import sys
import threading
import traceback
import weakref
from collections.abc import Callable
from concurrent.futures import Future
from multiprocessing import pool
from multiprocessing.process import BaseProcess
from typing import Any

from ..._executor.transport.program_wire import Settings
from ..callers import caller, is_program_code, is_user_code
from ..script import explain
from .hooks import PYTHON, Function


def install(settings: Settings, fail: Callable[[str], None]) -> Callable[[], None]:
    """Watches for errors in threads, exit handlers, pools and child processes.

    An exception in a thread or an exit handler calls `fail` at once. Call the returned function
    when the program has ended. It calls `fail` for each crashed process, and for each task of a
    pool whose exception the program never retrieved.
    """

    def report(error: BaseException, role: str) -> None:
        if not isinstance(error, SystemExit):
            fail(explain(error, settings, role))

    _watch_threads(report)
    unread, children = _watch_tasks(), _watch_children()

    def check() -> None:
        for error in list(unread.values()):
            report(error, "task of a pool")
        for process in list(children.values()):
            if not PYTHON.require(process, "_closed") and process.exitcode:
                fail(f"child process '{process.name}' failed with exit code {process.exitcode}")
        children.clear()

    return check


def _watch_threads(report: Callable[[BaseException, str], None]) -> None:
    def unraisable(original: Function, failure: Any) -> None:
        original(failure)
        if any(is_user_code(frame) for frame, _ in traceback.walk_tb(failure.exc_traceback)):
            for role in ("atexit callback", "thread"):
                if f"in {role}" in (failure.err_msg or ""):
                    report(failure.exc_value, role)

    PYTHON.wrap(sys, "unraisablehook", unraisable)
    PYTHON.replace(
        threading,
        "excepthook",
        lambda failure: report(failure.exc_value, f"thread '{failure.thread.name}'"),
    )


def _watch_tasks() -> dict[Any, BaseException]:
    """Returns a dict that will hold the exceptions of pool tasks until the program reads them."""
    tasks: weakref.WeakSet[Any] = weakref.WeakSet()
    unread: dict[Any, BaseException] = {}

    def create(original: Function, task: Any, *arguments: Any, **options: Any) -> None:
        original(task, *arguments, **options)
        if is_program_code(caller(("concurrent", "multiprocessing"))):
            tasks.add(task)

    def set_exception(original: Function, task: Future, exception: BaseException) -> None:
        if task in tasks:
            unread[task] = exception
        original(task, exception)

    def set_outcome(original: Function, task: Any, index: int, outcome: tuple[bool, Any]) -> None:
        has_succeeded, value = outcome
        if task in tasks and not has_succeeded and not task._error_callback:
            unread[task] = value
        original(task, index, outcome)

    def read(original: Function, task: Any, *arguments: Any, **options: Any) -> Any:
        try:
            return original(task, *arguments, **options)
        finally:
            unread.pop(task, None)

    PYTHON.wrap(Future, "set_exception", set_exception)
    owner: type
    for owner in (pool.ApplyResult, pool.MapResult):
        PYTHON.wrap(owner, "_set", set_outcome)
    for owner, readers in (
        (Future, ("result", "exception")),
        (pool.ApplyResult, ("get", "successful")),
    ):
        PYTHON.wrap(owner, "__init__", create)
        for name in readers:
            PYTHON.wrap(owner, name, read)
    return unread


def _watch_children() -> dict[int, BaseProcess]:
    """Returns a dict that will hold the program's child processes, by process id.

    A process is removed when the program sends it a signal, since its exit is then no failure.
    """
    children: dict[int, BaseProcess] = {}

    def start(original: Function, process: BaseProcess) -> None:
        original(process)
        if is_program_code(caller(("multiprocessing.process", "torch.multiprocessing.spawn"))):
            assert process.pid is not None
            children[process.pid] = process

    def kill(original: Function, pid: int, signal: int) -> None:
        original(pid, signal)
        if signal:
            children.pop(pid, None)

    PYTHON.wrap(BaseProcess, "start", start)
    PYTHON.wrap(os, "kill", kill)
    return children
