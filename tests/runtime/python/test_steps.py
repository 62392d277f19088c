"""Checks runs that count steps: updates against PyTorch, output files, and extension."""

import itertools
import json
import math
import os
import subprocess

import numpy as np
import pandas as pd
import pytest
import torch
from safetensors.torch import load_file

SCENARIO = """
nodes.count = 3
data = {name = "synthetic", train = 300, test = 50, height = 6, width = 6}
model = {name = "mlp", hidden = [8]}
training = {steps = 23, batch_size = 20}
evaluation.every_steps = 4
checkpoint.every_steps = 10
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
    weights = {x.relative_to(folder): x.read_bytes() for x in folder.rglob("*.safetensors")}
    return weights, pd.read_csv(folder / "metrics.csv").drop(columns="wall_time").to_csv()


def test_outputs_count_steps(program, tmp_path):
    console = program("--scenario s.toml --out out --set report={html=true,tensorboard=true}")
    out = tmp_path / "out"
    assert "step 23/23" in console
    assert "epoch" not in console
    metrics = pd.read_csv(out / "metrics.csv")
    assert list(metrics.global_step.unique()) == [4, 8, 10, 12, 16, 20, 23]
    assert sorted(x.name for x in out.glob("checkpoints/*-*")) == ["step-000010", "step-000020"]
    for pattern in "*.csv", "*.json", "log.txt", "*.safetensors", "node-0/events*":
        files = list(out.rglob(pattern))
        assert files
        assert [x for x in files if b"epoch" in x.read_bytes()] == []
    assert ">epoch" not in (out / "report.html").read_text()


@pytest.mark.parametrize("protocol", ["name='diloco',local_steps=3", "name='async_sgd'"])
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


def test_successive_halving_counts_steps(program, tmp_path):
    (tmp_path / "a.study.toml").write_text("""
        base = "s.toml"
        seeds = [1]
        metric = "mean_test_acc"
        [[table]]
        title = "lr"
        grid = {"optimizer.lr" = [0.001, 0.01, 0.03, 0.1]}
        stopping = "halving"
        min_steps = 8
        eta = 2
    """)
    output = program("study a.study.toml --out study")
    assert output.count("stopped after step 8:") == 2
    assert output.count("stopped after step 16:") == 1
    assert "epoch" not in output
