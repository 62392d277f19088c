"""Trains on five hosts, some of which accept no connections. Host i runs node i."""

import re
from dataclasses import dataclass

import pytest

import checks
import cluster
from cluster import HOSTS
from faults import Fault, Kill

pytestmark = pytest.mark.usefixtures("namespaces")

# The failure timeout is one that a busy machine does not reach.
RING = ["topology.kind=ring", "training.epochs=6", "membership.failure_timeout=8s"]


def firewalled(verdicts):
    """Returns a layout whose hosts apply an nftables verdict to inbound connections."""

    class Firewalled(cluster.Cluster):
        def __init__(self, network, settings):
            for host, verdict in verdicts.items():
                rules = f"""
                    add table firewall
                    add chain firewall input {{ type filter hook input priority 0; }}
                    add rule firewall input tcp flags & (syn | ack) == syn {verdict}
                """
                network.run(host, "nft", "--file", "-", stdin=rules)
            super().__init__(network, settings)

    return Firewalled


@dataclass
class ListConnections(Fault):
    """Lists the established connections between the agents' hosts as (dialer, listener)."""

    def inject(self, hosts):
        network = hosts.network
        names = {address: host for host, address in network.addresses.items()}
        self.found = []
        for host in HOSTS[1:]:
            ports = re.findall(r":(\d+) ", network.run(host, "ss", "-Htln"))
            for line in network.run(host, "ss", "-Htn", "state", "established").splitlines():
                (_, port), (peer, _) = re.findall(r"(10\.77\.0\.\d+)\]?:(\d+)", line)
                if port in ports and names[peer] != cluster.HEAD:
                    self.found.append((names[peer], host))


def relayed_pairs(results):
    return sorted(cluster.route_changes(results))


@pytest.mark.parametrize(
    ("verdicts", "relayed"),
    [
        pytest.param({}, [], id="open"),
        pytest.param({"h2": "drop"}, [], id="one_dials_out"),
        pytest.param(
            {"h2": "drop", "h3": "reject with tcp reset"}, [("h2", "h3")], id="two_dial_out"
        ),
    ],
)
def test_ring_connects_along_its_edges(tmp_path, verdicts, relayed):
    connections = ListConnections(3, 0)
    outcome = cluster.run(tmp_path, RING, [connections], layout=firewalled(verdicts))
    undisturbed = cluster.simulate(tmp_path, RING)
    edges = [("h1", "h2"), ("h2", "h3"), ("h3", "h4")]
    pairs = sorted(tuple(sorted(connection)) for connection in connections.found)
    assert pairs == [edge for edge in edges if edge not in relayed]
    assert not any(listener in verdicts for _, listener in connections.found)
    assert relayed_pairs(outcome.results) == relayed
    assert not checks.violations(outcome, undisturbed)
    assert not list(checks.check_same_weights(outcome.results, undisturbed))


def test_relayed_run_resumes_from_a_snapshot(tmp_path):
    settings = [*RING, "training.epochs=5"]
    layout = firewalled(dict.fromkeys(HOSTS[1:], "reject with tcp reset"))
    outcome = cluster.run(tmp_path, settings, [Kill(3.5, 0, cluster.HEAD, "host")], layout=layout)
    undisturbed = cluster.simulate(tmp_path, settings)
    assert outcome.exit_codes == [cluster.KILLED, 0]
    assert "resuming from the run snapshot" in (outcome.results / "log.txt").read_text()
    assert not checks.violations(outcome, undisturbed)
    assert not list(checks.check_same_weights(outcome.results, undisturbed))


@pytest.mark.parametrize("role", ["node_process", "host"])
def test_relayed_host_rejoins(tmp_path, role):
    settings = [*RING, "topology.kind=chain", "training.epochs=20"]
    layout = firewalled({"h2": "drop", "h3": "reject with tcp reset"})
    outcome = cluster.run(tmp_path, settings, [Kill(1, 0, "h2", role)], layout=layout)
    assert not checks.violations(outcome, cluster.simulate(tmp_path, settings))
    # While node 2 is down, a new edge between nodes 0 and 3 heals the chain; h3 dials h0.
    assert checks.query(outcome.results, "SELECT 1 FROM event WHERE source = 0 AND destination = 3")
    assert relayed_pairs(outcome.results) == [("h2", "h3")]
    for edge in (1, 2), (2, 1), (2, 3), (3, 2):
        sql = "SELECT max(step) FROM event WHERE source = {} AND destination = {}".format(*edge)
        # The edge still carries messages near the end of the 200 steps.
        assert checks.query(outcome.results, sql)[0][0] > 190
