"""The networks of the study, from Skyplane's link profiles and Bamboo's trace of spot instances."""

import collections
import csv

import pandas as pd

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
HOME = ["network.uplink=100Mbit/s", "network.downlink=500Mbit/s", "network.latency=20ms"]

CLUSTER_SIZE = 32  # the instances in Bamboo's trace
# In seconds: the time in the trace at which a run starts, the time to detect a preemption, and the
# time to boot a replacement. After TRACE_START, the cluster loses 13 instances in six minutes.
TRACE_START, DETECTION, BOOT = 400 * 60, 30, 120


def networks(profiles, out):
    """Returns the settings of each network without faults, and writes their input to `out`."""
    pair = ["src_region", "dst_region"]
    rtt = pd.read_csv(profiles / "latency.csv").groupby(pair).avg_rtt.min()
    rate = pd.read_csv(profiles / "throughput.csv").groupby(pair).throughput_received.max()
    rows = [
        (i, j, f"{rtt[source, target]}ms", f"{rate[source, target]:.0f}bit/s")
        for i, source in enumerate(REGIONS)
        for j, target in enumerate(REGIONS)
        if i != j
    ]
    matrix = out / "regions.csv"
    pd.DataFrame(rows, columns=["from", "to", "rtt", "bandwidth"]).to_csv(matrix, index=False)
    # AWS limits the traffic that leaves a region to 5 Gbit/s for each such instance.
    regions = [f"network.matrix={matrix}", "network.uplink=5Gbit/s", "network.downlink=10Gbit/s"]
    return {"data center": [], "cloud regions": regions, "home links": HOME}


def outages(trace):
    """Yields (slot, removal, replacement) for each preemption, with both times in seconds.

    The trace only adds and removes instances. To pair a removal with a replacement, each instance
    occupies one of CLUSTER_SIZE slots. A new one takes the slot that has been free the longest.
    """
    free, slots, removed = collections.deque(range(CLUSTER_SIZE)), {}, {}
    for time, event, instance in csv.reader(trace.read_text().splitlines()):
        if event == "add":
            slot = slots[instance] = free.popleft()
            if slot in removed:
                yield slot, removed.pop(slot), int(time) // 1000
        else:
            free.append(slots[instance])
            removed[slots[instance]] = int(time) // 1000


def preemptions(trace, seed):
    """Returns the settings that replay the outages of a quarter of the slots, chosen by the seed.

    A preempted node is silent until the others detect it. Its replacement boots, and then
    fetches the weights and the optimizer state over the network.
    """
    stride = CLUSTER_SIZE // len(REGIONS)
    faults, up_since = [], collections.defaultdict(lambda: TRACE_START)
    for slot, removal, replacement in outages(trace):
        if slot % stride != seed % stride or removal <= up_since[slot]:
            continue
        up_since[slot] = replacement + BOOT
        node, silent, dead = slot // stride, removal - TRACE_START, removal + DETECTION + 1
        faults += [
            f'{{kind="pause", node={node}, at="{silent}s", duration="{DETECTION + 2}s"}}',
            f'{{kind="restart", node={node}, at="{dead - TRACE_START}s", '
            f'duration="{up_since[slot] - dead}s"}}',
        ]
    return [f"fault=[{', '.join(faults)}]", f"membership.failure_timeout={DETECTION}s"]
