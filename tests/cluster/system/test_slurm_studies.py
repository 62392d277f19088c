"""Studies under a real Slurm give the tables of a local study, also after failures."""

import json
import os
import sys

import pytest

from cluster import caps_runtime, program, read_summary
from guide import ROOT, code_block
from network import Network
from slurm import HOSTS, Slurm, wait_until

SCRIPT = code_block("#SBATCH", "runtime/docs/how_to/slurm_studies.md")
LOCAL_COMMAND = "study", "rates.study.toml", "--threads=1"
# A trial waits for the study after each epoch, so it lasts for seconds but computes little.
BASE = """
nodes.count = 2
data = {name = "synthetic", height = 4, width = 4, train = 40, test = 20}
model.name = "logistic"
training = {batch_size = 10, epochs = 100}
"""
# Under the median rule, later candidates wait for earlier ones, including those of a failed node.
STUDY = """
base = "base.toml"
seeds = [1]
metric = "mean_test_loss"
tune = {"optimizer.lr" = [0.001, 0.002, 0.003, 0.004, 0.0001, 0.005]}
tuning = {early_stopping = "median", min_epochs = 50}
"""
# The barrier passes only if both trials run at the same time.
PYTHON_STUDY = """
import json, os, pathlib, time
import caps_runtime as caps

def make_task():
    import torch

    print("a task may print")
    if step := os.environ.get("SLURM_STEP_ID"):
        names = "SLURMD_NODENAME", "SLURM_CPUS_ON_NODE", "CUDA_VISIBLE_DEVICES"
        pathlib.Path(f"step-{step}.json").write_text(json.dumps([os.environ[x] for x in names]))
        while len(list(pathlib.Path().glob("step-*.json"))) < 2:
            time.sleep(0.1)
    data = torch.utils.data.TensorDataset(torch.randn(64, 4), torch.randint(2, (64,)))
    return caps.Task(torch.nn.Linear(4, 2), data, data)

study = {
    "base": {"nodes.count": 2, "training.epochs": 3},
    "seeds": [1],
    "metric": "mean_test_loss",
    "tune": {"optimizer.lr": [0.1, 0.2]},
    "tuning": {"early_stopping": "halving", "data.validation": 8},
}
caps.study(study, task=make_task, threads=1, out="steps", slurm=True)
caps.study(study, task=make_task, threads=1, out="local")
"""


def write_study(directory):
    (directory / "base.toml").write_text(BASE)
    (directory / "rates.study.toml").write_text(STUDY)


def tables(results):
    """Returns the exact values of the search and of the table."""
    return (results / "tuning.csv").read_text(), (results / "table.csv").read_text()


@pytest.fixture(scope="module")
def local_tables(namespaces, tmp_path_factory):
    directory = tmp_path_factory.mktemp("local")
    write_study(directory)
    output = caps_runtime(directory, *LOCAL_COMMAND).stdout
    assert "after epoch 50, stopped" in output
    return tables(directory / "runs/rates")


@pytest.fixture
def slurm(namespaces, tmp_path, monkeypatch):
    write_study(tmp_path)
    monkeypatch.setenv("PATH", os.path.dirname(program()), prepend=os.pathsep)
    monkeypatch.setenv("SLURM_CONF", str(tmp_path / "slurm.conf"))
    with Network(["login", *HOSTS], tmp_path) as network:
        yield Slurm(network)


def trial_folder(slurm, rate):
    return slurm.directory / f"runs/rates/rates/tuning/lr-{rate}/seed-1"


def wait_for_training(slurm, rate):
    values = trial_folder(slurm, rate) / "values.csv"
    wait_until(lambda: values.exists() and len(values.read_text().split()) > 5, 600, interval=0.02)


def job_log(slurm):
    return (slurm.directory / "job.log").read_text()


def kill_node(slurm, node):
    """Fails a Slurm node. Its link goes down first, so that no peer sees a connection close."""
    slurm.network.run(None, "ip", "link", "set", node, "down")
    slurm.run("sh", "-c", f"kill -KILL $(ip netns pids {node})")


def test_a_killed_node_is_replaced(local_tables, slurm):
    job = slurm.submit(SCRIPT, "--ntasks=2")
    wait_for_training(slurm, 0.002)
    kill_node(slurm, "n2")
    wait_until(lambda: slurm.show(job)["JobState"] == "PENDING", seconds=300, interval=1)
    slurm.start_now(job)
    slurm.wait_for_success(job)
    assert slurm.show(job)["NodeList"] == "n[1,3]"
    assert tables(slurm.directory / "runs/rates") == local_tables


def test_the_trial_of_an_unreachable_node_is_repeated_in_the_same_job(local_tables, slurm):
    """The trial survives on its node and holds its directory, until its lease expires."""
    # No other trial may be running when Slurm notices the failure, because Slurm 22.05 would never
    # release its cores, and would make all later steps wait for them. So there are two candidates,
    # and neither waits for the other: Slurm may put either one on n2.
    first_two = STUDY.replace(", 0.003, 0.004, 0.0001, 0.005", "")
    first_two = first_two.replace("min_epochs = 50", "min_epochs = 100")
    (slurm.directory / "rates.study.toml").write_text(first_two)
    job = slurm.submit(SCRIPT, "--no-kill")
    wait_for_training(slurm, 0.001)
    wait_for_training(slurm, 0.002)
    slurm.network.run(None, "ip", "link", "set", "n2", "down")
    slurm.wait_for_success(job, seconds=600)
    assert slurm.show(job)["Restarts"] == "0"
    assert "repeating the run, because its job step on n2" in job_log(slurm)
    write_study(slurm.directory)
    assert "2 of 6 tuning runs done" in caps_runtime(slurm.directory, *LOCAL_COMMAND).stdout
    assert tables(slurm.directory / "runs/rates") == local_tables


def test_a_preempted_trial_is_repeated_although_later_ones_wait_for_it(local_tables, slurm):
    job = slurm.submit(SCRIPT.replace("--slurm", "--slurm --jobs=3"), "--ntasks=1")
    wait_for_training(slurm, 0.001)
    steps = slurm.run("squeue", "--steps", "--noheader", "--format=%i %j").splitlines()
    (step,) = (line.split()[0] for line in steps if "lr-0.001" in line)
    slurm.run("scancel", "--signal=TERM", step)
    slurm.wait_for_success(job, seconds=600)
    assert "lr 0.001, seed 1: repeating the run, because it was interrupted" in job_log(slurm)
    assert tables(slurm.directory / "runs/rates") == local_tables


def test_a_requeued_study_continues(local_tables, slurm):
    job = slurm.submit(SCRIPT)
    completed, interrupted = trial_folder(slurm, 0.001), trial_folder(slurm, 0.005)
    wait_for_training(slurm, 0.005)
    slurm.requeue(job)
    before = read_summary(completed)
    assert before["exit_code"] == 0
    assert read_summary(interrupted).get("exit_code") != 0
    slurm.start_now(job)
    slurm.wait_for_success(job)
    assert slurm.show(job)["Restarts"] == "1"
    assert "3 at a time" in job_log(slurm)
    assert "terminated by a signal" not in job_log(slurm)
    assert read_summary(completed) == before  # including its wall time
    assert "scenario from the recording" in (interrupted / "log.txt").read_text()
    assert tables(slurm.directory / "runs/rates") == local_tables


def test_python_trials_divide_the_cores_and_gpus_of_a_node(slurm, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "runtime/python"), prepend=os.pathsep)
    (slurm.directory / "rates.py").write_text(PYTHON_STUDY)
    python = os.environ.get("CAPS_PYTHON", sys.executable)
    resources = "--ntasks-per-node=2", "--cpus-per-task=3", "--gpus-per-task=1", "--mem=3000"
    job = slurm.submit(f"#!/bin/sh\nexec '{python}' rates.py", "--nodes=1", *resources)
    slurm.wait_for_success(job, seconds=600)
    steps = [json.loads((slurm.directory / f"step-{step}.json").read_text()) for step in (0, 1)]
    assert sorted(steps) == [["n1", "3", "0"], ["n1", "3", "1"]]
    assert tables(slurm.directory / "steps") == tables(slurm.directory / "local")
