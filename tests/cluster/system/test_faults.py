"""Trains on five hosts under network and process faults."""

import struct

import numpy
import pytest
from numpy.linalg import norm

import checks
import cluster
from cluster import HOSTS
from faults import Kill, Partition, Pause, Reset
from run_schedules import protocol_settings

pytestmark = pytest.mark.usefixtures("namespaces")

# A failure timeout that a busy machine does not reach.
SHORT_RUN = ["training.epochs=5", "membership.failure_timeout=4s"]
RESETS = [Reset(1 + index / 2, 0, host, HOSTS) for index, host in enumerate(HOSTS)]


def others(*hosts):
    return [host for host in HOSTS if host not in hosts]


def test_killed_head_is_resumed(tmp_path):
    outcome = cluster.run(tmp_path, SHORT_RUN, [Kill(3.5, 0, cluster.HEAD, "host")])
    undisturbed = cluster.simulate(tmp_path, SHORT_RUN)
    print(f"no progress for {outcome.longest_stall:.1f} s")
    assert outcome.exit_codes == [cluster.KILLED, 0]
    assert not checks.violations(outcome, undisturbed)
    assert not list(checks.check_same_weights(outcome.results, undisturbed))


class OnLeader:
    """Aims a fault at the head candidate that was elected last."""

    def inject(self, hosts):
        self.host = max(cluster.elections(hosts.network.directory))[1]
        super().inject(hosts)


class KillLeader(OnLeader, Kill):
    pass


class PauseLeader(OnLeader, Pause):
    pass


@pytest.mark.parametrize(
    "schedule",
    [
        pytest.param([KillLeader(3, 60, None, "host")], id="killed"),
        pytest.param([PauseLeader(3, 12, None, "host")], id="paused"),
        pytest.param([Kill(1, 12, member, "host") for member in ("e1", "e2")], id="no_quorum"),
    ],
)
def test_leader_is_replaced(tmp_path, schedule):
    settings = ["training.epochs=12", "membership.failure_timeout=4s"]
    outcome = cluster.run(tmp_path, settings, schedule, layout=cluster.ElectedCluster)
    undisturbed = cluster.simulate(tmp_path, settings)
    print(f"no progress for {outcome.longest_stall:.1f} s")
    assert len(outcome.elections) > 1
    assert not checks.violations(outcome, undisturbed)
    assert not list(checks.check_same_weights(outcome.results, undisturbed))


def test_resets_change_no_bit(tmp_path):
    outcome = cluster.run(tmp_path, SHORT_RUN, RESETS)
    undisturbed = cluster.simulate(tmp_path, SHORT_RUN)
    assert "reconnected" in (tmp_path / "h1.log").read_text()
    assert cluster.read_summary(outcome.results)["status"] == "ok"
    assert not checks.violations(outcome, undisturbed)
    assert not list(checks.check_same_weights(outcome.results, undisturbed))


def test_host_reaches_a_peer_that_was_cut_off_while_it_restarted(tmp_path):
    settings = ["membership.failure_timeout=4s", "communication.timeout=2s"]
    schedule = [Partition(1, 10, ["h2"], ["h1"]), Kill(1.5, 0, "h2", "node_process")]
    results = cluster.run(tmp_path, settings, schedule).results
    sql = "SELECT max(step) FROM event WHERE source = 1 AND destination = 2"
    # The edge carries messages again near the end of the 200 steps.
    assert checks.query(results, sql)[0][0] > 190


class RefuseConnections(Partition):
    def match(self):
        return "tcp flags syn"


def test_resets_change_bits_without_reconnection(tmp_path):
    """The control for test_resets_change_no_bit: shows that the resets do break connections."""
    schedule = [RefuseConnections(0.5, 8, ["h2"], others("h2")), *RESETS]
    outcome = cluster.run(tmp_path, SHORT_RUN, schedule)
    assert list(checks.check_same_weights(outcome.results, cluster.simulate(tmp_path, SHORT_RUN)))


def test_hang_is_detected(tmp_path):
    """Tests the harness: with a paused head, it must report a hang after a stall of 3 s."""
    outcome = cluster.run(tmp_path, SHORT_RUN, [Pause(1, 1000, cluster.HEAD, "host")], 3)
    assert next(checks.check_termination(outcome)).startswith("hang")


def mean_weights(results):
    """Returns the mean of the nodes' final float32 parameters."""
    nodes = []
    for file in results.glob("*.safetensors"):
        content = file.read_bytes()
        (header_size,) = struct.unpack_from("<Q", content)
        nodes.append(numpy.frombuffer(content, "<f4", offset=8 + header_size))
    assert len(nodes) == len(HOSTS)
    return numpy.mean(nodes, axis=0)


@pytest.mark.parametrize(
    ("seconds", "max_missed", "failure_timeout"),
    [
        pytest.param(2, 3, "4s", id="brief"),
        pytest.param(5, 1000, "10s", id="late_messages"),
        pytest.param(5, 3, "10s", id="dropped_neighbor"),
        pytest.param(6, 3, "4s", id="eviction"),
    ],
)
def test_push_sum_conserves_mass(tmp_path, seconds, max_missed, failure_timeout):
    """Without learning, the nodes must converge to the mean of their initial weights."""
    settings = [
        *protocol_settings("push_sum"),
        # A directed ring mixes slowly, so the partition precedes consensus.
        "topology.kind=edges",
        "topology.edges=[0, 1, 1, 2, 2, 3, 3, 4, 4, 0]",
        "optimizer.lr=0",
        "model.shared_init=false",
        "communication.timeout=1s",
        f"communication.max_missed={max_missed}",
        f"membership.failure_timeout={failure_timeout}",
        "training.epochs=20",
    ]
    outcome = cluster.run(tmp_path, settings, [Partition(0, seconds, ["h2"], others("h2"))])
    expected = mean_weights(cluster.simulate(tmp_path, settings))
    shift = norm(mean_weights(outcome.results) - expected) / norm(expected)
    print(f"the mean shifted by {shift:.2%}", cluster.read_summary(outcome.results)["status"])
    assert shift < 1e-4
    assert not list(checks.check_replay(outcome.results))
