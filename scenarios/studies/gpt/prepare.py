"""Converts the published measurements to the inputs of gpt.study.toml: regions.csv and spot.csv."""

import argparse
import collections
import csv
from pathlib import Path

# Host i is in region i, so the ring of the nodes goes once around the globe.
REGIONS = [
    "aws:us-west-2",
    "aws:us-east-1",
    "aws:eu-west-1",
    "aws:eu-central-1",
    "aws:ap-south-1",
    "aws:ap-southeast-1",
    "aws:ap-northeast-2",
    "aws:ap-northeast-1",
]
CLUSTER_SIZE = 32  # of Bamboo's trace


def by_pair(file, column):
    """Returns the measurements of each ordered pair of regions."""
    result = collections.defaultdict(list)
    for row in csv.DictReader(file.read_text().splitlines()):
        if row[column]:
            result[row["src_region"], row["dst_region"]].append(float(row[column]))
    return result


def region_rows(profiles):
    rtt = by_pair(profiles / "latency.csv", "avg_rtt")
    rate = by_pair(profiles / "throughput.csv", "throughput_received")
    yield "from", "to", "rtt", "bandwidth"
    for i, source in enumerate(REGIONS):
        for j, target in enumerate(REGIONS):
            if i != j:
                yield i, j, f"{min(rtt[source, target])}ms", f"{max(rate[source, target]):.0f}bit/s"


def spot_rows(trace):
    """Gives each instance the longest-free slot of the cluster, and keeps every fourth slot."""
    stride = CLUSTER_SIZE // len(REGIONS)
    free, slots = collections.deque(range(CLUSTER_SIZE)), {}
    for time, event, instance in csv.reader(trace.read_text().splitlines()):
        if event == "add":
            slots[instance] = free.popleft()
        else:
            free.append(slots[instance])
        if slots[instance] % stride == 0:
            yield time, event, slots[instance] // stride


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("profiles", type=Path, help="has Skyplane's latency.csv and throughput.csv")
    parser.add_argument("trace", type=Path, help="Bamboo's p3-trace.csv")
    arguments = parser.parse_args()
    out = Path("runs/gpt-inputs")
    out.mkdir(parents=True, exist_ok=True)
    tables = {"regions": region_rows(arguments.profiles), "spot": spot_rows(arguments.trace)}
    for name, rows in tables.items():
        with open(out / f"{name}.csv", "w", newline="") as file:
            csv.writer(file, lineterminator="\n").writerows(rows)


if __name__ == "__main__":
    main()
