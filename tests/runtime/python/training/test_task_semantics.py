"""Tasks against plain PyTorch."""

import math

import pytest
import torch
from safetensors.torch import save_file
from torch.testing import assert_close
from torch.utils.data import default_collate

import caps_runtime as caps
from tasks import quirks, small

OPTIMIZERS = {"sgd": torch.optim.SGD, "adamw": torch.optim.AdamW}


@pytest.mark.parametrize(
    ("name", "options", "dtype", "sparse", "tolerance"),
    [
        ("sgd", {"momentum": 0.9}, "float32", True, 1e-5),
        ("adamw", {"weight_decay": 0.5}, "float64", False, 1e-9),
    ],
)
@pytest.mark.matrix(2)
def test_ten_steps_match_a_pytorch_loop(sandbox, name, options, dtype, sparse, tolerance):
    sandbox.train(
        "single",
        "task.python=quirks.py:make_task",
        f"task.options={{dtype='{dtype}', sparse={str(sparse).lower()}}}",
        *(f"optimizer.{key}={value}" for key, value in {"name": name, **options}.items()),
    )
    torch.manual_seed(5)
    task = quirks.make_task(dtype, sparse)
    batch = default_collate(task.train)
    optimizer = OPTIMIZERS[name](task.model.parameters(), lr=0.01, **options)
    for _ in range(10):
        optimizer.zero_grad(set_to_none=True)
        task.loss(task.model, batch).backward()
        optimizer.step()
    assert_close(sandbox.weights(), task.model.state_dict(), atol=tolerance, rtol=0)
    expected = task.loss(task.model.eval(), batch).item()
    assert float(sandbox.metrics()[-1]["test_loss"]) == pytest.approx(expected, rel=1e-5)


@pytest.mark.parametrize("save", [torch.save, save_file])
@pytest.mark.matrix(2)
def test_a_state_dict_replaces_frozen_and_trainable_weights(sandbox, save):
    model = small.make_task().model
    save(model.state_dict(), sandbox.path / "start")
    output = sandbox.train("ring", "model.init_from=start", "optimizer.lr=0")
    assert "(34 parameters)" in output  # without the 40 frozen ones
    loaded = small.make_task().model
    loaded.load_state_dict(sandbox.weights(), strict=True)
    assert_close(list(loaded.parameters()), list(model.parameters()))


@pytest.mark.parametrize(("dtype", "autocast"), [("float32", "bfloat16"), ("bfloat16", "none")])
@pytest.mark.matrix(2)
def test_per_node_data_and_token_weighted_means_in_bfloat16(sandbox, dtype, autocast):
    sandbox.train(
        "ring",
        "task.python=small:per_node",
        f"task.options.dtype={dtype}",
        f"task.autocast={autocast}",
    )
    rows = sandbox.metrics()
    assert {(row["node"], float(row["train_loss"])) for row in rows} == {
        ("0", 1),
        ("1", 2),
        ("2", 3),
    }
    last = rows[-1]
    # The test batches hold no tokens, four ones and eight twos.
    assert float(last["test_perplexity"]) == pytest.approx(math.exp(20 / 12))
    assert float(last["test_square"]) == 3
    assert float(last["train_bytes"]) == float(last["test_bytes"]) == 2
    assert sandbox.weights()["weight"].dtype == getattr(torch, dtype)


def test_options_reach_the_task_and_labels_the_partitioner(sandbox):
    options = "{a=0.1, b=[1, 'é\"', {c=true}], 'd e'={f=-inf}}"
    settings = [f"task.options={options}", "task.options.g.h=2.0", "partition.kind=shards"]
    output = sandbox.command(
        "check", "ring.toml", "--trust", *(f"--set={setting}" for setting in settings)
    )
    expected = {"a": 0.1, "b": [1, 'é"', {"c": True}], "d e": {"f": -math.inf}, "g": {"h": 2.0}}
    assert f"options: {expected}" in output


def test_accumulation_weights_batches_by_their_count(sandbox):
    batches = "training={batch_size=2, accumulation_steps=4}"
    sandbox.train("single", "task.python=small.py:ragged", "optimizer.momentum=0", batches)
    torch.manual_seed(5)
    task = small.ragged()
    optimizer = torch.optim.SGD(task.model.parameters(), lr=0.01)
    for row in sandbox.metrics():
        optimizer.zero_grad()
        loss = task.loss(task.model, torch.cat(task.train))
        loss.backward()
        optimizer.step()
        assert float(row["train_loss"]) == pytest.approx(loss.item(), rel=1e-5)
    assert_close(sandbox.weights()["weight"], task.model.weight)


@pytest.mark.parametrize("scale", [0.001, 4])
@pytest.mark.matrix(2)
def test_a_count_may_be_fractional(sandbox, scale):
    sandbox.train(
        "single",
        f"task={{python='small.py:class_weighted', options={{scale={scale}}}}}",
        "training={batch_size=4, accumulation_steps=8}",
        "evaluation.batch_size=5",
        "optimizer.lr=0.5",
    )
    torch.manual_seed(5)
    task = small.class_weighted(scale)
    batch = default_collate(task.train)
    optimizer = torch.optim.SGD(task.model.parameters(), lr=0.5)
    for row in sandbox.metrics():
        optimizer.zero_grad()
        loss = task.loss(task.model, batch)
        loss.backward()
        optimizer.step()
        expected = loss.item(), task.loss(task.model, batch).item()
        assert (float(row["train_loss"]), float(row["test_loss"])) == pytest.approx(expected, 1e-5)
    assert_close(sandbox.weights(), task.model.state_dict())


def test_extra_state_survives_checkpoints(sandbox):
    task = "task.python=small.py:ragged"
    sandbox.train("single", task, out="first")
    sandbox.train("single", task, "model.init_from=first/0.safetensors", "protocol.name=sync_sgd")
    model = small.Counting()
    model.load_state_dict(caps.load(sandbox.path / "out").state_dict(), strict=True)
    assert model.calls == 20
