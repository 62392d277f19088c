"""The main loop of an executor, a Python process that runs the user's code for the runtime."""

from __future__ import annotations

import contextlib
import faulthandler
import os
import signal
import socket
import sys
from collections.abc import Callable

from .. import linux
from ..errors import CorruptModelError, FailedPassError, format_error
from ..transport.channel import Channel, RequestHandler
from ..transport.channel_wire import FailedPass, Failure, KeptSources
from ..user_code.read_log import ReadLog
from ..user_code.sources import SOURCES


def answer_requests(
    socket_fd: int, role: str, make_executor: Callable[[Channel], RequestHandler]
) -> None:
    """Calls one method of an executor per request until the runtime closes the socket.

    `role` is "task", "protocol" or "program". An error of `make_executor` answers the first
    request.
    """
    # A launched program keeps the signals that it would get from its own launcher.
    if role != "program":
        linux.survive_sigterm()
        faulthandler.register(signal.SIGALRM, chain=True)  # prints where a timed-out task hangs
    connection = Connection(socket_fd, role, make_executor)
    while connection.answer():
        pass
    faulthandler.unregister(signal.SIGALRM)  # a slow interpreter shutdown is not a hang


class Connection:
    """An executor with its socket to the runtime. The arguments are those of `answer_requests`."""

    def __init__(
        self, socket_fd: int, role: str, make_executor: Callable[[Channel], RequestHandler]
    ) -> None:
        self._role, self._make_executor = role, make_executor
        self._channel = Channel(socket.socket(fileno=socket_fd))
        self._executor: RequestHandler | None = None
        self._has_answered = False
        # The first message holds the source files that an earlier run saved, if any. A replay or a
        # resumed run imports these instead of the files on disk.
        kept = self._channel.receive(KeptSources)
        SOURCES.install(kept.files, kept.run, report=self._channel.queue_source)
        if log := os.environ.get("CAPS_STUDY_READS"):
            ReadLog(log).install()

    def answer(self) -> bool:
        """Answers the next request. Returns False if the runtime has closed the socket."""
        channel = self._channel
        if not (request := channel.next_message()):
            return False
        try:
            self._executor = self._executor or self._make_executor(channel)
            reply = self._executor.handle(request)
            self._has_answered = True
            # The node of a launched program has already ended when the program returns.
            with contextlib.suppress(ConnectionError):
                channel.send(reply)
        except FailedPassError as error:
            channel.send(FailedPass(error.pass_id))
            os._exit(0)  # a regular exit would use the device to free its memory
        except (Exception, SystemExit) as error:
            # In the first request, which loads the user's code, sys.exit reports an error, as
            # argparse does. In a later one, it ends the executor.
            if isinstance(error, SystemExit) and self._has_answered:
                print(format_error(error, self._role), file=sys.stderr)
                raise
            # A corrupt model is shared by all nodes, so the runtime must replace this executor.
            is_fatal = isinstance(error, CorruptModelError)
            channel.send(Failure(format_error(error, self._role), is_fatal))
        return True

    def close(self) -> None:
        self._channel.close()
