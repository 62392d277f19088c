"""A run continues after its project has moved, and under other rounding."""

import json
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
import torch

PROJECT = Path(__file__).parent / "released_runs/project"
FLAGS = "--trust", "--threads=1"


@pytest.fixture
def project(sandbox):
    folder = shutil.copytree(PROJECT, sandbox.path / "old")
    (folder / "times.txt").write_text("0.001\n0.003\n")
    return folder


def train(sandbox, *settings, out="old/runs/a"):
    sandbox.train("old/federated", "compute.trace=old/times.txt", *settings, out=out)


def test_a_moved_project_verifies_forks_and_resumes(sandbox, project):
    train(sandbox)
    train(sandbox, "training.rounds=30", out="longer")
    (sandbox.path / "deeper").mkdir()
    project.rename(sandbox.path / "deeper/new")
    run = "deeper/new/runs/a"
    assert "all as recorded" in sandbox.command("replay", "--verify", run)
    sandbox.command("evaluate", run)
    sandbox.command("fork", run, "--at=100", "--out=fork")
    assert "warning" not in sandbox.command("resume", run, "--set=training.rounds=30")
    found, expected = sandbox.weights(run, 3), sandbox.weights("longer", 3)
    torch.testing.assert_close(found, expected, rtol=0, atol=0)


def test_a_moved_fork_finds_its_own_trace_through_a_link(sandbox, project):
    train(sandbox)
    change = "--set=link.trace=old/times.txt"
    sandbox.command("fork", "old/runs/a", "--at=100", change, "--out=old/runs/fork")
    project.rename(sandbox.path / "new")
    (sandbox.path / "latest").symlink_to("new/runs/fork")
    for run in "new/runs/fork", "latest":
        assert "all as recorded" in sandbox.command("replay", "--verify", run)


def test_a_copy_uses_its_own_files_and_checks_them(sandbox, project):
    train(sandbox)
    copy = shutil.copytree(project, sandbox.path / "copy")
    table = (project / "table.csv").read_text()
    (project / "table.csv").write_text(table + "1,2,3,0\n")
    assert "all as recorded" in sandbox.command("replay", "--verify", "copy/runs/a")
    (copy / "table.csv").write_text(table + "1,2,3,0\n")
    assert "copy/table.csv) has changed" in sandbox.command("fork", "copy/runs/a", "--at=9", code=3)


def test_a_run_that_moves_alone_finds_its_files(sandbox, project):
    train(sandbox)
    (project / "runs/a").rename(sandbox.path / "alone")
    assert "all as recorded" in sandbox.command("replay", "--verify", "alone")


def test_a_moved_task_finds_the_data_beside_it(sandbox, project):
    sandbox.train("old/task", out="old/runs/a")
    project.rename(sandbox.path / "new")
    output = sandbox.command("replay", "--verify", "new/runs/a", *FLAGS)
    assert "all as recorded" in output and "warning" not in output


def boundary_of(run):
    with closing(sqlite3.connect(run / "run.caps")) as file:
        return json.loads(dict(file.execute("SELECT key, value FROM meta")).get("boundary", "null"))


def test_a_run_continues_under_another_pytorch(sandbox, project):
    # This PyTorch has another version, and other bits in each gradient.
    other = sandbox.path / "other"
    other.mkdir()
    (other / "sitecustomize.py").write_text(
        "import torch\n"
        "torch.__version__ = type(torch.__version__)(torch.__version__ + '.post1')\n"
        "torch.nn.Tanh.forward = lambda self, x: 2 * torch.sigmoid(2 * x) - 1\n"
    )
    with pytest.MonkeyPatch.context() as patch:
        path = f"{other}:{sandbox.environment.get('PYTHONPATH', '')}"
        patch.setitem(sandbox.environment, "PYTHONPATH", path)
        sandbox.train("old/task")
    sandbox.train("old/task", "training.steps=80", out="longer")
    sandbox.command("resume", "out", "--set=training.steps=80", "--set=model.device=auto", *FLAGS)
    torch.testing.assert_close(sandbox.weights("out", 2), sandbox.weights("longer", 2))
    boundary = boundary_of(sandbox.path / "out")
    assert boundary["software"].endswith(".post1")
    # Later commands know which events they cannot repeat.
    reason = f"up to event {boundary['after']}, the run was computed with PyTorch"
    assert reason in sandbox.command("replay", "--verify", "out", *FLAGS, code=1)
    assert reason in sandbox.command("fork", "out", "--at=30", "--out=fork", *FLAGS)
    assert boundary_of(sandbox.path / "fork") is None
