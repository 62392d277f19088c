"""Imports PyTorch once, and forks executors from that state.

    owner: the runtime, or the Python process that starts it
      fork server          imports no user code and computes nothing, so forking is safe
        supervisor         one per executor; reports how it ended, which only a parent can
          executor         in a process group of its own

A client is the process of the runtime that has requested an executor. The kernel kills the server
when its owner dies, and an executor's group when its client does. Executors do not depend on the
server. It can thus replace itself whenever a request needs another interpreter or environment, or
the installed packages have changed.
"""

from __future__ import annotations

import contextlib
import faulthandler
import functools
import gc
import importlib
import io
import os
import signal
import site
import socket
import struct
import sys
from typing import Any, NoReturn

from .. import linux
from ..errors import TaskError
from ..transport.channel import Channel
from .fork_request import ForkRequest, Launch, redirect_output
from .request_loop import answer_requests


def main(archive_fd: int, launch_fd: int, socket_fd: int) -> None:
    """Serves the requests on a socket. Returns only in an executor, once its work is done."""
    for descriptor in (archive_fd, launch_fd, socket_fd):
        os.set_inheritable(descriptor, False)
    faulthandler.enable()
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # libraries turn KeyboardInterrupt into errors
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)  # print works from the background
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(line_buffering=True, write_through=False)
    launch = Launch.read(archive_fd, launch_fd)
    libraries = _Libraries()
    linux.remove_openmp_registration()
    with socket.socket(fileno=socket_fd) as requests:
        request = _fork_supervisors(requests, launch, libraries)
    # From here on, this is the supervisor, and after the next call, the executor.
    _fork_executor(request)
    # The executor must behave like a child of its client, although it descends from the server.
    request.adopt_files()
    linux.adopt_limits(request.client)
    request.close(keep=(request.socket_fd, request.memory_fd, request.lifeline_fd))
    importlib.invalidate_caches()  # files may have been added since the server's imports
    linux.skip_library_destructors()
    linux.remove_openmp_registration()
    answer_requests(
        request.socket_fd, request.role, functools.partial(libraries.make_executor, request)
    )


class _Libraries:
    """Imports PyTorch, NumPy and this package. A failure is reported by each executor."""

    def __init__(self) -> None:
        self._failure: Exception | None = None
        # These modules live as long as the process. Searching them for garbage would take a third
        # of the time of the import, and make each executor copy their pages.
        gc.disable()
        try:
            from ..protocols import protocol_executor  # noqa: F401
            from ..tasks import executor  # noqa: F401
            from ..user_code import loading

            if loading.is_package_installed():
                with contextlib.suppress(Exception):  # reported by the code that imports it
                    importlib.import_module("caps_runtime")
        except ImportError as error:
            self._failure = TaskError(
                f"{sys.executable}: {error}; set CAPS_PYTHON to an interpreter with PyTorch and "
                "NumPy"
            )
        except Exception as error:
            self._failure = error
        files = (
            getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values())
        )
        self._paths = [*site.getsitepackages(), site.getusersitepackages(), *filter(None, files)]
        self._times = self._modification_times()
        gc.freeze()
        gc.enable()

    def prepare(self, role: str) -> None:
        """Imports what each rank of a script would, so that they share the time and memory."""
        if role != "program" or self._failure:
            return
        gc.disable()
        for module in ("torch._dynamo", "..._launch.rank"):  # optimizers and DDP import the first
            with contextlib.suppress(Exception):  # reported by the code that imports it
                importlib.import_module(module, __package__)
        gc.freeze()
        gc.enable()

    def have_changed(self) -> bool:
        """Whether a package was installed or removed, or an imported file was modified."""
        return self._modification_times() != self._times

    def make_executor(self, request: ForkRequest, channel: Channel) -> Any:
        if self._failure:
            raise self._failure
        from ..devices import report_device_to
        from ..protocols.protocol_executor import ProtocolExecutor
        from ..tasks.executor import Executor
        from ..user_code.reproducibility import use_requested_blas_threads

        use_requested_blas_threads()
        if request.role == "task":
            report_device_to(channel.queue_device)
            return Executor(request.memory_fd, channel)
        if request.role == "program":
            from ..._launch.executor import ProgramExecutor

            return ProgramExecutor(channel, request.memory_fd)
        return ProtocolExecutor(channel, request.memory_fd)

    def _modification_times(self) -> dict[str, int]:
        result = {}
        for path in self._paths:
            with contextlib.suppress(OSError):
                result[path] = os.stat(path).st_mtime_ns
        return result


def _fork_supervisors(
    requests: socket.socket, launch: Launch, libraries: _Libraries
) -> ForkRequest:
    """Forks a process for each request, and returns in that process."""
    # The server has inherited the first client's output, and may outlive that client. Let go of it,
    # so that a reader of that output is not left waiting.
    with open(os.devnull, "w") as null:
        redirect_output(null.fileno())
    _reap_children_automatically()
    is_new = True  # a file that changes all the time must not cause endless restarts
    # The request stays queued until the fork, so that a restarted server still finds it.
    while request := ForkRequest.peek(requests):
        if request.launch() != launch or (not is_new and libraries.have_changed()):
            request.exec_server(requests)
        libraries.prepare(request.role)
        if os.fork() == 0:
            return request
        request.dequeue(requests)
        is_new = False
    os._exit(0)


def _reap_children_automatically() -> None:
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with contextlib.suppress(ChildProcessError):  # those that ended while this server started
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


def _fork_executor(request: ForkRequest) -> None:
    """Returns in a new process, which the calling one supervises."""
    # Leave the server's process group, which is killed when the owner dies. A run may still need
    # its executors then, to save its results.
    os.setpgid(0, 0)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    if executor := os.fork():
        _supervise(executor, request)


def _supervise(executor: int, request: ForkRequest) -> NoReturn:
    """Reports the executor's process id to the client, and later its wait status.

    The client sends nothing to the executor before the first report.
    """
    try:
        linux.survive_sigterm()
        request.close(keep=(request.reports_fd, request.lifeline_fd))
        os.setpgid(executor, executor)
        linux.kill_group_on_hangup(request.lifeline_fd, executor)
        # Lets the client find its executors to measure their memory; see os/memory_meter.cpp.
        linux.set_process_name(f"caps:{request.client}")
        pytorch_version = getattr(sys.modules.get("torch"), "__version__", "").encode()
        # The format is that of `executor_start_report` in forked_executor.cpp.
        with contextlib.suppress(ConnectionError):
            os.write(request.reports_fd, struct.pack("i59sx", executor, pytorch_version))
        os.write(request.reports_fd, struct.pack("i", os.waitpid(executor, 0)[1]))
    finally:
        os._exit(0)
