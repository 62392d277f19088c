"""Goodput, against step counts that follow from the scenario by hand."""

import json

import pytest
from pytest import approx

#: Four nodes could take 240 steps.
SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 128, test = 16, height = 4, width = 4 }
model.name = "logistic"
protocol.name = "async_sgd"
training.duration = "6s"
compute.step_time = "100ms"
"""
RESTART = 'fault=[{kind="restart", node=1, at="1.25s", duration="2s"}]'
#: With it, they could take 3 * 60 + 15 steps.
STRAGGLER = "node=[{id=0, slowdown=4}]"


@pytest.fixture
def train(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)

    def run(*settings):
        sandbox.train("s", *settings, flags=["--force"])
        return json.loads((sandbox.path / "out/summary.json").read_text())

    return run


@pytest.mark.parametrize("protocol", ["async_sgd", "allreduce_sgd", "diloco"])
def test_evaluations_do_not_change_it(train, protocol):
    for every in "150ms", "6s":
        summary = train(RESTART, f"protocol.name={protocol}", f"evaluation.every={every}")
        assert summary["steps"] < 222
        assert summary["goodput"] == approx(summary["steps"] / 240)
        assert summary["attendance"]["goodput"] == summary["goodput"]


@pytest.mark.parametrize(
    ("settings", "possible"),
    [
        (["protocol.name=allreduce_sgd", "link.latency=10ms"], 240),
        (["protocol.name=allreduce_sgd", STRAGGLER], 195),
        ([STRAGGLER], 195),
        (["protocol.name=dsgd", "training.accumulation_steps=2", "training.batch_size=4"], 120),
        (["protocol.name=dsgd", "compute.delay=50ms"], 160),
        (['fault=[{kind="join", node=3, at="3s"}]'], 210),
    ],
)
def test_all_methods_have_the_denominator_of_the_hardware(train, settings, possible):
    summary = train(*settings)
    assert summary["goodput"] == approx(summary["steps"] / possible)


@pytest.mark.parametrize(
    "protocol",
    [
        "{name='sync_sgd', backup_workers=1}",
        "{name='sync_sgd', backup_workers=1, servers=2}",
        "{name='ringmaster_asgd', delay_threshold=5}",
    ],
)
def test_discarded_gradients_do_not_count(train, protocol):
    # Only the three fast workers contribute.
    summary = train(STRAGGLER, f"protocol={protocol}")
    assert summary["steps"] > 185
    assert summary["goodput"] == approx(180 / 195, abs=4 / 195)


@pytest.mark.parametrize(
    ("protocol", "steps"),
    [
        ("name='diloco', local_steps=31", 4 * 31),
        ("name='local_sgd', local_steps=25", 4 * 50),
        ("name='async_diloco', local_steps=31", 4 * 31),
        ("name='diloco', local_steps=100", 0),
        # Each client uploads 7 times, and the last 3 uploads fill no buffer.
        ("name='fedbuff', local_steps=8, buffer_size=5", 25 * 8),
        ("name='fedbuff', local_steps=8, buffer_size=100", 0),
    ],
)
def test_an_unfinished_round_does_not_count(train, protocol, steps):
    assert train(f"protocol={{{protocol}}}")["goodput"] == approx(steps / 240)


def test_a_late_client_contributes_nothing(train):
    summary = train(STRAGGLER, "protocol={name='fedavg', local_steps=5, deadline='700ms'}")
    # Eight rounds end in time, each with three uploads.
    assert summary["goodput"] == approx(8 * 3 * 5 / 195)


def test_the_real_clock_measures_the_step_times(train):
    settings = "clock.kind=real", "training={steps=20}", "protocol.name=allreduce_sgd"
    summary = train(*settings)
    assert 0 < summary["goodput"] <= 1
