"""No process leaves the file of LLVM's OpenMP behind, which can kill a later one of its id."""

import os
from pathlib import Path

from conftest import EXECUTABLE

TASK = """
import os, pathlib
from small import make_task
pathlib.Path(f"{os.getpid()}.pid").touch()
"""


def registrations(process):
    name = f"__KMP_REGISTERED_LIB_{process}_{os.getuid()}"
    return [folder for folder in ("/dev/shm", "/tmp") if Path(folder, name).exists()]


def test_a_run_and_its_executors(sandbox):
    (sandbox.path / "noting.py").write_text(TASK)
    run = sandbox.start(
        "--scenario=ring.toml", "--out=out", "--set=task.python=noting.py:make_task"
    )
    code, output = sandbox.finish(run)
    assert code == 0, output
    executors = [file.stem for file in sandbox.path.glob("*.pid")]
    assert executors
    assert not any(map(registrations, [run.pid, *executors]))


def test_a_command_that_may_write_no_file(sandbox):
    script = "trap '' XFSZ; ulimit -f 0; exec \"$0\" --version"
    run = sandbox.start("-c", script, EXECUTABLE, program="sh")
    code, output = sandbox.finish(run)
    assert code == 0, output
    assert not registrations(run.pid)
