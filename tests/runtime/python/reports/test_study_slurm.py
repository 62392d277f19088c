"""`study --slurm` with a script in place of `srun`; tests/cluster/system uses a real Slurm."""

import os
import signal
from pathlib import Path

import pytest

import caps_runtime as caps
from caps_runtime.studies import execution, slurm
from caps_runtime.studies.program import Child
from caps_runtime.studies.slurm_task import Kind

STUDY = {
    "base": {
        "nodes.count": 2,
        "data": {"name": "synthetic", "train": 40, "test": 20},
        "model.name": "logistic",
        "training.epochs": 3,
    },
    "seeds": [1],
    "metric": "mean_test_loss",
    "tune": {"optimizer.lr": [0.1]},
    "tuning": {"early_stopping": "median"},
}
SRUN = """
while [ "${1#--}" != "$1" ]; do shift; done
echo a task prolog may print
SLURMD_NODENAME=n1 exec "$@"
"""


def write_srun(script):
    Path("srun").write_text(f"#!/bin/sh\n{script}")
    Path("srun").chmod(0o755)


@pytest.fixture(autouse=True)
def job(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in [name for name in os.environ if name.startswith("SLURM_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("SLURM_JOB_ID", "1")
    monkeypatch.setenv("SLURM_TASKS_PER_NODE", "2(x3),1")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    write_srun(SRUN)


@pytest.fixture
def killed_once(monkeypatch):
    """Kills the first trial instead of answering its first evaluation."""
    send = slurm.JobStep.send

    def kill(step, _reply):
        monkeypatch.setattr(slurm.JobStep, "send", send)
        Child.send(step, [Kind.SIGNAL, signal.SIGKILL])

    monkeypatch.setattr(slurm.JobStep, "send", kill)
    monkeypatch.setenv("CAPS_TEST_NO_FORK", "1")  # so that the signal reaches the trial itself


@pytest.mark.long
def test_a_killed_trial_is_repeated(killed_once, capsys):
    results = caps.study(STUDY, slurm=True)
    output = capsys.readouterr().out
    assert "7 at a time" in output
    assert "seed 1: repeating the run, because it was killed on n1" in output
    assert results.statistics.equals(caps.study(STUDY, out="local", threads=1).statistics)


@pytest.mark.long
def test_a_trial_that_is_lost_too_often_fails(killed_once, monkeypatch):
    monkeypatch.setattr(execution, "_LOSSES_MAX", 1)
    with pytest.raises(caps.RunError, match=r"failed: lost .* lack of memory"):
        caps.study(STUDY, slurm=True)


def test_a_trial_that_fails_by_itself_is_not_repeated(capsys):
    with pytest.raises(caps.RunError, match="seed 1: failed: ") as caught:
        impossible = {"nodes.count": 3, "partition.kind": "labels", "data.validation": 4}
        caps.study(STUDY, impossible, slurm=True)
    assert caught.value.exit_code == 2
    assert "repeating" not in capsys.readouterr().out


@pytest.mark.parametrize(
    ("script", "stall_seconds", "error"),
    [
        ("exit 7", 300, "srun exited with code 7"),
        ("exec sleep 300", 0, "no free resources"),
        (f"rm -r runs/study/study{SRUN}", 300, "not found on node n1; choose a shared file system"),
    ],
    ids=["refused", "queued", "unshared"],
)
def test_a_step_that_cannot_start_is_an_error(monkeypatch, script, stall_seconds, error):
    monkeypatch.setattr(slurm, "_QUEUED_SECONDS", 0)
    monkeypatch.setattr(execution, "_STALL_SECONDS", stall_seconds)
    write_srun(script)
    with pytest.raises(caps.RunError, match=error):
        caps.study(STUDY, slurm=True)


@pytest.mark.parametrize(
    ("variable", "advice"), [("SLURM_STEP_ID", "without srun"), ("SLURM_JOB_GPUS", "gpus-per-task")]
)
def test_a_job_that_cannot_be_divided_is_refused(monkeypatch, variable, advice):
    monkeypatch.setenv(variable, "0")
    with pytest.raises(caps.RunError, match=advice):
        slurm.Allocation()


def test_a_study_outside_a_job_is_refused(monkeypatch):
    monkeypatch.delenv("SLURM_JOB_ID")
    with pytest.raises(caps.RunError, match="start the study with sbatch or salloc"):
        caps.study(STUDY, slurm=True)
