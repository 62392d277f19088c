"""Prints the peak memory of a head that only relays a 100 MB model between two hosts.

    unshare --net python3 tests/bench/relay_memory.py build/caps_runtime [arguments of the run]

It changes the firewall, so it needs root and an empty network namespace.
"""

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

SCENARIO = """
nodes.count = 2
protocol.name = "allreduce_sgd"
data = { name = "synthetic", train = 8, test = 1, height = 32, width = 32 }
model = { name = "mlp", hidden = [24000] }
training = { batch_size = 1, epochs = 2 }
optimizer.lr = 1e-5
communication.timeout = "240s"
"""
HEAD = "127.0.0.1:7470"
PORTS = {"a": 7471, "b": 7472}
FIREWALL = """table inet caps {
  chain input { type filter hook input priority 0; tcp dport 7471-7472 reject; }
}"""


def main(program, *arguments):
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["nft", FIREWALL], check=True)
    Path("s.toml").write_text(SCENARIO)
    hosts = ", ".join(f'{{ name = "{name}", nodes = 1 }}' for name in PORTS)
    Path("hosts.toml").write_text(f'listen = "{HEAD}"\nnodes = 0\nhost = [{hosts}]\n')
    subprocess.check_output([program, "cluster", "init", "cluster", "--name=head"])
    with contextlib.ExitStack() as stack:
        for name, port in PORTS.items():
            (token := Path(f"{name}.token")).touch(0o600)
            add = [program, "cluster", "add", name, "--identity=cluster"]
            token.write_bytes(subprocess.check_output(add))
            options = [f"--identity={name}", f"--token-file={token}", f"--listen=127.0.0.1:{port}"]
            join = [program, "join", HEAD, "--trust", "--threads=1", *options]
            stack.callback(stack.enter_context(subprocess.Popen(join)).terminate)
        head = subprocess.Popen([program, "--scenario=s.toml", "--hosts=hosts.toml", *arguments])
        _, status, usage = os.wait4(head.pid, 0)
    if status:
        sys.exit("the run failed")
    print(f"peak memory of the head: {usage.ru_maxrss * 1024 / 1e9:.2f} GB")


if __name__ == "__main__":
    if len(sys.argv) < 2 or len(socket.if_nameindex()) > 1:
        sys.exit(__doc__)
    command = Path(sys.argv[1]).resolve(), *sys.argv[2:]
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        main(*command)
