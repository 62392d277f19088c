"""Runs scenarios on hosts in network namespaces, over links that the kernel shapes."""

import contextlib
import sys
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "cluster" / "system"))

from cluster import caps_runtime, program
from network import Network

PORT = 7470


@dataclass(frozen=True)
class Links:
    """The access link of every host."""

    uplink: float  # Mbit/s
    downlink: float  # Mbit/s
    latency: float = 0  # one-way delay between two hosts, in ms
    packet_loss: float = 0  # probability per packet and direction
    buffer: float = 400  # queue of each shaper, in ms
    congestion_control: str = "cubic"
    mtu: int = 1500  # bytes

    def __str__(self):
        parts = [f"{self.uplink}/{self.downlink} Mbit/s"]
        parts += [f"{self.latency} ms"] * bool(self.latency)
        parts += [f"{self.packet_loss:.1%} loss"] * bool(self.packet_loss)
        parts += [f"{self.buffer} ms buffer"] * (self.buffer != Links.buffer)
        return ", ".join(parts + ["BBR"] * (self.congestion_control == "bbr"))


def token_bucket(device, rate, buffer):
    """Returns a shaper whose bucket holds one packet or 0.8 ms, so it hardly saves idle time."""
    burst = max(1600, round(rate * 100))
    return f"tc qdisc add dev {device} root tbf rate {rate}mbit burst {burst} latency {buffer}ms"


def host_script(links):
    return f"""
ip link set eth0 mtu {links.mtu}
ip route change 10.77.0.0/24 dev eth0 congctl {links.congestion_control}
{token_bucket("eth0", links.uplink, links.buffer)}
"""


def loss_script(links):
    threshold = round(links.packet_loss * 100000)
    return f"""
nft add table inet loss
nft 'add chain inet loss input {{ type filter hook input priority 0; }}'
nft 'add rule inet loss input iifname eth0 numgen random mod 100000 < {threshold} drop'
"""


def delay_script(host, links):
    """Puts `wirefilter` between a host and the bridge. A path crosses two of them."""
    cable = f"wirefilter -v /run/{host}.vde:tap://{host}b -d {links.latency / 2}"
    return f"""
for tap in a b; do ip tuntap add {host}$tap mode tap; done
ip link add {host}br up type bridge
ip link set {host} master {host}br
ip link set {host}a up master {host}br
ip link set {host}b up master br0
exec </dev/null >>wirefilter.log 2>&1
vde_switch --daemon --hub --tap {host}a --sock /run/{host}.vde
setsid -f sh -c 'sleep infinity | {cable}'
"""


def shape(network, links):
    """Gives each host of a `Network` its access link."""
    for host in network.addresses:
        network.run(None, "ip", "link", "set", host, "mtu", str(links.mtu))
        network.run(host, "sh", "-ec", host_script(links))
        network.run(None, "sh", "-ec", token_bucket(host, links.downlink, links.buffer))
        if links.packet_loss:
            network.run(host, "sh", "-ec", loss_script(links))
        if links.latency:
            network.run(None, "sh", "-ec", delay_script(host, links))


class Testbed(contextlib.AbstractContextManager):
    """Hosts h0, h1, ... with one node each. The last host is the head."""

    def __init__(self, hosts, links, directory):
        self.hosts = [f"h{node}" for node in range(hosts)]
        self.head = self.hosts[-1]
        self.network = Network(self.hosts, directory)
        try:
            shape(self.network, links)
            self._start_agents()
        except BaseException:
            self.network.__exit__()
            raise

    def __exit__(self, *_):
        self.network.__exit__()

    def _start_agents(self):
        directory = self.network.directory
        caps_runtime(directory, "cluster", "init", "cluster", "--name", self.head)
        hosts_file = f'listen = "0.0.0.0:{PORT}"\nnodes = [{len(self.hosts) - 1}]\n'
        for node, host in enumerate(self.hosts[:-1]):
            hosts_file += f'[[host]]\nname = "{host}"\nnodes = [{node}]\n'
            (directory / host).mkdir()
            token = directory / host / "token"
            token.touch(0o600)
            add = [program(), "cluster", "add", host, "--identity=cluster"]
            token.write_text(self.network.run(self.head, *add))
            join = [program(), "join", f"{self.head}:{PORT}", "--threads=1", "--trust"]
            join += [f"--identity={host}/identity", f"--recordings={host}", f"--token-file={token}"]
            self.network.start(host, *join, log=f"{host}.log")
        (directory / "hosts.toml").write_text(hosts_file)

    def run(self, scenario, settings, out):
        """Runs a scenario with as many nodes as there are hosts. Returns its output directory."""
        command = [program(), f"--scenario={scenario}", "--hosts=hosts.toml", "--clock=real"]
        command += ["--threads=1", f"--out={out}", *(f"--set={setting}" for setting in settings)]
        self.network.run(self.head, *command, timeout=300)
        return self.network.directory / out
