"""With noise at the server, one client moves each round's sum by at most the clipping norm.

So it must not change whether, when or with what weight another client counts.
"""

import itertools
import random

import numpy as np
import pytest
import torch

from security.test_privacy import NO_NOISE, NODES, ROWS, SERVER, flat, lab  # noqa: F401

CLIP_NORM = 0.01
#: The model all but stands still, so a client's update does not depend on the earlier sums.
RATE = 1e-6
BASE = [
    *SERVER,
    NO_NOISE,
    f"privacy.clip_norm={CLIP_NORM}",
    f"protocol.outer_lr={RATE}",
    "training.rounds=4",
    "compute.step_time=100ms",
    "checkpoint={every=1, keep=0}",
]
#: Settings under which the clients delay each other.
ALLOWED = [
    ["network={downlink='1Mbit/s', queueing='fair'}"],
    ["network={uplink='1Mbit/s', queueing='fifo'}"],
    ["link.latency=20ms", "link.jitter=15ms"],
    ["link.message_loss=0.2"],
    ["communication.timeout=30ms", "communication.max_missed=1"],
    ["communication.timeout=adaptive"],
    ["protocol.compressor=top_k"],
    ["protocol.name=fedprox", "protocol.local_steps=3"],
    ["lr_schedule.warmup=3"],
    ["fault=[{kind='byzantine', node=0}]"],
]
#: Settings that would turn a delay into another sum, by the key that the refusal names.
REFUSED = [
    ("protocol.deadline", ["protocol.deadline=600ms"]),
    ("availability.file", ["availability.file=online.csv"]),
    ("fault", ["fault=[{node=0, at='450ms'}, {node=1, at='450ms'}]"]),
    ("fault", ["fault=[{kind='pause', nodes=[0, 1], at='450ms', duration='100s'}]"]),
    ("fault", ["fault=[{kind='byzantine', nodes=[0, 1], at='450ms'}]"]),
    ("membership.elastic", ["membership.elastic=true"]),
    ("training.duration", ["training={duration='2s', rounds=0}", "checkpoint.every=1s"]),
    ("evaluation.every", ["evaluation.every=1s", "checkpoint.every=1s", "stopping.patience=1"]),
]


def sums(lab, clients, *settings):  # noqa: F811
    """Returns the sum of each round after the first, in clipping norms, and the exit code."""
    flags = [f"--set={setting}" for setting in [*BASE, f"nodes.count={clients}", *settings]]
    code, output = lab.sandbox.execute("--scenario=s.toml", "--out=out", "--force", *flags)
    # A round never goes without a client that has timed out.
    assert code == 0 or (code == 5 and "has lost client" in output), output
    models = [flat(file) for file in sorted(lab.path.glob("out/checkpoints/*/*.safetensors"))]
    steps = [old - new for old, new in itertools.pairwise(models)]
    return [step * clients / RATE / CLIP_NORM for step in steps], code


@pytest.mark.parametrize("seed", range(len(ALLOWED)))
def test_one_more_client_moves_each_sum_by_at_most_the_clipping_norm(lab, seed):  # noqa: F811
    draw = random.Random(seed)
    settings = [text for group in [*draw.sample(ALLOWED, 2), ALLOWED[seed]] for text in group]
    lab.sandbox.environment["CAPS_PYTHON"] = "false"
    # The others agree, so the sum would show the loss of any two of them.
    for node in range(NODES):
        lab.write(node, lab.x[0] + 0.01 * lab.x[node], lab.y)
    copies = draw.choice([1, 20])
    lab.write(NODES, np.tile(lab.x[1], (copies, 1)) * 1e3, np.arange(ROWS * copies) % 3)
    without, _ = sums(lab, NODES, *settings)
    slow = f"node=[{{id={NODES}, slowdown={draw.choice([1, 3, 500])}}}]"
    with_client, code = sums(lab, NODES + 1, *settings, slow)
    assert len(with_client) == 3 or code == 5
    for before, after in zip(without, with_client):
        assert before.norm() > 1.5
        assert torch.dist(before, after) <= 1 + 1e-3


@pytest.mark.parametrize(("key", "settings"), REFUSED)
def test_what_would_let_a_client_delay_others_is_refused(lab, key, settings):  # noqa: F811
    rows = "".join(f"{client},0,0.45\n" for client in range(NODES))
    (lab.path / "online.csv").write_text("client,start,end\n" + rows)
    assert f"{key}: one slow client could" in lab.train(*BASE, *settings, code=2)
    check = ["check", "s.toml", *(f"--set={setting}" for setting in [*BASE, *settings])]
    assert f"{key}: one slow client could" in lab.sandbox.command(*check, code=2)
    lab.sandbox.command(*check, "--set=privacy.noise_at=clients")


@pytest.mark.parametrize(
    ("setting", "code"), [("protocol.deadline=50ms", 1), ("fault=[{node=0, at='250ms'}]", 2)]
)
def test_a_fork_cannot_add_them(lab, setting, code):  # noqa: F811
    lab.train(*BASE)
    fork = "fork", "out/run.caps", "--at=round 1", "--out=fork", f"--set={setting}"
    assert 'set privacy.noise_at = "clients"' in lab.sandbox.command(*fork, code=code)


def test_no_round_goes_without_a_client_that_has_timed_out(lab):  # noqa: F811
    far = f"edge=[{{from=0, to={NODES}, latency='10s'}}]", "communication.timeout=100ms"
    assert "has lost client 0" in lab.train(*BASE, *far, code=5)
    assert lab.summary()["privacy"]["mechanisms"][0]["steps"] == 0
