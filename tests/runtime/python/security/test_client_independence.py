"""With noise at the server, one client moves each round's sum by at most the clipping norm.

So it must not change whether, when or with what weight another client counts.
"""

import ctypes
import itertools
import random
import re
import sqlite3
import struct
import sys
from contextlib import closing

import numpy as np
import pytest
import torch

import caps_runtime as caps
from recordings.test_released_runs import ask_viewer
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
    ["lr_schedule.warmup=3", "membership.elastic=true"],
    ["fault=[{kind='byzantine', node=0}]"],
]
#: Settings that would turn a delay into another sum, by the key that the refusal names.
REFUSED = [
    ("protocol.deadline", ["protocol.deadline=600ms"]),
    ("availability.file", ["availability.file=online.csv"]),
    ("fault", ["fault=[{node=0, at='450ms'}, {node=1, at='450ms'}]"]),
    ("fault", ["fault=[{kind='pause', nodes=[0, 1], at='450ms', duration='100s'}]"]),
    ("fault", ["fault=[{kind='byzantine', nodes=[0, 1], at='450ms'}]"]),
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
    if code == 5:  # the last checkpoint is that of the unfinished round
        models = models[:-1]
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
    slow = f"node=[{{id={NODES}, slowdown={draw.choice([1, 3, 20])}}}]"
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


def row_digest(before, columns):
    """Returns the checksum of runtime/recording/format/row_digest.hpp, as SQLite stores it."""
    data = struct.pack("=q", before)
    for column in columns:
        if isinstance(column, int):
            data += struct.pack("=cq", b"i", column)
        else:
            data += struct.pack("=cq", b"b", len(column.encode())) + column.encode()
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    xxh3.restype = ctypes.c_int64
    return xxh3(data, ctypes.c_size_t(len(data)))


def seal_metadata(file):
    """Updates the checksums of a recording after a change of its table `meta`."""
    rows = [*file.execute("SELECT * FROM meta ORDER BY key"), *file.execute("SELECT * FROM node")]
    file.execute("UPDATE seal SET facts = ?", [row_digest(0, itertools.chain(*rows))])
    chain = 0
    for number, *columns, _ in file.execute("SELECT * FROM seal ORDER BY id").fetchall():
        chain = row_digest(chain, columns)
        file.execute("UPDATE seal SET chain_of_seals = ? WHERE id = ?", [chain, number])


def store_without_the_rule(lab, settings, **changes):  # noqa: F811
    """Makes out/ a run as the release without these refusals has recorded it.

    That is a recording of other numerics, without `awaits_all_clients`. `resume` computes its
    events anew, with the `changes` to the keys of its scenario.
    """
    lab.train(*BASE, *settings)
    with closing(sqlite3.connect(lab.path / "out/run.caps")) as file, file:
        (scenario,) = file.execute("SELECT value FROM meta WHERE key = 'scenario'").fetchone()
        for key, value in changes.items():
            scenario, count = re.subn(rf"(?m)^{key} = .*", f"{key} = '{value}'", scenario, count=1)
            assert count
        file.execute("UPDATE meta SET value = ? WHERE key = 'scenario'", [scenario])
        file.execute("UPDATE meta SET value = '13' WHERE key = 'numerics'")
        file.execute("DELETE FROM meta WHERE key = 'awaits_all_clients'")
        seal_metadata(file)
    (lab.path / "out/summary.json").unlink()
    lab.sandbox.command("resume", "out", "--from-start", "--trust", "--threads=1")


@pytest.mark.parametrize(
    ("settings", "changes"),
    [
        ([], {"deadline": "300ms"}),
        (["communication.max_missed=1"], {"timeout": "300ms"}),
    ],
    ids=["deadline", "timeout"],
)
def test_a_stored_run_that_went_without_a_client_still_opens(lab, settings, changes):  # noqa: F811
    far = f"edge=[{{from=0, to={NODES}, latency='2s'}}]"
    store_without_the_rule(lab, [*settings, far], **changes)
    run = caps.load(lab.path / "out")
    assert run.metrics["virtual_time"].max() < 8  # with the far client, each round takes 4 s
    assert len(run.events) == run.summary["recording"]["events"]
    lab.sandbox.command("replay", "out/run.caps", "--verify")
    lab.sandbox.environment["CAPS_PYTHON"] = sys.executable  # for the report
    lab.sandbox.command("report", "out")
    event = len(run.events) - 5
    assert f"#{event} at" in ask_viewer(lab.sandbox, [run.folder], f"goto {event}")
    lab.sandbox.command("fork", "out", "--at=round 2", "--out=fork")
    assert torch.equal(*(flat(lab.path / out / f"{NODES}.safetensors") for out in ("out", "fork")))
    lab.sandbox.command("resume", "out", "--set=training.rounds=6")
    assert lab.summary()["privacy"]["mechanisms"][0]["steps"] == 6
    # A new run of its scenario follows the rule.
    code, output = lab.sandbox.execute("--scenario=out/scenario.toml", "--out=again")
    assert code != 0
    assert 'set privacy.noise_at = "clients"' in output


@pytest.mark.parametrize(
    ("clock", "kind", "code"),
    [("real", "shards", 2), ("virtual", "shards", 0), ("real", "contiguous", 0)],
)
@pytest.mark.matrix(2)
def test_the_labels_of_real_samples_must_not_choose_their_nodes(lab, clock, kind, code):  # noqa: F811
    (lab.path / "s.toml").write_text("task.python = 'private.py:classifier'\nnodes.count = 2")
    settings = ["privacy.level=sample", NO_NOISE, "training.steps=1", f"clock.kind={clock}"]
    output = lab.sandbox.train("s", *settings, f"partition.kind={kind}", code=code)
    assert ("partition.kind: one sample's label" in output) == (code == 2)
