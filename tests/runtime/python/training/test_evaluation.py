"""Metrics over a whole set, compared with PyTorch on the saved weights."""

import csv
import json
import re
import runpy

import pytest
import torch

import caps_runtime as caps
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.evaluation import accumulator
from caps_runtime._executor.evaluation.whole_set import WholeSetMetrics
from caps_runtime._executor.model.objective import Objective


@pytest.fixture(scope="module")
def trained(shared_sandbox):
    shared_sandbox.console = shared_sandbox.train("whole_set")
    return shared_sandbox


def f1_of(sandbox, weights, nodes=(0, 1)):
    code = runpy.run_path(str(sandbox.path / "whole_set.py"))
    inputs, targets = map(torch.cat, zip(*(code["samples"](20, node).tensors for node in nodes)))
    logits = torch.nn.functional.linear(inputs, weights["weight"], weights["bias"])
    return code["macro_f1"](targets.numpy(), logits.numpy())


def test_every_output_has_the_value_of_the_whole_set(trained):
    nodes = [trained.weights(node=node) for node in range(2)]
    expected = [f1_of(trained, weights) for weights in nodes]
    rows = trained.metrics()
    assert [float(row["test_f1"]) for row in rows[-2:]] == expected
    assert sum(float(rows[-1][f"test_count_{label}"]) for label in range(3)) == 40
    summary = json.loads((trained.path / "out/summary.json").read_text())
    assert summary["mean_test_f1"] == pytest.approx(sum(expected) / 2)
    assert summary["higher_is_better"] == {
        "f1": True,
        **{f"count_{label}": False for label in range(3)},
    }
    mean = {name: (nodes[0][name] + nodes[1][name]) / 2 for name in nodes[0]}
    assert summary["mean_model_test_f1"] == f1_of(trained, mean)
    with open(trained.path / "out/clients.csv") as file:
        clients = [float(row["test_f1"]) for row in csv.DictReader(file)]
    assert clients == [f1_of(trained, weights, [node]) for node, weights in enumerate(nodes)]
    assert re.search(r"epoch 0/3 .* test .*f1", trained.console)


@pytest.mark.long
def test_the_report_has_the_metric(trained):
    report = json.loads(trained.command("report", "out/run.caps", "--json"))["runs"][0]
    expected = [f1_of(trained, trained.weights(node=node)) for node in range(2)]
    assert report["mean_test_f1"] == pytest.approx(sum(expected) / 2)
    assert "Test f1" in (trained.path / "out/report.html").read_text()


def test_evaluate_does_not_depend_on_the_batch_size(trained):
    options = ["--batch-size=1", "--threads=2", "--trust", "--json"]
    (found,) = json.loads(trained.command("evaluate", "out/0.safetensors", *options))["files"]
    assert found["metrics"]["f1"] == f1_of(trained, trained.weights())


@pytest.mark.long
def test_subsets_and_step_0(trained):
    settings = ["evaluation.test_samples=15", "data.validation=12", "optimizer.lr=0"]
    trained.train("whole_set", *settings, out="frozen", threads=2)
    for row in trained.metrics("frozen"):
        assert sum(float(row[f"test_count_{label}"]) for label in range(3)) == 15
        assert sum(float(row[f"val_count_{label}"]) for label in range(3)) == 12
    assert float(trained.metrics()[0]["test_f1"]) == f1_of(trained, trained.weights("frozen"))


def compute(metrics, predict=None, batches=None):
    task = caps.Task(torch.nn.Identity(), [], metrics=metrics, predict=predict)
    batches = batches or [(torch.ones(2, 3), torch.ones(2)), (torch.ones(1, 3), torch.ones(1))]
    return WholeSetMetrics(Objective(task, "none")).compute(batches)


@pytest.mark.parametrize("batch_size", [1, 3, 9, 20])
def test_updates_do_not_depend_on_the_batch_size(monkeypatch, batch_size):
    class SumOfEachUpdate:
        def reset(self):
            self.sums = []

        def update(self, predictions, targets):
            self.sums.append(predictions.sum())

        def compute(self):
            return torch.stack(self.sums)

    monkeypatch.setattr(accumulator, "_ELEMENTS_PER_UPDATE", 4)
    values = torch.arange(14.0)
    found = compute(
        {"sum": SumOfEachUpdate()}, batches=[(part, part) for part in values.split(batch_size)]
    )
    assert list(found.values()) == [part.sum() for part in values.split([4, 4, 6])]


def test_lists_dictionaries_and_half_precision():
    def lengths(targets, predictions):
        return {"texts": len("".join(targets)), "sum": predictions.sum()}

    def predict(model, batch):
        return batch[1].bfloat16().squeeze(), ["ab"] * len(batch[1])

    assert compute({"unused": lengths}, predict) == {"texts": 6, "sum": 3}


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ([[len]], "Task.metrics is list, expected a function"),
        ([{"f1": 3}], r"Task.metrics\['f1'\] is int"),
        ([{"loss": len}], "'loss' is reserved"),
        ([dict.fromkeys(["acc", "accuracy"], lambda *_: 1)], "would have the same columns"),
        ([None, len], "Task.predict has no effect"),
        (
            [{"a": lambda targets, predictions: predictions}],
            "'a' is ndarray, expected a number or a vector",
        ),
        (
            [{"a": lambda targets, predictions: 1, "b": lambda targets, predictions: {"a": 1}}],
            "two metrics named 'a'",
        ),
        ([{"a": max}, lambda model, batch: batch[0]], r"expected \(predictions, targets\)"),
        ([{"a": max}, lambda model, batch: (batch[0].T, batch[1])], "cannot be concatenated"),
        ([{"a": max}, None, [{"x": 1}]], "set Task.predict"),
    ],
)
def test_mistakes_are_explained(arguments, message):
    with pytest.raises(TaskError, match=message):
        compute(*arguments)


COUNTING_TASK = """
import torch, caps_runtime as caps

def loss(model, batch):
    if not model.training:
        with open("evaluations", "a") as file:
            file.write(".")
    return model(batch).square().mean()

def task():
    return caps.Task(torch.nn.Linear(2, 1), torch.randn(12, 2), torch.randn(1, 2), loss)
"""


def test_nodes_with_equal_models_share_an_evaluation(sandbox):
    (sandbox.path / "counting.py").write_text(COUNTING_TASK)
    (sandbox.path / "counting.toml").write_text("""
        nodes.count = 6
        task.python = "counting.py:task"
        training = { steps = 1, batch_size = 1 }
    """)
    counts, losses = [], []
    for protocol in "dsgd", "allreduce_sgd":
        sandbox.train("counting", f"protocol.name={protocol}", out=protocol)
        counts.append(len((sandbox.path / "evaluations").read_text()))
        (sandbox.path / "evaluations").unlink()
        losses.append(caps.load(sandbox.path / protocol).metrics["test_loss"].tail(6))
    assert counts[0] - counts[1] == 5
    assert [(own.count(), own.nunique()) for own in losses] == [(6, 6), (6, 1)]
