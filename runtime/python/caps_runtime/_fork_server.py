"""Starts the fork server, which saves each run of a script the time to import PyTorch.

The server imports PyTorch once, and Python executors are then forked from it. It is implemented in
_executor/process/fork_server.py. This module runs in the user's script, which passes the server's
socket to each `caps_runtime` process that it starts.
"""

from __future__ import annotations

import atexit
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from ._executor import linux

#: The server's main program, which imports `_executor` without its parent package. Its arguments
#: are this package's directory and the socket's file descriptor.
_STANDBY = (
    "import sys; sys.path.append(sys.argv[1]); "
    "from _executor.process.fork_request import become_server; become_server(int(sys.argv[2]))"
)


class Access(NamedTuple):
    """What a child process must inherit to use the server."""

    descriptor: int
    environment: dict[str, str]


class _Server:
    """The server's process, which ends when this process does.

    It imports PyTorch only when a run first needs a Python executor.
    """

    def __init__(self) -> None:
        self.socket, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        # Only this process holds the pipe's write end. When that closes, even after SIGKILL, the
        # kernel kills the server's process group.
        watched, self._lifeline = os.pipe()
        with theirs, open(watched):
            self.process = subprocess.Popen(
                [
                    sys.executable,
                    "-BISc",
                    _STANDBY,
                    os.path.dirname(__file__),
                    str(theirs.fileno()),
                ],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                pass_fds=[theirs.fileno(), watched],
                start_new_session=True,  # out of reach of Ctrl-C
            )
            linux.kill_group_on_hangup(watched, self.process.pid)

    def close(self) -> None:
        self.socket.close()
        os.close(self._lifeline)


_lock = threading.Lock()
_server: _Server | None = None


@contextmanager
def access() -> Iterator[Access]:
    """Start the server unless it is running. Start the child process within the context."""
    global _server
    with _lock:
        if _server is not None and _server.process.poll() is not None:
            _stop()
        _server = _server or _Server()
        descriptor = _server.socket.fileno()
        # Processes that did not inherit the socket see the variable too. The inode lets them detect
        # that the descriptor is another file; see runtime/os/python_fork_server.cpp.
        address = f"{descriptor},{os.fstat(descriptor).st_ino},{_server.process.pid}"
        yield Access(descriptor, {"CAPS_FORK_SERVER": address})


@atexit.register
def _stop() -> None:
    global _server
    server, _server = _server, None
    if server is not None:
        server.close()
        server.process.kill()
        server.process.wait()


def _forget_in_child() -> None:
    """Close the server's descriptors in a forked child of this process.

    The child's copies would otherwise keep the server alive after this process has ended.
    """
    global _lock, _server
    if _server is not None:
        _server.close()
        _server.process.poll()  # finds that it is not a child, which avoids a ResourceWarning
    _lock, _server = threading.Lock(), None


os.register_at_fork(after_in_child=_forget_in_child)
