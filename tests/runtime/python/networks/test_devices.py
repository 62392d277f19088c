"""The device table equals [[node]] and [[host]] tables, and is an input like any other file."""

import random

import pytest

from costs.test_speedups import speedups
from networks.test_network import events, query, seconds, summary
from networks.test_real_network import MESSAGE_BYTES, second_host, training_seconds, weights

SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 200, test = 20, height = 10, width = 10 }
model.name = "logistic"
training = { rounds = 6, batch_size = 10 }
protocol.name = "fedavg"
devices.file = "d.csv"
"""
# Client 2 has no row, and the others are not in order.
TABLE = """\
uplink,client,speed,downlink
200kB/s,3,0.25,
50kB/s,0,2,1Mbit/s
,1,,unlimited
"""
NO_TABLE = "devices.file=''"
SPEEDS = "node=[{id=0, slowdown=0.5}, {id=3, slowdown=4}]"
COMMON = "network={uplink='400kB/s', downlink='300kB/s', latency='2ms'}"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    (sandbox.path / "d.csv").write_text(TABLE)
    return sandbox


def hosts(first="uplink='50kB/s', downlink='1Mbit/s'", last="uplink='200kB/s'"):
    """The links of `TABLE` as [[host]] tables."""
    others = "{nodes=[1], downlink='unlimited'}, {nodes=[2]}"
    return f"host=[{{nodes=[0], {first}}}, {others}, {{nodes=[3], {last}}}]"


@pytest.mark.parametrize(
    ("with_table", "without"),
    [
        ([], [SPEEDS, hosts()]),
        (
            ["compute.slowdown=3", "node=[{id=3, slowdown=2}]"],
            ["compute.slowdown=3", "node=[{id=0, slowdown=1.5}, {id=3, slowdown=8}]", hosts()],
        ),
        (
            ["host=[{nodes=[0], uplink='400kB/s', latency='5ms'}]"],
            [SPEEDS, hosts("uplink='400kB/s', downlink='1Mbit/s', latency='5ms'")],
        ),
        (
            ["devices={uplink_scale=0.5, downlink_scale=4}"],
            [SPEEDS, hosts("uplink='25kB/s', downlink='4Mbit/s'", "uplink='100kB/s'")],
        ),
    ],
    ids=["alone", "slowdown", "host", "scales"],
)
@pytest.mark.parametrize("protocol", ["fedavg", "fedbuff"])
@pytest.mark.matrix(4)
def test_a_row_equals_a_node_and_a_host_table(box, protocol, with_table, without):
    common = [COMMON, f"protocol.name={protocol}"]
    box.train("s", *common, *with_table)
    box.train("s", *common, NO_TABLE, *without, out="tables")
    assert events(box) == events(box, "tables")
    assert summary(box)["warnings"] == []


def test_peers_have_devices_too(box):
    (box.path / "s.toml").write_text(SCENARIO.replace("rounds", "steps").replace("fedavg", "dsgd"))
    box.train("s", COMMON)
    box.train("s", COMMON, NO_TABLE, SPEEDS, hosts(), out="tables")
    assert events(box) == events(box, "tables")


def test_a_speed_divides_the_step_time(box):
    (box.path / "d.csv").write_text("client,speed\n2,0.125\n")
    rounds, steps, step_time = 6, 5, 0.01
    assert seconds(box) == pytest.approx(rounds * steps * step_time * 8)


def check_real_run(box, flag):
    """Client 3 cannot upload faster than its link allows, wherever it runs."""
    (box.path / "d.csv").write_text("client,uplink\n3,40kB/s\n")
    box.train("s", out="simulated")
    box.train("s", flags=[flag])
    assert training_seconds(box) >= 6 * MESSAGE_BYTES / 40e3
    assert weights(box, "out") == weights(box, "simulated")


@pytest.mark.parametrize("flag", ["--clock=real", "--processes=2"])
def test_links_apply_on_the_real_clock(box, flag):
    check_real_run(box, flag)


@pytest.mark.long
def test_links_apply_across_hosts(box):
    with second_host(box, [1, 3]):
        check_real_run(box, "--hosts=hosts.toml")


def test_a_recording_pins_the_file(box):
    box.train("s")
    box.command("replay", "out/run.caps", "--verify")
    box.command("resume", "out", "--set=training.rounds=8")
    box.train("s", "training.rounds=8", out="longer")
    assert summary(box)["virtual_seconds"] == summary(box, "longer")["virtual_seconds"]
    (box.path / "d.csv").write_text(TABLE.replace("0.25", "0.5"))
    for command in [
        ("replay", "out/run.caps", "--verify"),
        ("resume", "out", "--set=training.rounds=9"),
        ("fork", "out/run.caps", "--at=10", "--out=fork"),
    ]:
        assert "d.csv: content does not match" in box.command(*command, code=2)


@pytest.mark.parametrize("change", ["devices.file=slow.csv", "devices.uplink_scale=0.1"])
def test_a_fork_changes_the_devices(box, change):
    (box.path / "slow.csv").write_text("client,speed,uplink\n1,0.02,10kB/s\n")
    total = seconds(box)
    middle = len(events(box)) // 2
    box.command("fork", "out/run.caps", f"--at={middle}", f"--set={change}", "--out=fork")
    assert events(box, "fork")[:middle] == events(box)[:middle]
    assert summary(box, "fork")["virtual_seconds"] > 1.5 * total
    box.command("replay", "fork/run.caps", "--verify")


def test_a_fork_pins_its_new_file(box):
    box.train("s")
    (box.path / "new.csv").write_text("client,speed\n1,0.5\n")
    box.command("fork", "out/run.caps", "--at=10", "--set=devices.file=new.csv", "--out=fork")
    (box.path / "new.csv").write_text("client,speed\n1,0.4\n")
    assert "SHA-256" in box.command("replay", "fork/run.caps", "--verify", code=2)


@pytest.mark.long
def test_a_study_notices_a_changed_file(box):
    (box.path / "a.study.toml").write_text('base = "s.toml"\n')
    box.command("study", "a.study.toml", "--out=study")
    assert "1 of 1 runs done" in box.command("study", "a.study.toml", "--out=study")
    (box.path / "d.csv").write_text(TABLE.replace("0.25", "0.5"))
    assert "0 of 1 runs done" in box.command("study", "a.study.toml", "--out=study")


def test_snapshots_hold_no_copy_of_the_table(box):
    clients, draw = 4000, random.Random(1)
    rows = (f"{i},{draw.uniform(1, 2)},{draw.uniform(1, 2)}MB/s\n" for i in range(clients))
    (box.path / "d.csv").write_text("client,speed,uplink\n" + "".join(rows))
    many = [f"nodes.count={clients}", f"data.train={clients}", "protocol.clients_per_round=2"]
    box.train("s", *many)
    box.train("s", *many, NO_TABLE, "network.uplink=1MB/s", out="plain")
    sizes = [(box.path / out / "run.caps").stat().st_size for out in ("out", "plain")]
    assert query(box.path / "out/run.caps", "SELECT id FROM snapshot WHERE kind = 'run'")
    assert sizes[0] < sizes[1] + 4 * clients  # a copy of one column would take 8 bytes per client


@pytest.mark.parametrize(
    ("table", "cause", "setting"),
    [
        ("client,uplink\n3,10kB/s\n", "twice the uplinks", "devices.uplink_scale=2"),
        ("client,downlink\n3,10kB/s\n", "twice the downlinks", "devices.downlink_scale=2"),
        ("client,speed,uplink\n3,0.1,1MB/s\n", "compute twice as fast", "compute.slowdown=0.5"),
    ],
)
@pytest.mark.matrix(3)
def test_the_report_predicts_faster_devices(box, table, cause, setting):
    (box.path / "d.csv").write_text(table)
    before = seconds(box)
    first = speedups(box)["rows"][0]
    assert (first["change"], first["settings"]) == (cause, [setting])
    saved = before - seconds(box, setting, out="faster")
    assert saved == pytest.approx(first["saved_seconds"], rel=0.01)


def test_calibration_does_not_apply_the_table_twice(box):
    def calibrated_seconds(out, *settings):
        box.train("s", *settings, out=out)
        box.command("calibrate", out, f"--out={out}.toml")
        box.train(out, out=f"{out}_fitted")
        return summary(box, f"{out}_fitted")["virtual_seconds"]

    assert calibrated_seconds("file") == calibrated_seconds("tables", NO_TABLE, SPEEDS, hosts())


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("", "d.csv:1: expected a header with the columns client and any of speed, uplink"),
        ("speed\n1\n", "d.csv:1: expected a header with the columns client"),
        ("client\n1\n", "d.csv:1: expected a header such as client,speed"),
        ("0,1.5\n", "d.csv:1: expected a header with the columns client"),
        ("client,speed,speed\n0,1,1\n", "d.csv:1: column 'speed' occurs twice"),
        ("client,speed\n", "d.csv:1: expected rows after the header"),
        ("client,speed\n0,1\n\n1\n", "d.csv:4: has 1 fields, expected 2"),
        ("client,speed\n4,1\n", "d.csv:2: there is no training node 4, nodes are 0 to 3"),
        ("client,speed\n1.5,1\n", "d.csv:2: '1.5' is not a valid id"),
        ("client,speed\n-1,1\n", "d.csv:2: '-1' is not a valid id"),
        ("client,speed\n1,1\n1,2\n", "d.csv:3: line 2 already describes client 1"),
        ("client,speed\n1,0\n", "d.csv:2: '0' is not a valid speed"),
        ("client,speed\n1,Inf\n", "d.csv:2: 'inf' is not a valid speed"),
        ("client,sped\n1,1\n", "d.csv:1: unknown column 'sped'; did you mean 'speed'?"),
        ("client,speed,Uplink (Mbit/s)\n1,1,5\n", "did you mean 'uplink'?"),
        ("client,speed,download\n1,1,5Mbit/s\n", "did you mean 'downlink'?"),
        ("client,speed\n1,0,5\n", "d.csv:2: has 3 fields, expected 2"),
        ("client\tspeed\n1\t1,500\n", "d.csv:2: speed: '1,500' is ambiguous"),
        ("client;speed\n0;0,5\n1;1.500\n", "d.csv:3: speed: '1.500' is ambiguous"),
        pytest.param(f"client,speed\n1,{'9' * 5000}\n", "speed: has 5000 bytes", id="long"),
        ("client,uplink\n1,2000\n", "d.csv:2: '2000' is not a valid bandwidth"),
        ("client,downlink\n1,0bit/s\n", "d.csv:2: '0bit/s' is less than 1bit/s"),
    ],
)
def test_invalid_files(shared_sandbox, text, error):
    (shared_sandbox.path / "s.toml").write_text(SCENARIO)
    (shared_sandbox.path / "d.csv").write_text(text)
    [line] = shared_sandbox.command("check", "s.toml", code=2).splitlines()
    assert error in line


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        (["devices.file=none.csv"], "none.csv: is not a regular file"),
        ([NO_TABLE, "devices.uplink_scale=2"], "devices.file is not set"),
        (["devices={file='speed.csv', uplink_scale=2}"], "speed.csv:1: there is no column uplink"),
        (["host=[{nodes=[2, 3]}]"], "gives node 3 its own uplink; set the uplink of this host"),
    ],
)
def test_invalid_settings(box, settings, error):
    (box.path / "speed.csv").write_text("client,speed\n0,2\n")
    assert error in box.command("check", "s.toml", *(f"--set={x}" for x in settings), code=2)
