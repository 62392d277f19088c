"""The commands from a program's process to its node."""

from __future__ import annotations

import _thread
import itertools
import json
import os
import signal
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, NoReturn

from .._worker.transport.channel import Channel
from .._worker.transport.tensors import Tensors, decode, encode


@dataclass
class Result:
    """Of an operation."""

    fields: dict[str, Any]
    tensors: Tensors


class Link:
    """Sends commands to the node actor, which executes them in order; see `program_role`.

    | command | effect |
    |---|---|
    | compute | lets the time of some work pass; with an id, as an operation |
    | step, log, warn | count a step, add metrics to the next row, and a warning to the run |
    | files | lists the files that the program has written and read |
    | start | starts an operation |
    | wait | waits for operations or for a time; the only command with an answer |
    | exit | ends the node |

    Attributes:
        results: The completed operations by id, until the caller removes them.
        status: The fields of the latest answer.
        activity: Counts the starts and ends of transfers, so it is odd during one.
    """

    def __init__(self, channel: Channel) -> None:
        self.results: dict[int, Result] = {}
        self.status: dict[str, Any] = {"now": 0}
        self.activity = 0
        self._channel = channel
        self._ids = itertools.count()
        self._running: set[int] = set()
        self._is_status_current = True
        self._writing = _thread.RLock()

    def send(self, command: str, fields: Any = None, tensors: Any = None) -> None:
        """The tensors are copied at once."""
        metadata = {"fields": json.dumps({"command": command, **(fields or {})})}
        with self._writing:
            self.activity += 1
            self._channel.send(encode(metadata, tensors or {}))
            self.activity += 1

    def start(self, command: str, fields: dict[str, Any], tensors: Any = None) -> int:
        """Starts an operation, and returns its id."""
        operation = next(self._ids)
        self._running.add(operation)
        self.send(command, {"id": operation, **fields}, tensors)
        return operation

    def is_complete(self, operation: int) -> bool:
        return operation not in self._running

    def compute(self, work: dict[str, float]) -> None:
        """Delays the later commands, but returns at once."""
        self._is_status_current = False
        self.send("compute", work)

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
        fields = {"call": call, "seconds": seconds, "any": is_for_any}
        self.send("wait", {"operations": list(operations), **fields})
        self.activity += 1
        if not (answer := self._channel.receive()):  # the run has ended
            os._exit(0)
        self.activity += 1
        metadata, tensors = decode(answer)
        self.status, self._is_status_current = json.loads(metadata["fields"]), True
        for operation, fields in self.status.pop("completed").items():
            self._running.discard(int(operation))
            self.results[int(operation)] = Result(fields, {})
        for name, tensor in tensors.items():
            operation, _, slot = name.partition("/")
            self.results[int(operation)].tensors[slot] = tensor

    def now(self) -> int:
        """Returns the simulated nanoseconds since the start of the run."""
        if not self._is_status_current:
            self.wait()
        return self.status["now"]

    def fail(self, text: str) -> NoReturn:
        """Ends the run with an error that the program cannot catch. Any thread may call this."""
        with self._writing:
            self._channel.send_error(text, is_fatal=False)
            while True:  # the node kills this process once it has read the error
                signal.pause()
