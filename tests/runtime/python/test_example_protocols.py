"""The example protocols, compared with NumPy implementations of the papers' pseudocode.

Node i minimizes sum(a_i (x - b_i)^2) / 2, so its gradient depends on its parameters.
"""

import os
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_allclose

EXAMPLES = Path(__file__).parents[3] / "scenarios/examples/protocols"
NODES = 6
# A tree with diameter 4 and degrees 1 to 3.
EDGES = [(0, 1), (1, 2), (1, 3), (3, 4), (4, 5)]
NEIGHBORS = [[a + b - i for a, b in EDGES if i in (a, b)] for i in range(NODES)]
RATES = [0.2 * 0.9**step for step in range(12)]
A, B = np.random.default_rng(0).uniform(0.5, 2, (2, NODES, 3))

TASK = f"""
import torch

import caps_runtime as caps


def task():
    a, b = torch.tensor({[A.tolist(), B.tolist()]}, dtype=torch.float64)
    return caps.Task(
        torch.nn.ParameterDict({{"x": torch.ones(3, dtype=torch.float64)}}),
        train=lambda node: [node],
        loss=lambda model, batch: (a[batch[0]] * (model["x"] - b[batch[0]]) ** 2).sum() / 2,
    )
"""

SCENARIO = f"""
nodes.count = {NODES}
topology = {{ kind = "edges", edges = {[i for edge in EDGES for i in edge]} }}
task.python = "quadratic.py:task"
training.steps = {len(RATES)}
optimizer.lr = {RATES[0]}
lr_schedule = {{ kind = "exponential", gamma = 0.9 }}
"""


def gradients(x):
    return A * (x - B)


def relay_sgd():
    """Vogels et al. 2021, algorithm 1. m[i, j] and c[i, j] go from node i to node j."""
    x = np.ones_like(A)
    m, c = np.zeros((NODES, *x.shape)), np.zeros((NODES, NODES))
    for rate in RATES:
        half = x - rate * gradients(x)
        old_m, old_c = m.copy(), c.copy()
        for i in range(NODES):
            for j in NEIGHBORS[i]:
                others = [k for k in NEIGHBORS[i] if k != j]
                m[i, j] = half[i] + old_m[others, i].sum(0)
                c[i, j] = 1 + old_c[others, i].sum()
        x = (half + m.sum(0)) / (1 + c.sum(0))[:, None]
    return x


def qg_momentum(beta, mu):
    """Lin et al. 2021, algorithm 1, with Metropolis-Hastings weights."""
    w = np.zeros((NODES, NODES))
    for i, j in EDGES:
        w[i, j] = w[j, i] = 1 / (1 + max(len(NEIGHBORS[i]), len(NEIGHBORS[j])))
    w += np.diag(1 - w.sum(1))
    x, m = np.ones_like(A), np.zeros_like(A)
    for rate in RATES:
        mixed = w @ (x - rate * (beta * m + gradients(x)))
        m = mu * m + (1 - mu) * (x - mixed) / rate
        x = mixed
    return x


def train(sandbox, *settings, **options):
    (sandbox.path / "quadratic.py").write_text(TASK)
    (sandbox.path / "quadratic.toml").write_text(SCENARIO)
    return sandbox.train("quadratic", *settings, **options)


def assert_weights(sandbox, expected):
    actual = [sandbox.weights(node=node)["x"].numpy() for node in range(NODES)]
    assert_allclose(actual, expected, rtol=0, atol=1e-12)


@pytest.fixture
def plugin():
    return f"--plugin={Path(os.environ['CAPS_RELAY_SGD']).resolve()}"


def test_relay_sgd_follows_the_paper(sandbox, plugin):
    train(sandbox, "protocol.name=relay_sgd", flags=[plugin])
    assert_weights(sandbox, relay_sgd())


def test_relay_sgd_refuses_a_cycle(sandbox, plugin):
    settings = "protocol.name=relay_sgd", "topology.kind=ring"
    assert "requires a tree" in sandbox.train("protocols", *settings, flags=[plugin], code=2)


def test_qg_momentum_follows_the_paper(sandbox):
    protocol = f"protocol.python={EXAMPLES}/qg_momentum.py:QgMomentumProtocol"
    train(sandbox, protocol, "protocol.beta=0.8", "protocol.mu=0.6")
    assert_weights(sandbox, qg_momentum(beta=0.8, mu=0.6))
