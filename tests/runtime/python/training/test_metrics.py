"""Checks perplexity and custom metrics in the outputs of a run against PyTorch."""

import json
import math
import runpy

import pytest
import torch
from safetensors import safe_open
from safetensors.torch import load_file

import caps_runtime as caps

MISS = 'miss/"p", <b>@0.5'


@pytest.fixture(scope="module")
def trained(shared_sandbox):
    shared_sandbox.train("custom_metrics", f"evaluation.metric='{MISS}'", "evaluation.mode=min")
    return shared_sandbox


def test_summary_matches_pytorch(trained):
    task = runpy.run_path(str(trained.path / "custom_metrics.py"))["make_task"]()
    batch = torch.utils.data.default_collate(task.test)

    def evaluate(weights):
        task.model.load_state_dict(weights)
        return task.loss(task.model, batch)[0].item(), task.metrics(task.model, batch)[MISS].item()

    nodes = [trained.weights(node=node) for node in range(3)]
    losses, misses = zip(*map(evaluate, nodes))
    mean_loss, mean_miss = evaluate(
        {key: sum(weights[key] for weights in nodes) / 3 for key in nodes[0]}
    )
    expected = {
        "mean_test_perplexity": math.exp(sum(losses) / 3),
        "mean_model_test_perplexity": math.exp(mean_loss),
        f"mean_test_{MISS}": sum(misses) / 3,
        f"worst_test_{MISS}": max(misses),
        "worst_test_likelihood": None,  # it has no direction
        f"mean_model_test_{MISS}": mean_miss,
        "mean_test_undefined": None,
    }
    summary = json.loads((trained.path / "out/summary.json").read_text())
    assert {key: summary[key] for key in expected} == pytest.approx(expected, rel=1e-6)
    assert summary["primary_metric"] == {"name": MISS, "mode": "min"}
    assert not [key for key in [*summary, *trained.metrics()[0]] if key.endswith("_acc")]


def test_best_checkpoint_follows_the_primary_metric(trained):
    rows = [row for row in trained.metrics() if row["node"] == "0"]
    with safe_open(trained.path / "out/checkpoints/best/0.safetensors", "pt") as file:
        assert -float(file.metadata()["score"]) == min(float(row[f"test_{MISS}"]) for row in rows)


def test_report_of_the_recording_matches_the_summary(trained):
    summary = json.loads((trained.path / "out/summary.json").read_text())
    report = json.loads(trained.command("report", "out/run.caps", "--json"))["runs"][0]
    for key in (f"worst_test_{MISS}", "mean_train_logit_size", "mean_train_perplexity"):
        assert report[key] == summary[key] > 0
    page = (trained.path / "out/report.html").read_text()
    assert "Test perplexity" in page
    assert "&lt;b&gt;@0.5" in page
    assert "<b>@" not in page


def test_unknown_primary_metric_is_rejected_before_training(sandbox):
    error = sandbox.train("custom_metrics", "evaluation.metric=f1", code=2)
    assert "no metric 'f1'; choose one of: loss, perplexity, likelihood" in error
    assert not (sandbox.path / "out").exists()


@pytest.mark.parametrize("table", ["evaluation", "stopping"])
def test_a_selected_metric_needs_a_direction(sandbox, table):
    settings = [f"{table}.metric=likelihood", "stopping.patience=1"]
    assert f'add {table}.mode = "min" or' in sandbox.train("custom_metrics", *settings, code=2)


def test_directions_are_printed_and_can_be_overridden(sandbox):
    primary = "evaluation={metric='count_0', mode='max'}"  # the task declares the opposite
    output = sandbox.train("whole_set", primary, "stopping={metric='count_1', patience=1}")
    assert caps.load(sandbox.path / "out").summary["higher_is_better"]["count_0"]
    assert "evaluation: higher count_0 is better" in output
    assert 'lower count_1 is better (stopping.mode = "max" reverses this)' in output


def test_a_metric_declares_its_direction(tmp_path):
    def score(targets, predictions):
        return ((targets - predictions) ** 2).mean()

    def loss(model, batch):
        mean = torch.nn.functional.mse_loss(model(batch[0]), batch[1])
        return mean, {"root": mean.sqrt(), "noise": torch.rand(())}

    score.higher_is_better = False
    inputs = torch.linspace(-1, 1, 8)[:, None]
    samples, model = list(zip(inputs, 3 * inputs)), torch.nn.Linear(1, 1, bias=False)
    settings = {"nodes.count": 1, "training.epochs": 5, "optimizer.lr": 0.1, "stopping.patience": 1}
    settings |= {"evaluation.metric": "score", "checkpoint.best": True}
    task = caps.Task(model, samples, samples, loss, {"score": score})
    run = caps.run({}, task, settings, out=tmp_path / "out", threads=1, quiet=True)
    errors = run.metrics["test_score"]
    assert len(errors) == 5
    model.load_state_dict(load_file(run.folder / "checkpoints/best/0.safetensors"))
    assert score(3 * inputs, model(inputs)).item() == pytest.approx(errors.min())
    (warning,) = [text for text in run.summary["warnings"] if "evaluation.batch_size" in text]
    assert "'root' depends on" in warning
