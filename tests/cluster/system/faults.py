"""Network and process faults, and seeded schedules of them.

A fault has `inject(cluster)` and `heal(cluster)`. It reaches processes only through
`cluster.processes(host, role)`, so a new role needs no new kind of fault.
"""

import random
import signal
from dataclasses import dataclass

from network import send_signal


@dataclass
class Fault:
    at: float  # seconds since training started; negative: before the hosts start
    duration: float

    def heal(self, cluster):
        pass


@dataclass
class Reset(Fault):
    """Resets all TCP connections from a host to its peers."""

    host: str
    peers: list

    def inject(self, cluster):
        network = cluster.network
        peers = " or ".join(f"dst {network.addresses[peer]}" for peer in self.peers)
        network.run(self.host, "ss", "--kill", "--tcp", "state", "established", f"( {peers} )")


@dataclass
class Partition(Fault):
    """Drops the packets from `others` to `hosts`, and unless `one_way`, back."""

    hosts: list
    others: list
    one_way: bool = False
    verdict: str = "drop"

    def match(self):
        """Returns an nftables expression that selects the packets to drop."""
        return ""

    def inject(self, cluster):
        network = cluster.network
        action = f"{self.match()} {self.verdict}"
        for host, sources in self._receivers():
            addresses = ", ".join(network.addresses[source] for source in sources)
            rules = f"""
                add table {self._table()}
                add chain {self._table()} input {{ type filter hook input priority 0; }}
                add rule {self._table()} input ip saddr {{ {addresses} }} {action}
            """
            network.run(host, "nft", "--file", "-", stdin=rules)

    def heal(self, cluster):
        for host, _ in self._receivers():
            cluster.network.run(host, "nft", "delete", "table", self._table())

    def _receivers(self):
        back = [] if self.one_way else [(host, self.hosts) for host in self.others]
        return [(host, self.others) for host in self.hosts] + back

    def _table(self):
        return f"fault{id(self)}"


# A firewall can be silent, or answer with an ICMP error or a TCP reset.
VERDICTS = {"drop": "drop", "icmp": "reject", "reset": "meta l4proto tcp reject with tcp reset"}


@dataclass
class PacketLoss(Partition):
    percent: int = 10

    def match(self):
        return f"numgen random mod 100 < {self.percent}"


@dataclass
class Kill(Fault):
    """Kills a role's processes. The host's service restarts after the duration."""

    host: str
    role: str

    def inject(self, cluster):
        send_signal(cluster.processes(self.host, self.role), signal.SIGKILL)
        cluster.services[self.host].delay_restart(self.duration)


@dataclass
class Pause(Fault):
    host: str
    role: str

    def inject(self, cluster):
        self._paused = cluster.processes(self.host, self.role)
        send_signal(self._paused, signal.SIGSTOP)

    def heal(self, cluster):
        send_signal(self._paused, signal.SIGCONT)


KINDS = ("reset", "partition", "loss", "kill", "pause", "cut")


def random_schedule(seed, hosts, agents, targets, seconds, kinds=KINDS):
    """Returns two to six faults that start within `seconds` and may overlap.

    Every other schedule also has a lasting cut between two of the `agents`.
    `targets` lists the (host, role) pairs that can be killed or paused.
    """
    rng = random.Random(seed)
    brief_kinds = [kind for kind in kinds if kind != "cut"]

    def random_fault():
        # Durations span the failure timeout (1.5 s) and the session timeout (5 s).
        timing = round(rng.uniform(0.5, seconds), 1), round(0.4 * 30 ** rng.random(), 1)
        order = rng.sample(hosts, len(hosts))
        # Isolates one host, splits off two, or cuts one link.
        split, end = rng.choice([(1, None), (2, None), (1, 2)])
        sides = sorted(order[:split]), sorted(order[split:end])
        faults = {
            "reset": Reset(timing[0], 0, order[0], sides[1]),
            "partition": Partition(*timing, *sides, one_way=rng.random() < 0.25),
            "loss": PacketLoss(*timing, *sides, percent=rng.choice([5, 20, 50])),
            "kill": Kill(*timing, *rng.choice(targets)),
            "pause": Pause(*timing, *rng.choice(targets)),
        }
        return faults[rng.choice(brief_kinds)]

    schedule = [random_fault() for _ in range(rng.randint(2, 6) if brief_kinds else 0)]
    if "cut" in kinds and (seed % 2 == 1 or not brief_kinds):
        timing = round(rng.uniform(-2, seconds / 2), 1), round(rng.uniform(5, 2 * seconds), 1)
        first, second = rng.sample(agents, 2)
        verdict = rng.choice(list(VERDICTS.values()))
        schedule.append(Partition(*timing, [first], [second], rng.random() < 0.5, verdict))
    return sorted(schedule, key=lambda fault: fault.at)
