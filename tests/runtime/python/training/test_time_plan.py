"""Checks how training.duration and evaluation.every are read, estimated and extended."""

import json
import os
import subprocess

import pandas as pd
import pytest

SCENARIO = """
nodes.count = 3
data = {name = "synthetic", train = 300, test = 50, height = 6, width = 6}
model = {name = "mlp", hidden = [8]}
training = {steps = 23, batch_size = 20}
"""


@pytest.fixture(autouse=True)
def scenario(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "s.toml").write_text(SCENARIO)


def program(command, *settings, code=0):
    arguments = [os.environ["CAPS_RUNTIME"], *command.split()]
    for setting in settings:
        arguments += ["--set", setting]
    result = subprocess.run(arguments, capture_output=True, text=True, check=False)
    assert result.returncode == code, result.stderr
    return result.stderr if code else result.stdout


def check(*settings, file="s.toml"):
    return json.loads(program(f"check {file} --json", *settings))


def results(folder):
    weights = {
        file.relative_to(folder): file.read_bytes() for file in folder.rglob("*.safetensors")
    }
    return weights, pd.read_csv(folder / "metrics.csv").drop(columns="wall_time").to_csv()


@pytest.mark.parametrize(
    ("settings", "steps", "interval"),
    [
        ([], 400, "400ms"),
        (["evaluation.every=1"], 400, 1),
        (["evaluation.every=5steps", "evaluation.every=1s"], 400, "1s"),
        (["evaluation.every=1s", "evaluation.every=2", "training.epochs=2"], 10, 2),
        (["node=[{id=0, slowdown=10}]"], (400 + 400 + 40) / 3, "400ms"),
        (["clock.kind=real"], None, "400ms"),
        (["evaluation.every=7 steps"], 400, "7 steps"),
        (["checkpoint.every=2s"], 400, "400ms"),
        (["checkpoint.every=1s"], 400, "1s"),
        (["checkpoint.every=5steps"], 400, 1),
    ],
)
def test_later_keys_win_and_are_saved(tmp_path, settings, steps, interval):
    (tmp_path / "saved.toml").write_text(program("check s.toml", "training.duration=4s", *settings))
    plan = check(file="saved.toml")
    assert plan["steps"] == steps
    assert ("epochs" in plan["scenario"]["training"]) == ("training.epochs=2" in settings)
    assert plan["scenario"]["evaluation"]["every"] == interval


@pytest.mark.parametrize(
    ("setting", "remedy"),
    [
        ("compute.step_time=0s", "raise its compute.step_time"),
        ("evaluation.every=1us", "use a longer interval"),
        ("evaluation.every=0", "must not be 0"),
        ("evaluation.every=0.5 epochs", "is not a valid interval"),
        ("evaluation.every=-1", "is not a valid interval"),
        ("evaluation.every=2 rounds", "give the interval in steps or epochs"),
        ("checkpoint.every=auto", 'cannot be "auto"'),
        ("training={steps=5, duration='1s'}", "conflicts with training.duration"),
        ("privacy={level='sample', target_epsilon=3}", "privacy.max_epsilon instead"),
    ],
)
def test_refusals(setting, remedy):
    assert remedy in program("check s.toml", "training.duration=4s", setting, code=2)


@pytest.mark.parametrize("checkpoints", ["5steps", "1500ms"])
def test_checkpoints_must_coincide_with_evaluations_by_time(checkpoints):
    settings = "evaluation.every=1s", f"checkpoint.every={checkpoints}"
    assert "give a multiple of that time" in program("check s.toml", *settings, code=2)


def test_extended_run_equals_longer_run(tmp_path):
    interval, longer = "evaluation.every=100ms", "training.duration=450ms"
    program("--scenario s.toml --out short", interval, "training.duration=200ms")
    program("--scenario s.toml --out long", interval, longer)
    program("fork short/run.caps --at 50 --out fork", longer)
    assert "cannot shorten" in program("resume short", "training.duration=100ms", code=2)
    assert "set by training.duration" in program("resume short", "training.steps=99", code=2)
    program("resume short", longer)
    assert results(tmp_path / "short") == results(tmp_path / "long")
    assert results(tmp_path / "fork") == results(tmp_path / "long")


def test_a_schedule_in_percent_cannot_be_extended():
    cosine = "lr_schedule={kind='cosine', unit='percent', length=100}"
    program("--scenario s.toml --out out", "training.duration=100ms", cosine)
    assert "fraction of the duration" in program("resume out", "training.duration=1s", code=2)
