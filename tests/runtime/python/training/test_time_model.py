"""The model that a node reports: outer models, complete rounds, buffers and evaluation mode."""

import copy
import csv
import json
from pathlib import Path

import pytest
import torch
from torch.nn.functional import cross_entropy

import caps_runtime as caps

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/protocols"
SCENARIO = {
    "nodes": {"count": 4},
    "data": {"name": "synthetic", "train": 160, "test": 40, "height": 4, "width": 4},
    "model": {"name": "mlp", "hidden": [4], "batch_norm": True},
    "training": {"batch_size": 8},
    "optimizer": {"lr": 0.1},
    "compute": {"step_time": "10ms"},
}
SOURCE = """
import torch
from torch import nn
import caps_runtime as caps

def model():
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(4, 8), nn.BatchNorm1d(8), nn.Tanh(), nn.Linear(8, 3))

def data(client):
    x = torch.randn(8, 4, generator=torch.Generator().manual_seed(client))
    return torch.utils.data.TensorDataset(x + 2 * client, x[:, :3].argmax(1))

def task():
    return caps.Task(model(), data, data)

class AskLoss(caps.Protocol):
    group = "clients"

    def start_server(self, node):
        node.clients.gather(node.clients.sample(), self.measure, then=self.show)

    @caps.on_message
    def measure(self, node):
        node.evaluate(then=self.report)

    def report(self, node, event):
        node.upload({"value": event.loss})

    def show(self, node, event):
        node.log_metric("total", sum(x["value"] for x in event.received))
        node.finish_step()
"""


@pytest.fixture(autouse=True)
def in_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def task():
    Path("normed.py").write_text(SOURCE)
    exec(SOURCE, names := {})
    return names["model"](), [names["data"](client).tensors for client in range(2)]


def train(settings, scenario=SCENARIO):
    return caps.run(scenario, overrides=settings, threads=1, quiet=True)


def train_clients(protocol, rounds):
    settings = {"task.python": "normed.py:task", "protocol.python": protocol, "nodes.count": 2}
    settings |= {"training.rounds": rounds, "training.batch_size": 8, "optimizer.lr": 0.3}
    return train(settings, {})


def saved_step(file):
    content = file.read_bytes()
    header = json.loads(content[8 : 8 + int.from_bytes(content[:8], "little")])
    return int(header["__metadata__"]["step"])


@pytest.mark.parametrize(
    ("name", "more"),
    [
        ("diloco", {"protocol.collective": "ring"}),
        ("diloco", {"protocol.servers": 1}),
        ("slowmo", {}),
        ("sparseloco", {}),
        ("noloco", {"topology.kind": "full", "communication.kind": "random_matching"}),
        ("streaming_diloco", {"protocol.fragments": 1, "protocol.overlap": 0}),
    ],
)
def test_the_outer_model_changes_only_when_a_round_ends(name, more):
    settings = {"protocol.name": name, "protocol.local_steps": 3, "training.steps": 6, **more}
    run = train(settings | {"evaluation.every": "1 steps", "evaluation.at_start": True})
    for _, rows in run.metrics.dropna(subset="test_loss").groupby("node"):
        losses = list(rows["test_loss"])
        assert losses == [losses[step // 3 * 3] for step in range(7)]
        assert len(set(losses)) == 3


@pytest.mark.parametrize("name", ["local_sgd", "diloco"])
def test_a_duration_ends_with_the_last_complete_round(name):
    settings = {"protocol.name": name, "protocol.local_steps": 4, "topology.kind": "full"}
    timed = train(settings | {"training.duration": "105ms"})
    counted = train(settings | {"training.steps": 8})
    torch.testing.assert_close(timed.state_dict(0), counted.state_dict(0), rtol=0, atol=0)
    assert saved_step(timed.folder / "0.safetensors") == 8


LONG_CALL = """
import caps_runtime as caps

class LongCall(caps.Protocol):
    asynchronous = caps.option(False)
    steps = caps.option(1)

    def start(self, node):
        node.train(2, then=self.proceed)

    def proceed(self, node):
        node.train(self.steps, then=self.proceed)
"""


@pytest.mark.parametrize(
    ("asynchronous", "steps", "saved"),
    [(False, 3, 8), (False, 100, 2), (False, 10**7, 2), (True, 100, 10)],
)
def test_peers_have_rounds_unless_they_declare_otherwise(asynchronous, steps, saved):
    Path("long.py").write_text(LONG_CALL)
    settings = {"protocol.python": "long.py:LongCall", "training.duration": "105ms"}
    run = train(settings | {"protocol.asynchronous": asynchronous, "protocol.steps": steps})
    assert saved_step(run.folder / "0.safetensors") == saved
    assert ("asynchronous = True" in str(run.summary["warnings"])) == (saved == 2)


def test_personal_models_of_ditto_have_their_own_statistics(task):
    shared, data = task
    run = train_clients(f"{EXAMPLES}/ditto.py:Ditto", 3)
    personal = [copy.deepcopy(shared) for _ in data]
    for _ in range(3):
        uploads = [copy.deepcopy(shared) for _ in data]
        for (inputs, labels), own, upload in zip(data, personal, uploads):
            for model, pull in (own, 0.1), (upload, 0):
                model.zero_grad()
                cross_entropy(model(inputs), labels).backward()
                for parameter, center in zip(model.parameters(), shared.parameters()):
                    parameter.data -= 0.3 * (parameter.grad + pull * (parameter.data - center.data))
        first, second = (upload.state_dict() for upload in uploads)
        shared.load_state_dict({name: (first[name] + second[name]) / 2 for name in first})
    for name in "0.weight", "1.running_mean", "1.running_var":
        expected = personal[1].state_dict()[name]
        torch.testing.assert_close(run.state_dict(1)[name], expected, rtol=0, atol=1e-4)


def test_a_second_model_without_buffers_is_refused(task):
    source = (EXAMPLES / "ditto.py").read_text()
    Path("bare.py").write_text(source.replace('reported_buffers = "personal_buffers"', ""))
    with pytest.raises(caps.RunError, match="name them in reported_buffers"):
        train_clients("bare.py:Ditto", 1)


def test_evaluate_uses_evaluation_mode(task):
    model, data = task
    with (train_clients("normed.py:AskLoss", 1).folder / "protocol.csv").open() as file:
        (total,) = (float(row["value"]) for row in csv.DictReader(file) if "total" in row.values())
    expected = sum(cross_entropy(model.eval()(inputs), labels).item() for inputs, labels in data)
    assert total == pytest.approx(expected, rel=1e-5)


@pytest.mark.parametrize("slow", [4, 5])
def test_a_cut_by_time_joins_the_slices_of_one_step(sandbox, slow):
    """One server gets the gradients 10 ms later than the other. A step takes 30 ms in all."""
    edges = ", ".join(f"{{from={worker}, to={slow}, latency='10ms'}}" for worker in range(4))
    common = "nodes.count=4", "protocol={name='sync_sgd', servers=2}", f"edge=[{edges}]"
    length = "training={duration='115ms', batch_size=20}", "evaluation.every=29ms"
    sandbox.train("tiny", *common, "checkpoint.every=29ms", *length, out="timed")
    sandbox.train("tiny", *common, "training={steps=3, batch_size=20}", "evaluation.every=1steps")
    steps = {row["node"]: row["step"] for row in sandbox.metrics("timed")}
    assert (steps[str(slow)], steps[str(9 - slow)]) == ("3", "4")
    torch.testing.assert_close(sandbox.weights("timed", 4), sandbox.weights(node=4), atol=0, rtol=0)
    timed, counted = (
        [row["test_loss"] for row in sandbox.metrics(out) if row["test_loss"]][-3:]
        for out in ("timed", "out")
    )
    assert timed == counted
