"""Robust aggregation and Byzantine faults."""

import csv
import json
from pathlib import Path

import numpy as np
import pytest
from safetensors.numpy import load_file

from tasks.quadratic import write_quadratic

BYZFL = json.loads((Path(__file__).parent / "byzfl_rules.json").read_text())
RULES = ["median", "trimmed_mean", "centered_clipping"]
BLOBS = """
nodes.count = 7
data = { name = "npz", path = "test.npz", node_path = "clean/{node}.npz" }
model = { name = "mlp", hidden = [32] }
training = { steps = 200, batch_size = 32 }
evaluation.every = "100 steps"
optimizer.lr = 0.2
"""
ROUNDS = ["training.steps=0", "training.rounds=40", "evaluation.every=1"]
FEDAVG = ["protocol={name='fedavg', clients_per_round=5, local_steps=5}", *ROUNDS]
PEERS = ["topology.kind=full", "protocol.mix=fresh"]
ATTACKER = 'fault=[{kind="byzantine", node=2, scale=1e6, at="50ms"}]'


def summary(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


def weights(sandbox, node, out="out"):
    tensors = load_file(sandbox.path / out / f"{node}.safetensors")
    return np.concatenate([tensor.ravel() for _, tensor in sorted(tensors.items())])


@pytest.fixture(scope="module")
def blobs(shared_sandbox):
    """28 Gaussian classes. In corrupt/, the features of node 3 are in another unit."""
    path, random = shared_sandbox.path, np.random.default_rng(0)
    centers = random.normal(size=(28, 16)) * 1.25

    def draw(size):
        labels = np.resize(np.arange(28), size)
        return (centers[labels] + random.normal(size=(size, 16))).astype("float32"), labels

    features, labels = draw(1400)
    np.savez(path / "test.npz", x_test=features, y_test=labels)
    for node in range(7):
        features, labels = draw(560)
        for name, unit in [("clean", 1), ("corrupt", 1000 if node == 3 else 1)]:
            (path / name).mkdir(exist_ok=True)
            np.savez(path / name / f"{node}.npz", x_train=features * unit, y_train=labels)
    (path / "blobs.toml").write_text(BLOBS)
    return shared_sandbox


def train(sandbox, *settings, out="out", flags=(), **options):
    """Returns the summary."""
    sandbox.train("blobs", *settings, out=out, flags=["--force", "--quiet", *flags], **options)
    return summary(sandbox, out)


# -- the rules ------------------------------------------------------------------------------------


@pytest.mark.parametrize("problem", BYZFL, ids=["odd", "even"])
@pytest.mark.parametrize("options", BYZFL[0]["results"])
@pytest.mark.parametrize("role", ["server", "peers"])
@pytest.mark.matrix(5)
def test_rules_match_byzfl(sandbox, problem, options, role):
    write_quadratic(sandbox, problem["x"])
    settings = [f"training.steps={problem['steps']}", f"optimizer.lr={problem['lr']}"]
    if role == "server":
        node, protocols = len(problem["x"]), ['name="sync_sgd"']
    else:
        settings.append("topology.kind=full")
        node, protocols = 0, ['name="dsgd", mix="fresh"', 'name="local_sgd", local_steps=1']
    for protocol in protocols:
        choice = f"protocol={{{protocol}, {options}}}"
        sandbox.train("quadratic", choice, *settings, flags=["--force"])
        assert weights(sandbox, node) == pytest.approx(problem["results"][options][role], rel=1e-12)


@pytest.mark.parametrize("options", BYZFL[0]["results"])
@pytest.mark.matrix(4)
def test_fedavg_matches_byzfl(sandbox, options):
    """After one local step with lr = 1, the pseudo-gradient is the gradient."""
    problem = BYZFL[0]
    write_quadratic(sandbox, problem["x"])
    protocol = f'protocol={{name="fedavg", outer_lr={problem["lr"]}, {options}}}'
    sandbox.train("quadratic", protocol, f"training.rounds={problem['steps']}", "optimizer.lr=1")
    expected = problem["results"][options]["server"]
    assert weights(sandbox, len(problem["x"])) == pytest.approx(expected, rel=1e-12)


@pytest.mark.parametrize("rule", RULES)
@pytest.mark.matrix(3)
def test_rules_leave_out_non_finite_values(sandbox, rule):
    random = np.random.default_rng(1)
    gradients = random.normal(size=(21, 300)).astype("float32")
    gradients[:2, ::3] = random.choice([np.nan, np.inf, -np.inf], size=(2, 100))
    np.save(sandbox.path / "gradients.npy", gradients)
    (sandbox.path / "fixed.toml").write_text(f"""
        nodes.count = 21
        task.python = "fixed_gradients.py:task"
        protocol = {{ name = "sync_sgd", aggregation = "{rule}" }}
        optimizer.lr = 1
        training.steps = 1
    """)
    sandbox.train("fixed")
    columns = [np.sort(column[np.isfinite(column)]) for column in gradients.T]
    finite = gradients[2:]
    expected = {
        "median": [np.median(column) for column in columns],
        "trimmed_mean": [column[1:-1].mean() for column in columns],
        "centered_clipping": (finite / np.linalg.norm(finite, axis=1)[:, None]).sum(0) / 21,
    }
    assert -weights(sandbox, 21) == pytest.approx(expected[rule], abs=1e-6)


@pytest.mark.parametrize("batch_norm", ["false", "true"])
@pytest.mark.parametrize(
    "settings",
    [
        ["protocol.name=sync_sgd"],
        ["protocol={name='local_sgd', servers=1, local_steps=5}"],
        ["protocol={name='local_sgd', local_steps=5}", "topology.kind=full"],
        PEERS,
        FEDAVG,
    ],
    ids=["sync_sgd", "server", "local_sgd", "dsgd", "fedavg"],
)
@pytest.mark.matrix(10)
def test_a_host_with_corrupted_data_costs_under_two_points(blobs, settings, batch_norm):
    """With batch normalization, the wrong unit spoils only the running statistics.

    Without it, the host itself may diverge, which only an elastic run survives.
    """
    settings = [*settings, f"model.batch_norm={batch_norm}", "membership.elastic=true"]

    def accuracy(*more):
        result = train(blobs, *settings, *more)
        return next(node["test_acc"] for node in result["nodes"] if node["test_acc"] is not None)

    corrupt = "data.node_path=corrupt/{node}.npz"
    clean = accuracy()
    robust = [accuracy(corrupt, f"protocol.aggregation={rule}") for rule in RULES]
    assert clean > 0.9
    assert min(robust) > clean - 0.02
    assert accuracy(corrupt) < clean - 0.2


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ("protocol.name=sync_sgd protocol.trim=4", "at least 9 vectors, but the server"),
        ("protocol.name=sync_sgd protocol.backup_workers=5", "without backup_workers"),
        ("protocol.name=slowmo protocol.trim=2", "node 0, with its own, aggregates 3"),
        ("protocol.name=diloco topology.kind=chain", "aggregates 2"),
        ("protocol.name=local_sgd communication.kind=rotation", "aggregates 2"),
        ("protocol.name=local_sgd protocol.collective=ring protocol.trim=4", "but the ring"),
        ("protocol.name=dsgd protocol.mix=last", 'set protocol.mix = "fresh"'),
        (
            "protocol.mix=fresh topology.kind=full communication={kind='round',steps=2}",
            "in every step",
        ),
        ("protocol.mix=fresh topology.mixing=uniform", "topology.mixing: is not used"),
    ],
)
@pytest.mark.matrix(3)
def test_a_rule_that_cannot_work_is_refused(blobs, settings, message):
    rule = "protocol.aggregation=trimmed_mean"
    assert message in blobs.train("blobs", *settings.split(), rule, out="no", code=2)


@pytest.mark.parametrize(
    ("protocol", "message"),
    [
        ("name='fedavg', clients_per_round=2", "a round aggregates 2"),
        ("name='fedbuff', buffer_size=2", "a round aggregates 2"),
        ("name='scaffold'", "remove protocol.aggregation"),
    ],
)
@pytest.mark.matrix(3)
def test_a_rule_that_cannot_work_in_rounds_is_refused(blobs, protocol, message):
    choice = f"protocol={{{protocol}, aggregation='median'}}"
    assert message in blobs.train("blobs", choice, *ROUNDS, out="no", code=2)


# -- Byzantine nodes ------------------------------------------------------------------------------


@pytest.mark.parametrize(("attack", "factor"), [("sign_flip", -3), ("scaling", 3)])
@pytest.mark.matrix(2)
def test_an_attack_changes_the_gradient_from_its_start_time(sandbox, attack, factor):
    centers = np.array([[1.5, -2.5], [0.5, 4.5]])
    write_quadratic(sandbox, centers)
    fault = f'fault=[{{kind="byzantine", node=1, attack="{attack}", scale=3, at="15ms"}}]'
    settings = "protocol.name=sync_sgd", "compute.step_time=10ms", "training.steps=4"
    sandbox.train("quadratic", fault, *settings, "optimizer.lr=0.1")
    expected = np.zeros(2)
    for scale in [1, 1, factor, factor]:
        expected = expected - 0.1 * ((expected - centers[0]) + scale * (expected - centers[1])) / 2
    assert weights(sandbox, 2) == pytest.approx(expected)


def test_noise_is_normal_and_independent_between_steps_and_nodes(sandbox):
    write_quadratic(sandbox, np.full((2, 900), 1e-9))
    fault = 'fault=[{kind="byzantine", nodes=[0, 1], attack="noise", scale=3e6}]'
    settings = "protocol.name=sync_sgd", "training.steps=8", "optimizer.lr=1e-6"
    sandbox.train("quadratic", fault, *settings)
    found = weights(sandbox, 2)
    assert found.std() == pytest.approx(3 * np.sqrt(8 / 2), rel=0.1)
    assert abs(found.mean()) < 0.8


@pytest.mark.parametrize(
    "settings",
    [
        ["protocol={name='sync_sgd', servers=2}"],
        FEDAVG,
        ["protocol={name='diloco', servers=1, local_steps=5, compressor='quantize8'}"],
        ["protocol={name='slowmo', local_steps=5}", "topology.kind=full", "evaluation.rounds=1"],
        [*PEERS, "membership.elastic=true", "report.html=true"],
    ],
    ids=["sync_sgd", "fedavg", "diloco", "slowmo", "dsgd"],
)
@pytest.mark.parametrize("rule", RULES)
@pytest.mark.long
def test_an_attacker_affects_neither_the_status_nor_the_metrics(blobs, settings, rule):
    if rule == "centered_clipping":  # needs the norm of a whole update
        settings = [setting.replace("servers=2", "servers=1") for setting in settings]
    result = train(
        blobs, *settings, f"protocol.aggregation={rule}", ATTACKER, "model.batch_norm=true"
    )
    assert result["status"] == "ok"
    assert result["worst_test_acc"] > 0.85
    assert result["mean_model_test_acc"] > 0.85
    assert result["consensus_distance"] < 1
    assert result["nodes"][2]["train_loss"] is result["nodes"][2]["test_acc"] is None
    assert max(node["train_loss"] or 0 for node in result["nodes"]) < 0.5
    if "evaluation.rounds=1" in settings:
        with open(blobs.path / "out/rounds.csv") as file:
            distances = [float(row["consensus_distance"]) for row in csv.DictReader(file)]
        assert len(distances) == 40
        assert max(distances) < 2


@pytest.mark.parametrize("protocol", ["dsgd", "pdmm_sgd", "push_sum", "ad_psgd", "async_sgd"])
@pytest.mark.matrix(5)
def test_an_attack_defeats_protocols_without_a_robust_rule(blobs, protocol):
    settings = f"protocol.name={protocol}", "optimizer.lr=0.05"
    attacker = 'fault=[{kind="byzantine", node=2, scale=7}]'
    attacked = train(blobs, *settings, attacker)["worst_test_acc"]
    assert attacked < train(blobs, *settings)["worst_test_acc"] - 0.2


@pytest.mark.parametrize(
    "settings",
    [PEERS, ["protocol.name=sync_sgd"], FEDAVG],
    ids=["peers", "server", "fedavg"],
)
@pytest.mark.long
def test_an_attack_is_reproducible(blobs, settings):
    node = 0 if settings == PEERS else 7
    fault = 'fault=[{kind="byzantine", node=2, attack="noise", scale=5}]'
    short = ["training.steps=50", "evaluation.every=25steps", "recording.snapshot_every=25steps"]
    # FedAvg needs some more rounds to sample the second attacker.
    length, near_end = ([], "1.8s") if settings == FEDAVG else (short, "450ms")
    settings = [*settings, *length, "protocol.aggregation=centered_clipping"]
    event = train(blobs, *settings, fault, out="first")["recording"]["events"] * 6 // 10
    expected = weights(blobs, node, "first")
    for flags, threads in [([], 2), (["--clock=real"], 1), (["--processes=2"], 1)]:
        train(blobs, *settings, fault, flags=flags, threads=threads)
        assert np.array_equal(weights(blobs, node), expected)
        blobs.command("replay", "out/run.caps", "--verify")

    def fork(*more):
        options = f"--at={event}", "--out=fork", "--force", "--quiet"
        blobs.command("fork", "first/run.caps", *options, *more)
        return weights(blobs, node, "fork")

    assert np.array_equal(fork(), expected)
    later = fault.replace("]", f', {{kind="byzantine", node=4, at="{near_end}"}}]')
    train(blobs, *settings, later)
    assert np.array_equal(fork(f"--set={later}"), weights(blobs, node))
    assert not np.array_equal(weights(blobs, node), expected)


@pytest.mark.parametrize(
    ("protocol", "fault", "message"),
    [
        ("sync_sgd", "node=7", "node 7 is a parameter server"),
        ("dsgd", "nodes=[0, 9]", "there is no node 9"),
        ("dsgd", "nodes=[1, 1]", "two Byzantine faults"),
        ("dsgd", "nodes=[0, 1, 2, 3, 4, 5, 6]", "all nodes are Byzantine"),
        ("dsgd", "node=0, attack='scaling'", "changes nothing"),
        ("dsgd", "node=0, duration='1s'", "byzantine has no duration"),
        ("dsgd", "rate='1 per 1s'", "stays Byzantine"),
    ],
)
@pytest.mark.matrix(3)
def test_an_invalid_fault_is_refused(blobs, protocol, fault, message):
    settings = f"protocol.name={protocol}", f"fault=[{{kind='byzantine', {fault}}}]"
    assert message in blobs.train("blobs", *settings, out="no", code=2)


@pytest.mark.parametrize(
    ("protocol", "more"),
    [
        ("name='fedavg', aggregation='median', deadline='20ms'", []),
        ("name='fedbuff', aggregation='median', buffer_size=3", []),
        (
            "name='fedavg', aggregation='centered_clipping', clients_per_round=2",
            ["model.batch_norm=true", "training.drop_last=true"],
        ),
    ],
    ids=["deadline", "buffer", "batch_norm_in_pairs"],
)
@pytest.mark.matrix(3)
def test_a_fast_attacker_cannot_take_over_a_round(blobs, protocol, more):
    attack = ['fault=[{kind="byzantine", node=2, scale=1000}]', "node=[{id=2, slowdown=0.1}]"]
    train(blobs, f"protocol={{{protocol}, local_steps=5}}", *ROUNDS, *attack, *more)
    rows = [row for row in blobs.metrics() if row["node"] == "7"]
    assert float(rows[-1]["test_acc"]) > 0.8


PROTOCOLS = """
import caps_runtime as caps


class Weights(caps.FederatedProtocol):
    def upload(self, client):
        return {"weights": client.weights}

    def aggregate(self, server):
        server.weights = server.mean("weights")


class ByHand(caps.PeerProtocol):
    only_averages = True

    def message(self, node, neighbor):
        return {"weights": node.weights}

    def update(self, node):
        node.weights = node.neighbors[0].message["weights"]
"""


def test_clipping_models_equals_clipping_their_differences(blobs):
    (blobs.path / "own.py").write_text(PROTOCOLS)
    rule = "aggregation='centered_clipping', clip_radius=0.5, local_steps=5"
    one_round = [*ROUNDS, "training.rounds=1"]
    train(blobs, f"protocol={{name='fedavg', {rule}}}", *one_round, out="first")
    train(blobs, f"protocol={{python='own.py:Weights', {rule}}}", *one_round)
    assert weights(blobs, 7) == pytest.approx(weights(blobs, 7, "first"), abs=1e-5)


def test_a_peer_cannot_ignore_the_rule(blobs):
    (blobs.path / "own.py").write_text(PROTOCOLS)
    protocol = "protocol={python='own.py:ByHand', aggregation='median'}"
    assert "did not call average" in blobs.train("blobs", protocol, out="refused", code=1)
