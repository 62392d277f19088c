"""Limits a host's bandwidth with `tc`, so that each transfer outlasts the timeouts."""

from dataclasses import dataclass

import pytest

from faults import Fault
from run_schedules import protocol_settings
from test_cuts import BEFORE_START, FOREVER, run_unharmed

pytestmark = pytest.mark.usefixtures("namespaces")


@dataclass
class Throttle(Fault):
    """Limits the uplink and the downlink of a host."""

    host: str
    rate: str

    def inject(self, cluster):
        bucket = ["root", "tbf", "rate", self.rate, "burst", "4kb", "latency", "100ms"]
        cluster.network.run(self.host, "tc", "qdisc", "add", "dev", "eth0", *bucket)
        cluster.network.run(None, "tc", "qdisc", "add", "dev", self.host, *bucket)


@pytest.mark.parametrize("protocol", ["dsgd", "sync_sgd"])
def test_transfer_that_advances_is_not_silence(tmp_path, protocol):
    """The model has 2.6 MB and takes 21 s, and 10 or 20 s of silence would fail the run."""
    settings = [*protocol_settings(protocol), "training.epochs=1", "membership.elastic=false"]
    settings += ["data.train=160", "data.test=20", "training.batch_size=16"]
    settings += ["model.name=mlp", "model.hidden=[790, 790]"]
    settings += ["communication.max_missed=0"]
    run_unharmed(
        tmp_path, settings, [Throttle(BEFORE_START, FOREVER, "h2", "1mbit")], stall_limit=300
    )
