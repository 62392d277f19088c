"""Tests that a command whose directory is deleted or renamed leaves its successor alone."""

import os
import shutil
import signal
import time

import pytest

ENDLESS = """
nodes.count = 2
data = { name = "synthetic", height = 4, width = 4, train = 256, test = 64 }
model.name = "logistic"
training.epochs = 1000000
checkpoint = { every = 1, keep = 1 }
clock.kind = "real"
compute.delay = "10ms"
"""
STUDY = """
base = "s.toml"
seeds = [1, 2]
"""
COMMANDS = {
    "run": ["--scenario=s.toml", "--out=out"],
    "processes": ["--scenario=s.toml", "--out=out", "--processes=2"],
    "resume": ["resume", "out"],
    "fork": ["fork", "short", "--at=start", "--set=training.epochs=1000000", "--out=out"],
    "compare": ["compare", "s.toml", "--seeds=2", "--out=out"],
    "study": ["study", "a.study.toml", "--out=out"],
}


def contents(folder):
    return {file: file.is_file() and file.read_bytes() for file in folder.rglob("*")}


def start_training(sandbox, command):
    """Starts a command, and returns once its run has written a new checkpoint."""
    out = sandbox.path / "out"

    def checkpoints():  # unlike rglob, os.walk allows for folders that disappear
        names = (name for _, names, _ in os.walk(out) for name in names)
        return {name for name in names if name.startswith("epoch")}

    earlier = checkpoints()
    process = sandbox.start(*COMMANDS[command])
    while checkpoints() <= earlier:
        assert process.poll() is None, sandbox.finish(process)
        time.sleep(0.02)
    return process


@pytest.mark.parametrize("has_successor", [True, False])
@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.matrix(3)
def test_a_command_that_loses_its_directory_fails(sandbox, command, has_successor):
    (sandbox.path / "s.toml").write_text(ENDLESS)
    (sandbox.path / "a.study.toml").write_text(STUDY)
    sandbox.train("s", "training.epochs=1", "clock.kind=virtual", out="short")
    if command == "resume":
        first = start_training(sandbox, "run")
        first.terminate()
        sandbox.finish(first)
    out = sandbox.path / "out"
    process = start_training(sandbox, command)
    try:
        # Suspend the command, so that it first sees its successor complete.
        process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        out.rename(sandbox.path / "renamed")
        if has_successor:
            (sandbox.path / "short").rename(out)
            (out / ".caps-lock").touch()
        else:
            shutil.rmtree(sandbox.path / "renamed", ignore_errors=True)
        expected = contents(out)
    finally:
        process.send_signal(signal.SIGCONT)
        code, output = sandbox.finish(process)
    assert code == 1, output
    # A study's trial may notice the loss first, and then reports it too. A node process may report
    # the end of its head, in a line that begins with "process".
    errors = [line for line in output.splitlines() if line.startswith("error: ")]
    assert len(errors) == 1 or command in ("compare", "study"), output
    assert "error: out: the directory was deleted, renamed or replaced" in output
    assert out.exists() == has_successor and contents(out) == expected
