"""A sender waits while its edge is full, so that the messages in flight are bounded."""

import json
import os
import signal
import sqlite3

import pytest
from pytest import approx

from faults.test_recovery import (
    node_processes_of,
    query,
    results,
    running,
    summary,
    wait_for_events,
)

#: A message has 0.6 MB, so each is a segment. Unhindered, a node sends 60 MB/s on each edge.
SCENARIO = """
nodes.count = 3
data = { name = "synthetic", height = 100, width = 150, train = 12, test = 4, classes = 10 }
model.name = "logistic"
training = { steps = 40, batch_size = 2 }
optimizer.lr = 0.0001
protocol.name = "dsgd"
communication.mode = "overlap"
compute.step_time = "10ms"
"""
WINDOW = 8
THIN = "link.bandwidth=6MB/s"
MESSAGE_SECONDS = 0.1
ONE_THIN_EDGE = "edge=[{from=0, to=1, bandwidth='6MB/s'}]"
REAL = "clock.kind=real"

PROTOCOLS = """
import torch
import caps_runtime as caps

PADDING = {"padding": torch.zeros(150_010)}

class Timer(caps.Protocol):
    def start(self, node):
        if node.id == 0:
            node.send(1, self.receive, PADDING)
            node.after(0.01, then=self.start)
        else:
            node.train(then=self.start)

    @caps.on_message
    def receive(self, node):
        pass

class Relay(caps.Protocol):
    def start(self, node):
        if node.id == 2:
            node.send(0, self.forward, PADDING)
        node.train(then=self.start)

    @caps.on_message
    def forward(self, node):
        if node.id == 0:
            node.send(1, self.forward, PADDING)

class Echo(caps.Protocol):
    def start(self, node):
        node.send(1 - node.id, self.answer, PADDING)
        node.train(then=self.start)

    @caps.on_message
    def answer(self, node):
        for _ in range(3):
            node.send(1 - node.id, self.receive, PADDING)

    @caps.on_message
    def receive(self, node):
        pass
"""


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "senders.py").write_text(PROTOCOLS)
    return sandbox


def events(box, sql):
    return query(box.path / "out/run.caps", sql)


def waits(box):
    """Returns the edges for which a node has waited."""
    with sqlite3.connect(box.path / "out/run.caps") as recording:
        sql = "SELECT destination, message FROM event WHERE kind = 'edge_full'"
        return set(recording.execute(sql))


def oldest_message(box):
    """Returns the longest time that a message was in flight, in seconds."""
    sql = "SELECT max(time - sent) / 1e9 FROM event WHERE source NOT IN (-1, destination)"
    return events(box, sql)[0]


def largest_lead(box, sender, receiver):
    """Returns how many steps the sender was ahead of a message when that arrived, at most."""
    sql = f"""SELECT max((SELECT max(node_step) FROM event WHERE destination = {sender}
        AND sequence < m.sequence) - step) FROM event m
        WHERE source = {sender} AND destination = {receiver}"""
    return events(box, sql)[0]


def time_of_nodes(box):
    output = box.command("report-data", "out", "--quiet", "--classify=none")
    return json.loads(output[output.index("{") :])["analysis"]["time_breakdown"]["nodes"]


def test_the_wait_is_network_time(box):
    box.train("s", THIN)
    # A message follows each step but the last, which ends when the window has room for one more.
    seconds = 0.01 + (39 - WINDOW + 1) * MESSAGE_SECONDS
    assert summary(box)["warnings"] == []
    for node in time_of_nodes(box):
        assert node["compute"] == approx(0.4)
        assert node["transfer"] == approx(seconds - 0.4, rel=0.01)
        assert node["waiting"] == 0
    assert oldest_message(box) <= WINDOW * MESSAGE_SECONDS * 1.01
    (last,) = events(box, "SELECT max(sequence) FROM event WHERE kind = 'gradient_ready'")
    assert "was full" in box.command("replay", "out", f"--command=why {last}")
    total = "--command=print sum(waited) at node = 0 and waited_for > 0"
    assert float(box.command("replay", "out", total).split()[-1]) == approx(seconds - 0.4, rel=0.01)


@pytest.mark.parametrize(
    "settings",
    [
        ["link.latency=300ms"],
        ["link.latency=300ms", "link.bandwidth=70MB/s"],
        ["communication.mode=sync", THIN],
        ["node=[{id=1, slowdown=5}]"],
        ["fault=[{kind='crash', node=1, at='50ms'}]"],
    ],
    ids=str,
)
def test_an_edge_that_keeps_up_never_fills(box, settings):
    box.train("s", *settings)
    assert waits(box) == set()


@pytest.mark.parametrize(
    "settings",
    [
        [THIN, "link.message_loss=0.5", "link.jitter=5ms"],
        ["network.uplink=12MB/s", "network.latency=5ms"],
        [THIN, "fault=[{kind='restart', node=1, at='500ms', duration='1s'}]"],
        [THIN, "fault=[{kind='partition', link=[0, 1], at='500ms', duration='1s'}]"],
    ],
    ids=str,
)
@pytest.mark.matrix(5)
def test_a_snapshot_of_full_edges_continues_exactly(box, settings):
    box.train("s", *settings, "recording.snapshot_every=15steps")
    assert waits(box)
    assert oldest_message(box) < 1.2
    position = events(box, "SELECT sequence FROM snapshot WHERE kind = 'run' ORDER BY 1")[0]
    box.command("fork", "out/run.caps", f"--at={position + 1}", "--out=fork")
    assert f"run snapshot after event {position}" in (box.path / "fork/log.txt").read_text()
    assert results(box, "fork") == results(box, "out")
    box.command("replay", "out", "--verify")


def test_a_paused_receiver_holds_up_its_senders(box):
    pause = "fault=[{kind='pause', node=1, at='50ms', duration='3s'}]"
    box.train("s", pause, "membership.failure_timeout=5s")
    assert waits(box) >= {(0, 1), (2, 1)}
    assert largest_lead(box, 0, 1) <= WINDOW + 1


def test_the_wait_for_an_evicted_receiver_ends(box):
    box.train("s", "fault=[{kind='pause', node=1, at='50ms', duration='100s'}]")
    last_step = "SELECT max(time) / 1e9 FROM event WHERE kind = 'gradient_ready' AND source = 0"
    assert waits(box)
    assert events(box, last_step)[0] < 20


def test_a_slow_receiver_holds_up_its_senders(box):
    box.train("s", "node=[{id=1, slowdown=100}]")
    assert waits(box) == {(0, 1), (2, 1)}
    # A window of messages awaits the receiver's first step, and another is on the edge.
    steps = "SELECT max(node_step) FROM event WHERE destination = 0 AND time < 1e9"
    assert events(box, steps)[0] <= 2 * WINDOW


def test_a_waiting_sender_is_not_taken_for_dead(box):
    """Node 0 takes a step every 3 s, and node 2 would give it up after 1 s."""
    thin = "edge=[{from=0, to=1, bandwidth='0.2MB/s'}]"
    box.train("s", thin, "topology.kind=star", "communication.timeout=1s", "training.steps=150")
    assert "node 2 stops waiting for node 0" not in (box.path / "out/log.txt").read_text()


@pytest.mark.parametrize(
    ("protocol", "settings", "windows"),
    [
        ("Timer", [ONE_THIN_EDGE], 1),
        ("Relay", [ONE_THIN_EDGE], 3),
        ("Echo", [THIN, "nodes.count=2"], 5),
    ],
)
def test_a_protocol_of_the_user_is_bounded(box, protocol, settings, windows):
    (box.path / "s.toml").write_text(
        SCENARIO.replace('protocol.name = "dsgd"', f'protocol.python = "senders.py:{protocol}"')
        .replace('communication.mode = "overlap"', "")
        .replace("steps = 40", 'duration = "8s"')
        .replace("height = 100, width = 150", "height = 2, width = 2")
        .replace("10ms", "25ms")
    )
    box.train("s", *settings)
    assert oldest_message(box) <= (windows * WINDOW + 1) * MESSAGE_SECONDS * 1.01
    # The edge is never idle.
    arrived = "SELECT count(*) FROM event WHERE source = 0 AND destination = 1 AND bytes > 1e5"
    assert events(box, arrived)[0] >= 78


@pytest.mark.parametrize("processes", [1, 3])
@pytest.mark.parametrize("limit", ["link.bandwidth=20MB/s", "network.uplink=40MB/s"])
@pytest.mark.matrix(3)
def test_the_real_clock_is_bounded_and_replays(box, limit, processes):
    box.train("s", REAL, limit, flags=[f"--processes={processes}"])
    assert summary(box)["status"] == "ok"
    assert largest_lead(box, 0, 1) <= 2 * WINDOW
    box.command("replay", "out", "--verify")
    (middle,) = events(box, "SELECT max(sequence) / 2 FROM event")
    box.command("fork", "out/run.caps", f"--at={middle}", "--out=fork")


@pytest.mark.long
def test_the_wait_for_a_killed_process_ends(box):
    settings = REAL, THIN, "training.steps=80", "membership.elastic=true"
    flags = "--scenario=s.toml", "--out=out", "--processes=3"
    with running(box, *flags, *(f"--set={setting}" for setting in settings)) as run:
        wait_for_events(box, run)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        assert run.wait(box.timeout) == 0, run.stdout.read()
