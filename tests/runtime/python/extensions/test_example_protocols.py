"""The example protocols, compared with NumPy implementations of the papers' pseudocode.

Node i minimizes sum(a_i (x - b_i)^2) / 2, so its gradient depends on its parameters.
"""

import itertools
import os
import sqlite3
from contextlib import closing
from pathlib import Path

import numpy as np
import pytest
from numpy.testing import assert_allclose

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/protocols"
NODES = 6
# A tree with diameter 4 and degrees 1 to 3.
EDGES = [(0, 1), (1, 2), (1, 3), (3, 4), (4, 5)]
NEIGHBORS = [[a + b - i for a, b in EDGES if i in (a, b)] for i in range(NODES)]
LOCAL_STEPS = 3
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


def walkman(walk, beta):
    """Mao et al. 2020, with the gradient update. The mean is computed anew, without a token."""
    x, z = np.ones_like(A), np.zeros_like(A)
    for i in walk:
        mean = (x + z / beta).mean(0)
        x[i] = mean - (gradients(x)[i] + z[i]) / beta
        z[i] += beta * (x[i] - mean)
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


def local_sgd(x, node, rate, pull=0, anchor=0):
    for _ in range(LOCAL_STEPS):
        x = x - rate * (A[node] * (x - B[node]) + pull * (x - anchor))
    return x


def power_of_choice(candidates_by_round, chosen):
    """Cho et al. 2020, algorithm 1, with the given candidate sets."""
    x = np.ones(3)
    for rate, candidates in zip(RATES, candidates_by_round):
        losses = (A * (x - B) ** 2).sum(1)
        worst = sorted(candidates, key=losses.__getitem__)[-chosen:]
        x = np.mean([local_sgd(x, node, rate) for node in worst], axis=0)
    return x


def ditto(clients_by_round, strength):
    """Li et al. 2021, algorithm 2. Returns the global model and the personal ones by client."""
    x, personal = np.ones(3), {}
    for rate, clients in zip(RATES, clients_by_round):
        for node in clients:
            personal[node] = local_sgd(personal.get(node, x), node, rate, strength, x)
        x = np.mean([local_sgd(x, node, rate) for node in clients], axis=0)
    return x, personal


def rennala(senders, batch, rate):
    """Tyurin and Richtarik 2023, method 4, with the gradients arriving in the given order."""
    x, collected = np.ones(3), []
    held = [x] * NODES
    for node in senders:
        if held[node] is x:
            collected.append(gradients(x)[node])
        if len(collected) == batch:
            x, collected = x - rate * np.mean(collected, axis=0), []
        held[node] = x
    return x


def train(sandbox, *settings, **options):
    (sandbox.path / "quadratic.py").write_text(TASK)
    (sandbox.path / "quadratic.toml").write_text(SCENARIO)
    return sandbox.train("quadratic", *settings, **options)


def train_without_topology(sandbox, *settings):
    lines = [line for line in SCENARIO.splitlines() if not line.startswith("topology")]
    (sandbox.path / "quadratic.py").write_text(TASK)
    (sandbox.path / "quadratic.toml").write_text("\n".join(lines))
    sandbox.train("quadratic", *settings)


def train_clients(sandbox, protocol, *settings):
    lines = [
        line for line in SCENARIO.splitlines() if not line.startswith(("topology", "training"))
    ]
    (sandbox.path / "quadratic.py").write_text(TASK)
    (sandbox.path / "clients.toml").write_text("\n".join(lines))
    common = f"training.rounds={len(RATES)}", f"protocol.local_steps={LOCAL_STEPS}"
    sandbox.train("clients", f"protocol.python={EXAMPLES}/{protocol}", *common, *settings)


def receivers_by_round(sandbox, kind, count):
    """Reads the random draws of the server from the recording."""
    with closing(sqlite3.connect(sandbox.path / "out/run.caps")) as recording:
        query = "SELECT destination FROM event WHERE kind = ? ORDER BY sequence"
        return np.reshape(recording.execute(query, [kind]).fetchall(), (len(RATES), count))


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


def train_walkman(sandbox, *settings, **options):
    plugin = f"--plugin={Path(os.environ['CAPS_WALKMAN']).resolve()}"
    common = "protocol.name=walkman", "protocol.beta=5", "training.steps=60"
    return train(sandbox, *common, *settings, flags=[plugin], **options)


def test_walkman_follows_the_paper_also_on_lossy_links(sandbox):
    train_walkman(sandbox, "link.message_loss=0.2", "link.duplicate=0.2", "link.latency=2ms")
    with closing(sqlite3.connect(sandbox.path / "out/run.caps")) as recording:
        query = "SELECT destination FROM event WHERE kind = 'gradient_ready' ORDER BY sequence"
        walk = [node for (node,) in recording.execute(query)]
    assert len(walk) == 60
    assert all(to in NEIGHBORS[node] for node, to in itertools.pairwise(walk))
    assert_weights(sandbox, walkman(walk, beta=5))


def test_walkman_stops_if_the_holder_crashes(sandbox):
    crash = "fault=[{node=0, at='5ms', kind='crash'}]"
    assert "needs all its nodes" in train_walkman(sandbox, crash, code=5)


def test_qg_momentum_follows_the_paper(sandbox):
    protocol = f"protocol.python={EXAMPLES}/qg_momentum.py:QgMomentumProtocol"
    train(sandbox, protocol, "protocol.beta=0.8", "protocol.mu=0.6")
    assert_weights(sandbox, qg_momentum(beta=0.8, mu=0.6))


def test_power_of_choice_follows_the_paper(sandbox):
    settings = "protocol.candidates=4", "protocol.clients_per_round=2"
    train_clients(sandbox, "power_of_choice.py:PowerOfChoice", *settings)
    candidates = receivers_by_round(sandbox, "measure", 4)
    assert {len(set(drawn)) for drawn in candidates} == {4}
    assert set(candidates.flat) == set(range(NODES))
    expected = power_of_choice(candidates, chosen=2)
    assert_allclose(sandbox.weights(node=NODES)["x"], expected, rtol=0, atol=1e-12)


def test_ditto_follows_the_paper(sandbox):
    settings = "protocol.strength=0.7", "protocol.clients_per_round=3"
    train_clients(sandbox, "ditto.py:Ditto", *settings)
    shared, personal = ditto(receivers_by_round(sandbox, "personalize", 3), strength=0.7)
    assert_allclose(sandbox.weights(node=NODES)["x"], shared, rtol=0, atol=1e-12)
    assert_weights(sandbox, [personal[node] for node in range(NODES)])


def test_rennala_follows_the_paper(sandbox):
    protocol = f"protocol.python={EXAMPLES}/rennala.py:Rennala"
    speeds = "compute.step_time_std=3ms", "node=[{id=2, slowdown=5}]"
    train_without_topology(sandbox, protocol, "protocol.batch=5", "lr_schedule.gamma=1", *speeds)
    with closing(sqlite3.connect(sandbox.path / "out/run.caps")) as recording:
        query = "SELECT source FROM event WHERE kind = 'gradient' AND destination = ?"
        senders = [source for (source,) in recording.execute(f"{query} ORDER BY sequence", [NODES])]
    assert len(senders) == NODES * len(RATES)
    expected = rennala(senders, batch=5, rate=RATES[0])
    assert_allclose(sandbox.weights(node=NODES)["x"], expected, rtol=0, atol=1e-12)
