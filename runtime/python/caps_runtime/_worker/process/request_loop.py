"""The main loop of a worker."""

from __future__ import annotations

import contextlib
import faulthandler
import signal
import socket
import sys
from collections.abc import Callable
from typing import Any

from ..errors import CorruptModelError, format_error
from ..transport.wire import Channel, decode_sources
from ..user_code.sources import SOURCES


def answer_requests(socket_fd: int, role: str, make_worker: Callable[[Channel], Any]) -> None:
    """Calls one method of a worker per request until the program closes the socket.

    `role` is "task", "protocol" or "program". An error of `make_worker` answers the first request.
    """
    if role != "program":  # all its processes get the signal if one of them fails
        faulthandler.register(signal.SIGTERM, chain=True)  # shows where a timed-out task hangs
    channel = Channel(socket.socket(fileno=socket_fd))
    worker = reply = None
    while request := channel.receive():
        if worker is None and (kept := decode_sources(request)):
            SOURCES.install(*kept, report=channel.queue_source)
            continue
        try:
            worker = worker or make_worker(channel)
            reply = worker.handle(request)
        except (Exception, SystemExit) as error:
            # While loading, sys.exit reports an error in a script, as argparse does.
            if isinstance(error, SystemExit) and reply is not None:
                print(format_error(error, role), file=sys.stderr)
                raise
            channel.send_error(format_error(error, role), isinstance(error, CorruptModelError))
        else:
            with contextlib.suppress(ConnectionError):  # a program's node has ended with it
                channel.send(reply)
    faulthandler.unregister(signal.SIGTERM)  # a slow interpreter shutdown is not a hang
