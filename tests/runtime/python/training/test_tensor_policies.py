"""`model.tensors`: personal, local and frozen tensors, compared with plain PyTorch loops."""

import csv
import json
from fnmatch import fnmatch

import pytest
import torch
from torch.nn import functional
from torch.testing import assert_close

from tasks import personal

NODES = 3
PYTHON = f"""
task.python = "personal.py:disagreeing"
nodes.count = {NODES}
training = {{ batch_size = 0, max_grad_norm = 0.5 }}
optimizer = {{ name = "sgd", lr = 0.3, momentum = 0.9, weight_decay = 0.01 }}
evaluation.per_client = true
"""
BUILT_IN = """
nodes.count = 4
data = { name = "synthetic", train = 160, test = 20, height = 4, width = 4 }
model = { name = "mlp", hidden = [6], batch_norm = true }
training.batch_size = 10
optimizer = { name = "adam", lr = 0.01 }
"""
OWN_LAYERS = "model.tensors={'fc2.*'='personal', 'role:norm*'='personal'}"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "python.toml").write_text(PYTHON)
    (sandbox.path / "mlp.toml").write_text(BUILT_IN)
    return sandbox


def policies(box, scenario, *settings):
    overrides = [f"--set={setting}" for setting in settings]
    plan = json.loads(box.command("check", f"{scenario}.toml", "--json", "--trust", *overrides))
    return {tensor["name"]: tensor["policy"] for tensor in plan["tensors"]}


def saved_models(box, out):
    files = (box.path / out).glob("*.safetensors")
    return {file.stem: box.weights(out, file.stem) for file in files}


# -- plain PyTorch ---------------------------------------------------------------------------------


def make_optimizer(model):
    return torch.optim.SGD(model.parameters(), lr=0.3, momentum=0.9, weight_decay=0.01)


def backward(model, node):
    inputs, labels = personal.shard(node).tensors
    model.zero_grad()
    functional.cross_entropy(model(inputs), labels).backward()
    torch.nn.utils.clip_grad_norm_(model.parameters(), 0.5)


def average(states, weights, own):
    """Replaces the floating-point tensors that do not match `own` by their weighted mean."""
    for name, first in states[0].items():
        if first.is_floating_point() and not fnmatch(name, own):
            mean = sum(weight * state[name] for weight, state in zip(weights, states)) / sum(
                weights
            )
            for state in states:
                state[name].copy_(mean)


def assert_results_are(box, models):
    with open(box.path / "out/clients.csv") as file:
        rows = list(csv.DictReader(file))
    for node, model in enumerate(models):
        assert_close(box.weights(node=node), dict(model.state_dict()), atol=1e-10, rtol=0)
        inputs, labels = personal.shard(node).tensors
        loss = functional.cross_entropy(model.eval()(inputs), labels).item()
        assert float(rows[node]["test_loss"]) == pytest.approx(loss, rel=1e-4)


@pytest.mark.parametrize(
    ("pattern", "own"), [("head.*", "head.*"), ("role:norm*", "norm.*")], ids=["FedPer", "FedBN"]
)
def test_fedavg_with_personal_layers_equals_a_plain_loop(box, pattern, own):
    protocol = "protocol={name='fedavg', local_steps=3}"
    box.train("python", protocol, "training.rounds=4", f"model.tensors={{'{pattern}'='personal'}}")
    models = [personal.classifier() for _ in range(NODES)]
    for _ in range(4):
        for node, model in enumerate(models):
            optimizer = make_optimizer(model)
            for _ in range(3):
                backward(model, node)
                optimizer.step()
        sizes = [len(personal.shard(node)) for node in range(NODES)]
        average([model.state_dict() for model in models], sizes, own)
    assert_results_are(box, models)
    for name, initial in personal.classifier().state_dict().items():
        assert torch.equal(box.weights(node=NODES)[name], initial) == fnmatch(name, own), name
    summary = json.loads((box.path / "out/summary.json").read_text())
    losses = [node["test_loss"] for node in summary["nodes"]]
    assert losses[NODES] is None
    assert summary["mean_test_loss"] == pytest.approx(sum(losses[:NODES]) / NODES)


def test_peers_with_personal_heads_and_a_frozen_layer_equal_a_plain_loop(box):
    box.train(
        "python",
        "protocol={name='local_sgd', local_steps=2}",
        "topology={kind='full', mixing='uniform'}",
        "training.steps=6",
        "lr_schedule={kind='cosine', unit='step', length=6}",
        "model.tensors={'head.*'='personal', 'norm.weight'='frozen'}",
    )
    models = [personal.classifier() for _ in range(NODES)]
    optimizers = [make_optimizer(model) for model in models]
    schedulers = [
        torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, 6) for optimizer in optimizers
    ]
    for _ in range(3):
        for node, model in enumerate(models):
            model.norm.weight.requires_grad_(False)
            for _ in range(2):
                backward(model, node)
                optimizers[node].step()
                schedulers[node].step()
        average([model.state_dict() for model in models], [1] * NODES, "head.*")
    assert_results_are(box, models)


# -- defaults --------------------------------------------------------------------------------------


@pytest.mark.matrix(3)
@pytest.mark.parametrize(
    "settings",
    [
        ["protocol.name=fedavg", "training.rounds=5"],
        ["protocol={name='hierarchical_fedavg', sites=2, site_rounds=1}", "training.rounds=5"],
        ["protocol={name='sync_sgd', servers=2}", "training.steps=5"],
    ],
)
def test_a_server_has_the_memory_bank_of_one_worker(box, settings):
    task = "task.python=personal.py:memory", "nodes.count=2", "evaluation.per_client=false"
    box.train("python", *task, "training.batch_size=4", *settings)
    saved = box.weights(node=2)
    assert saved["position"] == 5 * 4 % 16
    assert saved["classes"].tolist() == [3] * 16


def test_default_policies(box):
    task = "task.python=personal.py:memory", "nodes.count=2", "evaluation.per_client=false"
    found = policies(box, "python", *task, "training.batch_size=4")
    expected = dict.fromkeys(["outputs", "classes", "position", "cache"], "local")
    expected |= {"layer.weight": "shared", "mean": "averaged", "layer.bias": "frozen"}
    assert {name: found[name] for name in expected} == expected


# -- patterns --------------------------------------------------------------------------------------


def test_the_narrower_pattern_wins(box):
    table = "model.tensors={'*'='frozen', 'fc2.*'='shared', 'fc2.bias'='personal', '*_var'='local'}"
    assert policies(box, "mlp", table) == {
        **dict.fromkeys(["fc1.weight", "fc1.bias", "bn1.weight", "bn1.bias"], "frozen"),
        "fc2.weight": "shared",
        "fc2.bias": "personal",
        "bn1.running_mean": "averaged",
        "bn1.running_var": "local",
    }
    assert "#   personal     fc2.bias\n" in box.command("check", "mlp.toml", f"--set={table}")


@pytest.mark.parametrize(
    ("table", "message"),
    [
        ("'head.*'='personal'", "'head.*' in model.tensors matches no tensor"),
        ("'fc2.*'='private'", "unknown policy 'private'"),
        ("'fc2.*'=true", "expected the name of a policy for 'fc2.*'"),
        ("'fc2.*'='local'", 'parameters can be "personal"'),
        ("'*_var'='frozen'", '"frozen" applies only to parameters'),
        ("'fc2.*'='personal', '*.bias'='frozen'", "give 'fc2.bias' different policies"),
        ("'*'='personal'", "leaves no shared parameter"),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_patterns(box, table, message):
    assert message in box.command("check", "mlp.toml", f"--set=model.tensors={{{table}}}", code=2)


# -- built-in models -------------------------------------------------------------------------------

FAMILIES = [
    ["protocol={name='fedavg', clients_per_round=2}", "training.rounds=8"],
    ["protocol.name=dsgd", "training.steps=24"],
    ["protocol.name=allreduce_sgd", "training.steps=24"],
    ["protocol={name='sync_sgd', servers=2}", "training.steps=24"],
]


@pytest.mark.matrix(3)
@pytest.mark.parametrize("family", FAMILIES)
def test_traffic_does_not_depend_on_the_size_of_personal_layers(box, family):
    def bytes_sent(out, *settings):
        box.train("mlp", *family, OWN_LAYERS, *settings, out=out)
        return json.loads((box.path / out / "summary.json").read_text())["bytes_sent"]

    assert bytes_sent("small", "data.classes=2") == bytes_sent("large", "data.classes=10")


@pytest.mark.matrix(3)
@pytest.mark.parametrize("family", FAMILIES)
def test_personal_layers_survive_forks_and_threads(box, family):
    box.train("mlp", *family, OWN_LAYERS, "recording.snapshot_every=1")
    box.command("fork", "out/run.caps", "--at=70", "--out=fork")
    box.train("mlp", *family, OWN_LAYERS, out="threads", threads=3)
    assert saved_models(box, "out")
    for other in "fork", "threads":
        assert_close(saved_models(box, other), saved_models(box, "out"), atol=0, rtol=0)


def test_one_node_trains_personal_layers_like_shared_ones(box):
    alone = "nodes.count=1", "training={steps=9, accumulation_steps=2, max_grad_norm=0.1}"
    box.train("mlp", *alone, "protocol.name=allreduce_sgd", out="shared")
    box.train("mlp", *alone, "protocol.name=allreduce_sgd", OWN_LAYERS)
    assert_close(box.weights(), box.weights("shared"))


def test_a_rejoining_peer_keeps_its_head(box):
    """Without learning, a head can only change if it is overwritten."""
    settings = OWN_LAYERS, "training.steps=24", "optimizer.lr=1e-30", "model.shared_init=false"
    box.train("mlp", *settings, out="whole")
    box.train("mlp", *settings, "fault=[{kind='restart', node=1, at='55ms', duration='40ms'}]")
    assert "with the state of node" in (box.path / "out/log.txt").read_text()
    assert torch.equal(box.weights(node=1)["fc2.weight"], box.weights("whole", 1)["fc2.weight"])


@pytest.mark.parametrize(
    "delay",
    ["node=[{id=1, slowdown=3}]", "edge=[{from=1, to=2, bidirectional=false, latency='50ms'}]"],
    ids=["interrupted", "late_upload"],
)
def test_a_late_client_keeps_only_its_own_tensors(box, delay):
    """Client 1 misses all five deadlines."""
    box.train(
        "python",
        "task.python=personal.py:step_counters",
        "nodes.count=2",
        "optimizer={lr=1, momentum=0, weight_decay=0}",
        "training={rounds=5, batch_size=1, max_grad_norm=0}",
        "protocol={name='fedavg', deadline='70ms'}",
        "model.tensors={head='personal', passes='local'}",
        delay,
    )
    steps = max(int(row["step"]) for row in box.metrics() if row["node"] == "1")
    late = {name: tensor.item() for name, tensor in box.weights(node=1).items()}
    assert steps > 4
    assert late == {"body": 20, "head": steps, "passes": steps}
