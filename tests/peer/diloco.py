#!/usr/bin/env python3
"""Trains LeNet-5 on CIFAR-10 with DiLoCo (Douillard et al. 2023, algorithm 1).

The defaults are those of scenarios/studies/frontier/cifar.study.toml.
"""

import argparse
import copy
import pathlib

import numpy
import torch
from torch import nn

from lenet5 import accuracy, lenet5

WORKERS = 8
EPOCHS = 6
BATCH = 32
LOCAL_STEPS = 10


def load(folder):
    """Returns the training and test sets, standardized per channel."""
    def read(pattern):
        records = torch.from_numpy(numpy.concatenate([
            numpy.fromfile(path, "u1") for path in sorted(folder.glob(pattern))
        ])).view(-1, 3073)
        return records[:, 1:].float().view(-1, 3, 32, 32), records[:, 0].long()

    train, test = read("data_batch_*.bin"), read("test_batch.bin")
    std, mean = torch.std_mean(train[0], (0, 2, 3), keepdim=True)
    return [(images.sub_(mean).div_(std), labels) for images, labels in (train, test)]


def batches(shard):
    return [batch for _ in range(EPOCHS)
            for batch in shard[torch.randperm(len(shard))].split(BATCH)]


def step(model, optimizer, images, labels):
    optimizer.zero_grad()
    nn.functional.cross_entropy(model(images), labels).backward()
    optimizer.step()


def inner_optimizer(model):
    return torch.optim.SGD(model.parameters(), lr=0.03, momentum=0.9)


def sync_sgd(model, images, labels, schedules):
    optimizer = inner_optimizer(model)
    for batch in map(torch.cat, zip(*schedules)):
        step(model, optimizer, images[batch], labels[batch])


def diloco(model, images, labels, schedules, outer):
    replicas = [copy.deepcopy(model) for _ in schedules]
    optimizers = [inner_optimizer(replica) for replica in replicas]
    for first in range(0, len(schedules[0]), LOCAL_STEPS):
        for replica, optimizer, schedule in zip(replicas, optimizers, schedules):
            replica.load_state_dict(model.state_dict())
            for batch in schedule[first:first + LOCAL_STEPS]:
                step(replica, optimizer, images[batch], labels[batch])
        for name, parameter in model.named_parameters():
            local = torch.stack([replica.get_parameter(name) for replica in replicas])
            parameter.grad = (parameter - local.mean(0)).detach()
        outer.step()
    return replicas


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("data", type=pathlib.Path, help="cifar-10-batches-bin")
    parser.add_argument("--sync", action="store_true",
                        help="train the synchronous SGD baseline instead")
    parser.add_argument("--outer-momentum", type=float, default=0.9)
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    torch.set_num_threads(1)
    torch.manual_seed(args.seed)
    train, test = load(args.data)
    model = lenet5(channels=3, padding=0)
    shards = torch.randperm(len(train[1])).chunk(WORKERS)
    schedules = [batches(shard) for shard in shards]
    if args.sync:
        sync_sgd(model, *train, schedules)
    else:
        outer = torch.optim.SGD(
            model.parameters(), lr=0.7, momentum=args.outer_momentum,
            nesterov=args.outer_momentum > 0)
        replicas = diloco(model, *train, schedules, outer)
        mean = numpy.mean([accuracy(replica, test) for replica in replicas])
        print(f"replicas before the last outer step: {mean:.2%}")
    print(f"global model: {accuracy(model, test):.2%}")


if __name__ == "__main__":
    main()
