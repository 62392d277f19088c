#!/usr/bin/env python3
"""Runs the optimizers of github.com/nttcslab/ecl-isvr on a simulated clock, in one process.

The setup is that of scenarios/reproductions/p2p/ntt/random.toml. The authors' classes do all
updates and decide when to exchange; only their sockets are replaced. As in their program, a node
pauses after each epoch to evaluate, and meanwhile answers with its last message.
"""

import argparse
import gzip
import heapq
import json
import sys
from pathlib import Path
from unittest import mock

import numpy as np
import torch
from torch.nn.functional import cross_entropy

NODES, ROUND, EPOCH, BATCH, WEIGHT_DECAY = 8, 8, 128, 100, 0.01


def load(split):
    def read(name, offset):
        with gzip.open(f"/usr/share/datasets/fashion-mnist/{split}-{name}-ubyte.gz") as file:
            return torch.tensor(np.frombuffer(file.read(), np.uint8, offset=offset))

    return read("images-idx3", 16).view(-1, 784) / 255, read("labels-idx1", 8).long()


def class_windows(labels, random):
    """Returns the sample indices of each node: a share of 8 of the 10 classes."""
    owners = np.empty(len(labels), int)
    for position, label in enumerate(random.permutation(10)):
        holders = [node for node in range(NODES) if (position - 4 * node) % 10 < 8]
        owners[labels == label] = random.choice(holders, (labels == label).sum())
    return [np.flatnonzero(owners == node) for node in range(NODES)]


def connect(checkout, method, models):
    """Returns the authors' optimizer for each model. They exchange through memory."""
    sys.path.insert(0, str(checkout))
    sys.modules["zmq"] = mock.MagicMock()
    import edgecons

    edgecons.gateway.dist = edgecons.gateway.ServerHandler = mock.MagicMock()
    nodes = json.loads((checkout / "conf/node_list.n8.random.round8.json").read_text())["nodes"]
    hosts = json.loads((checkout / "conf/hosts.n8.json").read_text())["hosts"]
    make = edgecons.DSgd if method == "dsgd" else edgecons.Ecl
    opposite = {}

    def swap(edge, kind):
        if edge in opposite:  # the initial exchange is not needed, since all models are equal
            own, other = (getattr(end, f"prm_{kind}") for end in (edge, opposite[edge]))
            own["rcv"], other["rcv"] = (
                [tensor.data.clone() for tensor in sender["snd"]] for sender in (other, own)
            )
        return True

    edgecons.gateway.Edge.swap_params = swap
    result = [
        make(name, ROUND, nodes[name]["edges"], hosts, models[node])
        for node, name in enumerate(nodes)
    ]
    ends = {
        (node, edge.dst_index): edge
        for node, optimizer in enumerate(result)
        for edge in optimizer.edges()
    }
    opposite.update({edge: ends[there, here] for (here, there), edge in ends.items()})
    return result


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("method", choices=["dsgd", "pdmm_isvr"])
    parser.add_argument("--rounds", type=int, default=500)
    parser.add_argument("--pause", type=float, default=0, help="of an evaluation, in step times")
    args = parser.parse_args()

    torch.set_num_threads(1)
    random = np.random.default_rng(1)
    (images, labels), (test_images, test_labels) = load("train"), load("t10k")
    shards = class_windows(labels.numpy(), random)
    models = []
    for _ in range(NODES):
        torch.manual_seed(13)  # the authors' initial weights
        models.append(torch.nn.Linear(784, 10))
    optimizers = connect(args.checkout, args.method, models)

    queue = [(0, node, 0) for node in range(NODES)]  # time, node, completed steps
    while queue:
        time, node, steps = heapq.heappop(queue)
        model, optimizer = models[node], optimizers[node]
        if steps and steps % EPOCH == 0:
            optimizer.diff()  # ends their evaluation, and exchanges the weights
        batch = torch.from_numpy(random.choice(shards[node], BATCH))
        model.zero_grad(set_to_none=True)
        cross_entropy(model(images.index_select(0, batch)), labels[batch]).backward()
        for parameter in model.parameters():
            parameter.grad.add_(parameter.data, alpha=WEIGHT_DECAY)
        optimizer.step()
        steps += 1
        pause = args.pause * random.uniform(0.8, 1.2) if steps % EPOCH == 0 else 0
        if steps < args.rounds * ROUND:
            heapq.heappush(queue, (time + 1 + pause, node, steps))

    outputs = torch.cat([model(test_images) for model in models])
    targets = test_labels.repeat(NODES)
    accuracy = (outputs.argmax(1) == targets).float().mean()
    print(f"test accuracy {accuracy:.2%}, loss {cross_entropy(outputs, targets):.3f}")


if __name__ == "__main__":
    main()
