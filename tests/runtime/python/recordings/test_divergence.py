"""A run that diverges says where its first abnormal value appeared, and how to open it."""

import json
import shlex

import numpy as np
import pytest

import caps_runtime as caps
from report_pages import elements, texts

BLOBS = """
nodes.count = 4
data = { name = "npz", path = "clean.npz", mean = [0.0], std = [1.0] }
model = { name = "mlp", hidden = [32] }
training = { steps = 60, batch_size = 16 }
optimizer = { lr = 0.05, momentum = 0.9 }
"""
TASK = """
nodes.count = 4
task.python = "flawed.py:make"
training = { steps = 20, batch_size = 8 }
optimizer.lr = 0.05
"""
PROTOCOLS = {
    "peers": [],
    "server": ["protocol.name=sync_sgd"],
    "federated": [
        "protocol={name='fedavg', local_steps=5}",
        "training.steps=0",
        "training.rounds=12",
    ],
    "all-reduce": ["protocol.name=allreduce_sgd"],
    "asynchronous": ["protocol.name=async_sgd", "optimizer.momentum=0"],
    "local steps": ["protocol={name='local_sgd', local_steps=5}"],
}
#: The index of the training sample that `blobs` scales.
CORRUPT = 777


def variants(default):
    """Parametrizes a test over PROTOCOLS, with various seeds and node counts.

    Only the first case of the protocol `default` runs without CAPS_LONG_TESTS.
    """
    cases = [
        pytest.param(
            [*settings, f"seed={seed + index}", f"nodes.count={3 + (seed + index) % 4}"],
            id=f"{name}, {seed}",
            marks=[pytest.mark.long] if seed > 0 or name != default else [],
        )
        for seed in (0, 10, 21)
        for index, (name, settings) in enumerate(PROTOCOLS.items())
    ]
    return pytest.mark.parametrize("settings", cases)


@pytest.fixture(scope="module")
def blobs(shared_sandbox):
    """Ten Gaussian classes. Except in clean.npz, one sample is scaled."""
    random = np.random.default_rng(0)
    labels = random.integers(0, 10, 1200)
    inputs = (0.8 * random.normal(size=(10, 16))[labels] + random.normal(size=(1200, 16))).astype(
        "float32"
    )
    for name, factor in {"clean": 1, "large": -1e4, "huge": -1e18}.items():
        train = inputs[:1000].copy()
        train[CORRUPT] *= factor
        file = shared_sandbox.path / f"{name}.npz"
        np.savez(
            file, x_train=train, y_train=labels[:1000], x_test=inputs[1000:], y_test=labels[1000:]
        )
    (shared_sandbox.path / "blobs.toml").write_text(BLOBS)
    (shared_sandbox.path / "task.toml").write_text(TASK)
    return shared_sandbox


def diverge(sandbox, *settings, scenario="blobs", flags=()):
    """Trains, and returns the first abnormal value, which all outputs must agree on."""
    arguments = [f"--scenario={scenario}.toml", "--out=out", "--force", *flags]
    code, output = sandbox.execute(*arguments, *(f"--set={setting}" for setting in settings))
    summary = caps.load(sandbox.path / "out").summary
    assert (code, summary["status"]) in [(4, "diverged"), (0, "degraded")], output
    value = summary["first_abnormal_value"]
    assert "event #{event}, on node {node} at step {step}: ".format(**value) in value["summary"]
    for text in output, (sandbox.path / "out/log.txt").read_text():
        assert all(line in text for line in [value["summary"], *value["details"], value["command"]])
    assert "unavailable" not in output
    return value


def debug(sandbox, *commands, opening=("replay", "out")):
    lines = [f"--command={command}" for command in commands]
    output = sandbox.command(*opening, "--trust", "--json", *lines)
    return [json.loads(line) for line in output.splitlines()]


def open_at(sandbox, value, *commands):
    """Runs debugger commands after the printed `replay` command."""
    program, *opening = shlex.split(value["command"])
    assert program == "caps_runtime"
    where, *answers = debug(sandbox, "where", *commands, opening=opening)
    assert (where["position"], where["event"]["destination"]) == (value["event"], value["node"])
    return answers


def gradients_before(sandbox, value):
    events = caps.load(sandbox.path / "out").events
    return events[events.kind == "gradient_ready"].loc[: value["event"] - 1]


# -- bad data -------------------------------------------------------------------------------------


@variants("peers")
def test_corrupt_sample(blobs, settings):
    value = diverge(blobs, *settings, "data.path=huge.npz")
    assert CORRUPT in value["batch"]
    assert gradients_before(blobs, value).loss.max() < 10
    node = value["node"]
    batch, gradient = open_at(blobs, value, f"show {node} batch", f"show {node} grad")
    assert batch["step"] == value["step"]
    assert [row["sample"] for row in batch["samples"]] == value["batch"]
    assert max(gradient["layers"], key=lambda layer: layer["norm"])["name"] == value["tensor"]


@pytest.mark.parametrize("node", [0, 2])
@pytest.mark.parametrize("name", ["peers", "server"])
def test_all_data_of_one_node_is_bad(blobs, name, node):
    arrays = dict(np.load(blobs.path / "clean.npz"))
    arrays["x_train"][250 * node : 250 * (node + 1)] *= 1e12
    np.savez(blobs.path / "silo.npz", **arrays)
    value = diverge(blobs, *PROTOCOLS[name], "data.path=silo.npz", "partition.kind=contiguous")
    assert (value["node"], value["step"]) == (node, 1)
    assert {sample // 250 for sample in value["batch"]} == {node}


@pytest.mark.parametrize("settings", [[], PROTOCOLS["federated"]], ids=["peers", "federated"])
def test_corrupt_sample_of_a_python_task(blobs, settings):
    value = diverge(blobs, *settings, "task.options={sample=101, factor='nan'}", scenario="task")
    assert value["summary"].endswith("the training loss is not finite.")
    assert 101 in value["batch"]
    assert value["tensor"] == "0.weight"
    assert "The gradient is not finite in 0.weight." in value["details"]
    (batch,) = open_at(blobs, value, f"show {value['node']} batch")
    assert [row["sample"] for row in batch["samples"] if row["loss"] is None] == [101]


def test_corrupt_sample_that_only_ruins_buffers(blobs):
    options = "task.options={sample=101, factor=1e22, batch_norm=true}"
    value = diverge(blobs, options, scenario="task")
    assert 101 in value["batch"]
    assert value["tensor"] == "1.running_var"


@pytest.mark.parametrize("flags", [["--clock=real"], ["--processes=2", "--threads=2"]])
def test_corrupt_sample_on_the_real_clock(blobs, flags):
    assert CORRUPT in diverge(blobs, "data.path=huge.npz", flags=flags)["batch"]


def test_sample_whose_update_an_elastic_node_rejects(blobs):
    options = "task.options={sample=101, factor='nan'}"
    assert 101 in diverge(blobs, options, "membership.elastic=true", scenario="task")["batch"]


# -- bad updates ----------------------------------------------------------------------------------


@variants("server")
def test_rate_that_is_too_high(blobs, settings):
    value = diverge(blobs, *settings, "optimizer.lr=1e6")
    assert value["step"] == 2
    assert gradients_before(blobs, value).loss.max() < 10
    assert len(value["batch"]) == 16
    (weights,) = open_at(blobs, value, "exact on", f"show {value['node']} weights")[1:]
    assert weights["norm"] > 1e4
    assert "the norm of the node's weights from" in value["details"][0]


def test_rate_of_a_python_task_that_is_too_high(blobs):
    value = diverge(blobs, "optimizer.lr=1e6", scenario="task")
    assert value["step"] == 2
    (batch,) = open_at(blobs, value, f"show {value['node']} batch")
    assert [row["sample"] for row in batch["samples"]] == value["batch"]


def test_update_that_overflows_in_the_last_step(blobs):
    value = diverge(blobs, "optimizer.lr=1e39", "training.steps=1")
    assert (value["step"], value["tensor"]) == (1, "fc1.weight")
    assert debug(blobs, "bisect nan(any) > 0")[0]["position"] == value["event"]


def test_weights_whose_norm_overflows_in_the_last_step(blobs):
    value = diverge(blobs, "optimizer.lr=1e37", "training.steps=1")
    assert (value["step"], value["handler"]) == (1, "update")
    open_at(blobs, value)


def test_handler_that_writes_nan(blobs):
    value = diverge(blobs, "protocol.python=flawed_protocols.py:WritesNan")
    assert (value["node"], value["handler"], value["tensor"]) == (1, "mix", "fc2.bias")
    assert debug(blobs, "bisect nan(any) > 0")[0]["position"] == value["event"]


def test_handler_that_inflates_the_weights(blobs):
    value = diverge(blobs, "protocol.python=flawed_protocols.py:Inflates")
    # The handler ends step 21, so the next gradient is the first to see its weights.
    assert (value["node"], value["step"], value["handler"]) == (1, 22, "mix")


# -- other runs -----------------------------------------------------------------------------------


def test_run_without_events_says_how_to_record_them(blobs):
    flags = ["--force", "--record=metrics"]
    assert "--record events" in blobs.train("blobs", "optimizer.lr=1e30", flags=flags, code=4)


@pytest.mark.parametrize("settings", [[], ["fault=[{node=1, at='300ms'}]"]], ids=["ok", "degraded"])
def test_run_with_normal_values_has_none(blobs, settings):
    assert "abnormal" not in blobs.train("blobs", *settings, flags=["--force"])
    assert "first_abnormal_value" not in caps.load(blobs.path / "out").summary


# -- the debugger and the report ------------------------------------------------------------------


def test_break_and_continue(blobs):
    blobs.train("blobs", "data.path=large.npz", flags=["--force"])
    events = caps.load(blobs.path / "out").events
    answers = debug(
        blobs,
        *["break norm > 100", "break sequence = 9"],
        *["continue", "continue", "reverse-continue", "delete", "continue"],
    )
    stops = [(answer["position"], answer["breakpoint"]) for answer in answers[2:5]]
    assert stops == [(9, 2), (events[events.norm > 100].index[0], 1), (9, 2)]
    assert answers[-1]["note"] == "the recording ends here"


@pytest.mark.long
def test_report_leads_with_the_first_abnormal_value(blobs):
    value = diverge(blobs, "data.path=huge.npz", "nodes.count=12")
    (blobs.path / "out").rename(blobs.path / "moved")
    result = blobs.command("report", "moved", "--json", "--charts=charts", "--classify=none")
    reported = json.loads(result)["runs"][0]["first_abnormal_value"]
    open_at(blobs, reported)
    first = elements((blobs.path / "moved/report.html").read_text(), "section")[0]
    text = "".join(first.itertext())
    assert all(line in text for line in [value["summary"], *value["details"], reported["command"]])
    chart = (blobs.path / "charts/step_loss.svg").read_text()
    assert f"node {value['node']} (outlier)" in texts(chart)
