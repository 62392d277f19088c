"""`checkpoint.tensors = "trained"`: files without the frozen tensors serve like whole ones."""

import json
import re

import pytest
import torch
from safetensors import safe_open
from safetensors.torch import save_file
from torch.testing import assert_close

import caps_runtime as caps
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.model import checkpoint
from tasks import partly_frozen

PYTHON = """
task.python = "partly_frozen.py:probe"
nodes.count = 2
training = { steps = 4, batch_size = 4 }
checkpoint = { tensors = "trained", every = "2 steps", best = true }
"""
BUILT_IN = """
nodes.count = 2
data = { name = "synthetic", train = 40, test = 20, height = 4, width = 4 }
model = { name = "mlp", hidden = [6], batch_norm = true, tensors = { "fc1.*" = "frozen" } }
training = { steps = 4, batch_size = 10 }
checkpoint.tensors = "trained"
"""
STANDSTILL = "optimizer.lr=0", "training.steps=2"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "python.toml").write_text(PYTHON)
    (sandbox.path / "mlp.toml").write_text(BUILT_IN)
    return sandbox


def assert_evaluates_as_in_the_run(box, out="out"):
    output = box.command("evaluate", f"{out}/0.safetensors", "--json", "--trust")
    [result] = json.loads(output)["files"]
    row = [row for row in box.metrics(out) if row["node"] == "0"][-1]
    assert result["loss"] == pytest.approx(float(row["test_loss"]), rel=1e-5)


@pytest.mark.long
def test_no_file_of_a_run_holds_the_frozen_tensors(box):
    box.train("python")
    files = [file for file in (box.path / "out").rglob("*") if file.is_file()]
    assert sum(file.suffix == ".safetensors" for file in files) == 8
    assert sum(file.stat().st_size for file in files) < 200_000  # the frozen weights have 1 MB
    model = partly_frozen.probe().model
    result = model.load_state_dict(caps.load(box.path / "out").state_dict(), strict=False)
    assert (set(result.missing_keys), result.unexpected_keys) == (partly_frozen.FROZEN, [])
    assert model.norm.num_batches_tracked == 4
    assert_evaluates_as_in_the_run(box)

    start = "model.init_from=out/0.safetensors"
    box.train("python", start, "checkpoint.tensors=all", *STANDSTILL, out="next")
    for name, tensor in [*model.named_parameters(), ("table", model.table)]:
        assert_close(box.weights("next")[name], tensor.data)


@pytest.mark.long
def test_copies_of_a_large_frozen_part_get_a_note(box):
    (box.path / "default.toml").write_text(BUILT_IN.replace('checkpoint.tensors = "trained"', ""))
    large = "data.height=32", "data.width=32", "model.hidden=[1000]"

    def check(*settings):
        return box.command("check", "default.toml", *(f"--set={setting}" for setting in settings))

    assert "frozen values" not in box.train("default", *large)
    assert '1.0 million frozen values; set checkpoint.tensors = "trained"' in check(*large)
    assert "frozen values" not in check()
    estimate = box.command("check", "default.toml", "--json", *(f"--set={key}" for key in large))
    written = sum(file.stat().st_size for file in (box.path / "out").rglob("*") if file.is_file())
    assert json.loads(estimate)["estimate"]["disk_bytes"] == pytest.approx(written, rel=0.2)
    for setting in "checkpoint.tensors=all", "checkpoint.tensors=trained", "protocol.name=sync_sgd":
        assert "frozen values" not in check(*large, setting)


@pytest.mark.long
def test_a_built_in_model_omits_what_a_policy_freezes(box):
    box.train("mlp", "checkpoint.tensors=all", out="whole")
    box.train("mlp")
    whole = box.weights("whole")
    trained = {name: tensor for name, tensor in whole.items() if not name.startswith("fc1.")}
    assert len(trained) < len(whole)
    assert_close(box.weights(), trained, rtol=0, atol=0)
    assert_evaluates_as_in_the_run(box)

    start = "model.init_from=out/0.safetensors"
    box.train("mlp", start, "checkpoint.tensors=all", *STANDSTILL, out="next")
    for name in (name for name in whole if name.startswith("fc")):
        assert_close(box.weights("next")[name], whole[name])
    for change in "seed=99", "model.tensors={'fc1.*'='shared'}":
        assert "omits the parameters" in box.train("mlp", start, change, out="no", code=2)

    box.train("mlp", "model.init_from=whole/1.safetensors", "seed=99", out="tuned")
    assert_evaluates_as_in_the_run(box, "tuned")


@pytest.mark.long
def test_a_task_omits_what_a_policy_freezes(box):
    policy = "model.tensors={'head.weight'='frozen', 'head.bias'='personal'}"
    box.train("python", policy)
    assert {name for name in box.weights() if not name.startswith("norm.")} == {"head.bias"}
    assert_evaluates_as_in_the_run(box)
    start = "model.init_from=out/0.safetensors"
    box.train("python", policy, start, *STANDSTILL, out="next")
    assert_close(box.weights("next")["head.bias"], box.weights()["head.bias"], rtol=0, atol=0)
    assert "omits the parameters" in box.train("python", start, out="no", code=2)
    other_base = "task.options.seed=1"
    assert "other values" in box.train("python", policy, start, other_base, out="no", code=2)


@pytest.mark.long
def test_other_frozen_tensors_are_refused(box):
    box.train("python")
    start = "model.init_from=out/0.safetensors"
    assert "other values" in box.train("python", start, "task.options.seed=1", out="no", code=2)
    with safe_open(box.path / "out/0.safetensors", "pt") as file:
        assert "frozen_tensors" in file.metadata()
    save_file(box.weights(), box.path / "out/0.safetensors")  # drops the digest
    box.train("python", start, "task.options.seed=1", out="yes")


@pytest.mark.parametrize(
    ("removed", "added", "culprit"),
    [
        ("head.bias", None, "head.bias"),
        ("norm.running_mean", None, "norm.running_mean"),
        (None, "extra", "extra"),
        (None, "base.bias", "base.weight"),
    ],
)
def test_a_file_may_omit_only_the_frozen_tensors(removed, added, culprit):
    model = partly_frozen.probe().model

    def load(given):
        saved = checkpoint.SavedModel({}, given, "file")
        saved.load(model)
        saved.check_omitted(partly_frozen.FROZEN)

    given = {
        name: tensor
        for name, tensor in model.state_dict().items()
        if name not in partly_frozen.FROZEN
    }
    load(given)
    given.pop(removed, None)
    if added:
        given[added] = torch.zeros(512)
    with pytest.raises(TaskError, match=f"does not match the model.*{re.escape(culprit)}"):
        load(given)


@pytest.mark.long
def test_the_best_model_survives_a_resume_from_an_earlier_snapshot(tmp_path):
    def loss(model, x):  # the distance to step 11
        return 0 * model(x).sum() + (model[1].num_batches_tracked - 11).abs()

    model = torch.nn.Sequential(torch.nn.Linear(1, 1), torch.nn.BatchNorm1d(1))
    task = caps.Task(model, list(torch.randn(64, 1)), list(torch.randn(4, 1)), loss=loss)
    scenario = {
        "nodes": {"count": 1},
        "training": {"steps": 10, "batch_size": 2},
        "evaluation": {"every": "8 steps"},
        "checkpoint": {"best": True},
        "recording": {"snapshot_every": "3 steps"},
    }
    run = caps.run(scenario, task, out=tmp_path / "out", quiet=True)
    run.resume({"training": {"steps": 24}}, quiet=True)
    with safe_open(tmp_path / "out/checkpoints/best/0.safetensors", "pt") as best:
        assert best.metadata()["step"] == "10"
