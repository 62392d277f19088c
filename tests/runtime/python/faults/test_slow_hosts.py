"""Processes that are alive, but take long to load their task."""

import pytest

from conftest import reserved_address
from faults.test_recovery import wait_for
from security.test_policy import pair  # noqa: F401

TASK = """
import os, pathlib, time
import torch
import caps_runtime as caps

def task():
    # Takes the time in the file "delay", but only in one process.
    if os.path.exists("delay"):
        os.rename("delay", "loading")
        time.sleep(float(pathlib.Path("loading").read_text()))
    data = torch.utils.data.TensorDataset(torch.rand(16, 2), torch.arange(16) % 2)
    return caps.Task(torch.nn.Linear(2, 2), data)
"""


def write_scenario(folder):
    (folder / "slow.py").write_text(TASK)
    keys = "nodes.count = 2", "task.python = 'slow.py:task'", "report.html = false"
    (folder / "s.toml").write_text("\n".join(keys))


@pytest.mark.long
def test_the_head_waits_for_a_host_that_is_loading(pair):  # noqa: F811
    write_scenario(pair.path)
    pair.write("host/delay", "95")
    assert "host b is alive, and has been loading" in pair.train(allow=["--trust"], code=0)


@pytest.mark.long
def test_the_hosts_of_a_job_wait_for_a_head_that_is_loading(sandbox):
    write_scenario(sandbox.path)
    (sandbox.path / "delay").write_text("25")
    sandbox.command("cluster", "init", "cluster", "--name=head")
    sandbox.environment.update(SLURM_JOB_NODELIST="localhost,b", SLURMD_NODENAME="localhost")
    with reserved_address() as address:
        run = "--scenario=s.toml", "--threads=1", "--slurm", f"--port={address.split(':')[1]}"
        head = sandbox.start(*run)
        wait_for((sandbox.path / "loading").exists, head)
        sandbox.environment["SLURMD_NODENAME"] = "b"
        assert "the head is still loading" in sandbox.command(*run, "--join-timeout=5s")
        assert sandbox.finish(head)[0] == 0


def test_a_task_that_hangs_while_loading_is_located(sandbox):
    write_scenario(sandbox.path)
    (sandbox.path / "delay").write_text("1000")
    output = sandbox.train("s", "task.timeout=2s", code=5)
    assert "did not respond within 2s" in output
    assert 'slow.py", line 10 in task' in output


@pytest.mark.long
def test_a_task_may_load_for_longer_than_its_timeout_while_a_child_computes(sandbox):
    write_scenario(sandbox.path)
    (sandbox.path / "slow.py").write_text(f"{TASK}\nos.system('timeout 12 yes > /dev/null')")
    sandbox.train("s", "task.timeout=5s")


def test_the_hosts_of_a_job_give_up_a_head_that_does_not_answer(sandbox):
    sandbox.command("cluster", "init", "cluster", "--name=head")
    sandbox.environment.update(SLURM_JOB_NODELIST="localhost,b", SLURMD_NODENAME="b")
    with reserved_address() as address:
        flags = ["--slurm", f"--port={address.split(':')[1]}", "--join-timeout=10ms"]
        assert "could not reach a head" in sandbox.train("tiny", flags=flags, code=5)
