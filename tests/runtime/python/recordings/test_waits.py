"""The causes of waits in the debugger, and the length and width of its output."""

import json

import pytest
from pytest import approx

from caps_runtime._console import WIDTH

# A responder replies at once, so a step takes one round trip, however slow node 2 computes.
SCENARIO = """
nodes.count = 6
node = [{ id = 2, slowdown = 5 }]
protocol.name = "pdmm_sgd"
communication.mode = "async"
link.latency = "20ms"
data = { name = "synthetic", samples_per_node = 64, test = 20 }
model.name = "logistic"
training = { duration = "1s", batch_size = 4 }
"""
SYNC = "protocol.name=dsgd", "communication.mode=sync"


@pytest.fixture(scope="module")
def box(shared_sandbox):
    (shared_sandbox.path / "s.toml").write_text(SCENARIO)
    shared_sandbox.train("s")
    return shared_sandbox


def text(box, *commands, run="out", code=0):
    return box.command("replay", run, *(f"--command={line}" for line in commands), code=code)


def answer(box, *commands, run="out"):
    lines = (f"--command={line}" for line in commands)
    return json.loads(box.command("replay", run, "--json", *lines).splitlines()[-1])


def activities(box, *commands, run="out"):
    nodes = answer(box, *commands, "nodes", run=run)["nodes"]
    return [(node["activity"], node["for"]) for node in nodes]


def test_latency_is_not_a_wait_for_a_node(box):
    in_flight = ("latency", None)
    assert activities(box, "goto 510ms") == [
        *[in_flight] * 2,
        ("computing", None),
        *[in_flight] * 3,
    ]
    assert "waiting for dual in flight from 2 to 1" in text(box, "goto 510ms", "show 1")
    assert "waiting for dual_request in flight from 1 to 2" in text(box, "goto 500ms", "show 1")
    assert answer(box, "print count(waited_for) as n")["rows"] == [{"n": 0}]
    box.train("s", "node.2.slowdown=1", out="even")
    assert activities(box, "goto 510ms", run="even") == [in_flight] * 6


def test_a_wait_names_the_straggler_and_not_the_neighbor(box):
    box.train("s", *SYNC, "link.latency=1ms", out="ring")
    # All have long been limited by node 2, which computes from 500 to 550 ms.
    found = activities(box, "goto 530ms", run="ring")
    assert found.pop(2) == ("computing", None)
    assert set(found) <= {("waiting", 2), ("computing", None)}
    rows = answer(box, "print sum(waited) as s at waited > 0.02 by waited_for", run="ring")["rows"]
    assert [row["waited_for"] for row in rows] == [2]


def test_a_wait_has_a_part_for_each_cause(box):
    settings = "protocol.name=sync_sgd", "training.steps=3"
    box.train("s", *settings, out="served")
    # After a round trip for the parameters, node 2 computes from 40 to 90 ms. Its gradient and
    # the reply take 20 ms each.
    assert [activities(box, f"goto {ms}ms", run="served")[0] for ms in (50, 90, 110)] == [
        ("waiting", 2),
        ("latency", None),
        ("latency", None),
    ]


def test_a_lost_message_is_a_wait_for_a_timer(box):
    loss = "edge.1-0={message_loss=1, bidirectional=false}", "communication.timeout=300ms"
    box.train("s", *SYNC, "node=[]", *loss, out="lossy")
    assert activities(box, "goto 200ms", run="lossy")[0] == ("timer", None)
    assert "'exact on'" in text(box, "goto 200ms", "nodes", run="lossy")
    assert activities(box, "goto 200ms", "exact on", run="lossy")[0] == ("timer", 1)


def test_why_sums_up_repeated_causes(box):
    lines = text(box, "why 259").splitlines()
    rows = [line.split() for line in lines[1:-1]]
    # Node 5 has exchanged with nodes 0 and 4 in turn.
    assert len(rows) == 6
    assert sum(int(row[5]) for row in rows) == answer(box, "why 259")["length"] == 27
    assert sum(float(row[6].rstrip("ms")) for row in rows) == approx(510)
    assert len(text(box, "why 259 27").splitlines()) == 1 + 27


@pytest.mark.long
def test_fork_is_short_and_compare_plots(box):
    fork = "fork --at 300ms link.latency=5ms --force --out nearer"
    forked = text(box, fork).splitlines()
    assert len(forked) <= 14
    compared = text(box, fork, "compare").splitlines()[len(forked) :]
    assert compared[0] == "test_acc  (1 branch 1, 2 branch 2)"
    assert len(compared) <= 32
    curves = "".join(line.partition("|")[2] for line in compared)
    assert set(curves) == set(" .*12")
    options = [answer(box, f"goto {at}", "show 0 options", run="nearer") for at in ("0.1s", "end")]
    assert [shown["options"]["link"]["latency"] for shown in options] == ["20ms", "5ms"]


@pytest.mark.parametrize(
    "command, match",
    [
        ("plot dual", "'plot state outgoing_dual'"),
        ("plot state outgoing", "'outgoing_dual'"),
        ("plot consensus", "'consensus_distance'"),
        ("fork --at 300ms latency=20ms", "'network.latency' or 'link.latency'"),
    ],
)
def test_a_near_miss_gets_its_match(box, command, match):
    output = text(box, command, code=2)
    assert f"did you mean {match}?" in output
    assert "cannot change" not in output


def test_all_commands_fit_the_console(box, monkeypatch):
    monkeypatch.delitem(box.environment, "CAPS_NO_WRAP", raising=False)
    names = [command["name"] for command in answer(box, "help")["commands"]]
    many = ", ".join(f"avg(bytes) + {number}" for number in range(9))
    output = text(
        box,
        *(f"help {name}" for name in ["", "conditions", *names]),
        *["goto 510ms", "where", "nodes", "messages", "why", "why 259 9", "when 1", "diff 0 1"],
        *(f"show 1 {what}" for what in ["", "weights", "state", "inbox", "batch", "options"]),
        *["show message", "plot test_loss", "views", f"print {many} by kind", "until step = 77"],
        *["fork link.latency=5ms node.2.slowdown=1 --force --out wide", "compare", "branch"],
    )
    assert [line for line in output.splitlines() if len(line) > WIDTH] == []
    assert "avg(bytes) + 8" in output
