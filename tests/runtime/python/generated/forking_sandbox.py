"""A sandbox that loads the program once for all of its commands; see forking_main.cpp."""

import contextlib
import os
import select
import signal
import socket
import subprocess
from pathlib import Path

from caps_runtime import _fork_server
from conftest import Sandbox


class ForkingSandbox(Sandbox):
    """Use it in a `with` statement. A command must not re-execute the program."""

    #: Seconds after which a command counts as hung.
    timeout = 300

    def __enter__(self):
        program = Path(os.environ["CAPS_RUNTIME"]).absolute()
        preloaded = [os.getenv("LD_PRELOAD"), str(program.parent / "tests/libforking_main.so")]
        environment = self.environment | {
            "LD_PRELOAD": ":".join(filter(None, preloaded)),
            "ASAN_OPTIONS": os.getenv("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
            "OMP_NUM_THREADS": "1",
            "OPENBLAS_NUM_THREADS": "1",
        }
        self._rows, theirs = socket.socketpair()
        self._callback = f"--callback={theirs.fileno()}"
        with theirs, _fork_server.access() as server:
            self._parent = subprocess.Popen(
                [program, "--fork-commands"],
                bufsize=0,
                cwd=self.path,
                env=environment | server.environment,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                pass_fds=[server.descriptor, theirs.fileno()],
            )
        return self

    def __exit__(self, *_):
        with self._rows, self._parent:
            self._parent.kill()

    def execute(self, *arguments, interrupt_at=None):
        """A run gets SIGTERM when it reports the row of metrics with the index `interrupt_at`."""
        if interrupt_at is not None:
            arguments += (self._callback,)
        self._parent.stdin.write("\n".join([*arguments, "\n"]).encode())
        answers, rows = self._parent.stdout, 0
        child = int(answers.readline())

        def send_signal(number):
            with contextlib.suppress(ProcessLookupError):
                os.kill(child, number)

        while self._rows in (
            ready := select.select([answers, self._rows], [], [], self.timeout)[0]
        ):
            received = self._rows.recv(1 << 16)
            assert received, "the parent of the commands has died"
            if received.endswith(b"\n"):
                if rows == interrupt_at:
                    send_signal(signal.SIGTERM)
                rows += 1
                self._rows.sendall(b"false\n")
        if not ready:
            send_signal(signal.SIGKILL)
        code = os.waitstatus_to_exitcode(int(answers.readline()))
        assert ready, f"hangs: caps_runtime {' '.join(arguments)}"
        return code, (self.path / "output.txt").read_text()
