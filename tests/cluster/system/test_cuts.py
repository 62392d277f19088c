"""Cuts the link between two hosts that both still reach the head.

Host i runs node i, or the server if i is 4, so every protocol uses the link from h3 to h4.
"""

import os
from dataclasses import dataclass

import pytest

import checks
import cluster
from faults import VERDICTS, Fault, Kill, Partition, Pause
from run_schedules import protocol_settings

pytestmark = pytest.mark.usefixtures("namespaces")

PAIR = ("h3", "h4")
FOREVER = 1e6
BEFORE_START = -1

MEMBERSHIP = {
    # A failure timeout that a busy machine does not reach.
    "elastic": ["membership.failure_timeout=8s"],
    "fixed": ["membership.elastic=false"],
}


def cut(at, duration, pair=PAIR, kind=Partition, **options):
    return kind(at, duration, [pair[0]], [pair[1]], **options)


def run_unharmed(directory, settings, schedule, **options):
    """Checks that the faults change no result. Returns the route changes."""
    outcome = cluster.run(directory, settings, schedule, **options)
    undisturbed = cluster.simulate(directory, settings)
    print(f"no progress for {outcome.longest_stall:.1f} s")
    assert outcome.exit_codes == [0]
    assert cluster.read_summary(outcome.results)["status"] == "ok"
    assert not checks.violations(outcome, undisturbed)
    assert not list(checks.check_same_weights(outcome.results, undisturbed))
    return cluster.route_changes(outcome.results)


@pytest.mark.long
@pytest.mark.long
def test_default_case(tmp_path):
    """One cut lasts, and one heals."""
    settings = [*MEMBERSHIP["elastic"], "topology.kind=ring", "training.epochs=14"]
    schedule = [cut(0, FOREVER, ("h1", "h2"), one_way=True), cut(0, 5)]
    changes = run_unharmed(tmp_path, settings, schedule)
    assert changes["h1", "h2"] == ["cut"]
    assert changes[PAIR] == ["cut", "direct"]
    assert "note: relaying between hosts h1 and h2" in (tmp_path / "h0.log").read_text()


@pytest.mark.parametrize("membership", MEMBERSHIP)
@pytest.mark.parametrize("protocol", ["dsgd", "sync_sgd", "allreduce_sgd", "diloco", "fedavg"])
def test_protocols_survive_a_lasting_cut(tmp_path, protocol, membership):
    """The sessions of DiLoCo and FedAvg are idle when they are cut."""
    settings = [*protocol_settings(protocol), *MEMBERSHIP[membership], "training.epochs=6"]
    assert run_unharmed(tmp_path, settings, [cut(0.5, FOREVER)])[PAIR] == ["cut"]


@dataclass
class CountPackets(Fault):
    """Counts the packets from h3 that reach h4 and are too large for a keepalive."""

    def inject(self, hosts):
        rules = f"""
            add table count
            add chain count input {{ type filter hook input priority 1; }}
            add rule count input ip saddr {hosts.network.addresses["h3"]} meta length > 1000 counter
        """
        hosts.network.run("h4", "nft", "--file", "-", stdin=rules)

    def heal(self, hosts):
        listing = hosts.network.run("h4", "nft", "list", "table", "count")
        self.packets = int(listing.split("packets ")[1].split()[0])


@pytest.mark.parametrize("at", [BEFORE_START, 0.5])
@pytest.mark.parametrize("verdict", VERDICTS)
@pytest.mark.parametrize("direction", ["both", "h3_deaf", "h4_deaf"])
def test_session_returns_to_the_direct_route(tmp_path, direction, verdict, at):
    pair = PAIR[::-1] if direction == "h4_deaf" else PAIR
    fault = cut(at, 5 - at, pair, one_way=direction != "both", verdict=VERDICTS[verdict])
    counter = CountPackets(14, 3)
    changes = run_unharmed(tmp_path, MEMBERSHIP["fixed"], [fault, counter])
    assert changes[PAIR] == ["cut", "direct"]
    assert counter.packets > 0


class AfterTenMegabytes(Partition):
    def match(self):
        return "quota over 10 mbytes"


@pytest.mark.parametrize("one_way", [False, True])
def test_cut_during_a_transfer_that_exceeds_the_window(tmp_path, one_way):
    settings = [*MEMBERSHIP["fixed"], "topology.kind=ring", "training.epochs=1"]
    # Two steps, with 25 MB per message.
    settings += ["data.train=160", "data.test=20", "training.batch_size=16"]
    settings += ["model.name=mlp", "model.hidden=[2500, 2500]", "communication.timeout=60s"]
    fault = cut(BEFORE_START, FOREVER, kind=AfterTenMegabytes, one_way=one_way)
    # The only evaluation is at the end, which takes minutes under `./bootstrap sanitize`.
    limits = {"stall_limit": 400} if "TSAN_OPTIONS" in os.environ else {}
    assert run_unharmed(tmp_path, settings, [fault], **limits)[PAIR] == ["cut"]


def test_flapping_link_moves_the_session_once(tmp_path):
    schedule = [cut(0, 4), *(cut(at, 2.5) for at in range(6, 60, 4))]
    assert run_unharmed(tmp_path, MEMBERSHIP["fixed"], schedule)[PAIR] == ["cut"]


def test_suspended_node_process_is_not_reported_as_a_cut(tmp_path):
    settings = [*MEMBERSHIP["fixed"], "training.epochs=4"]
    assert not run_unharmed(tmp_path, settings, [Pause(0.5, 4, "h3", "node_process")])


def test_node_process_restarts_during_a_cut(tmp_path):
    settings = MEMBERSHIP["elastic"]
    outcome = cluster.run(tmp_path, settings, [cut(0, FOREVER), Kill(3, 0, "h3", "node_process")])
    assert not checks.violations(outcome, cluster.simulate(tmp_path, settings))
    for edge in (3, 4), (4, 3):
        sql = "SELECT max(step) FROM event WHERE source = {} AND destination = {}".format(*edge)
        # The edge still carries messages near the end of the 200 steps.
        assert checks.query(outcome.results, sql)[0][0] > 190
