"""The report's time breakdown, on runs whose answer can be worked out by hand."""

import csv
import json
import re
import sqlite3

import pytest
from pytest import approx

STEPS = 10
STEP_TIME = 0.01
# D-SGD sends after each step but the last, and computes a gradient meanwhile.
EXCHANGES = STEPS - 1
SCENARIO = f"""
nodes.count = 4
data = {{name = "synthetic", height = 50, width = 50, train = 64, test = 16, classes = 10}}
model.name = "logistic"
training = {{steps = {STEPS}, batch_size = 4}}
protocol.name = "dsgd"
topology.kind = "ring"
compute.step_time = "10ms"
"""
PAYLOAD = 4 * (50 * 50 + 1) * 10
# An Ethernet frame of 1,514 bytes carries 1,448 bytes of a TCP stream.
WIRE_BYTES = PAYLOAD * 1514 / 1448
# The time of one message at 8 Mbit/s.
MESSAGE_TIME = WIRE_BYTES / 1e6
# With fair queueing, all workers receive the parameters at the same time.
SERVER = ["protocol.name=sync_sgd", "network.queueing=fair"]
PARTS = ["compute", "transfer", "latency", "waiting", "offline", "unsampled"]


def report(sandbox, out="out", flags=()):
    """Returns the data of the report, without the time to draw it."""
    output = sandbox.command("report-data", out, "--quiet", "--classify=none", *flags)
    return json.loads(output[output.index("{") :])["analysis"]["time_breakdown"]


def breakdown(sandbox, *settings, flags=()):
    (sandbox.path / "timed.toml").write_text(SCENARIO)
    sandbox.train("timed", *settings, flags=flags)
    return report(sandbox)


def query(sandbox, sql):
    connection = sqlite3.connect(sandbox.path / "out" / "run.caps")
    rows = connection.execute(sql).fetchall()
    connection.close()
    return rows


def assert_time(node, rel=1e-6, **expected):
    """Parts that are not given must be zero."""
    actual = {part: node[part] for part in PARTS}
    assert actual == approx({part: expected.get(part, 0) for part in PARTS}, rel=rel, abs=1e-9)


def links_of(result):
    return {link["name"]: link for link in result["links"]}


@pytest.mark.parametrize("table", ["link", "network"])
@pytest.mark.matrix(2)
def test_ring_with_latency_only(sandbox, table):
    # A small model fits into TCP's initial window.
    result = breakdown(sandbox, f"{table}.latency=30ms", "data.height=4", "data.width=4")
    for node in result["nodes"]:
        assert_time(node, compute=STEPS * STEP_TIME, latency=EXCHANGES * (0.03 - STEP_TIME))
    assert result["links"] == []
    assert result["findings"] == [
        "On average, a node is in the run for 0.28 s: 36 % compute, 64 % latency."
    ]


def test_jitter_is_latency(sandbox):
    result = breakdown(sandbox, "link.latency=30ms", "link.jitter=10ms")
    assert all(node["transfer"] == 0 and node["latency"] > 0.1 for node in result["nodes"])


def test_one_straggler(sandbox):
    result = breakdown(sandbox, "topology.kind=full", "node=[{id=2, slowdown=4}]")
    assert_time(result["nodes"].pop(2), compute=4 * STEPS * STEP_TIME)
    # The others finish with the straggler's last message.
    for node in result["nodes"]:
        assert_time(node, compute=STEPS * STEP_TIME, waiting=(4 * EXCHANGES - STEPS) * STEP_TIME)


def test_delay_that_spreads_from_a_straggler_is_waiting(sandbox):
    settings = ["nodes.count=8", "link.latency=30ms", "node=[{id=0, slowdown=10}]"]
    node = breakdown(sandbox, *settings)["nodes"][3]
    # Each step waits for one message, not for the three hops from the straggler.
    assert node["latency"] <= EXCHANGES * 0.03 + 1e-9
    assert node["waiting"] > 0.2


@pytest.mark.parametrize("protocol, latency", [("dsgd", "20ms"), ("gradient_tracking", "8ms")])
def test_latency_that_a_straggler_hides_is_waiting(sandbox, protocol, latency):
    settings = f"protocol.name={protocol}", "nodes.count=8", "training.steps=60"
    small = "data.height=4", "data.width=4"
    result = breakdown(sandbox, *settings, *small, f"link.latency={latency}", "node.0.slowdown=3")
    # The straggler hardly waits, so no network would be faster.
    assert result["nodes"][0]["compute"] > 0.98 * result["nodes"][0]["total"]
    mean = result["overview"][0]
    assert mean["latency"] < 0.03 * mean["total"]
    assert re.search(r"It waits for node 0 \((9\d|100) %", result["findings"][0])


@pytest.mark.parametrize(
    "settings",
    [
        ["edge.0-1.latency=100ms"],
        ["edge.0-1.bandwidth=1MB/s"],
        ["link.latency=30ms", "link.jitter=10ms"],
        ["link.latency=50ms", "protocol.name=ad_psgd"],
    ],
)
def test_a_node_that_the_network_delays_is_no_straggler(sandbox, settings):
    mean = breakdown(sandbox, "nodes.count=8", *settings)["overview"][0]
    assert mean["waiting"] < 0.02 * (mean["latency"] + mean["transfer"])


def test_the_last_round_waits_for_its_straggler(sandbox):
    rounds = "protocol={name='fedavg', local_steps=1}", "training={rounds=1, batch_size=4}"
    result = breakdown(sandbox, *rounds, "link.latency=5ms", "node.3.slowdown=3")
    assert_time(result["nodes"][0], compute=STEP_TIME, latency=0.01, waiting=2 * STEP_TIME)
    assert "It waits for client 3 (100 %" in result["findings"][0]


def test_all_hops_of_an_all_reduce_count(sandbox):
    result = breakdown(sandbox, "protocol.name=allreduce_sgd", "link.latency=30ms")
    # One pass around the ring at the start, then 2 (n - 1) hops per step.
    hops = 4 + STEPS * 2 * (4 - 1)
    for node in result["nodes"]:
        assert_time(node, compute=STEPS * STEP_TIME, latency=hops * 0.03)


def test_server_behind_a_slow_uplink(sandbox):
    result = breakdown(sandbox, *SERVER, "host=[{nodes=[4], name='hub', uplink='8Mbit/s'}]")
    [(sent,)] = query(sandbox, "SELECT count(*) FROM event WHERE source = 4 AND bytes > 1000")
    assert sent >= 4 * STEPS
    # The acknowledgments of the gradients share the uplink: 66 bytes per two frames.
    busy = (sent + 4 * STEPS * 33 / 1514) * MESSAGE_TIME
    for worker in result["nodes"][:4]:
        assert_time(worker, rel=0.01, compute=STEPS * STEP_TIME, transfer=busy)
    assert result["links"][0]["name"] == "uplink of host hub"
    [link] = result["links"]
    assert link["utilization"] == approx(busy / (busy + STEPS * STEP_TIME), rel=0.01)
    assert "--set host.uplink=16Mbit/s" in sandbox.command(
        "report", "out", "--force", "--tables=tables", "--charts=charts"
    )
    with open(sandbox.path / "tables" / "time.csv") as file:
        rows = list(csv.DictReader(file))
    assert [float(row["transfer"]) for row in rows] == [
        node["transfer"] for node in result["nodes"]
    ]
    assert "worker 0, transfer: " in (sandbox.path / "charts" / "time.svg").read_text()
    page = (sandbox.path / "out" / "report.html").read_text()
    assert result["findings"][0] in page
    assert "twice the uplinks" in page


def test_shared_site_link(sandbox):
    hosts = ", ".join(f"{{nodes=[{node}], site='lab'}}" for node in range(2))
    result = breakdown(
        sandbox,
        "topology.kind=full",
        "network.uplink=1Gbit/s",
        f"host=[{hosts}]",
        "site=[{name='lab', uplink='8Mbit/s'}]",
    )
    assert result["links"][0]["name"] == "uplink of site lab"
    # Each step, four messages leave the site, and four that enter are acknowledged.
    expected = EXCHANGES * 4 * WIRE_BYTES * (1 + 33 / 1514)
    assert result["links"][0]["bytes"] == approx(expected, rel=0.01)
    assert result["links"][0]["utilization"] > 0.95
    assert result["links"][1]["utilization"] < 0.01


def test_payload_crosses_once_per_host(sandbox):
    result = breakdown(
        sandbox, "topology.kind=full", "host=[{nodes=[0], uplink='8Mbit/s'}, {nodes=[1, 2, 3]}]"
    )
    [link] = result["links"]
    assert link["bytes"] == approx(EXCHANGES * WIRE_BYTES * (1 + 3 * 33 / 1514), rel=0.015)


def test_duplicates_cross_once(sandbox):
    result = breakdown(sandbox, "link.bandwidth=1MB/s", "link.duplicate=1")
    assert result["links"][0]["bytes"] == approx(EXCHANGES * PAYLOAD, rel=0.01)


def test_edge_bandwidth_is_a_link(sandbox):
    result = breakdown(sandbox, "edge=[{from=0, to=1, bandwidth='1MB/s', latency='5ms'}]")
    assert set(links_of(result)) == {"edge from node 0 to node 1", "edge from node 1 to node 0"}
    transfer = EXCHANGES * (PAYLOAD / 1e6 - STEP_TIME)
    assert_time(result["nodes"][0], rel=0.01, compute=0.1, transfer=transfer, latency=0.045)


def test_offline_time(sandbox):
    faults = [
        "{node=1, kind='restart', at='100ms', duration='200ms'}",
        "{node=2, kind='join', at='150ms'}",
        "{node=3, kind='crash', at='500ms'}",
    ]
    result = breakdown(sandbox, "training.steps=60", f"fault=[{', '.join(faults)}]")
    [(end,)] = query(sandbox, "SELECT max(time) / 1e9 FROM event")
    offline = [node["offline"] for node in result["nodes"]]
    assert offline == approx([0, 0.2, 0.15, end - 0.5], abs=STEP_TIME)
    assert [node["total"] for node in result["nodes"]] == approx([end] * 4)


def test_unsampled_clients_do_not_wait(sandbox):
    sampling = "protocol={name='fedavg', clients_per_round=1, local_steps=1}"
    result = breakdown(sandbox, sampling, "training={rounds=8, batch_size=4}")
    assert result["overview"][0]["name"] == "mean of clients"
    assert_time(result["overview"][0], compute=2 * STEP_TIME, unsampled=6 * STEP_TIME)


def test_clients_are_unsampled_from_the_start(sandbox):
    """These clients have no event before their first round, and most have none at all."""
    sampling = "protocol={name='fedavg', clients_per_round=1, local_steps=1}"
    result = breakdown(sandbox, sampling, "training={rounds=4, batch_size=4}", "nodes.count=16")
    assert_time(result["overview"][0], compute=STEP_TIME / 4, unsampled=3.75 * STEP_TIME)


def test_offline_clients_are_not_unsampled(sandbox):
    """Client 1 drops out of some rounds, and client 3 is never online."""
    trace = sandbox.path / "trace.csv"
    trace.write_text("client,start,end,period\n0,0,inf,\n1,0,0.025,0.1\n2,0.3,inf,\n")
    settings = "protocol={name='fedavg', local_steps=1}", "training={duration='1s', batch_size=4}"
    clients = breakdown(sandbox, *settings, "availability.file=trace.csv")["nodes"][:4]
    assert [client["offline"] for client in clients] == approx([0, 0.75, 0.3, 1], abs=1e-3)
    assert [client["total"] for client in clients] == approx([1] * 4, abs=2 * STEP_TIME)
    trace.unlink()
    assert any("count as unsampled" in note for note in report(sandbox)["notes"])


def test_uploads_do_not_count_as_unsampled(sandbox):
    sampling = "protocol={name='fedavg', clients_per_round=1, local_steps=1}"
    result = breakdown(sandbox, sampling, "training={rounds=8, batch_size=4}", "link.latency=10ms")
    # A round is a download, a step and an upload, which three of four clients sit out.
    assert result["overview"][0]["unsampled"] == approx(8 * (0.02 + STEP_TIME) * 3 / 4)


@pytest.mark.parametrize("protocol", ["allreduce_sgd", "async_sgd", "fedavg", "ad_psgd"])
@pytest.mark.matrix(4)
def test_parts_sum_to_the_time_of_each_node(sandbox, protocol):
    network = ["network.uplink=50Mbit/s", "network.latency=2ms", "compute.step_time_std=3ms"]
    result = breakdown(sandbox, f"protocol.name={protocol}", *network)
    spans = query(sandbox, "SELECT (max(time) - min(time)) / 1e9 FROM event GROUP BY destination")
    if protocol == "fedavg":  # a client has events only in its rounds, but exists with its server
        spans = spans[-1:] * len(spans)
    assert [sum(node[part] for part in PARTS) for node in result["nodes"]] == approx(
        [span for (span,) in spans]
    )
    assert result["overview"][0]["transfer"] > 0


@pytest.mark.parametrize("flags", [[], ["--processes=2"]])
@pytest.mark.matrix(2)
def test_real_clock(sandbox, flags):
    result = breakdown(sandbox, "clock.kind=real", "link.latency=20ms", flags=flags)
    assert "On the real clock" in result["notes"][0]
    # Every step waits for messages, which a node's own delay can hide in part.
    assert 0 < result["overview"][0]["latency"] <= result["overview"][0]["total"]
    assert all(node["compute"] > 0 for node in result["nodes"])


def test_fork_that_changes_the_network(sandbox):
    breakdown(sandbox, *SERVER, "link.latency=5ms")
    # The first pull takes 10 ms and each step 20 ms, so the sixth step has just begun.
    [(half,)] = query(sandbox, "SELECT max(sequence) FROM event WHERE time <= 110000000")
    changes = ["--set=link.latency=30ms", "--set=link.bandwidth=1MB/s", "--set=optimizer.lr=0.01"]
    sandbox.command("fork", "out/run.caps", f"--at={half}", *changes, "--out=fork")
    result = report(sandbox, "fork")
    transfer = 10 * PAYLOAD / 1e6
    latency = 12 * 0.005 + 10 * 0.03
    assert_time(result["nodes"][0], rel=0.01, compute=0.1, transfer=transfer, latency=latency)
    since_fork = transfer + 10 * 0.03 + 5 * STEP_TIME
    assert result["links"][0]["utilization"] == approx(transfer / 2 / since_fork, rel=0.01)
    assert result["notes"] == [
        "Link utilization covers the time since the network changed at 0.11 s."
    ]


def test_missing_matrix_file(sandbox):
    matrix = sandbox.path / "matrix.csv"
    matrix.write_text("from,to,latency,bandwidth\n0,1,5ms,8Mbit/s\n")
    result = breakdown(sandbox, "nodes.count=2", f"network.matrix={matrix}")
    assert result["links"][0]["name"] == "link from 0 to 1"
    matrix.unlink()
    without = report(sandbox)
    assert "matrix.csv" in without["notes"][0]
    assert without["nodes"][0]["total"] == approx(result["nodes"][0]["total"])


def test_python_task_needs_no_trust(sandbox):
    sandbox.train("ring", "network.uplink=100kbit/s")
    assert report(sandbox)["links"][0]["name"].startswith("uplink")


def test_recording_without_events(sandbox):
    result = breakdown(sandbox, "recording.level=metrics")
    assert result["nodes"] == []
    assert "recording.level" in result["notes"][0]


def test_overview_of_a_large_run_shows_the_straggler(sandbox):
    small = ["data.height=2", "data.width=2", "data.train=400", "training.steps=3"]
    result = breakdown(sandbox, "nodes.count=100", *small, "node=[{id=57, slowdown=4}]")
    assert len(result["nodes"]) == 100
    names = [row["name"] for row in result["overview"]]
    assert len(names) == 17
    assert names[0] == "mean of nodes"
    assert {"node 56", "node 57", "node 58"} <= set(names)
