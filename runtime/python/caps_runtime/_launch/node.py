"""The connection of blocking code to its node."""

from __future__ import annotations

import itertools
import json
import os
import re
import threading
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, ClassVar, SupportsFloat

import numpy as np

from .._worker.tensors import Tensors, decode, encode
from .._worker.wire import Channel
from .clock import restore_time, simulate_time
from .settings import Settings
from .step_meter import StepMeter

#: By the prefix of a metric's name; see actors/observation/metric_set.hpp.
_SPLITS = {"train": "", "val": "val:", "test": "test:"}


@dataclass
class Result:
    """Of an operation."""

    fields: dict[str, Any]
    tensors: Tensors


class Node:
    """Sends commands to the node actor, which executes them in order; see `program_role`.

    | command | effect |
    |---|---|
    | compute | lets the time of the work since the last command pass |
    | step, log | count a step, and metrics for the next row |
    | start | starts an operation |
    | wait | waits for operations or for a time; the only command with an answer |
    | exit | ends the node |

    Creating the node replaces the clocks of the `time` module.

    Attributes:
        results: The completed operations by id, until the caller removes them.
        status: The fields of the latest answer.
    """

    current: ClassVar[Node | None] = None

    def __init__(self, channel: Channel, settings: Settings, is_metered: bool = True) -> None:
        """Unless `is_metered`, model calls cost no modeled time and count no steps."""
        self.settings = settings
        self.results: dict[int, Result] = {}
        self.status: dict[str, Any] = {"now": 0}
        self.meter = StepMeter(on_step=self.count_step, on_forward=self._charge_ahead)
        if is_metered:
            self.meter.install()
        self._channel = channel
        self._owner = os.getpid(), threading.get_ident()
        self._ids = itertools.count()
        self._steps = 0
        self._is_status_current = True
        self._cpu_seconds = time.thread_time()
        simulate_time(self.now, self.sleep)
        Node.current = self

    def start(self, fields: dict[str, Any], tensors: Tensors) -> int:
        """Starts an operation, and returns its id. The tensors are copied at once."""
        operation = next(self._ids)
        self._send("start", {"id": operation, **fields}, tensors)
        return operation

    def wait(self, operations: Iterable[int], call: str = "", seconds: float | None = None) -> None:
        """Returns once all operations are in `results`, or after `seconds` of simulated time.

        `call` describes the wait in the report of a deadlock.
        """
        self._send("wait", {"operations": list(operations), "call": call, "seconds": seconds})
        if not (answer := self._channel.receive()):  # the run has ended
            os._exit(0)
        metadata, tensors = decode(answer)
        self.status, self._is_status_current = json.loads(metadata["fields"]), True
        for operation, fields in self.status.pop("completed").items():
            self.results[int(operation)] = Result(fields, {})
        for name, tensor in tensors.items():
            operation, _, slot = name.partition("/")
            self.results[int(operation)].tensors[slot] = tensor
        self._cpu_seconds = time.thread_time()

    def now(self) -> int:
        """Returns the simulated nanoseconds since the start of the run."""
        if self.settings.measure or self.meter.steps > 0 or not self._is_status_current:
            self.wait(())
        return self.status["now"]

    def sleep(self, seconds: float) -> None:
        self.wait((), seconds=seconds)

    def count_step(self) -> None:
        """Counts a step, or a round of a server. A row of metrics.csv may follow."""
        self._steps += 1
        self._send("step")

    def log(self, metrics: Mapping[str, SupportsFloat]) -> None:
        """See `caps_runtime.log`."""
        values = {}
        for name, value in metrics.items():
            split, _, rest = name.partition("_")
            prefix, name = (_SPLITS[split], rest) if rest and split in _SPLITS else ("", name)
            number = value.item() if hasattr(value, "item") else value
            values[prefix + re.sub(r"[^0-9A-Za-z_]", "_", name)] = np.array(float(number))
        self._send("log", {}, values)

    def exit(self, uncounted_steps: int) -> None:
        """Ends the node. Its last row of metrics.csv covers the uncounted steps."""
        self._send("exit", {"steps": uncounted_steps})
        Node.current = None
        restore_time()

    @property
    def steps(self) -> int:
        """The calls of `count_step` so far."""
        return self._steps

    def _charge_ahead(self) -> None:
        """Lets the simulation, and thus other processes, go on while this one computes."""
        if not self.settings.measure and (os.getpid(), threading.get_ident()) == self._owner:
            self._charge()

    def _charge(self) -> None:
        if self.settings.measure or self.meter.steps > 0:
            work = {"steps": self.meter.steps, "seconds": time.thread_time() - self._cpu_seconds}
            self.meter.steps, self._is_status_current = 0.0, False
            self._write("compute", work, {})

    def _send(self, command: str, fields: Any = None, tensors: Any = None) -> None:
        if (os.getpid(), threading.get_ident()) != self._owner:
            raise RuntimeError(
                "caps_runtime launch does not support communication or training in another thread "
                "or process than the program's main one, because their order would not repeat"
            )
        self._charge()
        self._write(command, fields or {}, tensors or {})
        self._cpu_seconds = time.thread_time()

    def _write(self, command: str, fields: dict[str, Any], tensors: dict[str, Any]) -> None:
        self._channel.send(encode({"fields": json.dumps({"command": command, **fields})}, tensors))
