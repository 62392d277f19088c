"""Stops a run on five hosts as a scheduler does, over slow links, and cuts off its head."""

import re
import signal
import subprocess
from types import SimpleNamespace

import pytest

import checks
import cluster
from cluster import AGENTS, HEAD, HOSTS, Cluster, read_summary
from network import Network, process_tree, send_signal
from run_schedules import protocol_settings
from slurm import wait_until
from test_slow_links import Throttle

pytestmark = pytest.mark.usefixtures("namespaces")

#: Slurm's default time between SIGTERM and SIGKILL, in seconds.
KILL_WAIT = 30
# A model of 0.4 MB, and 30 steps.
SLOW = ["model.name=mlp", "model.hidden=[2700]", "training.epochs=3", "data.test=20"]


def limit_links(network, rate):
    for host in HOSTS:
        Throttle(0, 0, host, rate).inject(SimpleNamespace(network=network))


def stop_job(hosts):
    """Signals all processes, and kills those that are left after `KILL_WAIT`."""
    services = [service.process for service in hosts.services.values()]
    processes = [process for service in services for process in process_tree(service)]
    send_signal(processes, signal.SIGTERM)
    try:
        hosts.services[HEAD].process.wait(KILL_WAIT)
    except subprocess.TimeoutExpired:
        print("the head was killed")
    send_signal(processes, signal.SIGKILL)
    for service in services:
        service.wait()


@pytest.mark.parametrize(
    "protocol", ["dsgd", "pdmm_sgd", "allreduce_sgd", "diloco", "sync_sgd", "fedavg"]
)
def test_a_stop_over_slow_links_loses_nothing(tmp_path, protocol):
    settings = [*protocol_settings(protocol), *SLOW]
    results = tmp_path / "out"
    with Network(HOSTS, tmp_path) as network:
        limit_links(network, "8mbit")
        hosts = Cluster(network, settings)
        hosts.wait_for_training()
        wait_until(hosts.progress)
        stop_job(hosts)
    assert list(results.glob("*.safetensors"))
    assert read_summary(results)["status"] == "interrupted"
    output = cluster.caps_runtime(tmp_path, "resume", "out", "--threads=1").stdout
    assert re.search(r"resuming from the run snapshot after event (\d+) of \1\b", output), output
    assert read_summary(results)["status"] == "ok"
    assert not list(checks.check_same_weights(results, cluster.simulate(tmp_path, settings)))


def test_a_model_that_takes_long_to_arrive_is_saved(tmp_path):
    """The head needs 10 s for the four models of 2.5 MB."""
    settings = [*SLOW, "model.hidden=[17000]", "protocol.name=local_sgd"]
    settings += ["protocol.local_steps=10000", "training.epochs=1000", "evaluation.every=1000"]
    with Network(HOSTS, tmp_path) as network:
        limit_links(network, "8mbit")
        hosts = Cluster(network, [*settings, "recording.level=metrics"])
        hosts.wait_for_training()
        stop_job(hosts)
    assert len(list((tmp_path / "out").glob("*.safetensors"))) == len(HOSTS)
    assert read_summary(tmp_path / "out")["warnings"] == []


def test_a_head_that_is_cut_off_saves_the_newest_weights(tmp_path):
    settings = ["training.epochs=1000", "evaluation.every=1000", "membership.elastic=false"]
    with Network(HOSTS, tmp_path) as network:
        hosts = Cluster(network, settings)
        hosts.wait_for_training()
        head = tmp_path / f"out/part-{len(HOSTS)}.caps"
        sql = f"sqlite3 -readonly {head} \"SELECT id FROM snapshot WHERE kind = 'run'\""
        wait_until(lambda: len(subprocess.getoutput(sql).split()) >= 3)
        network.run(None, "ip", "link", "set", HEAD, "down")
        assert hosts.services[HEAD].process.wait(120) == cluster.LOST
    assert len(list((tmp_path / "out").glob("*.safetensors"))) == len(HOSTS)
    warnings = "\n".join(read_summary(tmp_path / "out")["warnings"])
    assert len(re.findall(r"safetensors has those after step [1-9]", warnings)) == len(AGENTS)
