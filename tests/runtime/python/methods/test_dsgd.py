"""The update rules of D-SGD, against NumPy loops that follow the papers."""

import numpy as np
import pytest
from numpy.testing import assert_allclose
from safetensors.numpy import load_file

from tasks.quadratic import write_quadratic

NODES, STEPS, LR = 6, 40, 0.05
CENTERS = np.random.default_rng(0).normal(size=(NODES, 100))
IDENTITY = np.eye(NODES)
RING = (IDENTITY + np.roll(IDENTITY, 1, 0) + np.roll(IDENTITY, -1, 0)) / 3
# What all-reduce reaches. All nodes have the same Hessian, so gossip must give the same mean.
MEAN = (1 - (1 - LR) ** STEPS) * CENTERS.mean(0)

# Gradients of full rank, on which both compressors below diverge with a step size of 1.
NOISY = """
nodes.count = 8
data = { name = "synthetic", train = 3200, test = 100, noise = 1 }
model.name = "logistic"
training = { steps = 300, batch_size = 32 }
"""

# Averages by hand, and has a compressor per neighbor.
BY_HAND = """
import caps_runtime as caps

class Gossip(caps.PeerProtocol):
    def local_step(self, node):
        node.optimizer_step(node.gradient)

    def message(self, node, neighbor):
        return {"x": node.weights}

    def update(self, node):
        received = sum(j.weight * j.message["x"] for j in node.neighbors)
        node.weights = node.self_weight * node.weights + received
"""


@pytest.fixture
def train(sandbox):
    """Returns a function that runs the quadratic problem and gives the weights, [NODES, 100]."""
    write_quadratic(sandbox, CENTERS)

    def run(*settings):
        sandbox.train("quadratic", f"training.steps={STEPS}", f"optimizer.lr={LR}", *settings)
        files = (sandbox.path / "out" / f"{node}.safetensors" for node in range(NODES))
        return np.stack([load_file(file)["fc.weight"][0] for file in files])

    return run


def test_the_default_is_algorithm_1_of_lian_et_al(train):
    x, momentum = np.zeros_like(CENTERS), 0
    for _ in range(STEPS):
        momentum = 0.5 * momentum + (x - CENTERS)
        x = RING @ x - LR * momentum
    assert_allclose(train("optimizer.momentum=0.5", "link.latency=25ms"), x, atol=1e-13, rtol=0)


@pytest.mark.parametrize(
    ("mix", "rule"),
    [
        ("fresh", lambda x, step: RING @ (x - step)),
        ("last", lambda x, step: RING @ x - step / 3),
    ],
)
def test_the_variants(train, mix, rule):
    x = np.zeros_like(CENTERS)
    for _ in range(STEPS):
        x = rule(x, LR * (x - CENTERS))
    assert_allclose(train(f"protocol.mix={mix}"), x, atol=1e-13, rtol=0)


def test_compressed_gossip_is_choco_sgd(train):
    x, replicas = np.zeros_like(CENTERS), np.zeros_like(CENTERS)
    for _ in range(STEPS):
        x = x + 0.2 * (RING - IDENTITY) @ replicas - LR * (x - CENTERS)
        delta = x - replicas
        replicas += np.where(abs(delta) >= np.sort(abs(delta))[:, [-5]], delta, 0)
    protocol = "protocol={compressor='top_k', ratio=0.05, consensus_step_size=0.2}"
    assert_allclose(train(protocol), x, atol=1e-13, rtol=0)


@pytest.mark.parametrize("compressor", ["'powersgd', rank=1", "'top_k', ratio=0.2"])
@pytest.mark.matrix(2)
def test_the_default_consensus_step_size_is_stable(sandbox, compressor):
    (sandbox.path / "noisy.toml").write_text(NOISY)

    def distance(*settings):
        sandbox.train(
            "noisy", f"protocol={{compressor={compressor}}}", *settings, flags=["--force"]
        )
        return float(sandbox.metrics()[-1]["consensus_distance"])

    assert distance() < 0.5 * distance("protocol.consensus_step_size=1e-9")


@pytest.mark.parametrize(
    "settings",
    [
        "protocol.compressor=random_k",
        "protocol.compressor=random_k protocol.mix=fresh",
        "protocol.compressor=top_k protocol.error_feedback=false",
        "protocol.compressor=sign topology.kind=star",
        "protocol.compressor=caps protocol.round_factor=1",
        "protocol.python=by_hand.py:Gossip protocol.compressor=random_k",
        "communication={kind='round',steps=4}",
        "communication={kind='round',steps=4} protocol.mix=fresh",
        "communication.kind=rotation",
        "communication.kind=random_matching",
    ],
)
@pytest.mark.matrix(3)
def test_the_mean_takes_the_full_step(sandbox, train, settings):
    (sandbox.path / "by_hand.py").write_text(BY_HAND)
    weights = train(*settings.split())
    assert_allclose(weights.mean(0), MEAN, atol=1e-12, rtol=0)
    alone = (1 - (1 - LR) ** STEPS) * CENTERS
    assert np.linalg.norm(weights - MEAN) < np.linalg.norm(alone - MEAN)


def test_a_directed_graph_needs_one_compressed_message_for_all(sandbox, train):
    settings = (
        "topology={kind='edges', directed=true, edges=[0,1,1,2,2,3,3,4,4,5,5,0], mixing='uniform'}",
        "protocol={python='by_hand.py:Gossip', compressor='random_k'}",
    )
    (sandbox.path / "by_hand.py").write_text(BY_HAND)
    assert "same_message_to_all" in sandbox.train("quadratic", *settings, out="refused", code=2)
    (sandbox.path / "by_hand.py").write_text(BY_HAND + "\n    same_message_to_all = True\n")
    assert_allclose(train(*settings).mean(0), MEAN, atol=1e-12, rtol=0)


def test_a_fork_can_change_the_mixing_of_buffers_on_an_irregular_graph(sandbox):
    (sandbox.path / "s.toml").write_text("""
nodes.count = 4
topology.kind = "star"
data = { name = "synthetic", height = 4, width = 4, train = 800, test = 100 }
model = { name = "mlp", hidden = [8], batch_norm = true }
training = { steps = 100, batch_size = 10 }
protocol = { name = "dsgd", mix = "last" }
""")
    sandbox.train("s")
    sandbox.command(
        "fork", "out/run.caps", "--at=500", "--set=protocol.mix=before_step", "--out=fork"
    )
    assert all(tensor.isfinite().all() for tensor in sandbox.weights("fork").values())
