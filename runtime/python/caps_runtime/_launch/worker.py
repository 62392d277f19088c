"""The requests that a program's process serves."""

from __future__ import annotations

import ctypes
import os
import sys
from collections.abc import Callable
from typing import Any

from .._worker.transport.channel import Channel
from .._worker.transport.tensors import Reply, RequestHandler, Tensors
from .._worker.user_code.loading import provide_package
from .node import Node
from .script import explain
from .settings import Settings


class ProgramWorker(RequestHandler):
    def __init__(self, channel: Channel, output_fd: int) -> None:
        self._channel = channel
        self._client_app: Any = None
        os.dup2(output_fd, sys.stdout.fileno())
        provide_package()
        # Ends the process once Python has shut down, with a status that nobody reads. Triton would
        # go on to report the objects that the fork server has frozen as leaks.
        ctypes.pythonapi.Py_AtExit(ctypes.CDLL(None)._exit)

    def run_rank(self, _: Tensors, **fields: Any) -> Reply:
        """Runs a `torch.distributed` script."""
        from .rank import run_rank

        return self._run_node(run_rank, fields)

    def run_server_app(self, _: Tensors, **fields: Any) -> Reply:
        from .flower import run_server_app

        return self._run_node(run_server_app, fields)

    def run_client_app(
        self, tensors: Tensors, now: int, step_time: float, step_flops: float, **fields: Any
    ) -> Reply:
        """Handles one message of one client, at `now` simulated nanoseconds."""
        from .flower_client import ClientAppRunner

        settings = _enter(fields)
        self._client_app = self._client_app or ClientAppRunner(settings)
        return self._client_app.handle(settings, now, step_time, step_flops, tensors)

    def _run_node(self, run: Callable[[Node], None], fields: dict[str, Any]) -> Reply:
        node = Node(self._channel, _enter(fields))
        try:
            run(node)
        except BaseException as error:
            node.watchdog.check_children()  # a child's error is the cause of its parent's
            node.fail(explain(error, node.settings))
        return {}, {}


def _enter(fields: dict[str, Any]) -> Settings:
    settings = Settings(**fields)
    if settings.directory:
        os.chdir(settings.directory)
    return settings
