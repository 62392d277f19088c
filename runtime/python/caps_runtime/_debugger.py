"""Starts and queries the replay debugger, the child process that serves a `Cursor`.

A request is a line of JSON. Its reply is another one, followed by the bytes of any tensors. The
other side is runtime/experiments/analysis/replay_channel.hpp.
"""

from __future__ import annotations

import json
import os
import socket
import sys
import tempfile
import threading
import weakref
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from . import _program
from ._errors import RunError, printable, with_trust_hint


class Debugger:
    """Sends requests to `caps_runtime replay`, which it starts whenever it is not running.

    An error reply raises `RunError` and leaves the process running. An exception while a request
    is sent or its reply awaited, such as Ctrl-C, kills the process. Killing it takes effect at
    once, even while the task's code runs, and the next request cannot find a half-read reply.
    """

    def __init__(self, arguments: Sequence[str]) -> None:
        self.is_closed = False
        self._arguments = arguments
        self._process: _Process | None = None
        self._lock = threading.Lock()

    def request(self, fields: dict[str, Any]) -> dict[str, Any]:
        """Return the reply. Its "content" is a bytearray, which is empty without tensors.

        `fields` holds the debugger's "command" or the kind of "tensors" to read, and usually the
        "position": the number of the event at which to do so.
        """
        with self._lock:
            if self.is_closed:
                raise ValueError("the cursor is closed; call run.replay() for a new one")
            if self._process is None or not self._process.is_running():
                self._process = _Process(self._arguments)
            reply = self._process.exchange(fields)
        if "error" in reply:
            message = reply["error"].replace("--time-limit", "run.replay(time_limit=...)")
            raise RunError(with_trust_hint(message), reply["exit_code"])
        return reply

    def close(self) -> None:
        with self._lock:
            self.is_closed = True
            if self._process is not None:
                self._process.stop()


class _Process:
    """One `caps_runtime replay` process and the socket to it.

    The process ends on `stop`, when this object is garbage collected, or when Python exits.
    """

    def __init__(self, arguments: Sequence[str]) -> None:
        self._log = tempfile.TemporaryFile()  # noqa: SIM115
        self._log_offset = 0
        self._socket, theirs = socket.socketpair()
        self._socket.settimeout(None)
        self._replies = self._socket.makefile("rb")
        with theirs:
            self._child = _program.start(
                ["replay", *arguments, f"--channel={theirs.fileno()}"],
                pass_fds=[theirs.fileno()],
                stdout=self._log,
                stderr=self._log,
            )
        self.stop = weakref.finalize(
            self, _stop, self._child, [self._replies, self._socket, self._log]
        )

    def is_running(self) -> bool:
        return self._child.poll() is None

    def exchange(self, fields: dict[str, Any]) -> dict[str, Any]:
        """Send one request, and return its reply. Raises RunError if the process has ended."""
        request = json.dumps(fields, ensure_ascii=False).encode() + b"\n"
        try:
            with suppress(ConnectionError):
                self._socket.sendall(request)
                if (reply := self._read_reply()) is not None:
                    sys.stderr.write(self._read_log())
                    return reply
            exit_code = self._child.wait()
            raise RunError(_program.error_message(exit_code, self._read_log()), exit_code)
        except BaseException:
            self._child.kill()
            self.stop()
            raise

    def _read_reply(self) -> dict[str, Any] | None:
        """Read a line of JSON and the tensor bytes after it; None if the process has ended."""
        line = self._replies.readline()
        if not line.endswith(b"\n"):
            return None
        reply = json.loads(line, object_hook=_decode_non_finite)
        content = reply["content"] = bytearray(reply.get("size", 0))
        return reply if self._replies.readinto(content) == len(content) else None

    def _read_log(self) -> str:
        """Return the warnings and the task's output since the last call."""
        # The child shares this file's offset, so use `pread`, which does not move it.
        size = os.fstat(self._log.fileno()).st_size - self._log_offset
        text = os.pread(self._log.fileno(), size, self._log_offset)
        self._log_offset += len(text)
        return printable(text.decode(errors="replace"))


def _decode_non_finite(fields: dict[str, Any]) -> Any:
    """Convert ``{"float": "nan"}`` and the like to floats, which JSON cannot express."""
    return (
        float(fields["float"])
        if len(fields) == 1 and fields.get("float") in ("inf", "-inf", "nan", "-nan")
        else fields
    )


def _stop(child: Any, files: list[Any]) -> None:
    # Closing the socket might not end the debugger, because a forked process may hold a copy of it.
    # A signal is safe: the debugger writes no files, and its executors end with it.
    child.terminate()
    child.wait()
    for file in files:
        file.close()
