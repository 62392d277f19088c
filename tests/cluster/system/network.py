"""Hosts in network namespaces, connected by a bridge that has no uplink.

All hosts share a private mount namespace and a private PID namespace. Its init
process exits when this process closes a pipe or dies, and the kernel then removes
every process and namespace of the network.
"""

import contextlib
import subprocess
from pathlib import Path

import psutil

UNSHARE = ["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc"]

SETUP = """
mount -t tmpfs tmpfs /run
echo 127.0.0.1 localhost > /run/hosts
mount --bind /run/hosts /etc/hosts
mkdir /run/uts
ip link add br0 up type bridge
while [ $# -gt 0 ]; do
  echo $2 $1 >> /run/hosts
  touch /run/uts/$1
  unshare --uts=/run/uts/$1 hostname $1
  ip netns add $1
  ip link add $1 up master br0 type veth peer name eth0 netns $1
  ip -n $1 address add $2/24 dev eth0
  ip -n $1 link set eth0 up
  ip -n $1 link set lo up
  shift 2
done
echo ready
cat
"""


def can_create_namespaces():
    probe = [*UNSHARE, "ip", "link", "add", "br0", "type", "bridge"]
    return subprocess.run(probe, capture_output=True).returncode == 0


def process_tree(process):
    """Returns the program that `Network.start` started, then its descendants."""
    if process.poll() is not None:
        return []
    return psutil.Process(process.pid).children(recursive=True)[1:]


def send_signal(processes, number):
    for process in processes:
        with contextlib.suppress(psutil.NoSuchProcess):
            process.send_signal(number)


class Network(contextlib.AbstractContextManager):
    """Hosts that resolve each other's names and share the working directory."""

    def __init__(self, names, directory):
        self.addresses = {name: f"10.77.0.{index + 1}" for index, name in enumerate(names)}
        self.directory = Path(directory).resolve()
        self._started = []
        arguments = [word for pair in self.addresses.items() for word in pair]
        self._init = subprocess.Popen(
            [*UNSHARE, "sh", "-ec", SETUP, "sh", *arguments],
            cwd=self.directory,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        if not self._init.stdout.readline():
            raise RuntimeError("cannot create the network namespaces; see the error above")

    def __exit__(self, *_):
        self._init.stdin.close()
        for process in self._started:
            process.wait()
        self._init.wait()
        self._init.stdout.close()

    def start(self, host, *command, log):
        """Starts a command and appends its output to the file `log`."""
        # nsenter suspends itself if its child is paused, so a shell runs between them.
        shell = ["sh", "-c", '"$@"; exit', "sh"]
        with open(self.directory / log, "a") as output:
            process = subprocess.Popen(
                [*self._enter(host), *shell, *command],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        self._started.append(process)
        return process

    def run(self, host, *command, stdin="", timeout=120):
        """Runs a command that must succeed and returns its standard output."""
        result = subprocess.run(
            [*self._enter(host), *command],
            input=stdin,
            capture_output=True,
            text=True,
            timeout=timeout,
        )
        if result.returncode != 0:
            raise RuntimeError(f"{host}: {command} failed:\n{result.stdout}{result.stderr}")
        return result.stdout

    def _enter(self, host):
        """`host` is None for the namespace of the bridge."""
        init = f"/proc/{self._init.pid}"
        command = [
            "nsenter",
            f"--mount={init}/ns/mnt",
            f"--pid={init}/ns/pid_for_children",
            f"--wd={init}/cwd",
        ]
        if host is None:
            return [*command, f"--net={init}/ns/net"]
        return [
            *command,
            f"--net={init}/root/run/netns/{host}",
            f"--uts={init}/root/run/uts/{host}",
        ]
