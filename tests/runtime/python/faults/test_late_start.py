"""An elastic run starts without the processes that are lost during its start sequence."""

import contextlib
import csv
import os
import shutil
import signal
from pathlib import Path

import pytest

from faults.test_recovery import in_processes, query, running, summary, wait_for_snapshots

ELASTIC = [
    "membership.elastic=true",
    "membership.failure_timeout=30s",
    "training.epochs=30",
    "compute.delay=20ms",
]


def node_process_pids(run):
    """Polls without sleeping until the three node processes exist."""
    children = Path(f"/proc/{run.pid}/task/{run.pid}/children")
    while True:
        assert run.poll() is None, run.stdout.read()
        with contextlib.suppress(OSError):
            pids = [int(pid) for pid in children.read_text().split()]
            pids = [
                pid for pid in pids if Path(f"/proc/{pid}/comm").read_text() == "caps_runtime\n"
            ]
            if len(pids) == 3:
                return pids


def kill_before_training(sandbox, arguments, processes):
    """Returns the exit code and the output. Retries if training starts before the kill."""
    out, backup = sandbox.path / "out", sandbox.path / "backup"
    out.mkdir(exist_ok=True)
    shutil.copytree(out, backup)

    def starts():
        return sum(log.read_text().count("all nodes start") for log in out.glob("log.txt"))

    before = starts()
    for _ in range(10):
        with running(sandbox, *arguments) as run:
            pids = node_process_pids(run)
            # While the head is stopped, it cannot start training between the check and the kill.
            run.send_signal(signal.SIGSTOP)
            if starts() <= before:
                for process in processes:
                    os.kill(pids[process], signal.SIGKILL)
                run.send_signal(signal.SIGCONT)
                return run.wait(120), run.stdout.read()
        shutil.rmtree(out)
        shutil.copytree(backup, out)
    pytest.fail("training always started before the kill")


def check_rejoined(sandbox, process, nodes):
    with open(sandbox.path / "out" / "views.csv") as file:
        views = list(csv.DictReader(file))
    assert views[0]["cause"].startswith(f"process {process} ")
    assert int(views[-1]["members"]) == nodes
    assert summary(sandbox)["status"] == "degraded"
    assert "part is missing" not in (sandbox.path / "out" / "log.txt").read_text()
    assert "skipped" not in sandbox.command("replay", "out/run.caps", "--verify")


# With five workers, process 2 has the server.
@pytest.mark.parametrize(
    ("protocol", "process", "nodes"), [("dsgd", 1, 5), ("async_sgd", 0, 6), ("sync_sgd", 2, 6)]
)
@pytest.mark.long
def test_process_joins_after_the_start(sandbox, protocol, process, nodes):
    arguments = in_processes([*ELASTIC, f"protocol.name={protocol}"])
    code, output = kill_before_training(sandbox, arguments, [process])
    assert code == 0, output
    check_rejoined(sandbox, process, nodes)


@pytest.mark.long
def test_process_joins_after_a_resume(sandbox):
    with running(sandbox, *in_processes(ELASTIC)) as run:
        wait_for_snapshots(sandbox, run, 3, count=1)
    code, output = kill_before_training(sandbox, ["resume", "out", "--processes=3"], [1])
    assert code == 0, output
    check_rejoined(sandbox, 1, 5)


@pytest.mark.long
def test_part_that_replaces_a_lost_one_is_merged(sandbox):
    with running(sandbox, *in_processes(ELASTIC)) as run:
        wait_for_snapshots(sandbox, run, 3, count=1)
        for file in (sandbox.path / "out").glob("part-1.caps*"):
            file.unlink()
        os.kill(node_process_pids(run)[1], signal.SIGKILL)
        assert run.wait(120) == 0
        assert "sent by events that are missing" in run.stdout.read()
    assert query(sandbox.path / "out" / "run.caps", "SELECT 1 FROM event WHERE destination = 1")


@pytest.mark.parametrize(
    ("setting", "processes", "error"),
    [
        ("membership.min_nodes=4", [0], "3 nodes are left, membership.min_nodes is 4"),
        ("membership.min_nodes=1", [0, 1, 2], "no node is left"),
        ("protocol={name='sync_sgd', min_workers=4}", [0], "3 workers are left, but 4"),
    ],
)
@pytest.mark.matrix(3)
def test_too_few_nodes_fail_the_start(sandbox, setting, processes, error):
    code, output = kill_before_training(sandbox, in_processes([*ELASTIC, setting]), processes)
    assert code == 5
    assert error in output


@pytest.mark.long
def test_setup_error_ends_the_run(sandbox):
    settings = ["task.python=small.py:only_at_head", "membership.elastic=true"]
    output = sandbox.train("ring", *settings, flags=["--processes=2"], threads=2, code=5)
    assert "exited with code" in output
    assert "restarting" not in output
