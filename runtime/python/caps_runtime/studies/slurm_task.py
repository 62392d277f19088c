"""The task of a Slurm job step: starts one trial on its node and connects it to the study.

`srun` forwards only the standard streams, and kills a step instead of forwarding SIGTERM. This
process therefore relays the trial's messages, signals and exit code, as one JSON array
`[kind, value]` per line. `slurm.JobStep` is the other end.
"""

from __future__ import annotations

import enum
import json
import os
import queue
import signal
import sys
import threading
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from .program import Child

#: Precedes each line to the study, because a site's task prolog may print to the same stream.
MARKER = b"caps-study:"
#: A trial is killed after this long without a line from the study. Slurm cannot stop it on an
#: unreachable node, where it would keep writing to the directory in which it is repeated.
LEASE_SECONDS = 60
_POLL_SECONDS = 0.02


class Kind(enum.StrEnum):
    """The kinds of lines between a study and a job step."""

    MESSAGE = "message"  # in both directions; see run_trial.hpp
    HEARTBEAT = "heartbeat"  # to the step
    SIGNAL = "signal"  # to the step, with the number
    STARTED = "started"  # to the study, with the name of the node
    EXITED = "exited"  # to the study, with the exit code
    PREEMPTED = "preempted"  # to the study, instead of EXITED if the trial was stopped from outside


def main(folder: str, *arguments: str) -> None:
    """Run the runtime with `arguments`. The study has created the trial's `folder`."""
    study = _Study()
    node = os.environ["SLURMD_NODENAME"]
    study.send(Kind.STARTED, node)
    if not os.path.isdir(folder):
        error = f"{folder}: not found on node {node}; choose a shared file system with --out"
        study.send(Kind.MESSAGE, {"error": error})
        study.send(Kind.EXITED, 2)
        return
    # Until it has sent its first heartbeat, the study assumes that nothing runs, and may repeat the
    # trial elsewhere. So start the trial only after that heartbeat.
    while not study.receive():
        if study.is_lost:
            return
    with closing(Child(arguments, Path(folder))) as trial:
        _relay(study, trial)


def _relay(study: _Study, trial: Child) -> None:
    """Forward messages and signals between the study and the trial, until the trial exits."""
    is_preempted = False

    def preempt(_number: int, _frame: object) -> None:
        nonlocal is_preempted
        is_preempted = True
        trial.send_signal(signal.SIGTERM)
        trial.send(False)  # it may be waiting for a reply

    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, preempt)
    exit_code = None
    while exit_code is None:
        kind, value = study.receive() or (None, 0)
        if kind == Kind.MESSAGE:
            trial.send(value)
        elif kind == Kind.SIGNAL:
            trial.send_signal(value)
        elif study.is_lost:
            trial.send_signal(signal.SIGKILL)
        exit_code = trial.poll()
        while line := trial.receive():
            study.send(Kind.MESSAGE, json.loads(line))
    # Slurm also signals the trial's Python executors, so a preempted trial can end with any code.
    study.send(Kind.PREEMPTED if is_preempted else Kind.EXITED, exit_code)


class _Study:
    """The connection to the study, through the standard input and output."""

    def __init__(self) -> None:
        self._output = os.fdopen(os.dup(1), "wb")
        os.dup2(2, 1)  # keeps what the user's code prints out of the connection
        self._lines: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._silent_seconds = 0.0
        self._polled_at = time.monotonic()
        threading.Thread(target=self._read, daemon=True).start()

    @property
    def is_lost(self) -> bool:
        return self._silent_seconds > LEASE_SECONDS

    def send(self, kind: Kind, value: Any) -> None:
        with suppress(OSError):  # the lease will expire
            self._output.write(MARKER + json.dumps([kind, value]).encode() + b"\n")
            self._output.flush()

    def receive(self) -> tuple[Kind, Any] | None:
        """Return the next line, or None after a short wait."""
        before, self._polled_at = self._polled_at, time.monotonic()
        try:
            kind, value = json.loads(self._lines.get(timeout=_POLL_SECONDS))
        except queue.Empty:
            # Count at most 1 s per call. A longer gap means that Slurm suspended the job, and the
            # study with it, so the study's silence must not end the lease.
            self._silent_seconds += min(self._polled_at - before, 1)
            return None
        self._silent_seconds = 0
        return Kind(kind), value

    def _read(self) -> None:
        # Unbuffered, since Python aborts at exit if a daemon thread holds the lock of sys.stdin.
        with open(sys.stdin.fileno(), "rb", buffering=0, closefd=False) as stream:
            for line in stream:
                self._lines.put(line)
