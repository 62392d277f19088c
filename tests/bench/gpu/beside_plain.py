"""The runtime's speed on one GPU, beside the loop that a careful researcher would write.

    python3 beside_plain.py PROGRAM [--pfl] [--rows NAME ...] [--set KEY=VALUE ...]

The plain loop keeps its data on the GPU, and uses fused optimizers and PyTorch's default kernels.
The runtime keeps its defaults, and gets the data as a TensorDataset on the host. Its rate is that
of the second half of a run, which includes one small evaluation. "rest" is the remaining wall time.
"""

import argparse
import copy
import csv
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import torch

from networks import WORKLOADS, loss_of


class Row(NamedTuple):
    workload: str
    protocol: str
    nodes: int
    local_steps: int = 1
    cohort: int = 0
    kept_share: float = 0  # of top-k compression


ROWS = {
    "gossip-mlp": Row("mlp", "dsgd", 32),
    "gossip-resnet20": Row("resnet20", "dsgd", 32),
    "gossip-resnet18": Row("resnet18", "dsgd", 16),
    "server-resnet20": Row("resnet20", "async_sgd", 16),
    "allreduce-gpt11m": Row("gpt11m", "allreduce_sgd", 8),
    "topk-resnet18": Row("resnet18", "allreduce_sgd", 8, kept_share=0.01),
    "fedavg-cnn": Row("cnn", "fedavg", 1000, 5, 50),
    "fedavg-lstm": Row("lstm", "fedavg", 1000, 5, 50),
    "diloco-gpt11m": Row("gpt11m", "diloco", 8, 20),
    "diloco-gpt160m": Row("gpt160m", "diloco", 4, 10),
}


def make_optimizer(row, model):
    if row.workload.startswith("gpt"):
        return torch.optim.AdamW(model.parameters(), 3e-4, fused=True)
    momentum = 0.9 if row.protocol in ("dsgd", "allreduce_sgd") else 0
    return torch.optim.SGD(model.parameters(), 0.01, momentum, fused=True)


def samples_per_node(row):
    return WORKLOADS[row.workload][2] * (row.local_steps if row.cohort else 40)


def task(name, device="cuda"):
    import caps_runtime as caps

    row = ROWS[name]
    make_model, make_data, _, _ = WORKLOADS[row.workload]
    train, test = (
        torch.utils.data.TensorDataset(*make_data(n))
        for n in (row.nodes * samples_per_node(row), 2)
    )
    return caps.Task(
        make_model(),
        train,
        test,
        loss=lambda model, batch: loss_of(model(batch[0]), batch[1]),
        optimizer=lambda model: make_optimizer(row, model),
        device=device,
    )


def state_of(model):
    return [tensor for tensor in model.state_dict().values() if tensor.is_floating_point()]


def plain_rounds(row):
    """Yields after each round: a step, or all local steps, of every node that takes part."""
    make_model, make_data, batch_size, uses_bfloat16 = WORKLOADS[row.workload]
    model, data = make_model().cuda(), [tensor.cuda() for tensor in make_data(64 * batch_size)]
    peers = [copy.deepcopy(model) for _ in range(1 if row.cohort else row.nodes)]
    for layer in (layer for peer in peers for layer in peer.modules()):
        if isinstance(layer, torch.nn.RNNBase):
            layer.flatten_parameters()  # a copy has scattered them
    optimizers, central = [make_optimizer(row, peer) for peer in peers], make_optimizer(row, model)
    states, shared = list(map(state_of, peers)), state_of(model)
    outer = torch.optim.SGD(model.parameters(), 0.7, 0.9, nesterov=True)
    sizes = [parameter.numel() for parameter in model.parameters()]
    errors = [torch.zeros(sum(sizes), device="cuda") for _ in peers if row.kept_share]

    def backward(module, scale=1):
        first = random.randrange(64) * batch_size
        with torch.autocast("cuda", torch.bfloat16, enabled=uses_bfloat16):
            loss = loss_of(
                module(data[0][first : first + batch_size]), data[1][first : first + batch_size]
            )
        (loss if scale == 1 else loss * scale).backward()

    def train(node):
        for _ in range(row.local_steps):
            optimizers[node].zero_grad()
            backward(peers[node])
            optimizers[node].step()

    while True:
        if row.protocol == "dsgd":
            for node in range(row.nodes):
                train(node)
            sums = [
                torch._foreach_add(states[node - 1], states[(node + 1) % row.nodes])
                for node in range(row.nodes)
            ]
            for own, others in zip(states, sums):
                torch._foreach_add_(own, others)
                torch._foreach_div_(own, 3)
        elif row.protocol == "async_sgd":
            for peer, own in zip(peers, states):
                peer.zero_grad()
                backward(peer)
                for target, source in zip(model.parameters(), peer.parameters()):
                    target.grad = source.grad
                central.step()
                torch._foreach_copy_(own, shared)
        elif row.kept_share:
            mean = torch.zeros_like(errors[0])
            for error in errors:
                model.zero_grad()
                backward(model)
                error += torch.cat([parameter.grad.flatten() for parameter in model.parameters()])
                kept = error.abs().topk(int(row.kept_share * len(error)), sorted=False).indices
                mean[kept] += error[kept] / row.nodes
                error[kept] = 0
            for parameter, values in zip(model.parameters(), mean.split(sizes)):
                parameter.grad = values.view_as(parameter)
            central.step()
        elif row.protocol == "allreduce_sgd":
            model.zero_grad()
            for _ in range(row.nodes):
                backward(model, 1 / row.nodes)
            central.step()
        elif row.protocol == "fedavg":
            mean = [torch.zeros_like(tensor) for tensor in shared]
            for _ in range(row.cohort):
                torch._foreach_copy_(states[0], shared)
                train(0)
                torch._foreach_add_(mean, states[0], alpha=1 / row.cohort)
            torch._foreach_copy_(shared, mean)
        else:
            for node in range(row.nodes):
                train(node)
            for target, *local in zip(model.parameters(), *(peer.parameters() for peer in peers)):
                target.grad = target.data - sum(own.data for own in local) / row.nodes
            outer.step()
            for own in states:
                torch._foreach_copy_(own, shared)
        yield


def gradients_per_round(row):
    return (row.cohort or row.nodes) * row.local_steps


def plain_speed(row):
    rounds = plain_rounds(row)
    next(rounds)
    torch.cuda.synchronize()
    start, count = time.perf_counter(), 0
    while time.perf_counter() - start < 1:
        next(rounds)
        count += 1
    torch.cuda.synchronize()
    return count * gradients_per_round(row) / (time.perf_counter() - start)


def runtime_speed(name, half, program, settings):
    """Returns gradients per second, and the other seconds of the run. `half` counts rounds."""
    row = ROWS[name]
    _, _, batch_size, uses_bfloat16 = WORKLOADS[row.workload]
    keys = {
        "task.python": f"{Path(__file__).resolve()}:task",
        "task.options.name": name,
        "nodes.count": row.nodes,
        "protocol.name": row.protocol,
        "training.batch_size": batch_size,
    }
    if row.cohort:
        keys |= {
            "training.rounds": 2 * half,
            "evaluation.every": f"{half} rounds",
            "protocol.clients_per_round": row.cohort,
            "protocol.local_epochs": 1,
        }
    else:
        keys |= {
            "training.steps": 2 * half * row.local_steps,
            "evaluation.every": f"{half * row.local_steps} steps",
        }
    if row.protocol == "diloco":
        keys["protocol.local_steps"] = row.local_steps
    if row.kept_share:
        keys |= {"protocol.compressor": "top_k", "protocol.ratio": row.kept_share}
    if uses_bfloat16:
        keys["task.autocast"] = "bfloat16"
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "s.toml").write_text(
            "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
        )
        command = [program, f"--scenario={folder}/s.toml", f"--out={folder}/out", "--quiet"]
        start = time.perf_counter()
        subprocess.run(
            [*command, *(f"--set={setting}" for setting in settings)],
            check=True,
            timeout=100,
            env=os.environ | {"CAPS_PYTHON": sys.executable},
        )
        total = time.perf_counter() - start
        with open(f"{folder}/out/metrics.csv") as file:
            lines = [line for line in csv.DictReader(file) if line["test_loss"]]
    first, last = (
        float(line["wall_time"])
        for line in [line for line in lines if line["node"] == lines[-1]["node"]][-2:]
    )
    return half * gradients_per_round(row) / (last - first), total - 2 * (last - first)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("--pfl", action="store_true", help="also run pfl on the federated rows")
    parser.add_argument("--rows", nargs="+", default=list(ROWS))
    parser.add_argument("--set", nargs="+", default=[])
    parser.add_argument(
        "--seconds", type=float, default=3, help="what half a run would take in the plain loop"
    )
    options = parser.parse_args()
    for name in options.rows:
        plain = plain_speed(ROWS[name])
        torch.cuda.empty_cache()
        half = max(2, round(options.seconds * plain / gradients_per_round(ROWS[name])))
        speed, rest = runtime_speed(name, half, options.program, options.set)
        line = f"{name:17} plain {plain:7.1f}/s | runtime {speed:7.1f}/s {speed / plain:5.2f}x"
        line += f", rest {rest:4.1f} s"
        if options.pfl and ROWS[name].cohort:
            from with_pfl import pfl_speed

            theirs = pfl_speed(ROWS[name])
            line += f" | pfl {theirs:7.1f}/s {speed / theirs:5.2f}x"
        print(line, flush=True)
