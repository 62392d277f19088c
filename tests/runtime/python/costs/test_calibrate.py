"""`calibrate` recovers known parameters and predicts runs that it has not seen."""

import contextlib
import json
import re
import sqlite3
import tomllib

import pytest

# A message with all parameters has 31 kB.
SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 400, test = 20, height = 28, width = 28 }
model.name = "logistic"
training = { steps = 15, batch_size = 5 }
compute = { step_time = "8ms", step_time_std = "1ms" }
evaluation = { every = "1000 steps", mean_model = false }
"""
SYNC = "protocol.name=sync_sgd"
UNITS = {"ns": 1e-6, "us": 1e-3, "ms": 1, "s": 1e3, "kbit/s": 1e-3, "Mbit/s": 1, "Gbit/s": 1e3}


def number(text):
    """Returns a time in ms or a capacity in Mbit/s."""
    value, unit = re.fullmatch(r"([\d.]+)(\D+)", text).groups()
    return float(value) * UNITS[unit]


def network(uplink, downlink, latency):
    return (
        f"network={{uplink='{uplink}Mbit/s', downlink='{downlink}Mbit/s', latency='{latency}ms'}}"
    )


def record(sandbox, *settings, **options):
    """Runs the scenario whose known parameters `calibrate` is to recover."""
    (sandbox.path / "true.toml").write_text(SCENARIO)
    sandbox.train("true", *settings, **options)


def calibrate(sandbox, *flags):
    """Returns the report and the written scenario."""
    report = sandbox.command("calibrate", "out", "--out=fit.toml", "--json", "--force", *flags)
    return json.loads(report), tomllib.loads((sandbox.path / "fit.toml").read_text())


def run_time(sandbox, out):
    return json.loads((sandbox.path / out / "summary.json").read_text())["virtual_seconds"]


def assert_network(fit, uplink, downlink, latency, tolerance=0.02):
    fitted = [number(fit["network"][key]) for key in ("uplink", "downlink", "latency")]
    assert fitted == pytest.approx([uplink, downlink, latency], rel=tolerance, abs=0.1)


@pytest.mark.parametrize("link", [(8, 8, 0), (20, 20, 15), (10, 25, 5), (30, 12, 2)])
@pytest.mark.matrix(4)
def test_recovers_the_network(sandbox, link):
    record(sandbox, SYNC, network(*link))
    report, fit = calibrate(sandbox)
    assert_network(fit, *link)
    assert fit["network"]["message_overhead"] == "0s"
    assert "host" not in fit
    assert "node" not in fit
    assert report["network"].items() <= fit["network"].items()
    assert report["compute"].items() <= fit["compute"].items()
    assert report["status"]["network.uplink"] == report["status"]["network.downlink"] == "fitted"
    assert report["error"] < 0.03


@pytest.mark.long
def test_recovers_the_message_overhead(sandbox):
    record(sandbox, SYNC, network(100, 100, 3), "network.message_overhead=5ms")
    _, fit = calibrate(sandbox)
    assert number(fit["network"]["message_overhead"]) == pytest.approx(5, rel=0.05)


@pytest.mark.long
def test_recovers_the_host_costs_on_known_links(sandbox):
    links = network(100, 100, 3)
    record(sandbox, SYNC, links, "network={sync_overhead='30ms', host_rate='40Mbit/s'}")
    _, fit = calibrate(sandbox, f"--set={links}")
    assert number(fit["network"]["sync_overhead"]) == pytest.approx(30, rel=0.05)
    assert number(fit["network"]["host_rate"]) == pytest.approx(40, rel=0.05)


@pytest.mark.parametrize(
    "unseen",
    [
        ["protocol.name=dsgd", "topology.kind=full", "nodes.count=10"],
        ["protocol.name=allreduce_sgd", "model={name='mlp', hidden=[20]}"],
        ["protocol.name=async_sgd", "protocol.compressor=top_k"],
    ],
)
@pytest.mark.matrix(3)
def test_predicts_an_unseen_run(sandbox, unseen):
    link = network(10, 25, 5)
    record(sandbox, SYNC, link)
    calibrate(sandbox)
    sandbox.train("true", link, *unseen, out="true")
    sandbox.train("fit", *unseen, out="predicted")
    assert run_time(sandbox, "predicted") == pytest.approx(run_time(sandbox, "true"), rel=0.03)
    assert run_time(sandbox, "predicted") != pytest.approx(run_time(sandbox, "out"), rel=0.1)


@pytest.mark.long
def test_a_link_that_is_no_bottleneck_gets_a_lower_bound(sandbox):
    # Three workers together send 15 Mbit/s.
    record(sandbox, SYNC, "nodes.count=3", network(5, 1000, 2))
    report, fit = calibrate(sandbox)
    assert report["status"]["network.uplink"] == "fitted"
    assert report["status"]["network.downlink"] == "lower_bound"
    assert 5 <= number(fit["network"]["downlink"]) < 1000


@pytest.mark.long
def test_equal_message_sizes_do_not_determine_the_latency(sandbox):
    record(sandbox, network(10, 10, 5), "network.packet_loss=0.001")
    report, _ = calibrate(sandbox)
    assert report["status"]["network.latency"] == "undetermined"
    assert "network.latency=T" in report["notes"][0]


def test_injected_link_delays_are_not_counted_twice(sandbox):
    record(sandbox, "link.latency=7ms", "edge=[{from=0, to=1, bandwidth='1MB/s'}]")
    _, fit = calibrate(sandbox)
    assert fit["network"]["uplink"] == fit["network"]["downlink"] == "unlimited"
    assert fit["network"]["latency"] == "0s"
    sandbox.train("fit", out="again")
    assert run_time(sandbox, "again") == pytest.approx(run_time(sandbox, "out"), rel=0.03)


def test_step_time_includes_injected_delays(sandbox):
    slow = "node=[{id=1, slowdown=2}]"
    record(sandbox, "compute.delay=4ms", "training.accumulation_steps=2", slow, "training.steps=40")
    report, fit = calibrate(sandbox)
    assert number(fit["compute"]["step_time"]) == pytest.approx(8 + 4 / 2, rel=0.05)
    assert number(fit["compute"]["step_time_std"]) == pytest.approx(1, rel=0.4)
    assert fit["compute"]["delay"] == "0s"
    assert list(report["nodes"]) == ["1"]
    assert number(fit["node"][0]["step_time"]) == pytest.approx(16 + 4 / 2, rel=0.05)
    assert "node" not in calibrate(sandbox, "--pooled")[1]


@pytest.mark.long
def test_finds_a_slow_host(sandbox):
    slow = "host=[{nodes=[2], uplink='3Mbit/s'}]"
    record(sandbox, SYNC, network(20, 20, 2), slow)
    report, fit = calibrate(sandbox)
    assert_network(fit, 20, 20, 2, tolerance=0.05)
    assert list(report["hosts"]) == ["2"]
    assert number(fit["host"][0]["uplink"]) == pytest.approx(3, rel=0.05)
    assert calibrate(sandbox, "--pooled")[0]["hosts"] == {}


@pytest.mark.long
def test_a_host_receives_a_payload_once(sandbox):
    record(sandbox, SYNC, network(10, 10, 2), "host=[{nodes=[0, 1]}, {nodes=[2, 3]}]")
    assert_network(calibrate(sandbox)[1], 10, 10, 2)


def test_processes_become_hosts(sandbox):
    record(sandbox, "clock.kind=real", flags=["--processes=2"])
    _, fit = calibrate(sandbox)
    assert [len(host["nodes"]) for host in fit["host"]] == [2, 2]
    sandbox.train("fit", out="again")
    assert "host" not in calibrate(sandbox, "--pooled")[1]


def test_given_keys_are_not_fitted(sandbox):
    record(sandbox, SYNC, network(10, 10, 5), "training.steps=4")
    report, fit = calibrate(sandbox, "--set=network.latency=1ms", "--set=network.packet_loss=1e-4")
    assert (fit["network"]["latency"], fit["network"]["packet_loss"]) == ("1ms", 1e-4)
    assert report["status"]["network.latency"] == "given"
    error = sandbox.command("calibrate", "out", "--set=nodes.count=9", code=2)
    assert "only keys of [network]" in error


@pytest.mark.long
def test_recovers_a_lossy_network(sandbox):
    record(sandbox, SYNC, network(10, 10, 5), "network.packet_loss=0.01", "training.steps=40")
    assert_network(calibrate(sandbox)[1], 10, 10, 5, tolerance=0.1)


@pytest.mark.long
def test_uncertain_clocks_determine_only_the_round_trip(sandbox):
    """The recording is edited so that the clock of the server, node 4, is 20 ms ahead."""
    record(sandbox, SYNC, network(10, 10, 5))
    with contextlib.closing(sqlite3.connect(sandbox.path / "out" / "run.caps")) as database:
        database.executescript("""
            UPDATE event SET time = time + 20000000 WHERE destination = 4;
            UPDATE event SET sent = sent + 20000000 WHERE source = 4;
            INSERT INTO meta VALUES ('clock_uncertainty', '100000000');""")
    report, _ = calibrate(sandbox)
    assert "clocks may differ by 100.0 ms" in report["notes"][0]
    assert "fitted" not in report["status"].values()
    sandbox.train("fit", out="again")
    assert run_time(sandbox, "again") == pytest.approx(run_time(sandbox, "out"), rel=0.1)


def test_hosts_that_warm_up_are_not_taken_for_latency(sandbox):
    """The recording is edited into a real run in which three workers' pulls arrive 50 ms late."""
    record(sandbox, SYNC, network(10, 10, 1), "network.queueing=fair")
    with contextlib.closing(sqlite3.connect(sandbox.path / "out" / "run.caps")) as database:
        database.executescript("""
            UPDATE event SET time = time + 50000000 WHERE kind = 'pull' AND source > 0;
            UPDATE meta SET value = 'real' WHERE key = 'clock';""")
    assert number(calibrate(sandbox, "--pooled")[1]["network"]["latency"]) < 2
    _, fit = calibrate(sandbox, "--pooled", "--set=network.latency=1ms")
    assert_network(fit, 10, 10, 1)
    assert fit["network"]["message_overhead"] == "0s"


def test_a_fork_does_not_add_the_network_to_measured_latencies(sandbox):
    record(sandbox, network(10, 10, 5), "clock.kind=real")
    sandbox.command("fork", "out", "--at=30", "--out=fork")
    fork = tomllib.loads((sandbox.path / "fork" / "scenario.toml").read_text())
    assert fork["link"]["trace"]
    assert fork["network"]["uplink"] == "unlimited"
