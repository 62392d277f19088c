"""An executor's end of the socket to the runtime, and the dispatch of requests to its methods.

An executor is a Python subprocess in which the runtime runs the user's code. Each message is a
record, a dataclass that `codec` encodes. The other end is `executor_channel`.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import io
import os
import socket
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any, ClassVar, NoReturn

from .channel_wire import Done, LoadedSource, TakenDevice
from .codec import Parts, decode, encode, name_of, name_of_message


class Channel:
    """Exchanges messages, each preceded by its 64-bit size."""

    def __init__(self, connection: socket.socket) -> None:
        # A plain file is faster than that of `socket.makefile`, whose reads and writes run Python
        # code.
        file = io.FileIO(connection.detach(), "r+")
        self._stream = io.BufferedRWPair(file, file)
        self._queued: list[object] = []
        #: Ends the executor.
        self.on_hangup: Callable[[], NoReturn] = functools.partial(os._exit, 0)

    def next_message(self) -> bytes:
        """Returns an encoded message; empty at the end of the stream."""
        try:
            size = int.from_bytes(self._stream.read(8), sys.byteorder)
            message = self._stream.read(size)
        except ConnectionResetError:  # the runtime has closed it without reading everything
            return b""
        return message if len(message) == size else b""

    def receive[Record](self, expected: type[Record]) -> Record:
        """Waits for a record in the middle of a request. Exits if the runtime has ended."""
        if not (message := self.next_message()):
            self.on_hangup()
        return decode(message, expected)

    def send(self, record: object) -> None:
        """Sends the queued records, and then this one. After `WireError`, nothing was sent."""
        parts = encode(record)
        while self._queued:
            self._write(encode(self._queued.pop(0)))
        self._write(parts)
        self._stream.flush()

    def queue(self, record: object) -> None:
        """Sends a report ahead of the next message."""
        self._queued.append(record)

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._stream.close()

    def queue_device(self, name: str, slot: int) -> None:
        """Sends the device of a task's model ahead of the next message."""
        self._queued.append(TakenDevice(name, slot))

    def queue_source(self, path: str, content: bytes) -> None:
        """Sends a source file ahead of the next message. Any thread may call this.

        The runtime saves these files with the run, so that a replay executes the same code.
        """
        self._queued.append(LoadedSource(path, content))

    def _write(self, parts: Parts) -> None:
        size = sum(map(len, parts))
        parts.insert(0, size.to_bytes(8, sys.byteorder))
        # One write is faster than many, but joining a large tensor would need memory for a copy.
        self._stream.writelines([b"".join(parts)] if size <= io.DEFAULT_BUFFER_SIZE else parts)


class RequestHandler:
    """Base class of executors, which have one method per request, named like its C++ struct.

    The method takes the request's record, and returns the reply's, or None for `Done`.
    """

    #: The module that declares the requests.
    records: ClassVar[ModuleType]

    def handle(self, message: bytes) -> object:
        name = name_of_message(message)
        reply = self.dispatch(name, decode(message, records_of(self.records)[name]))
        return Done() if reply is None else reply

    def dispatch(self, method: str, request: Any) -> object:
        return getattr(self, method)(request)


@functools.cache
def records_of(module: ModuleType) -> dict[str, type]:
    """Returns the records that a module declares, by the names of their C++ structs."""
    return {
        name_of(value): value
        for value in vars(module).values()
        if isinstance(value, type)
        and dataclasses.is_dataclass(value)
        and value.__module__ == module.__name__
    }
