"""Runs a scenario on five hosts while a schedule injects faults."""

import contextlib
import csv
import json
import os
import re
import signal
import sqlite3
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace

from network import Network, process_tree

HEAD = "h0"
AGENTS = ["h1", "h2", "h3", "h4"]
HOSTS = [HEAD, *AGENTS]
HOSTS_FILE = "--hosts=hosts.toml"

# The part of a host's process tree that a fault can target. The root of the tree is the host's
# service: the head or the `join` agent.
ROLES = {"service": slice(1), "node_process": slice(1, None), "host": slice(None)}

# Exit codes after which the head is resumed.
LOST = 5
KILLED = 128 + signal.SIGKILL

SCENARIO = Path(__file__).resolve().with_name("scenario.toml")


def program():
    return os.path.abspath(os.environ["CAPS_RUNTIME"])


def caps_runtime(directory, *arguments, check=True):
    """Runs the program outside the namespaces."""
    return subprocess.run(
        [program(), *arguments],
        cwd=directory,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=120,
        check=check,
    )


def scenario_arguments(settings):
    return [f"--scenario={SCENARIO}", "--threads=1", *(f"--set={setting}" for setting in settings)]


def read_summary(results):
    path = results / "summary.json"
    return json.loads(path.read_text()) if path.exists() else {}


def read_metrics(results):
    try:
        return list(csv.DictReader((results / "metrics.csv").read_text().splitlines()))
    except FileNotFoundError:  # `resume` is replacing the file
        return []


def simulate(directory, settings):
    """Runs the scenario undisturbed on the virtual clock and returns its results."""
    caps_runtime(directory, *scenario_arguments(settings), "--out=undisturbed")
    return directory / "undisturbed"


class Service:
    """A host's long-running program, restarted as a service manager would."""

    def __init__(self, network, host, command, restart_command):
        self._start = lambda command: network.start(host, *command, log=f"{host}.log")
        self._restart_command = restart_command
        self._restart_at = 0
        self.process = self._start(command)

    def delay_restart(self, seconds):
        self._restart_at = max(self._restart_at, time.monotonic() + seconds)

    def restart_if_due(self):
        if time.monotonic() >= self._restart_at:
            self.process = self._start(self._restart_command)
            self.delay_restart(3)


@dataclass
class Outcome:
    """What `run` has observed of a run under faults; checks.py judges it."""

    results: Path
    elections: list = field(default_factory=list)
    exit_codes: list = field(default_factory=list)  # of each head
    hung: bool = False
    merged_manually: bool = False
    seconds: float = 0  # from the start of training to the last evaluation
    longest_stall: float = 0  # between two evaluations


class Cluster:
    """The head and four agents. A head that fails or is killed is resumed."""

    hosts = HOSTS
    heads = (HEAD,)
    targets = tuple((host, role) for host in HOSTS for role in ROLES)
    head_argument = f"{HEAD}:7470"
    results = "out"

    def __init__(self, network, settings):
        self.network = network
        self.outcome = Outcome(network.directory / self.results)
        self.services = {}
        self._exited_heads = set()
        caps_runtime(network.directory, "cluster", "init", "cluster", "--name", HEAD)
        hosts_file = 'listen = "0.0.0.0:7470"\n'
        for host in AGENTS:
            hosts_file += f'[[host]]\nname = "{host}"\n'
            self._add_agent(host)
        (network.directory / "hosts.toml").write_text(hosts_file)
        self._add_heads([program(), *scenario_arguments(settings), HOSTS_FILE, "--out=out"])

    def _add_heads(self, command):
        resume = [program(), "resume", "out", HOSTS_FILE, "--threads=1"]
        self.services[HEAD] = Service(self.network, HEAD, command, resume)

    def _add_agent(self, host):
        home = self.network.directory / host
        home.mkdir()
        token = self.network.run(HEAD, program(), "cluster", "add", host, "--identity=cluster")
        (home / "token").touch(0o600)
        (home / "token").write_text(token)
        join = [program(), "join", self.head_argument, "--threads=1", "--trust"]
        join += [f"--identity={host}/identity", f"--recordings={host}"]
        first = [*join, f"--token-file={host}/token"]
        self.services[host] = Service(self.network, host, first, join)

    def processes(self, host, role):
        return process_tree(self.services[host].process)[ROLES[role]]

    def outputs(self):
        """Returns the directories that the heads write to."""
        return [self.outcome.results]

    def wait_for_training(self):
        def has_started(log):
            return log.exists() and "all nodes start" in log.read_text()

        deadline = time.monotonic() + 120
        while not any(has_started(out / "log.txt") for out in self.outputs()):
            if self.services[HEAD].process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"training did not start; see {self.network.directory}")
            time.sleep(0.05)

    def supervise(self):
        """Restarts the services that have exited. Returns whether the run is over."""
        codes = self.outcome.exit_codes
        for host, service in self.services.items():
            process = service.process
            if process.poll() is None:
                continue
            if host in self.heads and process not in self._exited_heads:
                self._exited_heads.add(process)
                codes.append(process.returncode)
                if process.returncode not in (LOST, KILLED) or codes.count(LOST) > 5:
                    return True
            service.restart_if_due()
        return False

    def progress(self):
        """Returns the evaluations so far, as (node, epoch or round) pairs."""
        rows = [row for out in self.outputs() for row in read_metrics(out)]
        return {(row["node"], row.get("epoch") or row.get("round")) for row in rows}


class ElectedCluster(Cluster):
    """Two head candidates that elect a leader in three etcd members, and four agents."""

    members = ("e1", "e2", "e3")
    heads = (HEAD, "h5")
    hosts = (*HOSTS, "h5", *members)
    targets = (
        *Cluster.targets,
        *(("h5", role) for role in ROLES),
        *((member, "host") for member in members),
    )
    head_argument = f"--rendezvous=etcd://{','.join(members)}/run"
    results = "out/final"

    def _add_heads(self, command):
        addresses = self.network.addresses
        peers = ",".join(f"{member}=http://{addresses[member]}:2380" for member in self.members)
        for host in self.members:
            url = f"http://{addresses[host]}"
            etcd = ["etcd", f"--name={host}", f"--initial-cluster={peers}", "--unsafe-no-fsync"]
            etcd += [f"--{kind}-peer-urls={url}:2380" for kind in ("listen", "initial-advertise")]
            etcd += [f"--{kind}-client-urls={url}:2379" for kind in ("listen", "advertise")]
            self.services[host] = Service(self.network, host, etcd, etcd)
        candidate = [*command, self.head_argument]
        for host in self.heads:
            self.services[host] = Service(self.network, host, candidate, candidate)

    def outputs(self):
        return self.network.directory.glob("out/term-*")


def elections(directory):
    """Returns the (term, host) pairs that the head candidates have logged."""
    return [
        (int(term), log.stem)
        for log in directory.glob("h?.log")
        for term in re.findall(r"^term (\d+): elected", log.read_text(), re.MULTILINE)
    ]


def route_changes(results):
    """Returns the "cut" and "direct" events that the head has logged, by pair of hosts."""
    changes = {}
    pattern = r"hosts (\w+) and (\w+) (through the head|are connected directly)"
    for first, second, text in re.findall(pattern, (results / "log.txt").read_text()):
        changes.setdefault((first, second), []).append("cut" if "head" in text else "direct")
    return changes


def merge_leftover_parts(directory, results):
    """Merges the recording parts by hand, and returns whether there were any.

    The head asks the user to do this if a host was unreachable at the end of the run.
    """
    collected = sorted(results.glob("part-*.caps"))
    if not collected:
        return False
    with contextlib.closing(sqlite3.connect(collected[-1])) as part:
        (descriptor,) = part.execute("SELECT value FROM meta WHERE key = 'part'").fetchone()
    kept = directory.glob(f"h?/{json.loads(descriptor)['run']}-*.caps")
    parts = {file.name.split("-", 1)[1]: file for file in kept} | {
        file.name: file for file in collected
    }
    caps_runtime(directory, "merge", *parts.values(), "--out=merged.caps")
    (directory / "merged.caps").replace(results / "run.caps")
    return True


def run(directory, settings, schedule, stall_limit=90, layout=Cluster):
    """Returns the `Outcome`. A run hangs if it has no evaluation for `stall_limit` seconds."""
    actions = [(fault.at, fault.inject) for fault in schedule] + [
        (fault.at + fault.duration, fault.heal) for fault in schedule
    ]
    actions.sort(key=lambda action: action[0])
    with Network(layout.hosts, directory) as network, open(directory / "faults.log", "w", 1) as log:

        def act(target, until):
            while actions and actions[0][0] < until:
                action = actions.pop(0)[1]
                print(time.strftime("%T"), action.__name__, action.__self__, file=log)
                action(target)

        # Faults with a negative time take effect before the hosts start.
        act(SimpleNamespace(network=network), 0)
        cluster = layout(network, settings)
        outcome = cluster.outcome
        cluster.wait_for_training()
        start = time.monotonic()
        seen = set()
        while not outcome.hung and not cluster.supervise():
            now = time.monotonic() - start
            act(cluster, now)
            stall = now - outcome.seconds
            outcome.longest_stall = max(outcome.longest_stall, stall)
            outcome.hung = stall > stall_limit
            if new := cluster.progress() - seen:
                seen |= new
                outcome.seconds = now
            time.sleep(0.1)
    outcome.elections = elections(directory)
    if outcome.exit_codes[-1:] == [0]:
        outcome.merged_manually = merge_leftover_parts(directory, outcome.results)
    return outcome
