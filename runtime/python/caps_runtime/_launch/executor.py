"""The entry point of a Python executor that runs a launched program.

The program is an unmodified torch.distributed script or Flower app, under `caps_runtime launch`.
Each rank and the Flower server have a process of their own, whereas Flower's clients share some.
"""

from __future__ import annotations

import ctypes
import os
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any, ClassVar

from .._executor.transport import program_wire as wire
from .._executor.transport.channel import Channel, RequestHandler
from .._executor.user_code.loading import provide_package
from .node import Node
from .script import explain


class ProgramExecutor(RequestHandler):
    """Serves the runtime's requests to run a rank, a Flower server, or a call of a ClientApp."""

    records: ClassVar[ModuleType] = wire

    def __init__(self, channel: Channel, output_fd: int) -> None:
        self._channel = channel
        self._client_app: Any = None
        os.dup2(output_fd, sys.stdout.fileno())
        provide_package()
        # Exit as soon as Python has shut down; nobody reads the exit status. Otherwise, Triton's
        # exit handler would report the objects that the fork server has frozen (`gc.freeze`) as
        # leaks.
        ctypes.pythonapi.Py_AtExit(ctypes.CDLL(None)._exit)

    def run_program(self, request: wire.RunProgram) -> None:
        if request.is_server:
            from .flower import run_server_app

            self._run_node(run_server_app, request.settings)
        else:
            from .rank import run_rank

            self._run_node(run_rank, request.settings)

    def run_client_app(self, request: wire.RunClientApp) -> wire.ClientResult:
        from .flower_client import ClientAppRunner

        _enter_directory(request.settings)
        self._client_app = self._client_app or ClientAppRunner(request.settings)
        return self._client_app.handle(request)

    def _run_node(self, run: Callable[[Node], None], settings: wire.Settings) -> None:
        _enter_directory(settings)
        node = Node(self._channel, settings)
        try:
            run(node)
        except BaseException as error:
            node.watchdog.check_children()  # a child's error is the cause of its parent's
            node.fail(explain(error, node.settings))


def _enter_directory(settings: wire.Settings) -> None:
    if settings.directory:
        os.chdir(settings.directory)
