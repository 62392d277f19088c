"""The worker process of a Python task or protocol; its client is runtime/os/python.

The program embeds this package under another name, so all imports within it are relative.
"""

import faulthandler
import gc
import os
import signal
import socket
import sys
from typing import Any

from .errors import CorruptModelError, TaskError, format_error
from .wire import Channel


def main(socket_fd: int, memory_fd: int, role: str) -> None:
    """Calls one method of a worker per request until the program closes the socket.

    `role` is "task" or "protocol".
    """
    faulthandler.enable()
    faulthandler.register(signal.SIGTERM, chain=True)  # shows where a timed-out task hangs
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # libraries turn KeyboardInterrupt into errors
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)  # print works from the background
    for stream in (sys.stdout, sys.stderr):
        stream.reconfigure(line_buffering=True, write_through=False)
    os.set_inheritable(socket_fd, False)
    channel = Channel(socket.socket(fileno=socket_fd))
    worker = reply = None
    while request := channel.receive():
        try:
            worker = worker or _make_worker(role, channel, memory_fd)
            reply = worker.handle(request)
        except (Exception, SystemExit) as error:
            # While loading, sys.exit reports an error in a script, as argparse does.
            if isinstance(error, SystemExit) and reply is not None:
                print(format_error(error, role), file=sys.stderr)
                raise
            channel.send_error(format_error(error, role), isinstance(error, CorruptModelError))
        else:
            channel.send(reply)
    faulthandler.unregister(signal.SIGTERM)  # a slow interpreter shutdown is not a hang


def _make_worker(role: str, channel: Channel, memory_fd: int) -> Any:
    # PyTorch's modules live as long as the process. Searching them for garbage would
    # take a third of the time of a worker's start and exit.
    gc.disable()
    try:
        from .protocol_worker import ProtocolWorker
        from .reproducibility import use_requested_blas_threads
        from .worker import Worker
    except ImportError as error:
        raise TaskError(
            f"{sys.executable}: {error}; set CAPS_PYTHON to an interpreter with PyTorch and NumPy"
        ) from None
    finally:
        gc.freeze()
        gc.enable()
    use_requested_blas_threads()
    return Worker(memory_fd) if role == "task" else ProtocolWorker(channel, memory_fd)
