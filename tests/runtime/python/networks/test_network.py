"""The simulated network on the virtual clock: against SimGrid, real runs and arithmetic."""

import contextlib
import itertools
import json
import math
import random
import sqlite3
import subprocess
from pathlib import Path

import pytest

from conftest import needs_debian_package

SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 240, test = 20, height = 28, width = 28 }
model.name = "logistic"
training = { batch_size = 10, steps = 10 }
communication.timeout = "60s"
"""
FULL = "topology.kind=full"
# 7,850 parameters with all headers, at 8 Mbit/s.
MESSAGE_SECONDS = 0.03307
NOISY = [
    FULL,
    "network={uplink='4Mbit/s', downlink='9Mbit/s', latency='5ms', packet_loss=0.03}",
    "host=[{nodes=[0, 1], site='a'}, {nodes=[2], site='a'}]",
    "site=[{name='a', uplink='3Mbit/s'}]",
    "compute.step_time_std=3ms",
    "recording.snapshot_every=2steps",
]


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def query(recording, sql):
    with contextlib.closing(sqlite3.connect(recording)) as database:
        return database.execute(sql).fetchall()


def events(box, out="out"):
    columns = "time, kind, source, destination, digest, state"
    return query(box.path / out / "run.caps", f"SELECT {columns} FROM event ORDER BY sequence")


def messages(box, out="out"):
    """Returns source, destination, seconds of sending and arrival, and bytes, in send order."""
    columns = "source, destination, sent / 1e9, time / 1e9, bytes"
    sql = f"SELECT {columns} FROM event WHERE bytes > 0 ORDER BY sent, message"
    return query(box.path / out / "run.caps", sql)


def summary(box, out="out"):
    return json.loads((box.path / out / "summary.json").read_text())


def seconds(box, *settings, out="out"):
    box.train("s", *settings, out=out)
    return summary(box, out)["virtual_seconds"]


def wire_bytes(message):
    """Adds the headers of the transport, of TLS records and of TCP/IP on Ethernet.

    The sizes are those of actors/network/tcp_model.cpp and its header.
    """
    message += 130
    message += 22 * math.ceil(message / 16384)
    return message + 66 * math.ceil(message / 1448)


@pytest.mark.parametrize(
    "seed, protocol",
    [(1, FULL), (2, "protocol.name=allreduce_sgd"), (3, "protocol.name=async_sgd")],
)
@pytest.mark.matrix(3)
@needs_debian_package(
    "python3-simgrid", any(Path("/usr/lib/python3/dist-packages").glob("simgrid*"))
)
def test_fair_queueing_agrees_with_simgrid(box, seed, protocol):
    # Six nodes in three sites, with a random rate on each link, so that the bottlenecks vary.
    draw = random.Random(seed)
    nodes = range(6)
    site = {node: "abc"[node % 3] for node in nodes}
    links = {
        f"{host} {way}": draw.randrange(200, 2000) * 1000
        for host in (*nodes, *"abc")
        for way in ("up", "down", *("abc" if host in list("abc") else ""))
    }
    routes = {}
    for source, destination in itertools.permutations(nodes, 2):
        wide_area = [
            f"{site[source]} up",
            f"{site[source]} {site[destination]}",
            f"{site[destination]} down",
        ]
        routes[f"{source} {destination}"] = [
            f"{source} up",
            *(wide_area if site[source] != site[destination] else []),
            f"{destination} down",
        ]
    rows = [
        f"{first},{second},{links[f'{first} {second}']}B/s"
        for first, second in itertools.permutations("abc", 2)
    ]
    (box.path / "matrix.csv").write_text("\n".join(["from,to,bandwidth", *rows]))

    def link(owner):
        return f"uplink='{links[f'{owner} up']}B/s', downlink='{links[f'{owner} down']}B/s'"

    hosts = ", ".join(f"{{nodes=[{node}], site='{site[node]}', {link(node)}}}" for node in nodes)
    sites = ", ".join(f"{{name='{name}', {link(name)}}}" for name in "abc")
    network = [
        "network={queueing='fair', matrix='matrix.csv'}",
        f"host=[{hosts}]",
        f"site=[{sites}]",
    ]
    count = 5 if "async" in protocol else 6
    box.train("s", protocol, f"nodes.count={count}", "compute.step_time_std=4ms", *network)

    # Messages that are still under way at the end are not recorded, but slow others down.
    end = 0.6 * summary(box)["virtual_seconds"]
    sent = [message for message in messages(box) if message[2] < end]
    # SimGrid gets the recorded send times. Every second packet of 1,514 bytes causes an
    # acknowledgment of 66 bytes.
    flows = [
        [
            str(source),
            str(destination),
            time,
            wire_bytes(size),
            round(wire_bytes(size) * 66 / (2 * 1514)),
        ]
        for source, destination, time, _, size in sent
    ]
    oracle = subprocess.run(
        ["/usr/bin/python3", Path(__file__).with_name("simgrid_oracle.py")],
        input=json.dumps({"links": links, "routes": routes, "messages": flows}),
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    pairs = [
        (message[3], expected)
        for message, expected in zip(sent, json.loads(oracle.stdout), strict=True)
        if message[3] < end
    ]
    assert len(pairs) > 40
    # SimGrid rounds acknowledgments to whole bytes.
    assert [ours for ours, _ in pairs] == pytest.approx([theirs for _, theirs in pairs], abs=2e-4)


@pytest.mark.parametrize(
    "settings, measured",
    [
        (["nodes.count=6"], 5.2),
        (["nodes.count=6", FULL], 12.6),
        (["nodes.count=5", "protocol.name=sync_sgd"], 13.7),
        (["nodes.count=5", "protocol.name=async_sgd"], 10.7),
    ],
)
@pytest.mark.matrix(4)
def test_six_hosts_behind_token_buckets(box, settings, measured):
    """The times were measured in network namespaces with `tc tbf`."""
    network = "network={uplink='8Mbit/s', downlink='8Mbit/s'}"
    simulated = seconds(box, *settings, network, "training.steps=60", "compute.step_time_std=1ms")
    assert simulated == pytest.approx(measured, rel=0.2)


@pytest.mark.parametrize(
    "settings, per_step",
    [
        (["host=[{nodes=[0], uplink='8Mbit/s'}]"], 3),
        (["host=[{nodes=[0], downlink='8Mbit/s'}]"], 3),
        (["host=[{nodes=[0, 1], uplink='8Mbit/s'}]"], 4),
        # Node 0 sends its parameters once to the host of the three others, and acknowledges theirs.
        (["host=[{nodes=[0], uplink='8Mbit/s'}, {nodes=[1, 2, 3]}]"], 1.07),
        # An edge's limit counts no headers, and does not hold up other edges.
        (["network.message_overhead=1us", "link.bandwidth=8Mbit/s"], 0.95),
        (
            [
                "network.latency=1us",
                "link.bandwidth=8Mbit/s",
                "host=[{nodes=[0, 1]}, {nodes=[2, 3]}]",
            ],
            0.95,
        ),
    ],
)
@pytest.mark.matrix(3)
def test_messages_per_step_on_the_bottleneck(box, settings, per_step):
    total = seconds(box, FULL, "training.steps=40", "compute.step_time=1ms", *settings)
    # Peers exchange their weights between two steps, so 40 steps have 39 exchanges.
    assert total / 39 == pytest.approx(per_step * MESSAGE_SECONDS, rel=0.07)


def test_acknowledgments_load_the_reverse_direction(box):
    one_way = "topology={kind='edges', directed=true, edges=[0, 1, 1, 2, 2, 0]}"
    slow_downlink = "host=[{nodes=[0], downlink='8Mbit/s'}]"
    box.train("s", "nodes.count=3", "protocol.name=push_sum", one_way, slow_downlink)
    first = next(message for message in messages(box) if message[:2] == (0, 1))
    assert MESSAGE_SECONDS * 0.02 < first[3] - first[2] < MESSAGE_SECONDS * 0.25


def test_latencies_add_up_along_a_route(box):
    (box.path / "m.csv").write_text("from,to,rtt\na,2,20ms\na,3,40ms\n2,3,60ms\n3,2,80ms\n")
    box.train(
        "s",
        FULL,
        "data.height=2",
        "network={latency='1ms', matrix='m.csv'}",
        "host=[{nodes=[0], site='a', latency='2ms'}, {nodes=[1], site='a'}]",
        "site=[{name='a', latency='4ms'}]",
        "edge=[{from=1, to=3, latency='8ms', bidirectional=false}]",
    )
    found = {
        (source, destination): round(1e3 * (end - start))
        for source, destination, start, end, _ in messages(box)
    }
    expected = {(0, 1): 3, (0, 2): 16, (2, 0): 16, (1, 3): 32, (3, 1): 24, (2, 3): 30, (3, 2): 40}
    assert {ends: found[ends] for ends in expected} == expected


def test_transfers_that_outlast_the_timeout_cause_no_warning(box):
    box.train("s", "network.uplink=400kbit/s", "communication.timeout=800ms")
    assert summary(box)["warnings"] == []


def test_packet_loss_delays_messages_and_loses_none(box):
    network = ["network.uplink=100Mbit/s", "network.latency=20ms", "training.steps=30"]
    clean = seconds(box, *network, out="clean")
    assert seconds(box, *network, "network.packet_loss=0.03") > 2 * clean
    assert summary(box)["status"] == "ok"
    assert (box.path / "out/0.safetensors").read_bytes() == (
        box.path / "clean/0.safetensors"
    ).read_bytes()


@pytest.mark.parametrize(
    "settings",
    [
        ["link={jitter='3ms', duplicate=0.2, message_loss=0.1}", "communication.timeout=400ms"],
        ["protocol.name=async_sgd", "topology.kind=ring"],
        ["fault=[{node=3, kind='restart', at='700ms', duration='500ms'}]"],
    ],
)
@pytest.mark.matrix(3)
def test_runs_are_reproducible_from_any_snapshot(box, settings):
    box.train("s", *NOISY, *settings)
    expected = events(box)
    box.train("s", *NOISY, *settings, out="threads", threads=3)
    assert events(box, "threads") == expected
    box.train("s", *NOISY, *settings, "recording.level=off", out="off")
    assert summary(box, "off")["nodes"] == summary(box)["nodes"]
    assert summary(box, "off")["virtual_seconds"] == summary(box)["virtual_seconds"]
    box.command("replay", "out/run.caps", "--verify")
    at = f"--at={len(expected) * 2 // 3}"
    box.command("fork", "out/run.caps", at, "--out=same")
    assert events(box, "same") == expected
    assert "snapshot" in (box.path / "same/log.txt").read_text()


@pytest.mark.parametrize(
    "before, change, is_faster",
    [
        (NOISY, "site=[{name='a', uplink='1Mbit/s'}]", False),
        (["network.uplink=2Mbit/s"], "network.uplink=unlimited", True),
        ([], "network.uplink=2Mbit/s", False),
    ],
)
@pytest.mark.matrix(3)
def test_a_fork_changes_the_network(box, before, change, is_faster):
    total = seconds(box, "recording.snapshot_every=2steps", *before)
    fork = ["fork", "out/run.caps", f"--at={len(events(box)) // 2}", f"--set={change}"]
    box.command(*fork, "--out=fork")
    ratio = summary(box, "fork")["virtual_seconds"] / total
    assert ratio < 0.9 if is_faster else ratio > 1.3
    box.command(*fork, "--from-start", "--out=from_start")
    assert events(box, "from_start") == events(box, "fork")
    box.command("replay", "fork/run.caps", "--verify")


TWO_SITES = """
site = [{name = "a", uplink = "8Mbit/s", latency = "1ms"}, {name = "b"}]
host = [{nodes = [0, 1], site = "a"}, {nodes = [2, 3], site = "b"}]
"""


def test_an_override_sets_a_key_in_every_table(box):
    (box.path / "s.toml").write_text(SCENARIO + TWO_SITES)
    sites = "site=[{name='a', uplink='1Mbit/s', latency='1ms'}, {name='b', uplink='1Mbit/s'}]"
    overrides = {"each": "site.uplink=1Mbit/s", "all": sites}
    total = seconds(box)
    for name, override in overrides.items():
        assert seconds(box, override, out=name) > 2 * total
        box.command("fork", "out/run.caps", "--at=20", f"--set={override}", f"--out=fork_{name}")
    assert events(box, "each") == events(box, "all")
    assert events(box, "fork_each") == events(box, "fork_all") != events(box)
    box.command("replay", "fork_each/run.caps", "--verify")
    for invalid in "site.uplink=fast", "site.uplinc=1Mbit/s":
        assert f"error: --set {invalid}: " in box.train("s", invalid, out="bad", code=2)


def test_compare_varies_a_key_in_every_table(box):
    (box.path / "s.toml").write_text(SCENARIO + TWO_SITES)
    flags = ["--vary=site.uplink=1Mbit/s,10Mbit/s", "--figure", "--threads=1", "--json"]
    slow, fast = json.loads(box.command("compare", "s.toml", "--out=out", *flags))["cells"]
    slow, fast = (cell["metrics"]["virtual_seconds"]["mean"] for cell in (slow, fast))
    assert slow > 2 * fast
    assert "site.uplink" in (box.path / "out/utilization.svg").read_text()


def test_a_fork_pins_its_matrix(box):
    box.train("s", "nodes.count=2")
    (box.path / "m.csv").write_text("from,to,latency\n0,1,50ms\n")
    box.command("fork", "out/run.caps", "--at=10", "--set=network.matrix=m.csv", "--out=fork")
    box.command("replay", "fork/run.caps", "--verify")
    (box.path / "m.csv").write_text("from,to,latency\n0,1,60ms\n")
    assert "SHA-256" in box.command("replay", "fork/run.caps", "--verify", code=2)


def test_a_fork_cannot_move_nodes(box):
    box.train("s", "network.uplink=8Mbit/s")
    move = "--set=host=[{nodes=[0, 1]}]"
    assert "host.nodes" in box.command("fork", "out/run.caps", "--at=20", move, code=2)


@pytest.mark.parametrize(
    "text, error",
    [
        ("[network]\nuplink = '20Mb/s'", "s.toml:8:10: network.uplink: '20Mb/s' is not a valid"),
        ("[[host]]\nnodes = [4]", "s.toml:8:9: host[0].nodes: there is no node 4"),
        ("[[host]]\nnodes = [1]\n[[host]]\nnodes = [1]", "s.toml:10:9: host[1].nodes: node 1 is"),
        ("[[host]]\nnodes = [1]\nsite = 'eu'", "s.toml:9:8: host[0].site: unknown site 'eu'"),
        ("[[host]]\nnodes = [1]\nname = '2'", "s.toml:9:8: host[0].name: '2' is the name"),
        ("[[site]]\nname = 'eu'", "s.toml:7:1: site[0]: no [[host]] has"),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_keys(box, text, error):
    (box.path / "s.toml").write_text(SCENARIO + text)
    assert error in box.command("check", "s.toml", code=2)


@pytest.mark.parametrize(
    "text, error",
    [
        ("from,to,latency\n0,1,5\n", "m.csv:2: '5' is not a valid duration"),
        ("from,to,bandwidth\n0,1,1Gbit/s\n0,2,fast\n", "m.csv:3: 'fast' is not a valid bandwidth"),
        ("from,to,packet_loss\n0,1,3%\n", "m.csv:2: '3%' is not a valid packet loss"),
        ("from,to,latency\n0,eu,5ms\n", "m.csv:2: unknown host or site 'eu'"),
        ("from,to,latency\n0,1,5ms\n0,2,5ms\n", "m.csv:3: no row connects '1' and '2'"),
        ("from,to,latency\n0,1,5ms\n0,1,6ms\n", "m.csv:3: line 2 already describes"),
        ("from,to,delay\n0,1,5ms\n", "m.csv:1: unknown column 'delay'"),
        ("from,to,latency\n0,1\n", "m.csv:2: has 2 fields, expected 3"),
        ("", "m.csv:1: expected a header"),
    ],
)
@pytest.mark.matrix(3)
def test_invalid_matrices(box, text, error):
    (box.path / "m.csv").write_text(text)
    settings = ["--set=network.matrix=m.csv", "--set=nodes.count=3"]
    assert error in box.command("check", "s.toml", *settings, code=2)
