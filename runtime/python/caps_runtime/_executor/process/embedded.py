"""Serves the tasks that run within the runtime's process, on a thread of their own.

Separate processes would take turns on a GPU. Here a task shares the runtime's CUDA context, so the
nodes' vectors need no copy. The C++ side is runtime/bridge/transport/embedded_python.hpp.
"""

from __future__ import annotations

import contextlib
import gc
import os
import select
import signal
import socket
import sys

from ..transport.channel import Channel, RequestHandler
from ..user_code.sources import SOURCES
from .request_loop import Connection


def main(archive_fd: int, control_fd: int) -> None:
    """Serves each socket whose number arrives on `control_fd`, until that closes."""
    sys.stdout = sys.stderr  # the runtime's own output may be JSON
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
    os.register_at_fork(after_in_child=_forget_runtime)
    connections: dict[int, Connection] = {}
    waiting = select.poll()
    waiting.register(control_fd, select.POLLIN)
    with socket.socket(fileno=control_fd) as control:
        while True:
            ready = waiting.poll()[0][0]
            if ready == control_fd:
                if not (number := control.recv(32)):
                    return
                ready = int(number)
                SOURCES.forget()  # a fork or a comparison loads several tasks
                connections[ready] = Connection(ready, "task", _make_executor)
                waiting.register(ready, select.POLLIN)
            with contextlib.suppress(SystemExit, ConnectionError):
                if connections[ready].answer():
                    continue
            waiting.unregister(ready)
            connections.pop(ready).close()
            gc.collect()


def _make_executor(channel: Channel) -> RequestHandler:
    # These modules live as long as the process, and searching them for garbage is slow.
    is_first = "torch" not in sys.modules
    gc.disable()
    from ..devices import report_device_to
    from ..tasks.executor import Executor

    if is_first:
        gc.freeze()
    gc.enable()
    channel.on_hangup = sys.exit  # the process is the runtime's
    report_device_to(channel.queue_device)
    return Executor(None, channel)


def _forget_runtime() -> None:
    """Keeps a child, such as one that prefetches, from handling signals as the runtime does."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C reaches the whole process group
    for number in signal.SIGTERM, signal.SIGTSTP:
        signal.signal(number, signal.SIG_DFL)
