"""Predicts the wide-area all-reduce times of PCCL (arXiv 2505.14065). Nothing is fitted.

The links are the profiles of Skyplane, latency.csv and throughput.csv, and TCP has its default
settings. The report gives neither the order of its rings nor the peers per region, so both are
drawn at random. The profiles have no latencies for Paris and Texas; these regions are left out.
"""

import argparse
import csv
import itertools
import json
import random
import statistics
import subprocess
import tempfile
from collections import defaultdict
from pathlib import Path

BYTES = 2**30
STEPS = 4
EUROPE = ["europe-west1-b", "europe-west2-a", "europe-west3-a", "europe-west4-a"]
AMERICA = ["us-west1-a", "us-east1-b", "us-central1-a", "us-east4-a"]
AMERICA += ["northamerica-northeast1-a", "northamerica-northeast2-a"]
# Peers, regions, and the published seconds with one connection.
EXPERIMENTS = {
    "western Europe": (6, EUROPE, 8.3),
    "North America": (12, AMERICA, 35.2),
    "both": (18, EUROPE + AMERICA, 90.5),
}
# Gbit/s that a peer in western Europe sends and receives, by the number of connections.
THROUGHPUTS = {1: 3.7, 8: 11.3, 16: 18.2, 32: 34.3, 64: 44.5}
# The profiles have no reliable figures within a region.
LOCAL_LINK = "1ms", "unlimited"
SCENARIO = f"""
protocol.name = "allreduce_sgd"
target = {{parameters = {BYTES // 4}, dtype = "float32", timing_only = true}}
data = {{name = "synthetic", train = 64, test = 16, height = 50, width = 50}}
model.name = "logistic"
training = {{steps = {STEPS}, batch_size = 2}}
compute.step_time = "1us"
communication.timeout = "1000s"
network.matrix = "matrix.csv"
"""

Links = dict[frozenset[str], tuple[str, str]]


def medians(file: Path, column: str) -> dict[frozenset[str], float]:
    """Returns the median over both directions and all network tiers, by pair of GCP regions."""
    samples = defaultdict(list)
    with open(file) as rows:
        for row in csv.DictReader(rows):
            ends = frozenset(row[key].removeprefix("gcp:") for key in ("src_region", "dst_region"))
            if row[column] and len(ends) == 2:
                samples[ends].append(float(row[column]))
    return {ends: statistics.median(values) for ends, values in samples.items()}


def read_links(directory: Path) -> Links:
    """Returns the round-trip time and the bandwidth, with their units."""
    rtt = medians(directory / "latency.csv", "avg_rtt")
    rate = medians(directory / "throughput.csv", "throughput_received")
    return {
        ends: (f"{rtt[ends]:.3f}ms", f"{rate[ends]:.0f}bit/s") for ends in rtt.keys() & rate.keys()
    }


def draw_peers(count: int, regions: list[str], seed: int) -> list[str]:
    """Returns the region of each peer, in random order. Each region has at least one."""
    generator = random.Random(seed)
    peers = regions + generator.choices(regions, k=count - len(regions))
    return generator.sample(peers, count)


def allreduce_seconds(program: Path, links: Links, peers: list[str], *settings: str) -> float:
    rows = ["from,to,rtt,bandwidth"]
    for (first, here), (second, there) in itertools.combinations(enumerate(peers), 2):
        rtt, bandwidth = LOCAL_LINK if here == there else links[frozenset((here, there))]
        rows.append(f"{first},{second},{rtt},{bandwidth}")
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "matrix.csv").write_text("\n".join(rows) + "\n")
        Path(directory, "pccl.toml").write_text(SCENARIO)
        options = [f"--set={setting}" for setting in (f"nodes.count={len(peers)}", *settings)]
        command = [program, "--scenario=pccl.toml", "--out=out", "--threads=1", *options]
        run = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
        if run.returncode != 0:
            raise SystemExit(run.stderr)
        summary = json.loads(Path(directory, "out", "summary.json").read_text())
    return summary["virtual_seconds"] / STEPS


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.1f} ({min(values):.1f} to {max(values):.1f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data", type=Path, help="directory with the two profiles")
    parser.add_argument("--program", type=Path, default="build/caps_runtime")
    parser.add_argument("--samples", type=int, default=10, help="random rings per figure")
    arguments = parser.parse_args()
    links = read_links(arguments.data)

    def predict(count: int, regions: list[str], *settings: str) -> list[float]:
        rings = (draw_peers(count, regions, seed) for seed in range(arguments.samples))
        return [
            allreduce_seconds(arguments.program.resolve(), links, ring, *settings) for ring in rings
        ]

    print("Seconds per all-reduce: median (range)")
    for name, (count, regions, published) in EXPERIMENTS.items():
        ordered = spread(predict(count, regions, "protocol.ring_order=latency"))
        unordered = spread(predict(count, regions))
        print(f"{name}: published {published}, by latency {ordered}, at random {unordered}")
    print("Gbit/s sent and received per peer in western Europe, ring ordered by latency")
    count, regions, _ = EXPERIMENTS["western Europe"]
    gigabits = 4 * (count - 1) / count * 8 * BYTES / 1e9
    for connections, published in THROUGHPUTS.items():
        settings = "protocol.ring_order=latency", f"network.connections={connections}"
        rates = [gigabits / seconds for seconds in predict(count, regions, *settings)]
        print(f"{connections} connections: published {published}, predicted {spread(rates)}")


if __name__ == "__main__":
    main()
