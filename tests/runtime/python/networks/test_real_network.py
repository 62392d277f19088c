"""The simulated network on the real clock: in one process, in several, and on hosts."""

import contextlib
import os
import signal
import sqlite3

import pytest

from conftest import reserved_address
from faults.test_recovery import (
    FIRST_SNAPSHOT,
    assert_verifies,
    fork,
    node_processes_of,
    query,
    results,
    running,
    summary,
    wait_for,
    wait_for_snapshots,
)

SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 200, test = 20, height = 10, width = 10 }
model.name = "logistic"
training.batch_size = 10
evaluation.every = "1000 steps"
communication.timeout = "60s"
"""
# The model has 1,010 float32 parameters.
MESSAGE_BYTES = 4 * 1010
STEPS = 8
RATE = 160e3
FULL = "topology.kind=full"
SITE = [
    "site=[{name='a', uplink='160kB/s'}]",
    "host=[{nodes=[0], site='a'}, {nodes=[1], site='a'}]",
]
# The settings, and the messages per step that cross the one link of 160 kB/s.
BOTTLENECKS = {
    "uplink": ([FULL, "network.uplink=160kB/s"], 3),
    "downlink": (["protocol.name=sync_sgd", "host=[{nodes=[4], downlink='160kB/s'}]"], 4),
    "site": ([FULL, *SITE], 4),
    "shared host": ([FULL, "host=[{nodes=[0, 1], uplink='160kB/s'}]"], 4),
    "edge": (["network.latency=1ms", f"link.bandwidth={RATE / 4}B/s"], 4),
}
LONG = {
    "dsgd": ["training.steps=100", "recording.snapshot_every=5steps"],
    "sync_sgd": ["training.steps=60", "recording.snapshot_every=5steps"],
    "fedavg": ["training.rounds=40", "protocol.clients_per_round=2", "recording.snapshot_every=3"],
}
GOSSIP = ["protocol.name=gossip_sgd", "communication.mode=overlap"]
SLOW = ["network={uplink='1MB/s', downlink='1MB/s', latency='10ms'}"]
ONE, THREE = "--clock=real", "--processes=3"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def arguments(flag, *settings):
    return [
        "--scenario=s.toml",
        "--out=out",
        "--threads=1",
        flag,
        *(f"--set={setting}" for setting in settings),
    ]


@contextlib.contextmanager
def second_host(box, nodes):
    """Writes hosts.toml with `nodes` on a host on the loopback interface, and yields its agent."""
    box.command("cluster", "init", "cluster", "--name=head")
    (box.path / "token").touch(0o600)
    (box.path / "token").write_text(box.command("cluster", "add", "b", "--identity=cluster"))
    with contextlib.ExitStack() as stack:
        address = stack.enter_context(reserved_address())
        hosts = f'listen = "{address}"\nhost = [{{ name = "b", nodes = {nodes} }}]\n'
        (box.path / "hosts.toml").write_text(hosts)
        join = ["join", address, "--trust", "--identity=b", "--token-file=token", "--threads=1"]
        agent = stack.enter_context(box.start(*join))
        stack.callback(agent.terminate)
        yield agent


def training_seconds(box):
    """Returns the time between the first and the last event, which excludes the setup."""
    sql = "SELECT max(time) - min(time) FROM event"
    return query(box.path / "out" / "run.caps", sql)[0] / 1e9


def weights(box, out):
    """Returns the tensor bytes of each weight file, without the header that names the run."""
    files = results(box, out)[0].items()
    return {name: content[8 + int.from_bytes(content[:8], "little") :] for name, content in files}


def check_fork(box, *settings):
    """A fork from the first run snapshot ends like the recorded run."""
    (snapshot,) = query(box.path / "out" / "run.caps", FIRST_SNAPSHOT)
    fork(box, snapshot + 1, *settings)
    assert "from the run snapshot" in (box.path / "fork" / "log.txt").read_text()
    assert weights(box, "fork") == weights(box, "out")


def check_limit(box, flag, bottleneck):
    settings, messages = BOTTLENECKS[bottleneck]
    settings = [*settings, f"training.steps={STEPS}"]
    box.train("s", *settings, out="simulated")
    box.command(*arguments(flag, *settings))
    # Peers exchange their weights between two steps.
    assert training_seconds(box) >= (STEPS - 1) * messages * MESSAGE_BYTES / RATE
    assert weights(box, "out") == weights(box, "simulated")
    assert_verifies(box, "out")


@pytest.mark.parametrize(
    ("flag", "bottleneck"), [(ONE, "downlink"), *((THREE, name) for name in BOTTLENECKS)]
)
@pytest.mark.matrix(5)
def test_run_is_no_faster_than_its_bottleneck(box, flag, bottleneck):
    check_limit(box, flag, bottleneck)


@pytest.mark.long
def test_hosts_share_the_link_of_a_site(box):
    with second_host(box, [1, 3]):
        check_limit(box, "--hosts=hosts.toml", "site")


@pytest.mark.parametrize(("fault", "copies"), [("duplicate", 2), ("message_loss", 0)])
@pytest.mark.matrix(2)
def test_link_faults_apply_in_processes(box, fault, copies):
    # Node 1 waits for no message, so the run must outlast a stall of another process.
    settings = [*GOSSIP, *SLOW, "compute.delay=20ms", "training.steps=150"]
    settings += [f"edge=[{{from=0, to=1, {fault}=1.0}}]"]
    box.command(*arguments(THREE, *settings))

    def most_copies(source):
        sql = f"SELECT count(*) FROM event WHERE source = {source} AND destination = 1"
        return max(query(box.path / "out" / "run.caps", f"{sql} GROUP BY message"), default=0)

    assert (most_copies(0), most_copies(2)) == (copies, 1)


@pytest.mark.parametrize(
    ("name", "flag"), [("dsgd", "--processes=2"), ("sync_sgd", THREE), ("fedavg", THREE)]
)
@pytest.mark.long
def test_killed_run_resumes_and_forks_with_the_same_bits(box, name, flag):
    settings = [f"protocol.name={name}", *LONG[name], *SLOW]
    box.train("s", *settings, out="simulated")
    with running(box, *arguments(THREE, *settings)) as run:
        wait_for_snapshots(box, run, 3)
    assert "from the run snapshot" in box.command("resume", "out", flag)
    assert weights(box, "out") == weights(box, "simulated")
    assert_verifies(box, "out")
    check_fork(box, "network.uplink=2MB/s")


@pytest.mark.parametrize("name", ["dsgd", "pdmm_sgd", "choco_sgd", "gradient_tracking"])
@pytest.mark.matrix(4)
def test_reordered_messages_do_not_change_a_synchronous_run(box, name):
    # A fork of a real-clock run reorders messages too, by its trace of latencies.
    settings = [f"protocol.name={name}", "training.steps=40"]
    box.train("s", *settings, out="ordered")
    box.train("s", *settings, "link={reorder=0.2, reorder_delay='1s'}")
    assert weights(box, "out") == weights(box, "ordered")


@pytest.mark.parametrize("name", ["dsgd", "fedavg"])
@pytest.mark.matrix(2)
def test_snapshots_of_one_process_hold_the_messages_in_the_network(box, name):
    settings = [f"protocol.name={name}", *LONG[name], *SLOW]
    box.command(*arguments(ONE, *settings))
    check_fork(box)


@pytest.mark.long
def test_restarted_process_ignores_the_tickets_of_its_predecessor(box):
    # A process holds each message until the head's network model releases its ticket number. The
    # killed process's tickets fall due while the new one holds the same numbers, and must not
    # release the new messages early.
    settings = [*GOSSIP, *SLOW, "compute.delay=20ms", "training.steps=250"]
    settings += ["edge=[{from=1, to=0, latency='3s', bidirectional=false}]"]

    def has_sent():
        with contextlib.suppress(sqlite3.Error):
            sql = "SELECT sequence FROM event WHERE source = 1"
            return len(query(box.path / "out" / "part-2.caps", sql)) >= 10

    with running(box, *arguments(THREE, *settings)) as run:
        wait_for(has_sent, run)
        os.kill(node_processes_of(run)[1], signal.SIGKILL)
        assert run.wait(120) == 0
    assert "rejoining" in summary(box)["views"][-1]["cause"]
    assert summary(box)["lost_nodes"] == []
    sql = "SELECT time - sent FROM event WHERE source = 1 AND destination = 0"
    # The margin covers the alignment of the processes' clocks in the merged recording.
    assert min(query(box.path / "out" / "run.caps", sql)) > 2.8e9
    assert_verifies(box, "out")


@pytest.mark.parametrize("flag", [ONE, THREE])
@pytest.mark.matrix(2)
def test_run_ends_while_the_network_holds_messages(box, flag):
    settings = [*GOSSIP, "training.steps=20"]
    box.command(*arguments(flag, *settings, "network.uplink=8bit/s"))
    received = "SELECT sequence FROM event WHERE source >= 0 AND source != destination"
    assert summary(box)["bytes_sent"] > 0
    assert not query(box.path / "out" / "run.caps", received)
    assert_verifies(box, "out")
