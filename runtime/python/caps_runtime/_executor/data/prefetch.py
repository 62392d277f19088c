"""Reads batches ahead of time for ``Task.prefetch``, in processes forked from the executor.

Threads would not do, because they would share the global random generators and the interpreter lock
with the model.
"""

from __future__ import annotations

import atexit
import contextlib
import io
import itertools
import multiprocessing
import os
import pickle
import queue
import signal
import sys
import threading
import warnings
from collections.abc import Callable, Sequence
from multiprocessing.connection import Connection
from typing import Any, NamedTuple, NoReturn

import torch

from .. import linux
from ..errors import TaskError, format_error

#: The most batches that may be pending for all nodes together, unless one request asks for more.
_MAX_PENDING = 64
#: After this many requests for other nodes, a node counts as idle, and its batches are dropped.
_IDLE_REQUESTS = 4 * _MAX_PENDING


class Request(NamedTuple):
    """Everything that determines a batch."""

    node: int
    samples: tuple[int, ...]
    seed: int


class Prefetcher:
    """Reads batches ahead in child processes, like the workers of a DataLoader.

    Each of the `processes` children calls `read`, whose result must depend only on the request.
    """

    def __init__(self, read: Callable[[Request], Any], processes: int) -> None:
        classes = _classes()
        self._loaders = [_LoaderProcess(read, classes) for _ in range(processes)]
        self._turns = itertools.cycle(self._loaders)
        #: The process that holds each node's open stream.
        self._homes: dict[int, _LoaderProcess] = {}
        #: For each node, the value of `_served` at its last request, and its pending batches.
        self._pending: dict[int, tuple[int, dict[Request, tuple[_LoaderProcess, int]]]] = {}
        self._served = 0
        atexit.register(self.close)

    def read(self, request: Request, upcoming: Sequence[Request], is_stream: bool) -> Any:
        """Returns `read(request)`, and starts on the same node's `upcoming` requests.

        `is_stream` says that the node's dataset is iterable, and so can be read only in order.
        """
        node, wanted = request.node, [request, *upcoming]
        self._served += 1
        _, pending = self._pending.pop(node, (0, {}))
        # The node's plans may have changed since its last request, so drop what it no longer wants.
        for stale in pending.keys() - wanted:
            _LoaderProcess.discard(*pending.pop(stale))
        # A stream is read in order, so all its batches go to one process.
        if is_stream and node not in self._homes:
            self._homes[node] = next(self._turns)
        # Submit as many batches as the limit allows, but always the one that is needed now.
        room = max(_MAX_PENDING, len(wanted)) - self._make_room()
        for batch in wanted[: max(1, room)]:
            if batch not in pending:
                loader = self._homes.get(node) or next(self._turns)
                pending[batch] = loader, loader.submit(batch)
        loader, ticket = pending.pop(request)
        if pending:
            self._pending[node] = self._served, pending
        return loader.result(ticket)

    def close(self) -> None:
        while self._loaders:
            self._loaders.pop().close()

    def _make_room(self) -> int:
        """Drops the batches of idle nodes, and returns the number of the remaining ones."""
        for node, (served, batches) in list(self._pending.items()):
            # A stream would have to start over to read a batch again.
            if self._served - served > _IDLE_REQUESTS and node not in self._homes:
                for loader, ticket in batches.values():
                    loader.discard(ticket)
                del self._pending[node]
        return sum(len(batches) for _, batches in self._pending.values())


class _LoaderProcess:
    """A child process that answers requests in order."""

    def __init__(self, read: Callable[[Request], Any], classes: dict[int, type]) -> None:
        self._classes = classes
        self._submitted = self._received = 0
        #: The answers that are still wanted, by ticket; empty until they are received.
        self._answers: dict[int, bytes] = {}
        self._connection, remote = multiprocessing.Pipe()
        parent = os.getpid()
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # about the threads of libraries
            self._pid = os.fork()
        if self._pid == 0:
            self._connection.close()
            _serve(remote, read, classes, parent)
        remote.close()

    def submit(self, request: Request) -> int:
        """Returns the ticket for `result` or `discard`."""
        try:
            self._connection.send(tuple(request))
        except OSError:
            self._exit()
        self._submitted += 1
        self._answers[self._submitted] = b""
        return self._submitted

    def discard(self, ticket: int) -> None:
        del self._answers[ticket]

    def result(self, ticket: int) -> Any:
        # Answers arrive in the order of their tickets. Store the earlier ones that are still
        # wanted.
        while self._received < ticket:
            try:
                answer = self._connection.recv_bytes()
            except (EOFError, OSError):
                self._exit()
            self._received += 1
            if self._received in self._answers:
                self._answers[self._received] = answer
        error, value = _Unpickler(self._answers.pop(ticket), self._classes).load()
        if error is not None:
            raise TaskError(error)
        return value

    def close(self) -> None:
        self._connection.close()
        with contextlib.suppress(ProcessLookupError, ChildProcessError):
            os.kill(self._pid, signal.SIGKILL)
            os.waitpid(self._pid, 0)

    def _exit(self) -> NoReturn:
        """Ends the executor. The runtime then starts a new one, and repeats the request there."""
        sys.exit("a prefetching process has ended")


class _Pickler(pickle.Pickler):
    """Sends classes by address, so that they need not be importable, as in a notebook."""

    def __init__(self, file: io.BytesIO, classes: dict[int, type]) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self._classes = classes

    def persistent_id(self, value: Any) -> int | None:
        return id(value) if id(value) in self._classes else None


class _Unpickler(pickle.Unpickler):
    """Finds classes by their address."""

    def __init__(self, content: bytes, classes: dict[int, type]) -> None:
        super().__init__(io.BytesIO(content))
        self._classes = classes

    def persistent_load(self, address: int) -> type:
        return self._classes[address]


def _classes() -> dict[int, type]:
    """Returns all classes, keyed by their addresses, which are the same in a forked process."""
    result: dict[int, type] = {}
    stack = [object]
    while stack:
        found = stack.pop()
        result[id(found)] = found
        stack += [subclass for subclass in type.__subclasses__(found) if id(subclass) not in result]
    return result


def _serve(
    connection: Connection, read: Callable[[Request], Any], classes: dict[int, type], parent: int
) -> NoReturn:
    try:
        linux.die_with_parent(parent, signal.SIGKILL)
        linux.survive_sigterm()
        torch.set_num_threads(1)  # the parent's thread pool does not exist here
        linux.remove_openmp_registration()
        linux.reopen_files()  # the parent's dry runs may have opened the data
        # A thread sends the answers, so that reading continues while the pipe is full.
        answers: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        threading.Thread(target=_send_all, args=(connection, answers), daemon=True).start()
        while True:
            answers.put(_answer(read, Request(*connection.recv()), classes))
    finally:
        os._exit(0)


def _send_all(connection: Connection, answers: queue.SimpleQueue[bytes]) -> None:
    with contextlib.suppress(OSError):
        while True:
            connection.send_bytes(answers.get())


def _answer(read: Callable[[Request], Any], request: Request, classes: dict[int, type]) -> bytes:
    """Returns a pickled pair (error, batch). The error is raised only if the batch is used."""
    try:
        value = read(request)
    except Exception as error:
        return pickle.dumps((format_error(error), None))
    try:
        _Pickler(file := io.BytesIO(), classes).dump((None, value))
    except Exception as error:
        text = f"Task.prefetch: a batch cannot be pickled ({error}); change it or use prefetch=0"
        return pickle.dumps((text, None))
    return file.getvalue()
