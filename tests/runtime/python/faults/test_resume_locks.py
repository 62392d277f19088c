"""Commands on a run that another program is writing or reading."""

import contextlib
import os
import sqlite3

import psutil
import pytest

from faults.test_recovery import in_processes, running, wait_for, wait_for_snapshots


@pytest.fixture
def part(sandbox):
    """The head's part of a killed run."""
    with running(sandbox, *in_processes(["training.epochs=40", "compute.delay=20ms"])) as run:
        wait_for_snapshots(sandbox, run, 3)
    return (sandbox.path / "out" / "part-3.caps").resolve()


def reading(part, mode):
    database = sqlite3.connect(f"file:{part}?mode={mode}", uri=True)
    database.execute("SELECT count(*) FROM snapshot").fetchall()
    return contextlib.closing(database)


def has_open(process, file):
    with contextlib.suppress(psutil.NoSuchProcess):
        return any(opened.path == str(file) for opened in psutil.Process(process.pid).open_files())
    return False


@pytest.mark.parametrize(("mode", "code"), [("ro", 0), ("rw", 1)])
@pytest.mark.matrix(2)
def test_resume_waits_for_a_reader_but_not_for_a_writer(sandbox, part, mode, code):
    # Like a run that ends, a writable connection checkpoints the WAL when it closes.
    with reading(part, mode) as database, running(sandbox, "resume", "out") as run:
        wait_for(lambda: has_open(run, part), run)
        database.close()
        assert run.wait(120) == code, run.stdout.read()


def test_resume_names_a_reader_that_stays(sandbox, part):
    with reading(part, "ro"):
        output = sandbox.command("resume", "out", code=1)
    assert f"part-3.caps: in use by process {os.getpid()};" in output


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    "command",
    [
        "--scenario=tiny.toml --force --out=out",
        "resume out",
        "fork done/run.caps --at=0 --force --out=out",
        "compare tiny.toml --out=out",
    ],
)
def test_no_command_writes_to_the_directory_of_a_live_run(sandbox, command):
    short = ["training.epochs=1", "report.html=false"]
    sandbox.train("tiny", *short, out="done")
    slow = ["--clock=real", "--record=off", "--set=compute.delay=10s", "--set=name=first"]
    with running(sandbox, "--scenario=tiny.toml", "--out=out", "--threads=1", *slow) as run:
        wait_for((sandbox.path / "out/metrics.csv").exists, run)
        holder = "another command" if command.startswith("compare") else f"process {run.pid}"
        assert f"out: in use by {holder};" in sandbox.command(*command.split(), code=1)
        assert '"first"' in (sandbox.path / "out/scenario.toml").read_text()
    sandbox.train("tiny", *short, flags=["--force"])  # the lock has died with its process
