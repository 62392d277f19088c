"""Measures the host profiles "gloo" and "caps" on this machine, which must be idle.

Two processes with one thread each all-reduce float32 vectors over TCP on the loopback interface.
`calibrate` fits the costs to these times. The compressors run on one core.
"""

import argparse
import contextlib
import socket
import sqlite3
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

import torch
import torch.distributed as dist
from simulator import Simulator

WIDTHS = 1, 255, 4095  # of the input of a linear model
CLASSES, STEPS = 1024, 30
COMPRESSORS = "half", "quantize8", "quantize4", "sign", "top_k", "random_k", "powersgd"
TRAINING = f"""
nodes.count = 2
model.name = "logistic"
data = {{ name = "synthetic", classes = {CLASSES}, height = 1, train = 2048, test = 1 }}
training = {{ steps = {STEPS}, batch_size = 1 }}
protocol.name = "allreduce_sgd"
"""


def parameters(width):
    return CLASSES * (width + 1)


def gloo_rank(rank, folder, results):
    torch.set_num_threads(1)
    dist.init_process_group("gloo", f"file://{folder}/store", rank=rank, world_size=2)
    for width in WIDTHS:
        vector, times = torch.zeros(parameters(width)), []
        for _ in range(STEPS):
            start = time.perf_counter()
            dist.all_reduce(vector)
            times.append(time.perf_counter() - start)
        if rank == 0:
            results.put(statistics.median(times))
    dist.destroy_process_group()


def gloo_seconds(folder):
    results = torch.multiprocessing.get_context("spawn").SimpleQueue()
    torch.multiprocessing.spawn(gloo_rank, (folder, results), nprocs=2)
    return [results.get() for _ in WIDTHS]


@contextlib.contextmanager
def second_host(simulator):
    """Writes hosts.toml, and lets a host join each run of that cluster."""
    folder, program = simulator.folder, simulator.program.resolve()
    with socket.create_server(("127.0.0.1", 0)) as free:
        head = f"127.0.0.1:{free.getsockname()[1]}"
    (folder / "hosts.toml").write_text(f'listen = "{head}"\nnodes = 1\nhost = [{{ name = "a", nodes = 1 }}]')
    subprocess.check_output([program, "cluster", "init", "cluster", "--name=head"], cwd=folder)
    token = subprocess.check_output([program, "cluster", "add", "a", "--identity=cluster"], cwd=folder)
    (folder / "token").touch(0o600)
    (folder / "token").write_bytes(token)
    join = [program, "join", head, "--trust", "--threads=1", "--identity=a", "--token-file=token"]
    with subprocess.Popen(join, cwd=folder, stdout=subprocess.DEVNULL) as host:
        try:
            yield
        finally:
            host.terminate()


def caps_seconds(simulator, width):
    """Returns the time from a gradient to the event that completes its all-reduce."""
    case = {"data.width": width, "membership.elastic": "false"}
    simulator.summary(case, "--hosts=hosts.toml", scenario="training.toml")
    with contextlib.closing(sqlite3.connect(simulator.folder / "out/run.caps")) as recording:
        gaps = recording.execute(
            "SELECT sent - lag(time) OVER (PARTITION BY destination ORDER BY time) "
            "FROM event WHERE kind = 'gradient_ready'"
        )
        return statistics.median(gap / 1e9 for (gap,) in gaps if gap is not None)


def compression_rates(simulator):
    """Returns the time that a compressor adds to the steps of one worker, as a rate."""

    def seconds(protocol):
        case = {"nodes.count": 1, "data.width": WIDTHS[-1], "recording.level": "off", **protocol}
        return simulator.summary(case, scenario="training.toml")["wall_seconds"] / STEPS

    server = {"protocol.name": "sync_sgd"}
    protocols = {name: server | {"protocol.compressor": name} for name in COMPRESSORS}
    protocols["demo"] = {"protocol.name": "demo"}
    protocols["sparseloco"] = {"protocol.name": "sparseloco", "protocol.local_steps": 1}
    plain, megabytes = seconds(server), 4 * parameters(WIDTHS[-1]) / 1e6
    return {
        name: f"{megabytes / (seconds(protocol) - plain):.0f}MB/s"
        for name, protocol in protocols.items()
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=Path, default="build/caps_runtime")
    with tempfile.TemporaryDirectory() as folder:
        simulator = Simulator(parser.parse_args().program, Path(folder))
        Path(folder, "training.toml").write_text(TRAINING)
        cases = [{"nodes.count": 2, "target.parameters": parameters(width)} for width in WIDTHS]
        times = {"gloo": gloo_seconds(folder)}
        with second_host(simulator):
            times["caps"] = [caps_seconds(simulator, width) for width in WIDTHS]
        for name, seconds in times.items():
            print(name, [f"{value:.3g} s" for value in seconds], simulator.fit(zip(cases, seconds)))
        print("compressors", compression_rates(simulator))


if __name__ == "__main__":
    main()
