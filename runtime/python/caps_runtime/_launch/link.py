"""The connection from a launched program's process to its node in the runtime.

The program is a user's script or Flower server under `caps_runtime launch`. Its node keeps the
simulated time, and carries out its operations, such as an all-reduce, on the simulated network.
"""

from __future__ import annotations

import _thread
import itertools
import signal
from collections.abc import Callable, Iterable
from typing import NoReturn

from .._executor.transport import program_wire as wire
from .._executor.transport.channel import Channel
from .._executor.transport.channel_wire import Failure


class Link:
    """Sends commands to the node actor, which executes them in order; see `program_role`.

    Attributes:
        results: The completed operations by id, until the caller removes them.
        status: The node's latest answer, with the simulated time.
        activity: Incremented before and after each send or receive, so it is odd during one. The
            watchdog reads it to tell whether the program makes progress.
    """

    def __init__(self, channel: Channel) -> None:
        self.results: dict[int, wire.OperationResult] = {}
        self.status = wire.Resume(now=0, completed={}, absent_clients=[])
        self.activity = 0
        self._channel = channel
        self._ids = itertools.count()
        self._running: set[int] = set()
        self._is_status_current = True
        self._writing = _thread.RLock()

    def send(self, command: object) -> None:
        """Sends a command of `program_wire`. Its tensors are copied at once."""
        with self._writing:
            self.activity += 1
            try:
                self._channel.send(command)
            finally:
                self.activity += 1

    def start(self, command_with_id: Callable[[int], wire.StartOperation | wire.Compute]) -> int:
        """Starts an operation, and returns its id."""
        operation = next(self._ids)
        self._running.add(operation)
        self.send(command_with_id(operation))
        return operation

    def is_complete(self, operation: int) -> bool:
        return operation not in self._running

    def compute(self, work: wire.Workload) -> None:
        """Tells the node to spend the simulated time of `work` before it runs later commands.

        The call does not wait for the node, so the time in `status` is out of date afterward.
        """
        self._is_status_current = False
        self.send(wire.Compute(work, id=None))

    def wait(
        self,
        operations: Iterable[int] = (),
        call: str = "",
        seconds: float | None = None,
        is_for_any: bool = False,
    ) -> None:
        """Returns once all or any operations are in `results`, or after simulated `seconds`.

        `call` describes the wait in the report of a deadlock.
        """
        self.send(wire.Wait(list(operations), call, seconds, is_for_any))
        self.activity += 1
        self.status, self._is_status_current = self._channel.receive(wire.Resume), True
        self.activity += 1
        self._running.difference_update(self.status.completed)
        self.results.update(self.status.completed)
        self.status.completed.clear()  # so that a caller who removes a result frees its tensors

    def now(self) -> int:
        """Returns the simulated nanoseconds since the start of the run."""
        if not self._is_status_current:
            self.wait()
        return self.status.now

    def fail(self, text: str) -> NoReturn:
        """Ends the run with an error that the program cannot catch. Any thread may call this."""
        with self._writing:
            self._channel.send(Failure(text, is_fatal=False))
            while True:  # the node kills this process once it has read the error
                signal.pause()
