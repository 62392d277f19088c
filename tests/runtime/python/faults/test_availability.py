"""Availability traces. pandas computes the expected live nodes from the same file."""

import random
import re
import sqlite3

import pandas as pd
import pytest

TRACE = "availability.file=trace.csv", "availability.unit=1ms"
# A trace that names node ids, and the live nodes after each of its rows.
IDS = "time,event,node\n105,remove,1\n205,add,3\n305,add,1\n405,remove,1\n505,remove,0\n605,add,1\n"
IDS_LIVE = ["0 2", "0 2 3", "0 1 2 3", "0 2 3", "2 3", "1 2 3"]


def train(sandbox, trace, *settings, **options):
    """Trains for 0.8 s."""
    (sandbox.path / "trace.csv").write_text(trace)
    return sandbox.train("protocols", *TRACE, "training.steps=80", *settings, **options)


def views(sandbox, out="out"):
    return pd.read_csv(sandbox.path / out / "views.csv", dtype={"living": str})


def live(sandbox, out="out"):
    return list(views(sandbox, out).living)


def spot_trace():
    """Up to 6 instances at a time, each with a new name, from time 5000 on."""
    generator = random.Random(1)
    running = ["i0", "i1", "i2"]
    rows = [f"5000,add,{name}" for name in running]
    for time in range(5025, 5700, 30):
        adds = len(running) <= 3 or (len(running) < 5 and generator.random() < 0.5)
        for _ in range(generator.randint(1, 2)):
            if adds:
                running.append(f"i{len(rows)}")
                rows.append(f"{time},add,{running[-1]}")
            else:
                rows.append(f"{time},remove,{running.pop(generator.randrange(len(running)))}")
    return "\n".join(rows)


@pytest.mark.parametrize(
    ("protocol", "servers"),
    [
        ("name='dsgd'", 0),
        ("name='allreduce_sgd'", 0),
        ("name='sync_sgd', min_workers=1", 1),
        ("name='async_sgd', min_workers=1", 1),
    ],
)
@pytest.mark.matrix(4)
def test_live_nodes_match_the_instances(sandbox, protocol, servers):
    train(sandbox, spot_trace(), "nodes.count=6", f"protocol={{{protocol}}}")
    rows = pd.read_csv(sandbox.path / "trace.csv", names=["time", "event", "name"])
    change = rows.event.map({"add": 1, "remove": -1}).groupby(rows.time - 5000).sum()
    found = views(sandbox)
    found = found[~found.cause.str.contains("finished")]
    members = found.members.groupby((found.virtual_time * 1000).round()).last() - servers
    assert members.to_dict() == change.cumsum().iloc[1:].to_dict()
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")


def test_the_report_has_the_goodput_of_the_console_with_long_rounds(sandbox):
    settings = "protocol={name='local_sgd', local_steps=8}", "evaluation.every=3steps"
    output = train(sandbox, IDS, *settings, "link.latency='20ms'", "report.html=true")
    goodput = re.search(r"\d+ views.*goodput [\d.]+ %", output)[0]
    assert goodput in (sandbox.path / "out/report.html").read_text()


@pytest.mark.long
def test_node_ids_act_like_faults(sandbox):
    output = train(sandbox, IDS, "report.html=true")
    assert live(sandbox) == IDS_LIVE
    goodput = re.search(r"6 views.*goodput [\d.]+ %", output)[0]
    assert goodput in (sandbox.path / "out/report.html").read_text()
    faults = (
        "fault=[{node=3, kind='join', at='205ms'}, {node=0, at='505ms'},"
        "{node=1, kind='restart', at='105ms', duration='200ms'},"
        "{node=1, kind='restart', at='405ms', duration='200ms'}]"
    )
    sandbox.train("protocols", "training.steps=80", faults, out="faults")
    for node in 1, 2, 3:
        assert weights(sandbox, "out", node) == weights(sandbox, "faults", node)


def weights(sandbox, out, node):
    """Returns the tensor data of a safetensors file."""
    content = (sandbox.path / out / f"{node}.safetensors").read_bytes()
    return content[8 + int.from_bytes(content[:8], "little") :]


def test_instances_take_their_own_or_the_longest_free_node(sandbox):
    rows = "0,add,a 0,add,b 0,add,c 105,remove,b 205,add,d 305,remove,a 405,add,a 505,add,e"
    train(sandbox, rows.replace(" ", "\n"))
    assert live(sandbox) == ["0 2", "0 2 3", "2 3", "0 2 3", "0 1 2 3"]


def test_start_skips_earlier_rows(sandbox):
    train(sandbox, IDS, "availability.start=250")
    assert live(sandbox) == IDS_LIVE[2:]
    assert list(views(sandbox).virtual_time) == pytest.approx([0.055, 0.155, 0.255, 0.355])


@pytest.mark.parametrize("kind", ["restart", "pause"])
@pytest.mark.matrix(2)
def test_a_fault_does_not_bring_an_unavailable_node_back(sandbox, kind):
    fault = f"fault=[{{node=1, kind='{kind}', at='55ms', duration='100ms'}}]"
    train(sandbox, IDS, fault, "membership.failure_timeout=25ms")
    assert live(sandbox) == IDS_LIVE


def test_forks_and_resumed_runs_continue_the_trace(sandbox):
    train(sandbox, IDS, "checkpoint.every=15steps")
    database = sqlite3.connect(sandbox.path / "out/run.caps")
    (event,) = database.execute("SELECT min(sequence) FROM event WHERE time > 470e6").fetchone()
    database.close()
    fork = "fork", "out/run.caps", f"--at={event}"
    sandbox.command(*fork, "--out=same")
    assert "resuming from the run snapshot" in (sandbox.path / "same/log.txt").read_text()
    assert weights(sandbox, "same", 1) == weights(sandbox, "out", 1)
    sandbox.command(*fork, "--out=crash", "--set=fault=[{node=3, at='555ms'}]")
    assert live(sandbox, "crash")[-3:] == ["2 3", "2", "1 2"]
    assert "cannot change" in sandbox.command(*fork, "--set=availability.start=1", code=2)
    train(sandbox, IDS, "checkpoint.every=15steps", "training.steps=50", out="short")
    sandbox.command("resume", "short", "--set=training.steps=80")
    assert weights(sandbox, "short", 1) == weights(sandbox, "out", 1)


@pytest.mark.parametrize("flags", [["--clock=real"], ["--processes=2"]])
@pytest.mark.long
def test_real_clock(sandbox, flags):
    # An absence that has ended when the runtime gets to it is skipped, so these are long.
    trace = "0.1,remove,1\n3,add,3\n3.3,add,1\n"
    settings = "availability.unit=1s", "compute.delay=25ms", "training.steps=240"
    train(sandbox, trace, *settings, "membership.failure_timeout=30s", flags=flags)
    assert live(sandbox)[-1] == "0 1 2 3"
    causes = "; ".join(views(sandbox).cause)
    assert causes == "node 1 crashed; node 3 is new; node 1 is back"
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")


def test_the_file_is_pinned(sandbox):
    train(sandbox, IDS)
    (sandbox.path / "trace.csv").write_text("5,remove,2\n")
    assert "content does not match" in sandbox.command("check", "out/scenario.toml", code=2)
    sandbox.command("check", "out/scenario.toml", "--set=availability.file=trace.csv")


@pytest.mark.parametrize(
    ("trace", "message"),
    [
        ("0,add,a 0,add,b", "never makes 2 of the 4 nodes available"),
        ("0,add,1", "has no effect: all nodes are always available"),
        ("60000,remove,1", "training ended before the first change in availability.file at 1min"),
    ],
)
def test_warnings(sandbox, trace, message):
    assert message in train(sandbox, trace.replace(" ", "\n"))


@pytest.mark.parametrize(
    ("trace", "message"),
    [
        ("time,event,node", "1: expected rows"),
        ("0,add,a 1,add", "2: has 2 fields, expected 3"),
        ("5s,add,a", "1: '5s' is not a valid time"),
        ("nan,add,a", "1: 'nan' is not a valid time"),
        ("5,add,a 4,add,b", "2: time 4 is before that of line 1"),
        ("0,join,a", "1: expected add or remove, found 'join'"),
        ("0,add,a 1,remove,b", "2: 'b' is removed, but was never added"),
        ("0,add,a 1,add,a", "2: line 1 already adds 'a'"),
        ("1,remove,0 2,remove,0", "2: line 1 already removes '0'"),
        ("1,remove,4", "1: there is no training node 4"),
        (
            " ".join(f"0,add,{name}" for name in "abcdef"),
            "5: no node is free for 'e'; raise nodes.count to 6",
        ),
        ("0,add,a 0,remove,a", "2: no node is available"),
        ("1e300,remove,1", "1: this row is over 100 years into the run"),
    ],
)
@pytest.mark.matrix(4)
def test_errors_have_file_and_line(sandbox, trace, message):
    assert f"trace.csv:{message}" in train(sandbox, trace.replace(" ", "\n"), code=2)


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("availability.unit=0s", "must be positive"),
        ("membership.elastic=false", "availability.file requires it"),
        ("fault=[{node=1, kind='join', at='1s'}]", "already determines when node 1 joins"),
    ],
)
@pytest.mark.matrix(2)
def test_conflicting_keys(sandbox, setting, message):
    assert message in train(sandbox, IDS, setting, code=2)
