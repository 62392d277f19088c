"""Checks runs that count steps: updates against PyTorch, output files, and extension."""

import json
import math
import os
import runpy
import subprocess

import pandas as pd
import pytest
import torch
from safetensors.torch import load_file

SCENARIO = """
nodes.count = 3
data = {name = "synthetic", train = 300, test = 50, height = 6, width = 6}
model = {name = "mlp", hidden = [8]}
training = {steps = 23, batch_size = 20}
evaluation.every = "4 steps"
checkpoint.every = "10 steps"
"""


@pytest.fixture
def program(tmp_path, monkeypatch):
    """Runs caps_runtime in a directory that contains s.toml, and returns its output."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "s.toml").write_text(SCENARIO)

    def run(command, code=0):
        arguments = [os.environ["CAPS_RUNTIME"], *command.split()]
        result = subprocess.run(arguments, capture_output=True, text=True, check=False)
        assert result.returncode == code, result.stderr
        return result.stdout + result.stderr

    return run


def results(folder):
    weights = {
        file.relative_to(folder): file.read_bytes() for file in folder.rglob("*.safetensors")
    }
    return weights, pd.read_csv(folder / "metrics.csv").drop(columns="wall_time").to_csv()


def test_outputs_count_steps(program, tmp_path):
    console = program("--scenario s.toml --out out --set report={html=true,tensorboard=true}")
    out = tmp_path / "out"
    assert "step 23/23" in console
    assert "epoch" not in console
    metrics = pd.read_csv(out / "metrics.csv")
    assert list(metrics.global_step.unique()) == [4, 8, 10, 12, 16, 20, 23]
    assert sorted(folder.name for folder in out.glob("checkpoints/*-*")) == [
        "step-000010",
        "step-000020",
    ]
    for pattern in "*.csv", "*.json", "log.txt", "*.safetensors", "node-0/events*":
        files = list(out.rglob(pattern))
        assert files
        assert [file for file in files if b"epoch" in file.read_bytes()] == []
    assert ">epoch" not in (out / "report.html").read_text()


@pytest.mark.parametrize("protocol", ["name='diloco',local_steps=3", "name='async_sgd'"])
@pytest.mark.matrix(2)
def test_extended_run_equals_longer_run(program, tmp_path, protocol):
    start = f"--scenario s.toml --set protocol={{{protocol}}}"
    longer = "--set training.steps=230"
    program(f"{start} --out short")
    program(f"{start} --out long {longer}")
    program(f"fork short/run.caps --at 50 --out fork {longer}")
    assert "cannot shorten" in program("resume short --set training.steps=9", code=2)
    assert "resuming from the run snapshot" in program(f"resume short {longer}")
    assert results(tmp_path / "short") == results(tmp_path / "long")
    assert results(tmp_path / "fork") == results(tmp_path / "long")
    difference = json.loads(program("diff short/run.caps long/run.caps --json"))
    assert difference["first"] is None
    assert difference["second"] is None


@pytest.mark.long
def test_successive_halving_counts_steps(program, tmp_path):
    (tmp_path / "a.study.toml").write_text("""
        base = "s.toml"
        seeds = [1]
        tune = {"optimizer.lr" = [0.001, 0.01, 0.03, 0.1]}
        tuning = {early_stopping = "halving", min_steps = 8, eta = 2}
    """)
    output = program("study a.study.toml --out study")
    stopped = (tmp_path / "study/tuning.csv").read_text().count(",stopped,")
    assert (output.count("after step 8"), output.count("after step 16"), stopped) == (4, 2, 3)
    assert "epoch" not in output


def test_nanogpt_schedule(program, tmp_path):
    schedule = f"kind='cosine',warmup=5,warmup_start={1 / 6},length=15,end=0.1"
    program(
        f"--scenario s.toml --out out --set lr_schedule={{{schedule}}} --set optimizer.lr=1e-3 "
        "--set evaluation.every=1steps --set nodes.count=1"
    )
    warmup = [1e-3 * (step + 1) / 6 for step in range(5)]
    decay = [1e-4 + 9e-4 * (1 + math.cos(math.pi * step / 15)) / 2 for step in range(15)]
    rates = pd.read_csv(tmp_path / "out/metrics.csv").lr
    assert list(rates) == pytest.approx(warmup + decay + [1e-4] * 3, rel=1e-9)


@pytest.mark.parametrize(
    ("length", "units"),
    [
        ("training.steps=12", 12),
        ("training.epochs=6", 6),
        ("training.epochs=2 --set lr_schedule.unit=step", 10),
        ("training.rounds=7 --set protocol.name=fedavg", 7),
    ],
)
def test_a_decay_spans_the_run_by_default(program, tmp_path, length, units):
    (tmp_path / "s.toml").write_text(SCENARIO.partition("training =")[0] + "training.batch_size=20")
    command = f"--scenario s.toml --set {length} --set lr_schedule={{kind='cosine',warmup=2}}"
    assert "lr_schedule" not in program(f"{command} --out default")
    program(f"{command} --out explicit --set lr_schedule.length={units - 2}")
    program(f"{command} --out shorter --set lr_schedule.length={units - 3}")
    assert results(tmp_path / "default")[1] == results(tmp_path / "explicit")[1]
    assert results(tmp_path / "default")[1] != results(tmp_path / "shorter")[1]


def test_a_decay_that_spans_the_run_cannot_be_extended(program):
    program("--scenario s.toml --out out --set lr_schedule.kind=cosine")
    program("--scenario s.toml --out parent")
    program("fork parent --at 50 --out fork --set lr_schedule.kind=cosine")
    for run in "out", "fork":
        output = program(f"resume {run} --set training.steps=40", code=2)
        assert "decays over the length of the run" in output


def test_a_schedule_written_for_epochs_keeps_its_unit(program, tmp_path):
    schedule = "lr_schedule = {kind = 'exponential', gamma = 0.5}\noptimizer.lr = 0.5"
    (tmp_path / "s.toml").write_text(SCENARIO.replace("steps = 23", "epochs = 9") + schedule)
    program("--scenario s.toml --out out --set training.steps=8")
    assert list(pd.read_csv("out/metrics.csv").lr.unique()) == [0.5, 0.25]


# Logs its mini-batches, so that the reference loop can follow the sampler.
TASK = """
import caps_runtime as caps
import torch
from torch import nn

def make(log):
    torch.manual_seed(0)
    x, y = torch.randn(19, 5), torch.randn(19, 2)
    model = nn.Sequential(nn.Linear(5, 7), nn.BatchNorm1d(7), nn.Tanh(), nn.Linear(7, 2))
    model.unused = nn.Parameter(torch.ones(3))

    def loss(model, indices):
        if model.training:
            with open(log, "a") as file:
                print(indices.tolist(), file=file)
        error = model(x[indices]) - y[indices]
        return error.square().mean(), {"mae": error.abs().mean()}

    return caps.Task(model=model, train=list(range(19)), loss=loss)
"""

TASK_SCENARIO = """
nodes.count = 1
task = {python = "task.py:make", options = {log = "batches.txt"}}
training = {steps = 10, batch_size = 4, accumulation_steps = 3, max_grad_norm = 1.0}
optimizer = {name = "sgd", lr = 0.1, momentum = 0.9, weight_decay = 0.1}
lr_schedule = {kind = "cosine", unit = "step", warmup = 3, length = 7, end = 0.1}
evaluation.every = "1 steps"
"""


def reference_loop(task, steps):
    """Trains on the mini-batches of each step and returns the metrics by step."""
    schedulers = torch.optim.lr_scheduler
    optimizer = torch.optim.SGD(task.model.parameters(), 0.1, momentum=0.9, weight_decay=0.1)
    warmup = schedulers.LinearLR(optimizer, start_factor=1 / 3, total_iters=3)
    cosine = schedulers.CosineAnnealingLR(optimizer, T_max=7, eta_min=0.01)
    scheduler = schedulers.SequentialLR(optimizer, [warmup, cosine], milestones=[3])
    rows = []
    for batches in steps:
        row = {"lr": optimizer.param_groups[0]["lr"], "train_loss": 0, "train_mae": 0}
        optimizer.zero_grad()
        for batch in batches:
            loss, metrics = task.loss(task.model, torch.tensor(batch))
            weight = len(batch) / sum(map(len, batches))
            (weight * loss).backward()
            row["train_loss"] += weight * loss.item()
            row["train_mae"] += weight * metrics["mae"].item()
        row["norm"] = torch.nn.utils.clip_grad_norm_(task.model.parameters(), 1.0).item()
        optimizer.step()
        scheduler.step()
        rows.append(row)
    return pd.DataFrame(rows)


def test_accumulation_clipping_and_schedule_match_pytorch(program, tmp_path):
    (tmp_path / "task.py").write_text(TASK)
    (tmp_path / "s.toml").write_text(TASK_SCENARIO)
    program("--scenario s.toml --out out --threads 1")
    batches = [
        json.loads(line) for line in (tmp_path / "batches.txt").read_text().splitlines()[-25:]
    ]
    assert [len(batch) for batch in batches] == [4, 4, 4, 4, 3] * 5
    steps = [
        step
        for start in range(0, 25, 5)
        for step in (batches[start : start + 3], batches[start + 3 : start + 5])
    ]
    task = runpy.run_path("task.py")["make"](os.devnull)
    expected = reference_loop(task, steps)
    assert expected.norm.min() < 1 < expected.norm.max()
    metrics = pd.read_csv("out/metrics.csv")
    for column in "lr", "train_loss", "train_mae":
        assert list(metrics[column]) == pytest.approx(list(expected[column]), rel=1e-5)
    torch.testing.assert_close(load_file("out/0.safetensors"), task.model.state_dict())
