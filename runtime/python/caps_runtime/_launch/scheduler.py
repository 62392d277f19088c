"""Schedules the threads of a launched program deterministically, in simulated time."""

from __future__ import annotations

import _thread
import os
import select
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from .link import Link

#: After this many waits at one simulated time, a thread is taken to be starving the others.
_INSTANT_WAITS_MAX = 10_000
#: The runtime cannot see a deadlock while some thread keeps waking up, as a heartbeat does. We
#: report one after this many wake-ups without any other event, if they also span this many
#: simulated minutes, which is PyTorch's default timeout.
_IDLE_TIMERS_MAX, _IDLE_MINUTES_MAX = 10_000, 30


@dataclass(eq=False)
class Wait:
    """The reason why a thread is blocked."""

    is_over: Callable[[], bool]
    #: The call and its source line, for error messages; empty if only time has to pass.
    call: str = ""
    #: The ids of the operations whose completion can end the wait.
    operations: Sequence[int] = ()
    #: In simulated nanoseconds.
    deadline: int | None = None
    #: Whether one completed operation ends the wait, instead of all.
    is_for_any: bool = False
    thread: threading.Thread = field(default_factory=threading.current_thread)
    #: The thread blocks on this lock, which the scheduler releases to give it its turn.
    turn: _thread.LockType = field(default_factory=_thread.allocate_lock)


class Scheduler:
    """Runs the threads of a launched program one at a time, so that runs are deterministic.

    A thread runs until it blocks. The next to run is the thread that blocked first, among those
    that can continue. Simulated time passes only while all threads are blocked.

    The threads are real ones, so PyTorch's thread-local state works.

    Attributes:
        threads: The scheduled threads that have not ended, in the order of their start.
        running: The thread whose turn it is; None during a switch.
    """

    def __init__(self, link: Link) -> None:
        self.running: threading.Thread | None = threading.current_thread()
        self.threads = [self.running]
        self._link = link
        self._waits: list[Wait] = []
        self._ended: threading.Thread | None = None
        self._join = threading.Thread.join
        self._instant_waits = self._idle_timers = self._idle_since = 0
        os.register_at_fork(after_in_child=self.stop)

    @property
    def is_concurrent(self) -> bool:
        return len(self.threads) > 1

    def has_turn(self) -> bool:
        """Whether the calling thread is the running one, and thus in simulated time."""
        running = self.running
        return running is not None and running.ident == _thread.get_ident()

    def stop(self) -> None:
        """Leaves the other threads blocked forever, and the calling one unscheduled."""
        self.running, self.threads = None, []

    def block(self, wait: Wait) -> None:
        """Lets other threads run until the wait is over, or its deadline has passed."""
        self._enqueue(wait)
        self._switch()
        self._resume(wait)

    def add(self, thread: threading.Thread, work: Callable[[], None]) -> Callable[[], None]:
        """Schedules a new thread, which must run the returned function. `work` must not raise."""
        start = Wait(lambda: True, thread=thread)
        self.threads.append(thread)
        self._enqueue(start)

        def run() -> None:
            self._resume(start)
            work()
            self.threads.remove(thread)
            self._ended = thread
            self._switch()

        return run

    def _enqueue(self, wait: Wait) -> None:
        wait.turn.acquire()
        self._waits.append(wait)

    def _resume(self, wait: Wait) -> None:
        wait.turn.acquire()
        if self._ended:  # so that `is_alive` and `enumerate` do not depend on real time
            self._join(self._ended)
        self.running, self._ended = wait.thread, None

    def _switch(self) -> None:
        """Gives the turn to the next thread, advancing simulated time until one can continue."""
        self.running = None
        while not (chosen := next(filter(self._can_continue, self._waits), None)):
            self._await_event()
        self._waits.remove(chosen)
        chosen.turn.release()

    def _can_continue(self, wait: Wait) -> bool:
        return wait.is_over() or (wait.deadline is not None and wait.deadline <= self._link.now())

    def _await_event(self) -> None:
        """Waits for anything that may unblock a thread, or fails the run on a deadlock."""
        link, waits = self._link, self._waits
        operations = [
            operation
            for wait in waits
            for operation in wait.operations
            if not link.is_complete(operation)
        ]
        deadlines = [wait.deadline for wait in waits if wait.deadline is not None]
        calls = " and ".join(wait.call for wait in waits if wait.call)
        if operations or deadlines:
            # Let the simulation advance until operations complete or the earliest deadline passes.
            before = link.status.now
            seconds = (min(deadlines) - link.now()) / 1e9 if deadlines else None
            link.wait(operations, calls, seconds, self.is_concurrent or waits[0].is_for_any)
            self._check_idleness(any(map(link.is_complete, operations)))
            self._check_progress(link.now() > before, calls)
        elif any(map(self._may_release_a_lock, threading.enumerate())):
            # Only a library's thread can end a wait now, and such threads run in real time.
            select.select((), (), (), 0.001)
        elif not any(wait.is_over() for wait in waits):
            lines = "".join(f"\n  {wait.thread.name}: {wait.call}" for wait in waits)
            link.fail(f"deadlock: each thread waits for another one{lines}")

    def _may_release_a_lock(self, thread: threading.Thread) -> bool:
        """Whether this is a library's thread that could still unblock one of the program's."""
        is_idle = type(thread).__module__.startswith("tqdm") or thread.name == "QueueFeederThread"
        return thread not in self.threads and thread is not self._ended and not is_idle

    def _check_idleness(self, has_completed: bool) -> None:
        """Fails the run if one thread has long been blocked while the others only slept."""
        now, waits = self._link.now(), self._waits
        stuck = [
            wait.call
            for wait in waits
            if wait.deadline is None and wait.call and not wait.thread.daemon
        ]
        is_computing = any(wait.deadline is None and not wait.call for wait in waits)
        self._idle_timers += 1
        if has_completed or is_computing or not stuck:
            self._idle_timers, self._idle_since = 0, now
        elif (
            self._idle_timers > _IDLE_TIMERS_MAX
            and now - self._idle_since > _IDLE_MINUTES_MAX * 60e9
        ):
            self._link.fail(
                f"probable deadlock: waited more than {_IDLE_MINUTES_MAX} simulated minutes for "
                f"{' and '.join(stuck)}, while the other threads only slept"
            )

    def _check_progress(self, has_time_passed: bool, calls: str) -> None:
        """Fails the run if a thread loops over calls that take no simulated time."""
        if has_time_passed or all(wait.call and wait.deadline is None for wait in self._waits):
            self._instant_waits = 0
        elif self.is_concurrent:
            self._instant_waits += 1
        if self._instant_waits > _INSTANT_WAITS_MAX:
            self._link.fail(
                f"a thread repeats {calls}, which takes no simulated time, so the other threads "
                "never continue; set link.latency"
            )
