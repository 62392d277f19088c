"""Hands a launched program's threads and locks to the scheduler, so that runs repeat.

The scheduler runs one thread at a time, which then has the turn. Waiting takes simulated time.

`threading` and `queue` build everything on one kind of lock, so replacing it covers events,
conditions, semaphores, barriers, queues and executors. The threads and locks that a library creates
for itself stay real, because they wait for the operating system; see `callers.is_program_code`.

For the versions that were tested, see `hooks.PYTHON`.
"""

from __future__ import annotations

import _thread
import concurrent.futures.thread
import itertools
import queue
import sys
import threading
from collections.abc import Callable
from multiprocessing import queues, synchronize
from typing import Any

from ..callers import THREAD_MODULES, caller, is_program_code, source_line
from ..node import Node
from ..script import explain
from .hooks import PYTHON, Function, stand_in


class Lock:
    """Replaces `threading.Lock` for the program, so that waiting for it takes simulated time.

    Waiting threads get the lock in the order of their arrival. For a thread that the scheduler does
    not control, it is an ordinary lock.
    """

    def __init__(self, node: Node) -> None:
        self._node, self._lock, self._waiters = node, _thread.allocate_lock(), 0

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        node = self._node
        if not node.scheduler.has_turn():
            return self._lock.acquire(blocking, timeout)
        node.synchronize()
        if not blocking:
            return self._lock.acquire(False)
        if not self._waiters and self._lock.acquire(False):
            return True
        self._waiters += 1
        call = f"a lock, event or queue at {source_line()}"
        seconds = timeout if timeout >= 0 else None
        is_free = node.wait_until(lambda: not self._lock.locked(), call, seconds)
        self._waiters -= 1
        return is_free and self._lock.acquire()

    def release(self) -> None:
        scheduler = self._node.scheduler
        if scheduler.is_concurrent and threading.current_thread() not in scheduler.threads:
            self._node.warn("a library's thread used a lock of the program, so runs may not repeat")
        self._node.synchronize()
        self._lock.release()

    def locked(self) -> bool:
        self._node.synchronize()
        return self._lock.locked()

    __enter__ = acquire

    def __exit__(self, *_: Any) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        PYTHON.require(self._lock, "_at_fork_reinit")()


def install(node: Node) -> None:
    def is_program() -> bool:
        return node.scheduler.has_turn() and is_program_code(caller(THREAD_MODULES))

    _replace_locks(node, is_program)
    _schedule_threads(node, is_program)
    _order_futures(node)
    _warn_of_real_waits(node)


def _replace_locks(node: Node, is_program: Callable[[], bool]) -> None:
    """Makes new locks and queues simulated if the program creates them, and real otherwise."""
    reentrant = PYTHON.require(threading, "_PyRLock")
    real_queue, simulated_queue = queue.SimpleQueue, PYTHON.require(queue, "_PySimpleQueue")

    def lock() -> Any:
        return Lock(node) if is_program() else _thread.allocate_lock()

    def reentrant_lock() -> Any:
        if not is_program():
            return _thread.RLock()
        result = reentrant()
        result._block = Lock(node)
        return result

    def waiter_lock() -> Any:
        """`Condition.wait` blocks on a new lock, which must be of the condition's kind."""
        condition_lock = getattr(sys._getframe(1).f_locals.get("self"), "_lock", None)
        return (
            Lock(node) if isinstance(condition_lock, (Lock, reentrant)) else _thread.allocate_lock()
        )

    def simple_queue() -> Any:
        return simulated_queue() if is_program() else real_queue()

    def empty(original: Function, items: Any) -> bool:
        node.synchronize()
        return original(items)

    def is_set(original: Function, event: threading.Event) -> bool:
        if isinstance(PYTHON.require(event, "_cond")._lock, Lock):
            node.synchronize()
        return original(event)

    PYTHON.replace(threading, "Lock", stand_in(_thread.LockType, lock, Lock))
    PYTHON.replace(threading, "RLock", stand_in(_thread.RLock, reentrant_lock, reentrant))
    PYTHON.replace(threading, "_allocate_lock", waiter_lock)
    PYTHON.wrap(threading.Event, "is_set", is_set)
    PYTHON.replace(queue, "SimpleQueue", stand_in(real_queue, simple_queue, simulated_queue))
    PYTHON.wrap(simulated_queue, "empty", empty)
    # A ThreadPoolExecutor holds this lock while it starts a thread. Another thread may get its turn
    # at that point, and would block forever on a real lock.
    PYTHON.replace(concurrent.futures.thread, "_global_shutdown_lock", Lock(node))


def _schedule_threads(node: Node, is_program: Callable[[], bool]) -> None:
    """Puts the program's new threads under the scheduler, and joins them in simulated time."""
    scheduler = node.scheduler

    def start(original: Function, thread: threading.Thread) -> None:
        if thread.ident is None:
            # `start` waits until the new thread is alive, which happens before that thread gets its
            # first turn. This wait must therefore use a real lock.
            PYTHON.require(thread, "_started")._cond = threading.Condition(_thread.allocate_lock())
            if is_program():
                node.charge()
                run = scheduler.add(thread, _checked(node, thread.run, thread.name))
                PYTHON.replace(thread, "run", run)
        original(thread)

    def join(original: Function, thread: threading.Thread, timeout: float | None = None) -> None:
        if scheduler.has_turn() and thread in scheduler.threads and thread is not scheduler.running:
            call = f"the end of thread '{thread.name}' at {source_line()}"
            node.wait_until(lambda: thread not in scheduler.threads, call, timeout)
        else:
            original(thread, timeout)

    def is_alive(original: Function, thread: threading.Thread) -> bool:
        if thread in scheduler.threads:
            node.synchronize()
        return original(thread)

    def join_all() -> None:
        while thread := next((other for other in scheduler.threads[1:] if not other.daemon), None):
            call = f"the end of thread '{thread.name}', which is no daemon"
            node.wait_until(lambda: thread not in scheduler.threads, call)

    for wrapper in (start, join, is_alive):
        PYTHON.wrap(threading.Thread, wrapper.__name__, wrapper)
    PYTHON.require(threading, "_threading_atexits").insert(0, join_all)  # runs last


def _checked(node: Node, run: Callable[[], None], name: str) -> Callable[[], None]:
    """Wraps a thread's function, so that an exception fails the run and its work is charged."""

    def checked() -> None:
        try:
            run()
        except BaseException as error:
            if not isinstance(error, SystemExit) or error.code:
                node.fail(explain(error, node.settings, f"thread '{name}'"))
        node.charge()

    return checked


def _order_futures(node: Node) -> None:
    """Hashes futures by their order of creation, so that runs repeat.

    `wait` and `as_completed` keep futures in sets, whose order would otherwise depend on addresses.
    """
    numbers, future_type = itertools.count(), concurrent.futures.Future

    def create(original: Function, future: Any) -> None:
        if node.scheduler.has_turn():
            future._caps_number = next(numbers)
        original(future)

    PYTHON.wrap(future_type, "__init__", create)
    PYTHON.wrap(
        future_type, "__hash__", lambda real, future: getattr(future, "_caps_number", real(future))
    )


def _warn_of_real_waits(node: Node) -> None:
    def warn(text: str) -> None:
        if node.scheduler.is_concurrent:
            node.warn(text)

    text = "multiprocessing waits in real time, during which no other thread runs"
    for owner, name in (
        (synchronize.Event, "wait"),
        (synchronize.Condition, "wait"),
        (queues.Queue, "get"),
    ):
        PYTHON.warn_of(owner, name, warn, text)
