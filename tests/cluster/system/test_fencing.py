"""A leader that has lost its lease without noticing must not commit the results."""

import sys
from pathlib import Path

import pytest

import checks
import cluster
from faults import Fault

pytestmark = pytest.mark.usefixtures("namespaces")

PROXY = Path(__file__).resolve().with_name("etcd_proxy.py")
SETTINGS = ["membership.failure_timeout=4s"]


class ProxiedCluster(cluster.ElectedCluster):
    head_argument = "--rendezvous=etcd://e1:2479/run"
    proxy_flags = ()

    def _add_heads(self, command):
        etcd = f"http://{self.network.addresses['e1']}:2379"
        proxy = ["env", "no_proxy=*", sys.executable, PROXY, "2479", etcd, *self.proxy_flags]
        self.network.start("e1", *proxy, log="proxy.log")
        super()._add_heads(command)


class UnfencedCluster(ProxiedCluster):
    proxy_flags = ("--unfenced",)


class ForgeRenewals(Fault):
    """Makes etcd_proxy.py confirm the leader's lease renewals while the lease expires."""

    def inject(self, hosts):
        network = hosts.network
        _, leader = max(cluster.elections(network.directory))
        (network.directory / "zombie").write_text(network.addresses[leader])


def test_deposed_leader_cannot_commit(tmp_path):
    outcome = cluster.run(tmp_path, SETTINGS, [ForgeRenewals(1, 0)], layout=ProxiedCluster)
    assert outcome.exit_codes == [cluster.LOST, 0]
    assert not checks.violations(outcome, cluster.simulate(tmp_path, SETTINGS))


def test_harness_fails_without_fencing(tmp_path):
    """The control for the test above: without fencing, the deposed leader does commit."""
    outcome = cluster.run(tmp_path, SETTINGS, [ForgeRenewals(1, 0)], layout=UnfencedCluster)
    assert "finished the run after term" in next(checks.check_elections(outcome))
