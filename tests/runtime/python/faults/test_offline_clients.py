"""Federated clients that go offline keep their state, and lose at most their current round."""

import contextlib
import json
import math
import random
import sqlite3
from pathlib import Path

import pandas as pd
import pytest
import torch
from pytest import approx
from safetensors.torch import save_file
from torch.testing import assert_close

import caps_runtime as caps

EXAMPLES = Path(__file__).parents[4] / "scenarios/examples/protocols"
CLIENTS = SERVER = 4
#: Client i has the samples (x, y) = ±(SCALES[i], SCALES[i] * SLOPES[i]) + (0, i).
SCALES, SLOPES = [1, 3, 1, 2], [0, -10, 2, 5]
#: A round takes 1 s, in which client 1 is done after 0.5 s.
SCENARIO = """
nodes.count = 4
model = { name = "least_squares", dtype = "float64" }
training.batch_size = 0
optimizer.lr = 0.02
compute.step_time = "100ms"
protocol = { name = "fedavg", local_steps = 10 }
node = [{ id = 1, slowdown = 0.5 }]
availability.file = "trace.csv"
[data]
name = "csv"
path = "data"
client_id = "client"
regression = true
mean = [0.0]
std = [1.0]
"""
PERSONAL = "model.tensors={'fc.bias'='personal'}"
PRIVATE = "privacy={level='client', noise_at='clients', noise_multiplier=1.0, clip_norm=1.0}"
ALWAYS = [(client, 0, math.inf) for client in range(CLIENTS)]


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    rows = [
        f"{client},{x},{x * SLOPES[client] + client}\n"
        for client in range(CLIENTS)
        for x in (-SCALES[client], SCALES[client])
    ]
    (sandbox.path / "data").mkdir(exist_ok=True)
    for split in "train", "test":
        (sandbox.path / f"data/{split}.csv").write_text("client,x,y\n" + "".join(rows))
    return sandbox


def train(box, intervals, *settings, **options):
    header = ["client", "start", "end", "period"][: len(intervals[0])]
    lines = (",".join(map(str, row)) for row in [header, *intervals])
    (box.path / "trace.csv").write_text("\n".join(lines))
    return box.train("s", *settings, **options)


def absent(client, start, end):
    return [*(row for row in ALWAYS if row[0] != client), (client, 0, start), (client, end, "inf")]


def summary(box, out="out"):
    return json.loads((box.path / out / "summary.json").read_text())


def total(box, name):
    rows = pd.read_csv(box.path / "out/protocol.csv")
    return rows[rows.name == name].groupby("node").value.last().sum()


def round_ends(box):
    return [float(row["virtual_time"]) for row in box.metrics() if int(row["node"]) == SERVER]


def models(box, out):
    files = sorted((box.path / out).glob("*.safetensors"))
    return {file.stem: box.weights(out, file.stem) for file in files}


def random_cycles(seed):
    """Two intervals in each client's period, which may overlap and wrap around."""
    generator, rows = random.Random(seed), []
    for client in range(CLIENTS):
        period = round(generator.uniform(5, 9), 4)
        for _ in range(2):
            start = round(generator.uniform(0, period), 4)
            end = round(start + generator.uniform(0.5, 3), 4)
            rows.append((client, start, min(end, period), period))
            if end > period:
                rows.append((client, 0, round(end - period, 4), period))
    return rows


def scaffold_loop(cycles, start, latency, rounds):
    """Returns the slope, the time of each round's end, and the number of dropouts."""
    unrolled = sorted(
        (a + k * period, b + k * period, client)
        for client, a, b, period in cycles
        for k in range(100)
    )

    def online_until(client, time):
        for a, b, owner in unrolled:
            if owner == client and a <= time + 1e-9 and time < b:
                time = b
        return time

    x, c, own = 0.0, 0.0, [0.0] * CLIENTS
    now, origin, ends, dropouts = start, None, [], 0
    while len(ends) < rounds:
        sampled = [i for i in range(CLIENTS) if online_until(i, now) > now + 1e-9]
        if not sampled:
            now = min(a for a, _, _ in unrolled if a > now)
            continue
        origin = now if origin is None else origin
        arrivals = {i: now + 2 * latency + (0.5 if i == 1 else 1) for i in sampled}
        uploading = [i for i in sampled if arrivals[i] < online_until(i, now)]
        dropouts += len(sampled) - len(uploading)
        now = max(min(arrivals[i], online_until(i, now)) for i in sampled)
        deltas, shift = [], 0.0
        for i in uploading:
            y = x
            for _ in range(10):
                y -= 0.02 * (2 * SCALES[i] ** 2 * (y - SLOPES[i]) + c - own[i])
            deltas.append(x - y)
            own[i] += (x - y) / 0.2 - c
            shift += ((x - y) / 0.2 - c) / CLIENTS
        if deltas:
            x, c = x - sum(deltas) / len(deltas), c + shift
            ends.append(now - origin)
    return x, ends, dropouts


@pytest.mark.parametrize(("seed", "start", "latency"), [(0, 0, 0), (1, 12.5, 0.2), (2, 3, 0.35)])
def test_scaffold_matches_a_plain_loop(box, seed, start, latency):
    """With latency, clients also go offline while a request or an upload travels."""
    cycles = random_cycles(seed)
    zeros = {"fc.weight": torch.zeros(1, 1), "fc.bias": torch.zeros(1)}
    save_file({name: value.double() for name, value in zeros.items()}, box.path / "0.safetensors")
    settings = "protocol.name=scaffold", "training.rounds=25", "model.init_from=0.safetensors"
    train(box, cycles, *settings, f"availability.start={start}", f"link.latency={latency}s")
    slope, ends, dropouts = scaffold_loop(cycles, start, latency, rounds=25)
    assert round_ends(box) == approx(ends)
    assert box.weights(node=SERVER)["fc.weight"].item() == approx(slope)
    assert (total(box, "dropouts"), total(box, "late_clients")) == (dropouts, 0)
    assert dropouts > 5
    assert (summary(box)["status"], summary(box)["warnings"]) == ("ok", [])
    assert not (box.path / "out/views.csv").exists()


KEPT = {
    "control variate": ["protocol.name=scaffold"],
    "personal tensors": [PERSONAL],
    "state of a role": [f"protocol={{python='{EXAMPLES}/ditto.py:Ditto', local_steps=5}}"],
    "residual": ["protocol.compressor=top_k", "protocol.ratio=0.5"],
    "sites": ["protocol={name='hierarchical_fedavg', local_steps=10, site_rounds=1}", PERSONAL],
}


@pytest.mark.parametrize("kept", KEPT)
def test_a_lost_round_leaves_no_trace_in_the_client(box, kept):
    """Client 1 drops out of the third round, or is not sampled for it, or takes part."""
    settings = *KEPT[kept], "training.rounds=5"
    train(box, absent(1, 2.42, 2.9), *settings)
    train(box, absent(1, 1.75, 2.9), *settings, out="skipped")
    train(box, absent(1, 1.75, 1.9), *settings, out="present")
    assert total(box, "dropouts") == 1
    assert_close(models(box, "out"), models(box, "skipped"), rtol=0, atol=0)
    box.train("s", *settings, "availability.file=''", out="untraced")
    assert_close(models(box, "present"), models(box, "untraced"), rtol=0, atol=0)
    with pytest.raises(AssertionError, match="not equal"):
        assert_close(models(box, "out"), models(box, "present"), rtol=0, atol=0)


@pytest.mark.parametrize(
    "settings",
    [
        ["protocol={name='scaffold', local_steps=10}", "model.tensors={'head.*'='personal'}"],
        ["protocol.name=fedprox", "model.tensors={'*.running_*'='local'}"],
        KEPT["state of a role"],
    ],
)
@pytest.mark.matrix(5)
def test_a_python_task_undoes_a_lost_round(box, settings):
    """Its executor takes local steps ahead of the node, and has BatchNorm statistics."""
    (box.path / "s.toml").write_text(SCENARIO.partition("[data]")[0].replace("model =", "#"))
    settings = "task.python=personal.py:disagreeing", *settings, "training.rounds=5"
    train(box, absent(1, 2.42, 2.9), *settings)
    train(box, absent(1, 1.75, 2.9), *settings, out="skipped")
    assert total(box, "dropouts") == 1
    assert_close(models(box, "out"), models(box, "skipped"))  # the samples are in another order


def test_a_dropout_that_ends_the_run_is_undone_too(box):
    """The slow client is still within its step when the last round ends without it."""
    settings = PERSONAL, "training.rounds=2", "node=[{id=1, slowdown=3}]"
    train(box, absent(1, 4.3, 99), *settings)
    train(box, absent(1, 4.3, 99), *settings, "training.rounds=1", out="first")
    assert round_ends(box) == approx([3, 4.3])
    assert box.weights("out", 1)["fc.bias"] == box.weights("first", 1)["fc.bias"]


@pytest.mark.parametrize("kept", ["personal tensors", "state of a role"])
@pytest.mark.parametrize(
    ("online", "length"),
    [
        ([(1, 0.5, 1.97)], "training.rounds=2"),
        ([(1, 0, 0.37), (1, 0.5, "inf")], "training.duration=1.2s"),
    ],
    ids=["ends the run", "in its next round"],
)
def test_a_client_that_has_only_dropped_out_is_not_scored(box, kept, online, length):
    """Client 1 is the slowest here. Its step is still running when the run ends."""
    settings = *KEPT[kept], length, "node=[{id=1, slowdown=3}]"
    train(box, [*(row for row in ALWAYS if row[0] != 1), *online], *settings)
    assert total(box, "dropouts") == 1
    assert summary(box)["result"]["nodes"] == [0, 2, 3]


@pytest.mark.parametrize("name", ["fedavg", "scaffold"])
def test_a_dropout_is_called_again_within_its_lost_step(box, name):
    """Client 1 needs 3 s for the one step of a round, and is away for a moment of it."""
    others = [row for row in ALWAYS if row[0] != 1]
    intervals = [*others, (1, 2, 2.5), (1, 2.7, "inf")]
    settings = "protocol.local_steps=1", "compute.step_time=1s", "node.1.slowdown=3"
    train(box, intervals, f"protocol.name={name}", *settings, "training.rounds=4")
    assert (total(box, "dropouts"), round_ends(box)[-1]) == (1, approx(8))
    assert "all as recorded" in box.command("replay", "out/run.caps", "--verify")


def test_no_message_reaches_or_leaves_an_offline_client(box):
    """Client 1 is offline at the start of the rounds 3 and 4, and for their four heartbeats."""
    settings = "protocol.python=offline.py:Chatty", "training.rounds=5"
    train(box, absent(1, 1.7, 3.7), *settings)
    with contextlib.closing(sqlite3.connect(box.path / "out/run.caps")) as recording:

        def seconds(kind, end):
            rows = recording.execute(f"SELECT time FROM event WHERE kind = ? AND {end} = 1", [kind])
            return [time / 1e9 for (time,) in rows]

        assert seconds("ping", "destination") == seconds("note", "destination") == [0, 1, 4]
        assert seconds("heartbeat", "source") == [0.25, 0.75, 1.25, 3.75, 4.25, 4.75]
    assert (summary(box)["status"], summary(box)["warnings"]) == ("ok", [])
    output = train(box, absent(1, 1.7, 3.7), *settings, "protocol.required=true", out="x", code=5)
    assert "from node 1: the client is offline; set the option 'required' to false" in output


def test_offline_clients_are_part_of_the_result(box):
    """Client 3 never completes a round, so it has no model of its own."""
    intervals = [(0, 0, "inf"), (1, 0, 3.2), (2, 0, 3.7), (3, 0, 0.55)]
    train(box, intervals, PERSONAL, "training.rounds=6", "checkpoint.every=5")
    assert summary(box)["result"]["nodes"] == [0, 1, 2]
    assert (summary(box)["status"], summary(box)["warnings"]) == ("ok", [])
    for out in "out", "out/checkpoints/round-000005":
        assert [*models(box, out)] == ["0", "1", "2", "4"]
    with pytest.raises(FileNotFoundError, match="never trained"):
        caps.load(box.path / "out").state_dict(3)


def test_fedbuff_fills_its_places_when_clients_come_online(box):
    """Client 2 drops out at 1.7 s, which leaves its place to client 3."""
    intervals = [(0, 0, 1.1), (2, 1.2, 1.7), (3, 1.5, 2.8), (1, 100, 100.7)]
    protocol = "protocol={name='fedbuff', local_steps=10, concurrency=1, buffer_size=1}"
    train(box, intervals, protocol, "training.rounds=3")
    assert round_ends(box) == approx([1, 2.7, 100.5])
    assert total(box, "dropouts") == 3


WAITING = {
    "fedavg": [],
    "sites": ["protocol={name='hierarchical_fedavg', local_steps=10, site_rounds=1}"],
    "python": [f"protocol={{python='{EXAMPLES}/ditto.py:Ditto', local_steps=5}}"],
    "private": [PRIVATE],
}


@pytest.mark.parametrize("name", WAITING)
def test_the_server_waits_through_the_night(box, name):
    intervals = [(client, 0, 1.25, 86400) for client in range(CLIENTS)]
    train(box, intervals, *WAITING[name], "training.rounds=3")
    # A private round counts even without an upload, but none begins while all are offline.
    expected = [1, 1.25, 86401] if "private" in name else [1, 86401, 172801]
    assert round_ends(box) == approx(expected, abs=1e-6)
    assert summary(box)["status"] == "ok"


@pytest.mark.parametrize("name", ["fedavg", "fedbuff", "hierarchical_fedavg"])
@pytest.mark.matrix(3)
def test_a_run_without_clients_ends(box, name):
    protocol = f"protocol.name={name}"
    gone = [(client, 0, 5.25) for client in range(CLIENTS)]
    output = train(box, gone, protocol, "training.rounds=50", code=5)
    assert "cannot end: no client is online after 5250ms" in output
    train(box, gone, protocol, "training.duration=1h", out="timed")
    assert (summary(box, "timed")["status"], summary(box, "timed")["warnings"]) == ("ok", [])
    brief = [(client, 0, 0.3, 2) for client in range(CLIENTS)]
    output = train(box, brief, protocol, "training.rounds=5", out="brief", code=5)
    assert "no client has stayed online until its upload arrived" in output


@pytest.mark.parametrize(
    "setting",
    ["protocol.name=fedavg", "protocol.name=fedbuff", "protocol.name=hierarchical_fedavg", PRIVATE],
)
def test_a_run_ends_if_only_lost_clients_are_online(box, setting):
    """The other clients are not lost, but never return."""
    settings = setting, "training.rounds=50", "fault=[{node=0, at='3500ms'}]"
    others = [(client, 0, 3, "") for client in range(1, CLIENTS)]
    output = train(box, [(0, 0, "inf", ""), *others], *settings, code=5)
    assert "cannot end: all clients that are online after" in output
    output = train(box, [(0, 0, 999, 1000), *others], *settings, out="periodic", code=5)
    assert "cannot end: in 100 periods" in output


@pytest.mark.parametrize(
    "settings",
    [
        ["protocol.name=scaffold", "protocol.clients_per_round=2", PERSONAL],
        ["protocol={name='fedbuff', local_steps=10, buffer_size=2}", PERSONAL],
        KEPT["state of a role"],
    ],
)
@pytest.mark.matrix(5)
def test_replay_forks_and_resumed_runs(box, settings):
    settings = *settings, "recording.snapshot_every=1", "checkpoint.every=4", "checkpoint.keep=0"
    train(box, random_cycles(0), *settings, "training.rounds=16")
    assert "all as recorded" in box.command("replay", "out/run.caps", "--verify", "--trust")
    database = sqlite3.connect(box.path / "out/run.caps")
    (events,) = database.execute("SELECT count(*) FROM event").fetchone()
    database.close()
    box.command("fork", "out/run.caps", f"--at={events // 2}", "--out=fork", "--trust")
    assert "resuming from the run snapshot" in (box.path / "fork/log.txt").read_text()
    train(box, random_cycles(0), *settings, "training.rounds=7", out="short")
    box.command("resume", "short", "--set=training.rounds=16", "--trust")
    for out in "fork", "short":
        for folder in "", "/checkpoints/round-000004", "/checkpoints/round-000012":
            assert_close(models(box, out + folder), models(box, "out" + folder), rtol=0, atol=0)


@pytest.mark.parametrize("flags", [["--clock=real"], ["--processes=2"]])
@pytest.mark.matrix(2)
def test_real_clock(box, flags):
    """Client 1 would need 20 s for its round, and client 3 is offline until long after the run.

    Each node counts the time from its own start. The others therefore come online only when client
    1 is offline by any node's count.
    """
    intervals = [(0, 5, "inf"), (2, 5, "inf"), (1, 0, 1), (3, 3600, "inf")]
    slow = "node=[{id=1, delay='200ms'}]", "protocol.local_steps=100"
    train(box, intervals, PERSONAL, *slow, "training.rounds=3", flags=flags)
    assert (total(box, "uploads"), summary(box)["result"]["nodes"]) == (6, [0, 2])
    assert summary(box)["status"] == "ok"
    assert "all as recorded" in box.command("replay", "out/run.caps", "--verify")


def test_events_mean_the_same_as_intervals(box):
    train(box, absent(1, 2.42, 2.9), PERSONAL, "training.rounds=5")
    (box.path / "trace.csv").write_text("2.42,remove,1\n2.9,add,1\n")
    box.train("s", PERSONAL, "training.rounds=5", out="events")
    assert_close(models(box, "events"), models(box, "out"), rtol=0, atol=0)


@pytest.mark.parametrize(
    ("intervals", "message"),
    [
        ([(4, 0, 1)], "2: there is no training node 4"),
        ([(0, "1s", 2)], "2: '1s' is not a valid start"),
        ([(0, 0, "nan")], "2: 'nan' is not a valid end"),
        ([(0, 2, 1)], "2: end 1 is before start 2"),
        ([(0, 0, 9, 5)], "2: end 9 is after the period 5"),
        ([(0, 0, 0, 0)], "2: a period must last from 1ns to 100 years"),
        ([(0, 0, 1, 5), (0, 2, 3, "")], "3: an earlier row gives client 0 another period"),
        ([(0, 1, 1)], "2: no client is online"),
    ],
)
def test_errors_have_file_and_line(box, intervals, message):
    assert f"trace.csv:{message}" in train(box, intervals, code=2)


@pytest.mark.parametrize("text", ["0,0,5", "0,0,5,10", "client,begin,end\n0,0,5"])
def test_intervals_need_their_header(box, text):
    (box.path / "trace.csv").write_text(text)
    assert "a header with the columns client, start, end" in box.train("s", code=2)


def test_no_instance_inherits_the_state_of_another(box):
    rows = "0,add,a 0,add,b 0,add,c 0,add,d 1,remove,b 2,add,e"
    (box.path / "trace.csv").write_text(rows.replace(" ", "\n"))
    assert "trace.csv:6: 'e' would get the data and state of 'b'" in box.train("s", code=2)
    (box.path / "trace.csv").write_text(rows.replace(" ", "\n").replace(",e", ",b"))
    box.train("s", "training.rounds=1")


def test_other_protocols_refuse_intervals(box):
    output = train(box, ALWAYS, "protocol={name='dsgd'}", code=2)
    assert "intervals are for the clients of a federated protocol" in output


@pytest.mark.parametrize(
    ("intervals", "message"),
    [
        (ALWAYS[1:], "never makes 1 of the 4 nodes available"),
        ([(client, 0, 5, 5) for client in range(CLIENTS)], "all nodes are always available"),
        (absent(1, 60, 70), "training ended before the first change in availability.file at 1min"),
    ],
)
def test_warnings(box, intervals, message):
    assert message in train(box, intervals, "training.rounds=1")


def test_intervals_shorter_than_a_round_are_suspected(box):
    intervals = [(client, 0, 0.25, 1) for client in range(CLIENTS)]
    assert "stay online for a whole round" in train(box, intervals, "training.duration=3s")
