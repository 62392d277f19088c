"""Passes the rows of metrics.csv from the runtime to the callbacks of `run` and `study`."""

from __future__ import annotations

import json
import socket
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Any

Callback = Callable[[dict[str, float]], Any]

#: A row has one of these columns. It holds the progress in the run's unit, such as epoch 3.
_POSITION_COLUMNS = {"epoch", "round", "global_step", "interval"}
_INTEGER_COLUMNS = {"node", *_POSITION_COLUMNS, "step", "bytes_sent", "train_samples"}
_BUFFER_SIZE = 1 << 16


class CallbackServer:
    """Receives rows of metrics over a socket, and calls the user's callbacks with each.

    The runtime waits after each row for the answer, which says whether to end the run. At most one
    row is therefore in the socket at a time.

    Attributes:
        connection: Readable when `serve` has work.
        program_end: The socket that the runtime must inherit.
    """

    def __init__(self, callbacks: Iterable[Callback]) -> None:
        self._callbacks = checked(callbacks)
        self.connection, self.program_end = socket.socketpair()
        self._received = b""

    def serve(self) -> None:
        """Calls the callbacks if a whole row has arrived, and propagates their exceptions."""
        self._received += self.connection.recv(_BUFFER_SIZE)
        if not self._received.endswith(b"\n"):
            return
        fields, self._received = json.loads(self._received), b""
        ends_run = call(self._callbacks, fields, dict)
        self.connection.sendall(b"true\n" if ends_run else b"false\n")

    def disconnect(self) -> None:
        """Lets the runtime continue without answers."""
        with suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.connection.close()
        self.program_end.close()


def checked[Row](callbacks: Iterable[Callable[[Row], Any]]) -> list[Callable[[Row], Any]]:
    """Returns the argument `callbacks` as a list, or raises TypeError."""
    if not isinstance(callbacks, Iterable):
        raise TypeError(f"callbacks: expected a list of functions, found {callbacks!r}")
    result = list(callbacks)
    for callback in result:
        if not callable(callback):
            raise TypeError(f"callbacks: expected functions of a row, found {callback!r}")
    return result


def call[Row](
    callbacks: Iterable[Callable[[Row], Any]],
    fields: dict[str, str],
    copy: Callable[[dict[str, float]], Row],
) -> bool:
    """Gives each callback its own `copy` of a row that the runtime has sent.

    Returns whether one of them asks to end the run.
    """
    row = {
        name: int(text) if name in _INTEGER_COLUMNS else float(text)
        for name, text in fields.items()
        if text
    }
    answers = [callback(copy(row)) for callback in callbacks]
    return any(map(_is_true, answers))


def _is_true(answer: Any) -> bool:
    """Returns whether a callback returned True, as a Python, NumPy or PyTorch boolean.

    Other truthy values do not count, so the result of a logging call cannot end the run.
    """
    return (answer.item() if getattr(answer, "ndim", None) == 0 else answer) is True
