"""On the real clock, a slow evaluation costs time, but no memory, weights or messages."""

import csv
import time

import pytest
from safetensors.numpy import load_file

from faults.test_recovery import summary

#: A round has one batch of 8 samples, and an evaluation 2,000 samples. The server is node 1.
SCENARIO = """
clock.kind = "real"
nodes.count = 1
data = { name = "synthetic", train = 64, test = 2000 }
model = { name = "mlp", hidden = [128] }
protocol = { name = "fedavg", local_steps = 1 }
training = { rounds = 500, batch_size = 8 }
optimizer.lr = 0.001
recording.level = "metrics"
"""


def start(sandbox, *settings, processes=2, out="out"):
    (sandbox.path / "slow.toml").write_text(SCENARIO)
    flags = "--scenario=slow.toml", f"--out={out}", f"--processes={processes}", "--threads=1"
    return sandbox.start(*flags, "--quiet", *(f"--set={setting}" for setting in settings))


def train(sandbox, *settings, processes=2, out="out"):
    code, output = sandbox.finish(start(sandbox, *settings, processes=processes, out=out))
    assert code == 0, output
    return summary(sandbox, out)


def wait_until(condition, process):
    deadline = time.monotonic() + 120
    while not condition():
        assert process.poll() is None, process.stdout.read()
        assert time.monotonic() < deadline
        time.sleep(0.02)


@pytest.mark.peak_memory
@pytest.mark.long
def test_memory_is_flat_over_500_rounds(sandbox):
    short = train(sandbox, "training.rounds=50", out="short")
    full = train(sandbox)
    assert sum(bool(row["test_loss"]) for row in sandbox.metrics()) == 500
    assert full["evaluation_wait_seconds"] > 0
    # An unbounded backlog would add about 400 models.
    model_bytes = 4 * full["parameters"]
    assert full["peak_memory_bytes"] - short["peak_memory_bytes"] < 100 * model_bytes


@pytest.mark.parametrize("processes", [1, 2])
def test_an_early_stop_overruns_by_at_most_two_rounds(sandbox, processes):
    result = train(sandbox, "stopping={patience=2, min_delta=9}", processes=processes)
    assert result["stopping"]["round"] == 3
    assert 3 <= result["steps"] <= 5


@pytest.mark.parametrize("processes", [1, 2])
def test_sigterm_saves_the_weights_during_an_evaluation(sandbox, processes):
    """The first evaluation would take minutes, so the weights must be saved without it."""
    data = "data={name='synthetic', train=64, test=500000, height=2, width=2}"
    settings = data, "model.hidden=[1500, 1500]", "evaluation.batch_size=1"
    log, weights = sandbox.path / "out/log.txt", sandbox.path / "out/1.safetensors"
    with start(sandbox, *settings, processes=processes) as process:
        try:
            wait_until(lambda: log.exists() and "all nodes start" in log.read_text(), process)
            time.sleep(1)
            process.terminate()
            wait_until(weights.exists, process)
            assert not any(row["test_loss"] for row in sandbox.metrics())
        finally:
            process.kill()
    assert load_file(weights)


SLEEPY_TASK = """
import time
from pathlib import Path

import torch

import caps_runtime as caps


def task():
    def loss(model, batch):
        if not model.training and model.bias != 0 and not Path("slept").exists():
            Path("slept").touch()
            time.sleep(12)
        return (model(batch) - 1).square().mean()

    model = torch.nn.Linear(1, 1)
    torch.nn.init.zeros_(model.bias)
    return caps.Task(model, list(torch.randn(24, 1)), list(torch.randn(4, 1)), loss=loss, count=len)
"""


@pytest.mark.long
def test_waiting_for_an_evaluation_causes_no_timeouts(sandbox):
    """The straggler's neighbors wait for its message when the evaluator stops all nodes."""
    (sandbox.path / "sleepy.py").write_text(SLEEPY_TASK)
    (sandbox.path / "sleepy.toml").write_text("""
        task.python = "sleepy.py:task"
        training = { epochs = 8, batch_size = 4 }
        communication.timeout = "5s"
        node = [{ id = 1, delay = "20ms" }]
    """)
    sandbox.train("sleepy", flags=["--processes=2"])
    result = summary(sandbox)
    assert (sandbox.path / "slept").exists()
    assert result["status"] == "ok", result["warnings"]
    assert result["evaluation_wait_seconds"] > 0
    with open(sandbox.path / "out/edges.csv") as file:
        assert {row["missed"] for row in csv.DictReader(file)} == {"0"}
