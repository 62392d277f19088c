"""Finds and runs the `caps_runtime` executable, and relays its output, errors and Ctrl-C.

`call` runs a command that trains, `output` one that only prints a result, and `start` one that
keeps running in the background.
"""

from __future__ import annotations

import codecs
import json
import os
import pty
import selectors
import shutil
import signal
import subprocess
import sys
import sysconfig
import tty
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple, TextIO
from urllib.parse import unquote, urlparse

from . import _bundle, _fork_server, _private_tasks
from ._callbacks import CallbackServer
from ._console import unwrapped
from ._errors import RunError, printable
from ._executor import linux
from ._termination import exiting_at_termination

_BUFFER_SIZE = 1 << 16
_POLL_SECONDS = 0.05
_INTERRUPT_NOTICE = "\nsaving results; interrupt again to exit immediately"

#: The function to call when a file descriptor is readable.
_Readers = dict[int, Callable[[], None]]


class Outcome(NamedTuple):
    """How a call of the executable ended. `error` is meaningful only if `exit_code` is not 0."""

    exit_code: int
    error: str
    interrupted: bool


def find() -> str:
    """Return the path of the executable, or raise FileNotFoundError.

    The order of the search is $CAPS_RUNTIME, the wheel's copy, $PATH, and the build directory of
    the clone.
    """
    if chosen := os.environ.get("CAPS_RUNTIME"):
        if program := shutil.which(chosen):
            return program
        raise FileNotFoundError(f"CAPS_RUNTIME={chosen}: not an executable file")
    for candidate in (_bundle.PROGRAM, "caps_runtime", _clone() / "build/caps_runtime"):
        if program := shutil.which(str(candidate)):
            return program
    raise FileNotFoundError(
        "cannot find the caps_runtime executable, because only the Python package is installed; "
        "run `pip install .` in a clone, or set CAPS_RUNTIME to the build/caps_runtime of one"
    )


def interpreter() -> str:
    """Return the command of the Python in which the executable runs the user's code."""
    return os.environ.get("CAPS_PYTHON") or sys.executable


def flags(**options: Any) -> list[str]:
    """Return `--name=value` for each option, `--name` for True, and nothing for False or None."""
    return [
        f"--{name}" if value is True else f"--{name}={value}"
        for name, value in options.items()
        if value is not None and value is not False
    ]


def start(
    arguments: Sequence[str],
    *,
    foreground: bool = False,
    pass_fds: Sequence[int] = (),
    variables: Mapping[str, str] | None = None,
    **streams: Any,
) -> subprocess.Popen[bytes]:
    """Start the executable. It receives SIGTERM if the calling thread ends or is killed.

    Args:
        foreground: Whether it shares the terminal, so that it can ask the user for permission to
            execute a run's code.
        pass_fds: File descriptors that it inherits.
        variables: Further environment variables.
        streams: `stdout` and `stderr`, as for `subprocess.Popen`.
    """
    program = find()
    loader, name = {}, program
    if Path(program).resolve() == _bundle.PROGRAM:
        # The executable suggests commands, which find PyTorch only through pip's script.
        loader, name = _bundle.loader_variables(), "caps_runtime"
        if not shutil.which(name):
            name = os.path.join(sysconfig.get_path("scripts"), name)
    command = linux.command_tied_to_thread([program, *arguments], name)
    with _fork_server.access() as server:
        return subprocess.Popen(
            command,
            env={
                **os.environ,
                **loader,
                "CAPS_PYTHON": interpreter(),
                **server.environment,
                **_private_tasks.variables(),
                **(variables or {}),
            },
            stdin=None if foreground else subprocess.DEVNULL,
            pass_fds=[*pass_fds, server.descriptor],
            # Ctrl-C must arrive only once, from `call`: a second signal exits without saving.
            start_new_session=not foreground,
            **streams,
        )


def output(arguments: Sequence[str], *, foreground: bool = False) -> bytes:
    """Run a command that has no results to save when interrupted, and return its output.

    Raises:
        RunError: The command failed.
        SystemExit: It failed in the `foreground` (see `start`), and has printed its error there.
    """
    stderr = None if foreground else subprocess.PIPE
    with start(arguments, foreground=foreground, stdout=subprocess.PIPE, stderr=stderr) as process:
        try:
            out, err = process.communicate()
        finally:
            process.kill()
    if (code := process.returncode) > 0 and foreground:
        raise SystemExit(code)
    if code != 0:
        raise RunError(error_message(code, (err or b"").decode(errors="replace")), code)
    relay_warnings((err or b"").splitlines())
    return out


def relay_warnings(lines: Iterable[bytes]) -> None:
    """Print the warnings among the lines of the executable's standard error."""
    continues = False
    for line in lines:
        if continues or line.startswith(b"warning: "):
            text = line.decode(errors="replace").rstrip("\n")
            print(printable(text), file=sys.stderr)
            continues = text.endswith(" ")


@exiting_at_termination()
def call(arguments: Sequence[str], callbacks: CallbackServer | None = None) -> Outcome:
    """Run the executable to its end, relaying its output and forwarding Ctrl-C.

    An exception, as from a callback or from SIGTERM, interrupts the executable. It is raised once
    that has saved its results and exited.
    """
    interactive = sys.stdout.isatty() or "ipykernel" in sys.modules
    inherited = [callbacks.program_end.fileno()] if callbacks else []
    arguments = [*arguments, *(f"--callback={descriptor}" for descriptor in inherited)]
    with closing(_Relay(sys.stdout, interactive)) as out, closing(_Relay(sys.stderr)) as err:
        process = start(arguments, stdout=out.write_end, stderr=err.write_end, pass_fds=inherited)
        try:
            interrupted = _supervise(
                process, {relay.read_end: relay.forward for relay in (out, err)}, callbacks
            )
        finally:
            process.kill()  # still running only if supervising failed
            process.wait()
    return Outcome(process.returncode, error_message(process.returncode, err.tail), interrupted)


def error_message(exit_code: int, stderr: str) -> str:
    """Extract the reason for a failure from the executable's standard error."""
    if exit_code < 0:
        return f"caps_runtime was terminated by a signal: {signal.strsignal(-exit_code)}"
    message = f"\n{unwrapped(stderr)}".rpartition("\nerror: ")[2].strip()
    return message or f"caps_runtime exited with code {exit_code}"


def _clone() -> Path:
    """Return the repository's clone: where pip installed from (PEP 610), or where this file is."""
    site = Path(__file__).resolve().parents[1]
    for record in site.glob("caps_runtime-*.dist-info/direct_url.json"):
        url = urlparse(json.loads(record.read_bytes())["url"])
        if url.scheme == "file":
            return Path(unquote(url.path))
    return site.parent.parent


def _supervise(
    process: subprocess.Popen[bytes], relays: _Readers, callbacks: CallbackServer | None
) -> bool:
    """Relay output and forward each Ctrl-C until the process exits; return whether one came."""
    readers = {**relays, callbacks.connection.fileno(): callbacks.serve} if callbacks else relays
    interrupted = False
    failure: BaseException | None = None
    while True:
        try:
            _read_until_exit(process, readers)
            break
        except KeyboardInterrupt:
            process.send_signal(signal.SIGINT)
            if not interrupted:  # the current batch may take long
                interrupted = True
                print(_INTERRUPT_NOTICE, file=sys.stderr)
        except BaseException as error:  # from a callback, a signal handler or a closed stream
            process.terminate()
            failure = failure or error
        # The runtime saves its results now, and must not wait for a callback's answer.
        readers = relays
        if callbacks:
            callbacks.disconnect()
    if failure:
        raise failure
    return interrupted


def _read_until_exit(process: subprocess.Popen[bytes], readers: _Readers) -> None:
    # Do not wait for end of file: a process started by the task may keep the pipes open.
    with selectors.DefaultSelector() as selector:
        for descriptor, read in readers.items():
            selector.register(descriptor, selectors.EVENT_READ, read)
        while True:
            # Poll before reading, so that the last output of an ended process is not missed.
            running = process.poll() is None
            ready = selector.select(_POLL_SECONDS)
            if not running and not ready:
                return
            for key, _ in ready:
                key.data()


class _Relay:
    """Copies a child's output to a Python stream, and keeps its end in `tail` for error messages.

    The child cannot write to the stream directly, because in a notebook the stream is not a file.
    """

    def __init__(self, stream: TextIO, terminal: bool = False) -> None:
        # The runtime draws its progress bar only on a terminal.
        self.read_end, self.write_end = pty.openpty() if terminal else os.pipe()
        if terminal:
            tty.setraw(self.write_end)
        self.tail = ""
        self._stream = stream
        self._is_broken = False
        self._decoder = codecs.getincrementaldecoder("utf-8")(errors="replace")

    def forward(self) -> None:
        text = self._decoder.decode(os.read(self.read_end, _BUFFER_SIZE))
        self.tail = (self.tail + text)[-_BUFFER_SIZE:]
        if self._is_broken:  # the child would block on a full pipe
            return
        try:
            if not self._stream.isatty():  # notebooks do not implement "erase line"
                text = text.replace("\r\x1b[K", f"\r{'':79}\r")
            self._stream.write(text)
            self._stream.flush()
        except Exception:
            self._is_broken = True
            raise

    def close(self) -> None:
        os.close(self.read_end)
        os.close(self.write_end)
