"""Counts what a built-in model copies between host and device, with the default recording."""

import collections
import contextlib
import sqlite3
from pathlib import Path

import pytest
from emulated_runs import PLUGIN, command, read_actions

NODES, STEPS = 4, 8
MODEL_BYTES = 4 * ((784 + 1) * 128 + (128 + 1) * 10)
SCENARIO = f"""
nodes.count = {NODES}
data = {{ name = "synthetic", train = 1024, test = 8, height = 28, width = 28 }}
model = {{ name = "mlp", hidden = [128], device = "privateuseone" }}
training.batch_size = 4
"""
PROTOCOLS = {
    "gossip": "{name='dsgd'}",
    "all_reduce": "{name='allreduce_sgd'}",
    "server": "{name='async_sgd'}",
    "local_steps": "{name='diloco', local_steps=4}",
    "top_k": "{name='allreduce_sgd', compressor='top_k', ratio=0.005}",
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("scenario.toml").write_text(SCENARIO)


def train(out, protocol, steps, *flags):
    """Returns the totals of a run that evaluates and takes snapshots only at its ends."""
    settings = [
        f"protocol={protocol}",
        f"training.steps={steps}",
        f"evaluation.every={steps}steps",
    ]
    flags = [*flags, *(f"--set={setting}" for setting in settings)]
    log = f"{out}.log"
    command("--scenario=scenario.toml", PLUGIN, f"--out={out}", *flags, CAPS_EMULATED_LOG=log)
    totals = collections.Counter()
    for action in read_actions(log):
        totals[action.kind] += 1
        totals[f"{action.kind} bytes"] += action.size
    return totals


@pytest.mark.parametrize("name", PROTOCOLS)
def test_no_vector_reaches_the_host_between_snapshots(name):
    protocol = PROTOCOLS[name]
    # The start and the end cost the same in both runs, so the difference is that of the steps.
    short, long = train("short", protocol, STEPS), train("long", protocol, 2 * STEPS)
    step = {key: (long[key] - short[key]) / (NODES * STEPS) for key in long}
    waits = step["down"] + step["read"]
    models = (step["up bytes"] + step["down bytes"]) / MODEL_BYTES
    print(f"{name}: {step['up'] + step['down']} copies, {models:.3f} models, {waits} waits")
    assert 0 < models < 0.1
    assert waits <= (2 if name == "top_k" else 1)  # a selection is sent from the host
    command("replay", "long", "--verify", PLUGIN)


@pytest.mark.parametrize("protocol", ["name='allreduce_sgd', compressor='top_k'", "name='demo'"])
def test_gathered_messages_are_decoded_once_for_all_nodes(protocol):
    def copies_per_gradient(nodes):
        short, long = (
            train(f"{nodes}-{steps}", f"{{{protocol}}}", steps, f"--set=nodes.count={nodes}")
            for steps in (2, 4)
        )
        return (long["up"] + long["down"] - short["up"] - short["down"]) / (2 * nodes)

    assert copies_per_gradient(6) == pytest.approx(copies_per_gradient(3), abs=1)


def test_messages_that_crossed_processes_replay_on_the_device():
    """A ring forwards what it receives. That is in host memory here, but not in the replay."""
    train("out", PROTOCOLS["all_reduce"], 2, "--processes=2")
    command("replay", "out", "--verify", PLUGIN)


def test_the_final_weights_have_the_digests_of_the_cpu():
    """Earlier events have only losses and norms, which may hide a change of one bit."""
    digests = {}
    for out, flags in ("device", []), ("cpu", ["--set=model.device=cpu"]):
        command(
            "--scenario=scenario.toml", PLUGIN, f"--out={out}", "--set=training.steps=2", *flags
        )
        with contextlib.closing(sqlite3.connect(f"{out}/run.caps")) as file:
            rows = "SELECT destination, state FROM event WHERE state NOTNULL ORDER BY sequence"
            digests[out] = dict(file.execute(rows))
    assert len(digests["cpu"]) == NODES
    assert digests["device"] == digests["cpu"]
