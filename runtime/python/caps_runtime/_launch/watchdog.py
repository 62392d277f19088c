"""Ends the run if a launched program's child process has failed, or if a thread never yields."""

from __future__ import annotations

import _thread
import dis
import operator
import os
import select
import sys
from types import FrameType
from typing import Any

from .callers import source_line
from .link import Link
from .scheduler import Scheduler

_INTERVAL_SECONDS = 0.25
#: A loop whose variables stay the same for this many intervals is waiting for another thread.
_SPINS_MAX = 12
#: A loop with one of these bytecodes can make progress without changing its local variables.
_PROGRESS = ("FOR_ITER", "STORE_ATTR", "STORE_GLOBAL", "STORE_SUBSCR")
#: Fail at this fraction of the timeout, before the runtime does. Its error would not name the
#: source line.
_TIMEOUT_SHARE = 0.8


class Watchdog:
    """A background thread that turns a hang or a child's failure into an error.

    Only one thread of a program runs at a time, so a loop such as `while not done: pass` would wait
    forever. The watchdog samples the running thread in real time to find such loops. It does not
    affect a run that succeeds.

    Attributes:
        reports_fd: A pipe for the errors of child processes, each ended by a null byte.
    """

    def __init__(self, link: Link, scheduler: Scheduler, timeout: float) -> None:
        """`timeout` is `protocol.python_timeout` in seconds; 0 for none."""
        self._link, self._scheduler, self._timeout = link, scheduler, timeout
        self._reports, self.reports_fd = os.pipe()
        self._reading = _thread.allocate_lock()
        self._loop_state: list[Any] = []
        _thread.start_new_thread(self._watch, ())

    def check_children(self) -> None:
        """Fails the run if a child process has reported an error."""
        with self._reading:
            if select.select([self._reports], (), (), 0)[0]:
                report = os.read(self._reports, 65536).partition(b"\0")[0]
                self._link.fail(report.decode(errors="replace"))

    def _watch(self) -> None:
        # `silent` counts the consecutive intervals without a message to or from the node, and
        # `spins` those in a loop whose variables have not changed.
        silent = spins = 0
        while self._scheduler.threads:
            activity = self._link.activity
            select.select([self._reports], (), (), _INTERVAL_SECONDS)
            self.check_children()
            thread = self._scheduler.running
            # A thread that talks to the node is not stuck, and a single thread cannot starve
            # another.
            # `activity` is odd during a send or receive.
            is_active = activity % 2 or activity != self._link.activity
            if is_active or not thread or not self._scheduler.is_concurrent:
                silent, spins, self._loop_state = 0, 0, []
            elif thread.ident and (frame := sys._current_frames().get(thread.ident)):
                silent, spins = silent + 1, spins + 1 if self._spins(frame) else 0
                is_late = 0 < _TIMEOUT_SHARE * self._timeout <= silent * _INTERVAL_SECONDS
                if is_late or spins >= _SPINS_MAX:
                    self._link.fail(_describe(thread.name, frame, is_late))
                del frame

    def _spins(self, frame: FrameType) -> bool:
        """Whether the frame is in a polling loop, with the same variables as last time."""
        before = self._loop_state
        now = self._loop_state = [frame, *frame.f_locals.values()] if _may_poll(frame) else []
        return bool(now) and len(now) == len(before) and all(map(operator.is_, now, before))


def _may_poll(frame: FrameType) -> bool:
    """Whether the frame is at the end of a loop that assigns only local variables."""
    position, code = frame.f_lasti, list(dis.get_instructions(frame.f_code))
    start = next(
        (
            instruction.argval
            for instruction in code
            if instruction.offset == position and "JUMP" in instruction.opname
        ),
        None,
    )
    return start is not None and not any(
        instruction.opname in _PROGRESS
        for instruction in code
        if start <= instruction.offset <= position
    )


def _describe(thread: str, frame: FrameType, may_be_slow: bool) -> str:
    advice = "; if it is only slow, increase protocol.python_timeout" if may_be_slow else ""
    return (
        f"thread '{thread}' never yields at {source_line(frame)}; only one thread runs at a time, "
        f"so it must wait in a lock, event, queue, sleep or communication call{advice}"
    )
