"""`Node`, through which a launched program communicates and waits in simulated time.

The program is a user's unmodified script or Flower server. The launcher patches Python and PyTorch,
so that their clocks, locks and collectives call this object.
"""

from __future__ import annotations

import dataclasses
import os
import re
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from typing import ClassVar, NoReturn, SupportsFloat

from .._executor.transport import program_wire as wire
from .._executor.transport.channel import Channel
from .callers import THREAD_MODULES, caller, is_program_code, source_line
from .file_use import FileUse
from .gpus import wait_for_kernels
from .link import Link
from .scheduler import Scheduler, Wait
from .watchdog import Watchdog
from .work_meter import WorkMeter

#: An unsuccessful poll takes this much simulated time, or else a polling loop would never end.
POLL_SECONDS = 1e-3
#: A thread that checks locks or clocks this many times without blocking is taken to be polling.
_CHECKS_PER_POLL = 200
#: Maps the prefix of a logged metric's name to the runtime's prefix; see
#: actors/observation/metric_set.hpp.
_SPLITS = {"train": "", "val": "val:", "test": "test:"}


class _CpuTimer(threading.local):
    """Measures the real CPU time of each thread, for `compute.measure`."""

    _clock = staticmethod(time.thread_time)
    _start = 0.0

    def restart(self) -> float:
        """Returns the seconds since the last call."""
        start, self._start = self._start, self._clock()
        return self._start - start


class Background:
    """The interface through which `Node` advances asynchronous operations while it waits.

    This base class has no operations. A rank replaces it with `work.PendingWork`.
    """

    def has_unwritten(self) -> bool:
        return False

    def write_outputs(self) -> None:
        """Copies the results of the completed operations into the program's tensors."""

    def with_callbacks(self) -> list[int]:
        """Returns the operations whose callbacks the calling thread should run while it is idle."""
        return []

    def run_callbacks(self, operations: Sequence[int]) -> None:
        """Runs the callbacks of those `operations` that have completed."""


class Node:
    """The simulated node of one rank or Flower server, as the patches see it.

    The program computes at real speed, while `meter` counts its work. Before the program
    communicates, waits or reads a clock, `charge` turns that work into simulated time. Each call
    thus happens at the simulated time at which the preceding computation would have ended.

    Attributes:
        results: The completed operations by id, until the caller removes them.
        steps: The calls of `count_step` so far.
    """

    current: ClassVar[Node | None] = None

    def __init__(self, channel: Channel, settings: wire.Settings) -> None:
        self.settings = settings
        self._link = Link(channel)
        self.results = self._link.results
        self.steps = 0
        self.scheduler = Scheduler(self._link)
        self.watchdog = Watchdog(self._link, self.scheduler, settings.timeout)
        self.meter = WorkMeter(settings, self.warn, self.count_step, self._catch_up)
        self.files = FileUse(settings.start_time)
        self.background = Background()
        self._process = os.getpid()
        self._warnings: dict[str, None] = {}
        self._computations: list[int] = []
        self._checks = 0
        self._cpu = _CpuTimer()
        self._cpu.restart()
        Node.current = self

    # -- operations

    def start(self, content: wire.RankCall | wire.SimulationStart | wire.ClientRequest) -> int:
        """Starts an operation, and returns its id. The tensors are copied at once."""
        self.charge()
        operation = self._link.start(lambda number: wire.StartOperation(number, content))
        self._cpu.restart()
        return operation

    def wait(self, operations: Iterable[int], call: str, seconds: float | None = None) -> None:
        """Returns once all operations are in `results`, or after `seconds` of simulated time."""
        ids = list(operations)
        self.wait_until(
            lambda: all(operation in self.results for operation in ids), call, seconds, ids
        )

    def wait_until(
        self,
        condition: Callable[[], bool],
        call: str,
        seconds: float | None = None,
        operations: Sequence[int] = (),
    ) -> bool:
        """Blocks until `condition` holds or `seconds` have passed, and returns whether it holds.

        Other threads or the completion of `operations` can make the condition true. `call`
        describes the wait in the report of a deadlock.
        """
        self.charge()
        deadline = None if seconds is None else self._link.now() + round(seconds * 1e9)
        # A thread that sleeps or waits for a lock runs the callbacks of futures meanwhile, because
        # a callback may be what ends its wait.
        while not operations and (others := self.background.with_callbacks()):
            self._block_with_callbacks(Wait(condition, call, others, deadline, is_for_any=True))
            if condition() or (deadline is not None and self._link.now() >= deadline):
                return condition()
        self._block(Wait(condition, call, operations, deadline))
        return condition()

    def _block_with_callbacks(self, wait: Wait) -> None:
        def is_over() -> bool:
            return wait.is_over() or any(map(self._link.is_complete, wait.operations))

        self._block(dataclasses.replace(wait, is_over=is_over))
        self.background.run_callbacks(wait.operations)

    def status(self) -> wire.Resume:
        """Asks the node for the time and the absent clients."""
        self.charge()
        self._link.wait()
        return self._link.status

    # -- time

    def now(self) -> int:
        """Returns the simulated nanoseconds since the start of the run."""
        if not self.scheduler.is_concurrent:
            self.charge()
        elif is_program_code(caller(THREAD_MODULES)):
            self.synchronize()
        else:  # a library such as `logging` may hold a real lock, so its thread must keep running
            return self._link.now()
        result = self._link.now()
        self._cpu.restart()
        return result

    def sleep(self, seconds: float) -> None:
        if seconds == 0:
            self.synchronize()
        self.wait_until(lambda: False, "", seconds)

    def synchronize(self) -> None:
        """Lets the other threads catch up, before this one uses a lock or another shared object."""
        if self.scheduler.is_concurrent and self.scheduler.has_turn():
            self.charge()
            self._checks += 1
            if self._checks >= _CHECKS_PER_POLL:
                self.sleep(POLL_SECONDS)

    def charge(self) -> None:
        """Advances simulated time by the work that this thread has done since the last call.

        Other threads and ranks continue during that time.
        """
        # Only a thread that the scheduler runs has a place in simulated time.
        if not self.scheduler.has_turn():
            if os.getpid() != self._process:
                self.refuse("communication in a child process")
            name = threading.current_thread().name
            self.refuse(f"communication in the thread '{name}', which a library started")
        if not (work := self._take_work()):
            return
        # A single thread need not wait, because the node executes its commands in order.
        if not self.scheduler.is_concurrent:
            return self._link.compute(work)
        # With several threads, this one blocks, so that the others run during its computation.
        operation = self._link.start(lambda number: wire.Compute(work, number))
        self._computations.append(operation)
        self._block(Wait(lambda: operation in self.results, operations=[operation]))
        self._computations.remove(operation)
        del self.results[operation]

    def _catch_up(self) -> None:
        """Charges the work so far, and writes the results that have arrived in that time.

        The meter calls this before and after each backward pass.
        """
        self.files.begin_training()
        self.charge()
        if self.background.has_unwritten():
            self._link.now()
            self.background.write_outputs()
            self._cpu.restart()

    def _take_work(self) -> wire.Workload | None:
        """Returns the work that has not been charged yet, or None if there is none."""
        if self.settings.measure:
            # Charge only the threads that use the simulated device. Any other has a CPU core of its
            # own, and must not queue for the device.
            is_main = self.scheduler.running is threading.main_thread()
            uses_device = is_main or self.meter.thread.has_trained
            if not uses_device:
                return None
            wait_for_kernels()  # CUDA waits actively, so this adds their time
            return wire.Workload(0, 0, cpu_seconds=self._cpu.restart())
        steps, flops = self.meter.take()
        return wire.Workload(steps, flops, cpu_seconds=0) if steps or flops else None

    def _block(self, wait: Wait) -> None:
        before = self._link.activity
        self.scheduler.block(wait)
        if self._link.activity != before:
            self._checks = 0
        self.background.write_outputs()
        self._cpu.restart()

    # -- reports

    def count_step(self) -> None:
        """Counts a step, or a round of a server. A row of metrics.csv may follow."""
        self.charge()
        self.files.begin_training()
        self.steps += 1
        self._log_backward_loss()
        self._link.send(wire.CountStep())

    def _log_backward_loss(self) -> None:
        """Logs the value on which the last step called `backward`, as "backward_loss".

        It is not named "loss", because it may include penalties or factors that we do not know.
        """
        if (loss := self.meter.take_loss()) is not None:
            self._link.send(wire.LogMetrics([wire.Metric("backward_loss", loss)]))

    def log(self, metrics: Iterable[tuple[str, SupportsFloat]]) -> None:
        """See `caps_runtime.log`. `metrics` are pairs of a name and a value."""
        values: dict[str, float] = {}
        for name, value in metrics:
            split, _, rest = name.partition("_")
            prefix, name = (_SPLITS[split], rest) if rest and split in _SPLITS else ("", name)
            number = value.item() if hasattr(value, "item") else value
            name = prefix + ("acc" if name == "accuracy" else re.sub(r"[^0-9A-Za-z_]", "_", name))
            while name in values:  # such as "top-5" after "top/5"
                name += "_2"
            values[name] = float(number)
        self.charge()
        self._link.send(wire.LogMetrics([wire.Metric(*entry) for entry in values.items()]))

    def warn(self, text: str) -> None:
        """Adds a line to the run's warnings when the node ends. Any thread may call this."""
        self._warnings[text] = None

    def fail(self, text: str) -> NoReturn:
        """Ends the run, from any thread or forked process. The program cannot catch this."""
        if os.getpid() == self._process:
            self._link.fail(text)
        os.write(self.watchdog.reports_fd, text.encode(errors="replace") + b"\0")
        os._exit(1)

    def refuse(self, feature: str) -> NoReturn:
        self.fail(f"{source_line()}: caps_runtime launch does not support {feature}")

    def exit(self, uncounted_steps: int) -> None:
        """Ends the node. Its last row of metrics.csv covers the uncounted steps."""
        self.charge()
        self.scheduler.stop()
        # Daemon threads never run again, but the node must finish the computations that they
        # started.
        if of_daemons := [
            operation for operation in self._computations if operation not in self.results
        ]:
            self._link.wait(of_daemons)
        self.watchdog.check_children()
        self._log_backward_loss()
        self._link.send(wire.EndNode(uncounted_steps, list(self._warnings), self.files.report()))
        Node.current = None
