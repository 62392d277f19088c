"""Prints predicted over published times, beside those of a formula.

The formula: a step takes (6 parameters + 12 layers x width x context) x tokens / (0.4 x peak), and
a transfer takes the bytes of the busiest link over its rate. A connection carries its measured rate,
or else 3 MiB per round trip. With host costs, the formula gets the simulator's constants: it adds
sync_overhead, the bytes that a host sends over host_rate, and any compression at its rate.
A star marks the times to which host costs were fitted.

DATA has hivemind/{rounds,links,streams}.csv, reduced from the logs of cirquit/hivemind-multi-cloud
(654cc02), and llm_foundry/throughput.csv, the benchmark table of mosaicml/llm-foundry (8c8dd48f7).
Counting FLOPs needs transformers and PyTorch in this interpreter.
"""

import argparse
import csv
import functools
import itertools
import json
import math
import re
import statistics
import tempfile
from dataclasses import dataclass, replace
from pathlib import Path

from simulator import Simulator

WINDOW = 3 * 2**20
MFU = 0.4
#: The constants of the profiles in runtime/docs/how_to/host_costs.md.
HIVEMIND = {"network.sync_overhead": "3.66s", "network.host_rate": "121MB/s"}
GLOO = {"network.sync_overhead": "1ms", "network.host_rate": "660MB/s"}
#: In seconds, or in bytes per second.
UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1}
UNITS |= {
    f"{prefix}{unit}/s": 1000**power * size
    for power, prefix in enumerate(["", *"kMGT"])
    for unit, size in (("B", 1), ("bit", 1 / 8))
}
GPUS = {
    "h100_80gb": ("H100", 989e12),
    "a100_80gb": ("A100-80GB", 312e12),
    "a100_40gb": ("A100-40GB", 312e12),
}


@dataclass
class Run:
    """A published time, the formula's, and the settings that describe it. Times are in seconds."""

    published: float
    formula: float
    case: dict
    #: The bytes that a host sends, and those that a node compresses.
    sent: float = 0
    compressed: float = 0

    def formula_with(self, costs):
        seconds = (
            self.formula
            + quantity(costs.get("network.sync_overhead", "0s"))
            + self.sent / quantity(costs["network.host_rate"])
        )
        if compressor := self.case.get("protocol.compressor"):
            seconds += self.compressed / quantity(costs[f"network.compression_rates.{compressor}"])
        return seconds


def quantity(text):
    number, unit = re.fullmatch(r"(.*\d)\s*(\D+)", text).groups()
    return float(number) * UNITS[unit]


def read(file):
    with open(file) as rows:
        return list(csv.DictReader(rows))


def ratios(times, published):
    """Formats the median ratio, and for several also their median error."""
    values = [time / reference for time, reference in zip(times, published)]
    error = statistics.median(abs(ratio - 1) for ratio in values)
    return f"{statistics.median(values):.2f}" + (
        f" ({100 * error:.0f} %)" if len(values) > 1 else ""
    )


def print_row(*cells):
    print(f"| {' | '.join(map(str, cells))} |", flush=True)


def compare(simulator, name, runs, costs=None, source=""):
    published = [run.published for run in runs]

    def predict(settings):
        return ratios([simulator.step_seconds(run.case | settings) for run in runs], published)

    formula = ratios([run.formula for run in runs], published)
    with_costs = (
        (ratios([run.formula_with(costs) for run in runs], published), predict(costs))
        if costs
        else ("", "")
    )
    print_row(name, len(runs), formula, predict({}), *with_costs, source)


def allreduce_bytes(nodes, size):
    return 2 * (nodes - 1) / nodes * size


def host_links(bits, round_trip):
    rate = f"{bits:.0f}bit/s"
    return {
        "network.uplink": rate,
        "network.downlink": rate,
        "network.latency": f"{round_trip / 2:.9f}s",
    }


def butterfly(simulator, name, parameters, uplink, links, published):
    """Describes hivemind's all-reduce. `links` has a round trip and a rate in bit/s per pair."""
    nodes = 1 + max(second for _, second in links)
    rows = [
        f"{first},{second},{rtt:.6f}s,{rate:.0f}bit/s"
        for (first, second), (rtt, rate) in links.items()
    ]
    (simulator.folder / f"{name}.csv").write_text("\n".join(["from,to,rtt,connection_rate", *rows]))
    bits, slowest = 16 * parameters, min(rate for _, rate in links.values())
    formula = max(allreduce_bytes(nodes, bits) / uplink, 2 * bits / nodes / slowest)
    case = {"nodes.count": nodes, "target.parameters": parameters, "target.dtype": "float16"}
    case |= {"protocol.collective": "butterfly", "network.matrix": f"{name}.csv"}
    return Run(published, formula, case | host_links(uplink, 0), allreduce_bytes(nodes, bits / 8))


def without_rates(simulator, run):
    """Returns `run` without its measured connection rates, so that the TCP model derives them."""
    name = run.case["network.matrix"]
    lines = (simulator.folder / name).read_text().splitlines()
    (simulator.folder / f"ping{name}").write_text(
        "\n".join(line.rpartition(",")[0] for line in lines)
    )
    rtt = max(float(row["rtt"][:-1]) for row in read(simulator.folder / name))
    formula = 4 * run.case["target.parameters"] / run.case["nodes.count"] / (WINDOW / rtt)
    return replace(run, formula=formula, case=run.case | {"network.matrix": f"ping{name}"})


def hivemind(simulator, data):
    """Erben et al., arXiv 2306.03163: the stall at the end of a round."""
    measured = {
        frozenset((link["from"], link["to"])): (
            float(link["rtt_ms"]) / 1e3,
            float(link["one_stream_mbit"]) * 1e6,
        )
        for link in read(data / "hivemind/links.csv")
    }
    runs = {"A": [], "B": [], "L": []}
    for row in read(data / "hivemind/rounds.csv"):
        peers = row["peers"].split()
        pairs = itertools.combinations(enumerate(peers), 2)
        links = {
            (first, second): measured[frozenset((here, there))]
            for (first, here), (second, there) in pairs
        }
        uplink = measured[frozenset(peers[:1])][1]
        run = butterfly(
            simulator, row["run"], int(row["parameters"]), uplink, links, float(row["stall_s"])
        )
        runs[row["experiment"][0]].append(run)
    costs = simulator.fit((run.case, run.published) for run in runs["A"])
    compare(simulator, "hivemind, one zone (A)", runs["A"], costs, "hivemind *")
    compare(simulator, "hivemind, US and Europe (B)", runs["B"], costs, "hivemind")
    pings = [without_rates(simulator, run) for run in runs["B"]]
    compare(simulator, "the same, given ping but not iperf", pings, costs, "hivemind")
    compare(simulator, "hivemind, another provider (L)", runs["L"], costs, "hivemind")
    return costs


def iperf(simulator, data):
    """The same study: the time for what iperf sent in 10 s, from the round trip alone."""
    for source in ("cloud EU", "on-premise EU"):
        runs = []
        for row in read(data / "hivemind/streams.csv"):
            streams, rtt = int(row["streams"]), float(row["rtt_ms"]) / 1e3
            size = float(row["median_mbit"]) * 1e6 / 8 * 10
            case = {
                "nodes.count": 2,
                "target.parameters": int(size / 4),
                "network.connections": streams,
            }
            if row["from"] == source:
                formula = size / min(6.9e9 / 8, streams * WINDOW / rtt)
                runs.append(Run(10, formula, case | host_links(6.9e9, rtt)))
        compare(simulator, f"iperf from {source}", runs)


def open_diloco(simulator):
    """arXiv 2407.07852. Links have 127 to 935 Mbit/s; one slow pair and 100 ms are assumed."""
    links = dict.fromkeys(itertools.combinations(range(4), 2), (0.1, 935e6)) | {
        (0, 3): (0.1, 127e6)
    }
    run = butterfly(simulator, "open_diloco", 1_100_000_000, 10e9, links, 300)
    compare(simulator, "OpenDiLoCo", [run], HIVEMIND, "hivemind")


def intellect(simulator):
    """arXiv 2412.01152. Links have 0.5 to 4 Gbit/s; all values but the times are assumed."""
    runs = []
    for nodes, rtt, rate, published in (
        (8, 0.06, 2e9, 103),
        (11, 0.15, 1e9, 382),
        (14, 0.25, 0.5e9, 469),
    ):
        case = {"nodes.count": nodes, "target.parameters": 10.2e9, "network.connections": 8}
        case |= {"protocol.allreduce_dtype": "int8", **host_links(rate, rtt)}
        sent = allreduce_bytes(nodes, 10.2e9)
        runs.append(Run(published, sent / min(rate / 8, 8 * WINDOW / rtt), case, sent))
    compare(simulator, "INTELLECT-1, links assumed", runs, GLOO, "gloo")


def gloo(simulator):
    """Issue 248 of pytorch/gloo: 20 MB between two hosts with one core each."""
    run = Run(
        0.0173,
        20e6 / 5e9,
        {"nodes.count": 2, "target.parameters": 5e6, **host_links(40e9, 1e-4)},
        20e6,
    )
    compare(simulator, "Gloo at 40 Gbit/s", [run], GLOO, "gloo")


def resnet18_shapes():
    shapes, inputs = [(64, 27), (10, 512)], 64
    for width in 64, 128, 256, 512:
        shapes += (
            [(width, 9 * inputs)] + 3 * [(width, 9 * width)] + [(width, inputs)] * (width > inputs)
        )
        inputs = width
    return shapes


def powersgd(simulator):
    """arXiv 1905.13727, tables 3 and 4: steps of ResNet-18 on 8 x 2 GPUs, with 134 ms of compute."""
    shapes = resnet18_shapes()
    size, sides = 4 * sum(map(math.prod, shapes)), 4 * sum(map(sum, shapes))
    base = {
        "nodes.count": 16,
        "target.shapes": json.dumps([f"{rows}x{columns}" for rows, columns in shapes]),
    }
    base |= {"compute.step_time": "134ms", "host": machines(8, 2), **host_links(10e9, 1e-4)}

    def run(published, sent, **protocol):
        case = base | {f"protocol.{key}": value for key, value in protocol.items()}
        return Run(published, 0.134 + sent / 1.25e9, case, sent, size)

    ranks = {
        rank: run(time, allreduce_bytes(16, rank * sides), compressor="powersgd", rank=rank)
        for rank, time in {1: 0.229, 2: 0.239, 4: 0.260, 7: 0.285}.items()
    }
    fitted = [run(0.312, allreduce_bytes(16, size)), ranks.pop(2)]
    fitted += [run(0.429, 15 * size / 32, compressor="sign")]
    fitted += [run(0.444, 15 * size / 32, compressor="top_k", ratio=1 / 64)]
    fitted += [run(0.540, allreduce_bytes(16, size / 32), compressor="random_k", ratio=1 / 32)]
    costs = simulator.fit(
        ((known.case, known.published) for known in fitted), "network.sync_overhead=0s"
    )
    compare(simulator, "PowerSGD's paper, one run per compressor", fitted, costs, "its own *")
    compare(simulator, "PowerSGD, other ranks", list(ranks.values()), costs, "its own")
    return costs


def machines(count, gpus):
    return (
        f"[{', '.join(f'{{nodes={list(range(i * gpus, (i + 1) * gpus))}}}' for i in range(count))}]"
    )


def nccl(simulator):
    """Bus rates of all-reduces. Each link is a node; 5 us and RDMA without a window are assumed."""

    def run(gpus, inside, size, bus_rate):
        nodes, rate = (gpus, inside) if gpus == 8 else (gpus // 8, 400e9)
        case = {"nodes.count": nodes, "target.parameters": size // 4, **host_links(8 * rate, 1e-5)}
        case["network.connection_rate"] = case["network.uplink"]
        published = allreduce_bytes(gpus, size) / (bus_rate * 1e9)
        return Run(published, allreduce_bytes(gpus, size) / rate, case)

    rates = (32, 2**30, 362), (32, 2**24, 64.4), (8, 2**30, 723), (8, 2**24, 255)
    compare(
        simulator,
        "NCCL on B200s (ml-engineering)",
        [run(gpus, 900e9, *measurement) for gpus, *measurement in rates],
    )
    rates = enumerate([436, 362, 160, 100, 85, 65, 33])
    compare(
        simulator,
        "NCCL on H100s (Ultra-Scale Playbook)",
        [run(8 * 2**doublings, 450e9, 2**28, bus_rate) for doublings, bus_rate in rates],
    )


def covenant(simulator):
    """arXiv 2603.08163. As summarized, its upload alone takes longer than its published 70 s."""
    case = {"nodes.count": 20, "target.parameters": 72.7e9, "protocol.name": "sparseloco"}
    case |= {"protocol.local_steps": 1, "protocol.top_k": 64, "network.queueing": "fair"}
    case |= {"network.uplink": "110Mbit/s", "network.downlink": "500Mbit/s"}
    bits = 32 * 72.7e9 / 146
    compare(
        simulator,
        "Covenant-72B, inconsistent source",
        [Run(70, bits / 110e6 + 19 * bits / 500e6, case)],
    )


class TokenTimes:
    """Predicts the seconds per token of one GPU, at the default utilization."""

    def __init__(self, simulator):
        case = {"nodes.count": 1, "compute.flops": 1e15}
        self.per_flop = {
            key: simulator.step_seconds(case | {"compute.gpu": name}) / 1e15
            for key, (name, _) in GPUS.items()
        }

    @staticmethod
    @functools.cache
    def flops(context, **config):
        """Counts as `target.config` does, without importing transformers for each model."""
        import torch
        import transformers

        from caps_runtime._target_flops import flops_per_token

        with torch.device("meta"):
            model = transformers.AutoModelForCausalLM.from_config(
                transformers.AutoConfig.for_model(**config)
            )
        return flops_per_token(model, context)

    def times(self, gpu, tokens_per_second, parameters, layers, width, context, **config):
        """Returns the published time, the formula's and ours."""
        formula = (6 * parameters + 12 * layers * width * context) / (MFU * GPUS[gpu][1])
        counted = self.flops(context, num_hidden_layers=layers, hidden_size=width, **config)
        return 1 / tokens_per_second, formula, counted * self.per_flop[gpu]


def throughput(simulator, data):
    times, groups = TokenTimes(simulator).times, {}
    for row in read(data / "llm_foundry/throughput.csv"):
        if "fp8" not in row["precision"]:
            sizes = [int(row[column]) for column in ("parameters", "layers", "width", "context")]
            limit = next(bound for bound in (2048, 8192, 65536) if sizes[-1] <= bound)
            rate = int(row["tokens_per_s"]) / int(row["gpus"])
            run = times(row["gpu"], rate, *sizes, model_type="mpt", max_seq_len=sizes[-1])
            groups.setdefault(f"llm-foundry, context to {limit:,}", []).append(run)
    llama = {
        "model_type": "llama",
        "intermediate_size": 14336,
        "num_key_value_heads": 8,
        "vocab_size": 128256,
    }
    groups["torchtitan, Llama 3.1 8B"] = [
        times("h100_80gb", tokens_per_second, 8.03e9, 32, 4096, 8192, **llama)
        for tokens_per_second in (5762, 6667)
    ]
    olmo = 1.3e9, 16, 2048, 4096
    groups["OLMoE"] = [times("h100_80gb", 23600, *olmo, model_type="olmoe", intermediate_size=1024)]
    groups["OLMo 1.3 B"] = [
        times("h100_80gb", 37500, *olmo, model_type="olmo", intermediate_size=8192)
    ]
    for name, runs in groups.items():
        published, formula, predicted = zip(*runs)
        print_row(
            name, len(runs), ratios(formula, published), ratios(predicted, published), "", "", ""
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data", type=Path)
    parser.add_argument("--program", type=Path, default="build/caps_runtime")
    arguments = parser.parse_args()
    print_row(
        "published",
        "runs",
        "formula",
        "simulator",
        "formula with host costs",
        "simulator with host costs",
        "profile",
    )
    print("|---" * 7 + "|")
    with tempfile.TemporaryDirectory() as folder:
        simulator = Simulator(arguments.program, Path(folder))
        fits = {"hivemind": hivemind(simulator, arguments.data), "PowerSGD": powersgd(simulator)}
        for source in open_diloco, intellect, gloo, nccl, covenant:
            source(simulator)
        iperf(simulator, arguments.data)
        throughput(simulator, arguments.data)
    for name, costs in fits.items():
        print(f"\n* {name}: {costs}")


if __name__ == "__main__":
    main()
