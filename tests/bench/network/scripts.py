"""Compares `caps_runtime launch` with real Gloo on shaped links, for the same script.

The simulation knows the rate of the links and measures the compute time; nothing is fitted. Run it
with the interpreter whose PyTorch is to be used. Needs root and two minutes.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

import torch
from testbed import Links, Network, caps_runtime, shape

SCRIPT = Path(__file__).parents[2] / "runtime/python/tasks/scripts/train.py"
HOSTS = ["h0", "h1", "h2"]
METHODS = ["ddp", "buckets", "float16", "powersgd", "zero", "gossip", "fsdp2"]


def on_gloo(network, arguments):
    variables = ["MASTER_ADDR=h0", "MASTER_PORT=29500", f"WORLD_SIZE={len(HOSTS)}"]
    variables += ["OMP_NUM_THREADS=1", "GLOO_SOCKET_IFNAME=eth0"]
    # Each message would otherwise wait for a core if the machine is busy.
    command = ["chrt", "--rr", "1", sys.executable, SCRIPT, *arguments]
    ranks = [
        network.start(host, "env", *variables, f"RANK={rank}", *command, log="gloo.log")
        for rank, host in enumerate(HOSTS)
    ]
    if any(process.wait(timeout=300) for process in ranks):
        sys.exit((network.directory / "gloo.log").read_text())


def simulated(directory, rate, arguments):
    Path(directory, "s.toml").write_text(
        f"nodes.count = {len(HOSTS)}\ncompute.measure = true\n"
        f'network = {{uplink = "{rate}Mbit/s", downlink = "{rate}Mbit/s"}}'
    )
    caps_runtime(directory, "launch", "--scenario=s.toml", str(SCRIPT), *arguments)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("methods", nargs="*", default=METHODS)
    parser.add_argument("--program", default="build/caps_runtime")
    parser.add_argument("--rate", type=int, default=20, help="in Mbit/s")
    options = parser.parse_args()
    os.environ |= {"CAPS_RUNTIME": options.program, "CAPS_PYTHON": sys.executable}
    with tempfile.TemporaryDirectory() as directory, Network(HOSTS, directory) as network:
        shape(network, Links(options.rate, options.rate))
        for method in options.methods:
            arguments = [method, "--width=256", "--steps=11"]
            on_gloo(network, [*arguments, "--out=real"])
            simulated(directory, options.rate, [*arguments, "--out=model"])
            real, model = (
                torch.load(Path(directory, out, "0.pt"))["seconds"] for out in ("real", "model")
            )
            error = 100 * (model / real - 1)
            print(
                f"{method:10}  Gloo {real:6.2f} s  simulated {model:6.2f} s  {error:+5.1f} %",
                flush=True,
            )


if __name__ == "__main__":
    main()
