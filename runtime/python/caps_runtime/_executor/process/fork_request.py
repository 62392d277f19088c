"""The runtime's request to the fork server for a new executor, and the start of that server.

The fork server has imported PyTorch, so executors that are forked from it start quickly.
runtime/bridge/transport/forked_executor.cpp sends the request.

`become_server` runs in a bare interpreter, so this module needs only the standard library.
"""

from __future__ import annotations

import array
import os
import socket
import sys
from typing import NamedTuple, NoReturn

from .. import linux

_MAX_TEXT_BYTES = 256
_MAX_DESCRIPTORS = 16


class Launch(NamedTuple):
    """How to start a fork server; unrelated to the command `caps_runtime launch`.

    These fields determine the state of the server after its imports.
    """

    command: list[bytes]
    environment: dict[bytes, bytes]
    #: The executor's code.
    archive: bytes
    #: The working directory if it affects which files are imported, else empty.
    directory: bytes

    @classmethod
    def read(cls, archive_fd: int, launch_fd: int) -> Launch:
        """Reads the executor's code and the launch file.

        The launch file is a list of strings with null bytes between them: the working directory,
        the command's arguments, an empty string, and the environment variables as NAME=VALUE.
        """
        directory, _, rest = _content(launch_fd).partition(b"\0")
        command, variables = (part.split(b"\0") for part in rest.split(b"\0\0", 1))
        environment = dict(variable.partition(b"=")[::2] for variable in variables)
        # The directory matters only if one of these paths is relative. Otherwise, clients in
        # different directories can share a server.
        paths = [command[0]]
        for name in (b"PYTHONPATH", b"PYTHONHOME", b"LD_LIBRARY_PATH"):
            if value := environment.get(name):
                paths += value.split(b":")
        is_absolute = all(map(os.path.isabs, paths))
        return cls(command, environment, _content(archive_fd), b"" if is_absolute else directory)


class ForkRequest(NamedTuple):
    """A request to fork an executor: the client's process id, a role, and file descriptors.

    The client is the process of the runtime that wants the executor. The role is "task", "protocol"
    or "program".
    """

    client: int
    role: str
    #: The files that `Launch.read` takes.
    archive_fd: int
    launch_fd: int
    #: The client's working directory.
    directory_fd: int
    #: The client's standard error.
    output_fd: int
    #: The executor's parent (its supervisor) writes the executor's process id here, and later its
    #: wait status. Closing it without a report refuses the request.
    reports_fd: int
    #: A pipe whose other end the client holds for as long as it wants the executor.
    lifeline_fd: int
    #: The executor's end of its socket to the runtime.
    socket_fd: int
    #: The shared memory for tensors. For a launched program, its standard output instead.
    memory_fd: int

    @classmethod
    def peek(cls, requests: socket.socket) -> ForkRequest | None:
        """Waits for a request and leaves it queued. Returns None once no client is left."""
        descriptors = array.array("i")
        space = socket.CMSG_SPACE(_MAX_DESCRIPTORS * descriptors.itemsize)
        flags = socket.MSG_PEEK | socket.MSG_CMSG_CLOEXEC
        text, ancillary, _, _ = requests.recvmsg(_MAX_TEXT_BYTES, space, flags)
        if not text:
            return None
        descriptors.frombytes(ancillary[0][2])
        client, role = text.decode().split()
        return cls(int(client), role, *descriptors)

    def dequeue(self, requests: socket.socket) -> None:
        requests.recv(_MAX_TEXT_BYTES)
        self.close()

    def close(self, keep: tuple[int, ...] = ()) -> None:
        for descriptor in set(self[2:]) - set(keep):
            os.close(descriptor)

    def launch(self) -> Launch:
        return Launch.read(self.archive_fd, self.launch_fd)

    def exec_server(self, requests: socket.socket) -> NoReturn:
        """Replaces this process by a server that suits the request, which must still be queued."""
        launch = self.launch()
        self.adopt_files()
        inherited = [self.archive_fd, self.launch_fd, requests.fileno()]
        for descriptor in inherited:
            os.set_inheritable(descriptor, True)
        try:
            arguments: list[bytes | str] = [*launch.command, *map(str, inherited)]
            os.execvpe(arguments[0], arguments, launch.environment)
        finally:
            os._exit(1)  # the client then starts a server itself, and reports the error

    def adopt_files(self) -> None:
        """Takes the client's working directory, and prints to its standard error."""
        linux.enter_directory(self.directory_fd)
        redirect_output(self.output_fd)


def redirect_output(descriptor: int) -> None:
    os.dup2(descriptor, sys.stdout.fileno())
    os.dup2(descriptor, sys.stderr.fileno())


def _content(descriptor: int) -> bytes:
    return os.pread(descriptor, os.fstat(descriptor).st_size, 0)


def become_server(requests_fd: int) -> None:
    """Waits for the first request, and becomes the fork server that it needs."""
    requests = socket.socket(fileno=requests_fd)
    if request := ForkRequest.peek(requests):
        request.exec_server(requests)
