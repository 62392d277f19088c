"""Fixtures and markers of the Python tests.

Most tests use a `Sandbox`, which runs the program named by CAPS_RUNTIME in a copy of tasks/. A
scenario name such as "tiny" or "ring" refers to a TOML file in that folder.
"""

import collections
import contextlib
import csv
import gc
import itertools
import os
import shutil
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from caps_runtime import _fork_server

LONG_TESTS = bool(os.environ.get("CAPS_LONG_TESTS"))
#: Under ctest, CAPS_RUNTIME is a client of a fork server, which starts faster; see tests/README.md.
#: This is the real executable.
EXECUTABLE = os.environ.get("CAPS_TEST_EXECUTABLE") or os.environ.get("CAPS_RUNTIME")
#: pytest sets this variable anew for each test. The tests remove it, because each change of the
#: environment would make the fork server import PyTorch again.
TEST_VARIABLE = "PYTEST_CURRENT_TEST"


def matrix_cases(n, cases):
    """Returns every n-th of `cases`, or all of them if CAPS_LONG_TESTS is set."""
    return list(cases)[:: 1 if LONG_TESTS else n]


@pytest.hookimpl(hookwrapper=True)
def pytest_collection():
    """Saves the garbage collector the time to scan the libraries, which live until the end."""
    gc.disable()
    yield
    gc.freeze()
    gc.enable()


def pytest_collection_modifyitems(config, items):
    """Applies the markers `long` and `matrix(n)`, unless CAPS_LONG_TESTS is set."""
    counters = collections.defaultdict(itertools.count)

    def is_long(item):
        if matrix := item.get_closest_marker("matrix"):
            return next(counters[item.function]) % matrix.args[0] != 0
        return item.get_closest_marker("long") is not None

    if not LONG_TESTS:
        deselected = list(filter(is_long, items))
        config.hook.pytest_deselected(items=deselected)
        items[:] = [item for item in items if item not in deselected]


def pytest_runtest_setup(item):
    if item.get_closest_marker("peak_memory") and os.environ.get("CAPS_TEST_SANITIZED"):
        pytest.skip("a sanitizer's own memory would count as the program's")


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call():
    os.environ.pop(TEST_VARIABLE, None)


def pytest_runtest_logreport(report):
    """Lists skipped tests after ctest's summary."""
    path = os.environ.get("CAPS_SKIPPED_TESTS")
    if path and report.skipped and not hasattr(report, "wasxfail"):
        name = Path(report.nodeid.partition("[")[0]).name
        with open(path, "a") as file:
            file.write(f"{name}: {report.longrepr[2].removeprefix('Skipped: ')}\n")


def needs_debian_package(name, is_installed):
    """Skips a test whose tool is missing, unless bootstrap has been able to install it."""
    reason = f"needs Debian's {name} or its equivalent"
    is_required = os.geteuid() == 0 and "\nID=debian\n" in Path("/etc/os-release").read_text()
    return pytest.mark.skipif(not is_installed and not is_required, reason=reason)


@contextlib.contextmanager
def reserved_address():
    """Yields a loopback address that a head can listen on.

    The port stays bound, so the kernel does not give it to another socket that asks for a free
    port. SO_REUSEADDR lets the head bind it nevertheless.
    """
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{holder.getsockname()[1]}"


class Sandbox:
    """A directory with copies of the test tasks, in which the program runs."""

    #: Seconds after which a command counts as hung.
    timeout = 300

    def __init__(self, path):
        self.path = path
        self.environment = {**os.environ, "CAPS_PYTHON": sys.executable}
        self.environment.pop(TEST_VARIABLE, None)
        shutil.copytree(Path(__file__).parent / "tasks", path, dirs_exist_ok=True)

    def start(self, *arguments, program=EXECUTABLE, pass_fds=()):
        """Starts the executable itself, so that a test can signal and inspect its process.

        The runs of a test session share a fork server for executors, as those of a notebook do.
        """
        with _fork_server.access() as server:
            return subprocess.Popen(
                [program, *arguments],
                cwd=self.path,
                env=self.environment | server.environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                pass_fds=[server.descriptor, *pass_fds],
                text=True,
            )

    def finish(self, process):
        """Waits for a started command, and returns its exit code and output."""
        with process:
            try:
                output = process.communicate(timeout=self.timeout)[0]
            finally:
                process.kill()
        return process.returncode, output

    def execute(self, *arguments):
        """Runs a command, and returns its exit code and output."""
        return self.finish(self.start(*arguments, program=os.environ["CAPS_RUNTIME"]))

    def command(self, *arguments, code=0):
        """Runs a command, asserts that it exits with `code`, and returns its output.

        The codes are those of messages/base/errors.hpp: 1 for a failure, 2 for an invalid scenario
        or command line, 3 for bad data, 4 for divergence, and 5 for a lost node or a timeout.
        """
        found, output = self.execute(*arguments)
        assert found == code, output
        return output

    def train(self, scenario, *settings, out="out", threads=1, flags=(), code=0):
        """Runs `scenario`.toml with a `--set` for each of `settings`, and returns the output."""
        overrides = [f"--set={setting}" for setting in settings]
        return self.command(
            f"--scenario={scenario}.toml",
            f"--out={out}",
            f"--threads={threads}",
            *flags,
            *overrides,
            code=code,
        )

    def check(self, scenario, *settings, flags=()):
        """Returns what `check` prints for `scenario`.toml, with `settings` as in `train`."""
        overrides = [f"--set={setting}" for setting in settings]
        return self.command("check", f"{scenario}.toml", "--trust", *flags, *overrides)

    def weights(self, out="out", node=0):
        from safetensors.torch import load_file

        return load_file(self.path / out / f"{node}.safetensors")

    def metrics(self, out="out"):
        with open(self.path / out / "metrics.csv") as file:
            return list(csv.DictReader(file))


@pytest.fixture
def sandbox(tmp_path):
    return Sandbox(tmp_path)


@pytest.fixture(scope="module")
def shared_sandbox(tmp_path_factory):
    return Sandbox(tmp_path_factory.mktemp("shared"))
