"""A condensed ring gives the weights, times and traffic of one that sends every chunk."""

import pytest
from pytest import approx
from torch.testing import assert_close

from methods.test_allreduce import ALLREDUCE, query, summary

NODES = 7
SHORT = [ALLREDUCE, f"nodes.count={NODES}", "training={steps=6, batch_size=4}"]
# A ring in which a node may crash sends every chunk.
CHUNKED = "fault=[{kind='crash', node=0, at='10000s'}]"
WIDE = [
    "data={name='synthetic', train=70, test=8, height=60, width=100}",
    "model={name='logistic'}",
]
EDGES = [
    "link={latency='2ms', bandwidth='10MB/s'}",
    "edge=[{from=1, to=2, bandwidth='20kB/s'}, {from=4, to=5, latency='30ms'}]",
    "node=[{id=3, slowdown=9}]",
]
HOSTS = [
    *WIDE,
    "network={latency='3ms', uplink='200Mbit/s'}",
    "host=[{nodes=[0, 1], uplink='20Mbit/s'}, {nodes=[4], downlink='50Mbit/s'}]",
    "node=[{id=3, slowdown=9}]",
]
CASES = {
    "ideal": ["model.batch_norm=true", "protocol.weighting=count", "protocol.max_grad_norm=0.1"],
    "edges": EDGES,
    "hosts": HOSTS,
    "jitter": ["link={latency='5ms', jitter='4ms'}"],
    "buckets": [*EDGES, "protocol.buckets=3"],
    "buckets on hosts": [*HOSTS, "protocol.buckets=3"],
    "empty chunks": [
        *EDGES,
        "data={name='synthetic', train=70, test=8, height=1, width=1, classes=2}",
        "model={name='logistic'}",
    ],
    "powersgd": [*EDGES, "protocol.compressor=powersgd"],
    "diloco": [*HOSTS, "protocol={name='diloco', collective='ring', local_steps=2}"],
    "longer than the timeout": ["link.bandwidth='50B/s'"],
    "target": [*EDGES, "target.parameters=10000"],
    "packet loss": [*HOSTS, "network.packet_loss=0.01"],
}


def kinds(sandbox, out="out"):
    return dict(query(sandbox, "SELECT kind, count(*) FROM event GROUP BY kind", out))


def traffic(sandbox, out):
    totals = summary(sandbox, out)
    return totals["messages_sent"], totals["bytes_sent"]


def assert_same_weights(sandbox, first, second):
    for node in range(NODES):
        assert_close(sandbox.weights(first, node), sandbox.weights(second, node), atol=0, rtol=0)


@pytest.mark.parametrize("case", CASES)
@pytest.mark.matrix(2)
def test_it_equals_a_ring_of_chunks(sandbox, case):
    sandbox.train("tiny", *SHORT, *CASES[case])
    sandbox.train("tiny", *SHORT, *CASES[case], CHUNKED, out="chunks")
    assert "ring_chunk" in kinds(sandbox, "chunks") and "ring_chunk" not in kinds(sandbox)
    assert_same_weights(sandbox, "out", "chunks")
    assert traffic(sandbox, "out") == traffic(sandbox, "chunks")
    expected = summary(sandbox, "chunks")["virtual_seconds"]
    assert summary(sandbox)["virtual_seconds"] == approx(expected, rel=0.002)


def test_equal_connections_are_extrapolated_within_a_percent(sandbox):
    network = "network={latency='1ms', uplink='10Mbit/s'}"
    settings = ALLREDUCE, "nodes.count=24", "training={steps=2, batch_size=2}", *WIDE, network
    sandbox.train("tiny", *settings)
    sandbox.train("tiny", *settings, CHUNKED, out="chunks")
    expected = summary(sandbox, "chunks")["virtual_seconds"]
    assert summary(sandbox)["virtual_seconds"] == approx(expected, rel=0.01)


def test_a_step_takes_the_time_of_the_closed_form(sandbox):
    """Patarasuk and Yuan: 2 (n - 1) hops, after the n in which the ring is formed."""
    nodes, steps, latency = 60, 3, 0.01
    length = f"training={{steps={steps}, batch_size=2}}", "compute.step_time='1s'"
    sandbox.train("tiny", ALLREDUCE, f"nodes.count={nodes}", *length, f"link.latency='{latency}s'")
    expected = nodes * latency + steps * (1 + 2 * (nodes - 1) * latency)
    assert summary(sandbox)["virtual_seconds"] == approx(expected)
    assert sum(kinds(sandbox).values()) < 8 * nodes * (steps + 1)


@pytest.mark.parametrize("case", ["edges", "hosts"])
def test_it_replays_and_forks(sandbox, case):
    sandbox.train("tiny", *SHORT, *CASES[case], "recording.snapshot_every='2 steps'")
    assert "events, all as recorded" in sandbox.command("replay", "--verify", "out")
    at = summary(sandbox)["recording"]["events"] * 2 // 3
    sandbox.command("fork", "out", f"--at={at}", "--out=fork")
    assert_same_weights(sandbox, "out", "fork")
    assert summary(sandbox, "fork")["virtual_seconds"] == summary(sandbox)["virtual_seconds"]


def test_a_fork_that_loses_messages_continues_with_chunks(sandbox):
    sandbox.train("tiny", *SHORT, "link.latency='1ms'")
    sandbox.command("fork", "out", "--at=90", "--set=link.message_loss=0.05", "--out=fork")
    assert {"ring_hops", "ring_chunk", "probe"} <= kinds(sandbox, "fork").keys()
    assert_same_weights(sandbox, "out", "fork")
    assert "events, all as recorded" in sandbox.command("replay", "--verify", "fork")


def test_a_stored_ring_of_chunks_stays_one(sandbox):
    """A run whose recording does not say that it is condensed, such as one on the real clock."""
    sandbox.train("tiny", *SHORT, flags=["--clock=real"])
    assert "events, all as recorded" in sandbox.command("replay", "--verify", "out")
    sandbox.command("fork", "out", "--at=200", "--out=fork")
    assert "ring_hops" not in kinds(sandbox, "fork")
    assert_same_weights(sandbox, "out", "fork")
    assert "events, all as recorded" in sandbox.command("replay", "--verify", "fork")
