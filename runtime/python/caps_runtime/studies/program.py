"""Talks to the runtime, which resolves the scenarios of a study and executes its runs.

study_queries.hpp and run_trial.hpp in runtime/experiments/study define the messages.
"""

from __future__ import annotations

import json
import selectors
import signal
import socket
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from .. import _program
from .._errors import RunError
from ..report import data
from .definition import Cell, Objective

_POLL_SECONDS = 0.05
#: The time that a process has to save its results after SIGTERM, before it is killed.
_GRACE_SECONDS = 30
#: The file in a trial's directory to which its Python executors log the files that they read.
READS_FILE = "reads.jsonl"
#: With this argument, a trial also sends the rows of metrics.csv over its channel.
SEND_ROWS = "--callback"


class Child:
    """A process of the runtime, with a socket that carries one JSON value per line."""

    def __init__(self, arguments: Sequence[str], folder: Path | None = None) -> None:
        """`folder` is the directory of the trial that the process executes, if any."""
        self._variables = {"CAPS_STUDY_READS": str(folder / READS_FILE)} if folder else {}
        self._socket, theirs = socket.socketpair()
        with theirs:
            self.process = self._start(arguments, theirs.fileno())
        self._received = b""

    def _start(self, arguments: Sequence[str], channel: int) -> subprocess.Popen[bytes]:
        arguments = [f"{own}={channel}" if own == SEND_ROWS else own for own in arguments]
        return _program.start(
            [*arguments, f"--channel={channel}"], pass_fds=[channel], variables=self._variables
        )

    def poll(self) -> int | None:
        """Return the exit code, which is negative for a signal; None while the runtime runs."""
        return self.process.poll()

    def send_signal(self, number: int) -> None:
        self.process.send_signal(number)

    def send(self, message: Any) -> None:
        """Send a message, unless the process has ended."""
        line = json.dumps(message, ensure_ascii=False) + "\n"
        with suppress(ConnectionError):
            self._socket.sendall(line.encode(errors="replace"))

    def receive(self, timeout: float = 0) -> bytes | None:
        """Return the next line, or None if it is not complete after `timeout` seconds."""
        with selectors.DefaultSelector() as selector, suppress(ConnectionError):
            selector.register(self._socket, selectors.EVENT_READ)
            while b"\n" not in self._received and selector.select(timeout):
                if not (part := self._socket.recv(1 << 20)):
                    break
                self._received += part
        line, newline, rest = self._received.partition(b"\n")
        if not newline:
            return None
        self._received = rest
        return line

    def close(self) -> None:
        """End the process. If it is training, it gets some time to save its results."""
        self._socket.close()
        self.process.terminate()
        try:
            self.process.wait(_GRACE_SECONDS)
        except subprocess.TimeoutExpired:
            pass
        finally:
            self.process.kill()
            self.process.wait()


class Queries:
    """Answers questions about scenarios and finished runs, from one process of the runtime.

    All methods raise RunError if the runtime rejects the query.
    """

    def __init__(self, plugins: Sequence[str]) -> None:
        self._plugins = plugins
        self._child: Child | None = None

    def scenario(self, base: Path, settings: Sequence[str]) -> dict[str, Any]:
        """Return the resolved `toml`, the progress `unit`, and the keys that set the length."""
        return self._ask(kind="scenario", scenario=str(base), settings=settings)

    def length(self, base: Path, settings: Sequence[str]) -> dict[str, int]:
        """Return the run's length and sample counts; see study_queries.hpp. This loads the data."""
        return self._ask(kind="length", scenario=str(base), settings=settings)

    def evaluation(self, base: Path, settings: Sequence[str]) -> dict[str, Any] | None:
        """Return `metrics`, `has_validation` and `has_task`; None if they are unknown."""
        with suppress(_Rejected):  # the study reports an invalid cell when it loads or runs it
            return self._ask(kind="evaluation", scenario=str(base), settings=settings)
        return None

    def objective(
        self, cells: list[Cell], metric: str | None, *, overrides: Sequence[str]
    ) -> Objective:
        """Look up a metric, or the primary one for None, in the first cell that is valid."""
        for cell in cells:
            settings = [*cell.settings, *overrides]
            # The study reports an invalid cell when it loads or runs it.
            with suppress(_Rejected):
                return Objective(
                    **self._ask(
                        kind="objective", scenario=str(cell.base), settings=settings, metric=metric
                    )
                )
        return Objective(metric or "acc")  # no run will have a value to rank

    def metrics(self, folder: Path) -> data.RunData:
        """Return the metrics of a run, without opening its recording."""
        return data.parse(self._answer(kind="metrics", folder=str(folder)))

    def version(self) -> str:
        return self._ask(kind="version")

    def stored(self, folder: Path, own: str) -> str:
        """Return a run's scenario with today's keys and paths. It may name only `own`'s code."""
        return self._ask(kind="stored", folder=str(folder), toml=own)

    def close(self) -> None:
        if self._child:
            self._child.close()

    def _ask(self, **query: Any) -> Any:
        return json.loads(self._answer(**query))

    def _answer(self, **query: Any) -> bytes:
        # Slurm sends SIGTERM to all processes of a job. The study still needs answers to write its
        # tables afterward, so it restarts this process.
        if self._child and self._child.poll() == -signal.SIGTERM:
            self._child.close()
            self._child = None
        if self._child is None:
            self._child = Child(["study-queries", *(f"--plugin={file}" for file in self._plugins)])
        self._child.send(query)
        while True:
            # Poll before reading, so that the last answer of an ended process is not missed.
            code = self._child.poll()
            if line := self._child.receive(_POLL_SECONDS):
                break
            if code is not None:
                raise RunError(_program.error_message(code, ""), code)
        if line.startswith(b'{"error":'):
            answer = json.loads(line)
            raise _Rejected(answer["error"], answer["exit_code"])
        return line


class _Rejected(RunError):
    """The runtime answered a query with an error, and awaits the next one."""
