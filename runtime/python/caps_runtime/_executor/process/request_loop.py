"""The main loop of an executor."""

from __future__ import annotations

import contextlib
import faulthandler
import signal
import socket
import sys
from collections.abc import Callable

from ..errors import CorruptModelError, format_error
from ..transport.channel import Channel, RequestHandler
from ..transport.channel_wire import Failure, KeptSources
from ..user_code.sources import SOURCES


def answer_requests(
    socket_fd: int, role: str, make_executor: Callable[[Channel], RequestHandler]
) -> None:
    """Calls one method of an executor per request until the runtime closes the socket.

    `role` is "task", "protocol" or "program". An error of `make_executor` answers the first
    request.
    """
    if role != "program":  # all its processes get the signal if one of them fails
        faulthandler.register(signal.SIGTERM, chain=True)  # shows where a timed-out task hangs
    channel = Channel(socket.socket(fileno=socket_fd))
    executor = reply = None
    kept = channel.receive(KeptSources)
    SOURCES.install(kept.files, kept.run, report=channel.queue_source)
    while request := channel.next_message():
        try:
            executor = executor or make_executor(channel)
            reply = executor.handle(request)
            with contextlib.suppress(ConnectionError):  # a program's node has ended with it
                channel.send(reply)
        except (Exception, SystemExit) as error:
            # While loading, sys.exit reports an error in a script, as argparse does.
            if isinstance(error, SystemExit) and reply is not None:
                print(format_error(error, role), file=sys.stderr)
                raise
            channel.send(Failure(format_error(error, role), isinstance(error, CorruptModelError)))
    faulthandler.unregister(signal.SIGTERM)  # a slow interpreter shutdown is not a hang
