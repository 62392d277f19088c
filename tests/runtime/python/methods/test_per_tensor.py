"""Rules that work per tensor follow parameter roles, and do not depend on slicing."""

import json

import pytest
import torch
from torch.nn import functional
from torch.testing import assert_close
from torch.utils.data import default_collate

from tasks import small

MLP = """
nodes.count = 2
data = { name = "synthetic", train = 64, test = 16, height = 8, width = 8 }
model = { name = "mlp", hidden = [24, 12], dtype = "float64" }
training = { steps = 8, batch_size = 8 }
recording.level = "off"
"""
MIXTURE = "task.python=small.py:mixture", "training.epochs=1"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "mlp.toml").write_text(MLP)
    return sandbox


def check(box, *settings, flags=(), code=0):
    return box.command(
        "check", "mlp.toml", *flags, *(f"--set={setting}" for setting in settings), code=code
    )


@pytest.mark.parametrize(
    ("protocol", "optimizer"),
    [
        ("name='sync_sgd', compressor='powersgd', compress_pulls=true", "sgd"),
        ("name='sync_sgd', compressor='caps', block=7, compress_pulls=true", "sgd"),
        ("name='sync_sgd'", "lars"),
        ("name='sync_sgd'", "muon"),
        ("name='diloco', local_steps=2, outer='lars'", "sgd"),
        ("name='local_sgd', local_steps=2, compressor='powersgd'", "sgd"),
    ],
)
@pytest.mark.matrix(3)
def test_three_servers_compute_what_one_does(box, protocol, optimizer):
    for servers in 1, 3:
        settings = f"protocol={{{protocol}, servers={servers}}}", f"optimizer.name={optimizer}"
        box.train("mlp", *settings, out=str(servers))
    assert_close(box.weights("3", node=2), box.weights("1", node=2), atol=1e-12, rtol=0)


def test_powersgd_sends_factors_to_several_servers(box):
    protocol = "protocol={name='sync_sgd', servers=2, compressor='powersgd', rank=2}"
    box.train("mlp", protocol, "model={name='logistic'}", "data={height=28, width=28}")
    factors = 8 * 8 * (2 * (10 + 784) + 10)  # steps, bytes and elements
    sent = max(int(row["bytes_sent"]) for row in box.metrics() if row["node"] == "0")
    assert factors < sent < 1.05 * factors


@pytest.mark.parametrize(
    ("protocol", "message"),
    [
        ("name='streaming_diloco', fragments=7, compressor='powersgd'", "at most 6 fragments"),
        ("name='streaming_diloco', fragments=7, outer='lars'", "at most 6 fragments"),
        ("name='async_diloco', servers=7, outer='lars'", "at most 6 servers"),
        ("name='async_sgd', servers=7, compressor='caps'", "at most 6 servers"),
        ("name='sync_sgd', servers=2, aggregation='centered_clipping'", "set servers = 1"),
    ],
)
@pytest.mark.matrix(3)
def test_slicing_that_would_change_a_rule_is_refused(box, protocol, message):
    assert message in check(box, f"protocol={{{protocol}}}", code=2)


def test_a_fork_cannot_apply_powersgd_to_split_tensors(box):
    box.train("mlp", "protocol={name='sync_sgd', servers=2}", "recording.level=events")
    fork = "fork", "out/run.caps", "--at=20", "--out=fork", "--set=protocol.compressor=powersgd"
    assert "needs whole tensors" in box.command(*fork, code=2)


def orthogonalize(x):
    """The Newton-Schulz iteration of Jordan et al. 2024."""
    x = x / x.norm()
    for _ in range(5):
        gram = x @ x.T
        x = 3.4445 * x + (-4.775 * gram + 2.0315 * gram @ gram) @ x
    return x


def mixture_with_gradients():
    torch.manual_seed(5)
    task = small.mixture()
    tokens, labels = default_collate(task.train)
    functional.cross_entropy(task.model(tokens), labels).backward()
    return task.model


@pytest.mark.parametrize("flatten", [False, True])
@pytest.mark.matrix(2)
def test_muon_updates_each_expert_and_no_embedding_or_head(box, flatten):
    optimizer = "optimizer={name='muon', lr=0.1, weight_decay=0, adamw_lr=0}"
    roles = ["model.parameter_roles.experts=matrix"] if flatten else []
    box.train("single", *MIXTURE, optimizer, *roles)
    model = mixture_with_gradients()
    shape = (1, 3, 96) if flatten else (3, 12, 8)
    experts = zip(model.experts.data.view(shape), model.experts.grad.view(shape))
    for weight, gradient in [*experts, (model.body.weight.data, model.body.weight.grad)]:
        weight -= 0.1 * max(1, weight.size(0) / weight.size(1)) ** 0.5 * orthogonalize(gradient)
    assert_close(box.weights(), model.state_dict())


def test_powersgd_approximates_each_expert(box):
    protocol = "protocol={name='sync_sgd', compressor='powersgd', rank=1}"
    box.train("single", *MIXTURE, protocol)
    model = mixture_with_gradients()
    updates = (model.experts.data - box.weights(node=1)["experts"]) / 0.01
    for update, gradient in zip(updates, model.experts.grad):
        direction = torch.linalg.svd(update)[0][:, :1]
        assert_close(update, direction @ direction.T @ gradient)


def test_an_override_changes_weight_decay_but_not_the_initialization(box):
    one_step = "nodes.count=1", "training.steps=1"
    decay = "optimizer={lr=0.1, weight_decay=0.5, decay_weights_only=true}"
    roles = "model.parameter_roles={'fc[12].weight'='norm_weight'}"
    box.train("mlp", *one_step, "optimizer.lr=0", out="initial")
    box.train("mlp", *one_step, decay, out="default")
    box.train("mlp", *one_step, decay, roles)
    expected = box.weights("default")
    for name in "fc1.weight", "fc2.weight":
        expected[name] += 0.05 * box.weights("initial")[name]
    assert_close(box.weights(), expected)


def test_check_prints_the_roles(box):
    roles = "model.parameter_roles.fc2.weight=output"
    assert "output       fc2.weight [12, 24], instead of matrix" in check(box, roles)
    printed = json.loads(check(box, flags=["--json"]))["parameter_roles"]
    assert [entry["role"] for entry in printed] == [
        "matrix",
        "bias",
        "matrix",
        "bias",
        "output",
        "bias",
    ]


@pytest.mark.parametrize(
    ("roles", "message"),
    [
        ("'head.*'='output'", "'head.*' in model.parameter_roles matches no parameter"),
        ("'fc1.weight'='hidden'", "unknown parameter role 'hidden'; known: matrix"),
        ("'fc1.weight'=1", "expected the name of a role"),
        ("'fc1.*'='matrix'", "'fc1.bias' has the shape [24]"),
        ("'*'='other', 'fc1.bias'='bias'", "give 'fc1.bias' different roles"),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_overrides_are_refused(box, roles, message):
    assert message in check(box, f"model.parameter_roles={{{roles}}}", code=2)
