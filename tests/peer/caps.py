#!/usr/bin/env python3
"""Trains LeNet-5 on Fashion-MNIST with the layer freezing rule of CaPS-Learn.

The defaults are those of scenarios/reproductions/caps/lenet5/caps_published.toml. The
threshold is constant, because its first adjustment is due after five epochs.
"""

import argparse
import pathlib

import torch
from torch import nn

from lenet5 import accuracy, lenet5, load

EPOCHS = 3
BATCH = 4 * 32  # Four synchronous workers.


def unchanged_percent(current, previous, digits):
    if digits is not None:
        current, previous = current.round(decimals=digits), previous.round(decimals=digits)
    return 100 * (current == previous).sum().item() / current.numel()


def train(model, optimizer, images, labels, threshold, digits):
    """Returns the fraction of gradient elements that were skipped."""
    previous = {}
    frozen = set()
    skipped = total = 0
    for _ in range(EPOCHS):
        for batch in torch.randperm(len(labels)).split(BATCH):
            optimizer.zero_grad()
            logits = model(images[batch])
            nn.functional.cross_entropy(logits, labels[batch]).backward()
            # The optimizer still steps frozen tensors, with a zero gradient.
            for parameter in frozen:
                parameter.grad.zero_()
            skipped += sum(parameter.numel() for parameter in frozen)
            total += sum(parameter.numel() for parameter in model.parameters())
            frozen = {parameter for parameter, before in previous.items()
                      if unchanged_percent(parameter, before, digits) >= threshold}
            previous = {parameter: parameter.detach().clone() for parameter in model.parameters()}
            optimizer.step()
    return skipped / total


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data", type=pathlib.Path,
                        default="/usr/share/datasets/fashion-mnist")
    parser.add_argument("--threshold", type=float, default=10,
                        help="percent of unchanged elements that freezes a tensor")
    parser.add_argument("--digits", type=int,
                        help="decimal digits to compare (default: exact)")
    parser.add_argument("--sgd", action="store_true",
                        help="use the SGD of lenet5.base.toml instead of Adam")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    torch.set_num_threads(1)
    torch.manual_seed(args.seed)
    data, test = load(args.data)
    model = lenet5()
    if args.sgd:
        optimizer = torch.optim.SGD(model.parameters(), lr=0.02, momentum=0.9)
    else:
        optimizer = torch.optim.Adam(model.parameters(), lr=0.001)
    skipped = train(model, optimizer, *data, args.threshold, args.digits)
    print(f"test accuracy {accuracy(model, test):.2%}, skipped {skipped:.1%}")


if __name__ == "__main__":
    main()
