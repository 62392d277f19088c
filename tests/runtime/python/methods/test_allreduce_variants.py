"""Buckets, rounding, ring orders, hierarchies and parallel streams, against closed forms."""

import itertools
import math
import random

import pytest
import torch
from pytest import approx
from torch.testing import assert_close

from methods.test_allreduce import (
    ALLREDUCE,
    CAPS,
    FAULTS,
    STATEFUL,
    assert_identical,
    query,
    summary,
)

# An Ethernet frame of 1,514 bytes carries 1,448 bytes of a TCP stream.
FRAMING = 1514 / 1448
STEPS = 5
# A model of 1 MB.
WIDE = [
    "data={name='synthetic', train=96, test=8, height=125, width=200}",
    "model={name='logistic'}",
]
WIDE += [
    f"training={{steps={STEPS}, batch_size=2}}",
    "optimizer.lr=1e-4",
    "checkpoint.every=0",
]
WIDE_BYTES = 4 * 10 * (125 * 200 + 1)
BUCKETS = "protocol.buckets=3"
HIERARCHICAL = "protocol.allreduce=hierarchical"
INT8 = "protocol.allreduce_dtype=int8"
DILOCO = ["protocol={name='diloco', collective='ring', local_steps=3}"]


def sites(*members, link=""):
    """Settings that put each node on its own host, and these lists of nodes in sites."""
    hosts = (
        f"{{nodes=[{node}], site='s{site}'}}"
        for site, nodes in enumerate(members)
        for node in nodes
    )
    tables = (f"{{name='s{site}'{link}}}" for site in range(len(members)))
    return [f"host=[{', '.join(hosts)}]", f"site=[{', '.join(tables)}]"]


UNEVEN_SITES = sites([0, 2, 3], [1, 4], link=", latency='1ms'")
EVERYTHING = [ALLREDUCE, BUCKETS, HIERARCHICAL, INT8, "protocol.weighting=count"]


def step_seconds(sandbox, *settings):
    sandbox.train("tiny", *WIDE, ALLREDUCE, *settings, flags=["--force"])
    return summary(sandbox)["virtual_seconds"] / STEPS


def flat(weights):
    return torch.cat([tensor.flatten() for tensor in weights.values()])


# -- overlap --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("buckets", "transfer", "accumulation"),
    [(4, 0.4, 1), (1, 0.4, 1), (8, 2.0, 3), (4, 2.0, 1)],
)
@pytest.mark.matrix(2)
def test_buckets_leave_during_the_last_backward_pass(sandbox, buckets, transfer, accumulation):
    """The all-reduce overlaps with the backward pass of the last mini-batch.

    Either only the last bucket's transfer follows that pass, or the link is the bottleneck, and is
    busy from the first bucket on.
    """
    nodes, forward, backward = 4, 0.3, 0.6
    rate = 2 * (nodes - 1) / nodes * WIDE_BYTES * FRAMING / transfer
    seconds = step_seconds(
        sandbox,
        f"nodes.count={nodes}",
        f"protocol.buckets={buckets}",
        f"training.accumulation_steps={accumulation}",
        "compute.step_time=900ms",
        f"network={{uplink='{rate:.0f}B/s', queueing='fair'}}",
    )
    # Acknowledgments share the uplink. They add 66 bytes per two frames, or 2.2 %.
    transfer *= 1.022
    last = max(backward + transfer / buckets, backward / buckets + transfer)
    assert seconds == approx((accumulation - 1) * 0.9 + forward + last, rel=0.01)


@pytest.mark.parametrize(
    "variant",
    [
        [BUCKETS],
        ["protocol.buckets=400"],
        [HIERARCHICAL, *UNEVEN_SITES],
        [HIERARCHICAL, BUCKETS, *sites([0, 3], [1, 4])],
        [HIERARCHICAL, "host=[{nodes=[0, 4]}, {nodes=[1, 2, 3]}]"],
    ],
)
@pytest.mark.matrix(3)
def test_variants_give_the_weights_of_the_plain_ring(sandbox, variant):
    common = [ALLREDUCE, *STATEFUL, "model.dtype=float64", "training={steps=4, batch_size=30}"]
    common += ["protocol.weighting=count", "protocol.max_grad_norm=0.1"]
    common += ["compute.step_time_std=3ms"]
    sandbox.train("tiny", *common, out="plain")
    sandbox.train("tiny", *common, *variant)
    assert_close(sandbox.weights(), sandbox.weights("plain"), atol=1e-9, rtol=0)
    assert_identical(sandbox, range(5))


# -- rounding -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("dtype", "size", "epsilon"),
    [("bfloat16", 2, 2**-8), ("float16", 2, 2**-11), ("int8", 1 + 4 / 256, 2**-7)],
)
@pytest.mark.matrix(2)
def test_rounded_sums_are_small_and_close(sandbox, dtype, size, epsilon):
    nodes = 4
    common = [*WIDE, ALLREDUCE, f"nodes.count={nodes}", "training.steps=1"]
    sandbox.train("tiny", *common, "optimizer.lr=0", out="start")
    sandbox.train("tiny", *common, "optimizer.lr=1", out="full")
    sandbox.train("tiny", *common, "optimizer.lr=1", f"protocol.allreduce_dtype={dtype}")
    start, full, rounded = (flat(sandbox.weights(out)) for out in ["start", "full", "out"])
    assert epsilon / 10 < (rounded - full).norm() / (full - start).norm() < 2 * epsilon
    assert_identical(sandbox, range(nodes))
    expected = 2 * (nodes - 1) * WIDE_BYTES * size / 4
    assert summary(sandbox)["bytes_sent"] == approx(expected, rel=0.01)


def test_diloco_rounds_its_updates_but_not_the_weights_or_buffers(sandbox):
    common = [*DILOCO, "model.batch_norm=true", "training={steps=3, batch_size=20}"]
    sandbox.train("tiny", *common, "optimizer.lr=1e-3", out="full")
    sandbox.train("tiny", *common, "optimizer.lr=1e-3", INT8)
    full, rounded = sandbox.weights("full"), sandbox.weights()
    assert 0 < (flat(rounded) - flat(full)).abs().max() < 3e-5
    assert_identical(sandbox, range(5))


# -- order and hierarchy --------------------------------------------------------------------------


@pytest.mark.parametrize("protocol", [[ALLREDUCE], DILOCO, ["protocol.name=demo"]])
@pytest.mark.matrix(3)
def test_the_latency_order_is_the_shortest_tour_of_points_on_a_circle(sandbox, protocol):
    angles = random.Random(1).sample(range(7), 7)
    points = [(math.cos(0.8 * angle), math.sin(0.8 * angle)) for angle in angles]
    rows = [
        f"{i},{j},{math.dist(points[i], points[j]):.3f}ms\n"
        for i, j in itertools.combinations(range(7), 2)
    ]
    (sandbox.path / "m.csv").write_text("from,to,latency\n" + "".join(rows))
    settings = ["nodes.count=7", "network.matrix=m.csv", "protocol.ring_order=latency"]
    settings += ["training.epochs=3", "fault=[{node=3, at='35ms'}]", "membership.elastic=true"]
    sandbox.train("tiny", *protocol, *settings)
    sql = "SELECT DISTINCT source, destination FROM event WHERE kind = 'ring_member'"
    edges = {frozenset(angles[node] for node in edge) for edge in query(sandbox, sql)}
    # After node 3 has crashed, its two neighbors on the circle connect to each other.
    shortcut = frozenset({(angles[3] - 1) % 7, (angles[3] + 1) % 7})
    assert edges == {frozenset({angle, (angle + 1) % 7}) for angle in range(7)} | {shortcut}
    assert_identical(sandbox, [0, 1, 2, 4, 5, 6])


@pytest.mark.parametrize(
    ("setting", "vectors"),
    [
        ("protocol.ring_order=id", 4 * 2 * 7 / 8),
        ("protocol.ring_order=latency", 2 * 7 / 8),
        (HIERARCHICAL, 2 * 1 / 2),
    ],
)
@pytest.mark.matrix(2)
def test_the_traffic_on_the_uplink_of_a_site(sandbox, setting, vectors):
    network = sites([0, 2, 4, 6], [1, 3, 5, 7], link=", uplink='1MB/s'")
    common = ["nodes.count=8", "compute.step_time=1us", "network.queueing=fair"]
    seconds = step_seconds(sandbox, *network, *common, setting)
    # The factor 1.022 is for the acknowledgments, which share the uplink.
    assert seconds == approx(vectors * WIDE_BYTES * FRAMING * 1.022 / 1e6, rel=0.02)


def test_a_hierarchy_skips_blocks_like_the_flat_ring(sandbox):
    common = [ALLREDUCE, *CAPS, "model.dtype=float64", "training.epochs=2"]
    sandbox.train("tiny", *common, out="flat")
    sandbox.train("tiny", *common, HIERARCHICAL, *UNEVEN_SITES)
    assert_close(sandbox.weights(), sandbox.weights("flat"), atol=1e-12, rtol=0)


# -- faults, snapshots and replay -----------------------------------------------------------------


def test_lost_messages_threads_and_forks_do_not_change_the_weights(sandbox):
    settings = [*EVERYTHING, *UNEVEN_SITES, *STATEFUL, "training.epochs=3"]
    settings += ["network.connections=4", "network.packet_loss=0.01"]
    sandbox.train("tiny", *settings, out="lossless", threads=2)
    settings += ["link={message_loss=0.1, duplicate=0.1}", "communication.timeout=adaptive"]
    sandbox.train("tiny", *settings, "checkpoint.every=2steps")
    assert_close(sandbox.weights(), sandbox.weights("lossless"), atol=0, rtol=0)
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")
    ((last,),) = query(sandbox, "SELECT max(sequence) FROM event")
    for at in last // 3, last * 9 // 10:
        sandbox.command("fork", "out/run.caps", f"--at={at}", "--out=fork", "--force")
        assert_close(sandbox.weights("fork"), sandbox.weights(), atol=0, rtol=0)
        assert summary(sandbox, "fork")["virtual_seconds"] == summary(sandbox)["virtual_seconds"]


# Nodes 3 and 0 are neighbors only within their site.
ALL_FAULTS = FAULTS | {"cut site link": ["fault=[{kind='partition', link=[3, 0], at='95ms'}]"]}


@pytest.mark.parametrize("protocol", [EVERYTHING, [*DILOCO, HIERARCHICAL, INT8]])
@pytest.mark.parametrize("fault", ALL_FAULTS)
@pytest.mark.matrix(22)
def test_all_nodes_end_identical_after_a_fault(sandbox, protocol, fault):
    links = "link={jitter='1ms', duplicate=0.2, reorder=0.2, reorder_delay='3ms'}"
    settings = [*protocol, *UNEVEN_SITES, *STATEFUL, links, "membership.failure_timeout=30ms"]
    sandbox.train("tiny", *settings, *ALL_FAULTS[fault])
    assert summary(sandbox)["views"]
    assert {node["step"] for node in summary(sandbox)["nodes"]} == {60}
    assert_identical(sandbox, range(5))
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")


@pytest.mark.long
def test_survivors_are_identical_after_a_crash_at_any_time(sandbox):
    settings = [*EVERYTHING, *UNEVEN_SITES, *STATEFUL, "membership.elastic=true"]
    settings += ["training={batch_size=20, steps=3}", "compute.step_time_std=3ms"]
    sandbox.train("tiny", *settings)
    for at in range(2, int(1000 * summary(sandbox)["virtual_seconds"]), 3):
        sandbox.train("tiny", *settings, f"fault=[{{node=4, at='{at}ms'}}]", flags=["--force"])
        assert_identical(sandbox, range(4))


def test_processes_give_the_bits_of_the_simulation(sandbox):
    settings = [*DILOCO, HIERARCHICAL, INT8, *UNEVEN_SITES, "training.epochs=2"]
    sandbox.train("tiny", *settings)
    sandbox.train("tiny", *settings, "network.connections=2", out="real", flags=["--processes=2"])
    assert_close(sandbox.weights("real"), sandbox.weights(), atol=0, rtol=0)


# -- parallel streams -----------------------------------------------------------------------------


@pytest.mark.parametrize("connections", [4, 1, 64])
@pytest.mark.matrix(2)
def test_streams_multiply_the_window_but_not_the_link(sandbox, connections):
    window, rtt, capacity = 10 * 1448, 0.1, 1.5e6
    network = f"latency='50ms', max_window={window}, uplink='{capacity}B/s', queueing='fair'"
    settings = [f"network={{{network}, connections={connections}}}", "compute.step_time=1us"]
    # Each of two hops sends half of the model. Its last window takes half a round trip.
    windows = WIDE_BYTES / 2 / (connections * window)
    hop = max(windows * rtt, WIDE_BYTES / 2 * FRAMING * 1.022 / capacity + rtt / 2)
    assert step_seconds(sandbox, "nodes.count=2", *settings) == approx(2 * hop, rel=0.05)


def test_streams_multiply_the_rate_under_packet_loss(sandbox):
    """One stream follows the formula of Mathis et al. (1997)."""
    rtt, loss = 0.1, 0.02
    settings = ["nodes.count=2", f"network={{latency='50ms', packet_loss={loss}}}"]
    one, four = (
        step_seconds(sandbox, *settings, f"network.connections={connections}")
        for connections in (1, 4)
    )
    assert WIDE_BYTES / one == approx(1448 / rtt * math.sqrt(1.5 / loss), rel=0.3)
    # A message waits for its slowest stream.
    assert 2.5 < one / four < 4.2


# -- refusals -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ([ALLREDUCE, BUCKETS, "clock.kind=real"], "only the virtual clock can overlap"),
        ([ALLREDUCE, BUCKETS, "training.max_grad_norm=1"], "use protocol.max_grad_norm"),
        ([ALLREDUCE, BUCKETS, "protocol.compressor=caps"], "need the whole gradient"),
        ([ALLREDUCE, INT8, "protocol.aggregation=median"], "uncompressed partial sums"),
        ([ALLREDUCE, HIERARCHICAL, "protocol.compressor=top_k"], "gathers all terms"),
        (["protocol.name=diloco", INT8], 'needs collective = "ring"'),
        (["network.connections=2", "clock.kind=real"], "only the simulated network"),
    ],
)
@pytest.mark.matrix(3)
def test_unsupported_settings_are_refused(sandbox, settings, text):
    assert text in sandbox.train("tiny", *settings, code=2)


def test_a_fork_cannot_rearrange_the_ring(sandbox):
    sandbox.train("tiny", ALLREDUCE, *UNEVEN_SITES, "training.epochs=1")
    for setting in HIERARCHICAL, "protocol.ring_order=latency", BUCKETS, INT8:
        arguments = "out/run.caps", "--at=50", "--out=fork", f"--set={setting}"
        assert "during a run" in sandbox.command("fork", *arguments, code=2)
