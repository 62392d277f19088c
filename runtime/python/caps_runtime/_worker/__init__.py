"""The worker process of a Python task; its client is runtime/engine/python.

The program embeds this package under another name, so all imports within it are relative.
"""

import faulthandler
import os
import signal
import socket
import sys

from .errors import CorruptModelError, TaskError, format_error
from .wire import Channel


def main(socket_fd: int, memory_fd: int) -> None:
    """Calls one method of `Worker` per request until the program closes the socket."""
    faulthandler.enable()
    faulthandler.register(signal.SIGTERM, chain=True)  # shows where a timed-out task hangs
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)  # print works from the background
    for stream in (sys.stdout, sys.stderr):
        stream.reconfigure(line_buffering=True, write_through=False)
    os.set_inheritable(socket_fd, False)
    channel = Channel(socket.socket(fileno=socket_fd))
    worker = None
    while request := channel.receive():
        try:
            worker = worker or _import_worker()(memory_fd)
            reply = worker.handle(request)
        except (Exception, SystemExit) as error:
            channel.send_error(format_error(error), isinstance(error, CorruptModelError))
        else:
            channel.send(reply)
    faulthandler.unregister(signal.SIGTERM)  # a slow interpreter shutdown is not a hang


def _import_worker() -> type:
    try:
        from .worker import Worker
    except ImportError as error:
        raise TaskError(
            f"{sys.executable}: {error}; set CAPS_PYTHON to an interpreter with PyTorch and NumPy"
        ) from None
    return Worker
