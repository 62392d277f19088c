"""A sandbox for generated scenarios, whose runs may hang or are interrupted on purpose."""

import contextlib
import socket
import subprocess
import threading

from conftest import Sandbox


class CampaignSandbox(Sandbox):
    def execute(self, *arguments, interrupt_at=None):
        """A run gets SIGTERM when it reports the row of metrics with the index `interrupt_at`."""
        try:
            if interrupt_at is None:
                return super().execute(*arguments)
            return self._interrupt(arguments, interrupt_at)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"hangs: caps_runtime {' '.join(arguments)}") from None

    def _interrupt(self, arguments, row):
        ours, theirs = socket.socketpair()
        with theirs:
            callback = theirs.fileno()
            process = self.start(*arguments, f"--callback={callback}", pass_fds=[callback])

        def answer_rows():
            with contextlib.suppress(ConnectionError), ours, ours.makefile("rb") as rows:
                for index, _ in enumerate(rows):
                    if index == row:
                        process.terminate()
                    ours.sendall(b"false\n")

        threading.Thread(target=answer_rows, daemon=True).start()
        return self.finish(process)
