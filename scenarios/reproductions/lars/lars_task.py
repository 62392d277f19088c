"""The model, data, optimizers and schedule of github.com/cmpark0126/pytorch-LARS at 199d941."""

from pathlib import Path

import numpy as np
import torch
from torchvision import models, transforms

import caps_runtime as caps

MOMENTUM = 0.9
WARMUP_EPOCHS = 5


class Cifar10(torch.utils.data.Dataset):
    """Reads files of CIFAR-10's binary version: a label and 3 x 32 x 32 bytes per image."""

    def __init__(self, files, transform):
        content = np.concatenate([np.fromfile(file, np.uint8) for file in files])
        self.records = torch.from_numpy(content).view(-1, 1 + 3 * 32 * 32)
        self.transform = transform

    def __len__(self):
        return len(self.records)

    def __getitem__(self, index):
        record = self.records[index]
        return self.transform(record[1:].view(3, 32, 32) / 255), int(record[0])


class PublishedLars(torch.optim.Optimizer):
    """The variant of LARS behind the published tables. For each tensor w with the gradient g:

        v = momentum v + g + weight_decay w
        w = w - lr trust |w| / (|g| + momentum |w|) v

    You et al. (2017) have the weight decay in the denominator, and apply the ratio before the
    momentum. A tensor of zeros, such as the initial bias of a batch normalization, never changes.
    """

    def __init__(self, parameters, lr, weight_decay, trust):
        super().__init__(parameters, {"lr": lr, "weight_decay": weight_decay, "trust": trust})

    @torch.no_grad()
    def step(self):
        for group in self.param_groups:
            for weight in group["params"]:
                state = self.state[weight]
                if not state:
                    state["velocity"] = torch.zeros_like(weight)
                velocity = state["velocity"].mul_(MOMENTUM)
                velocity += weight.grad + group["weight_decay"] * weight
                norm = weight.norm()
                ratio = norm / (weight.grad.norm() + MOMENTUM * norm)
                weight -= group["lr"] * group["trust"] * ratio * velocity


def rate_factor(step, steps, epochs, warmup_multiplier, end):
    """Returns the factor on the base rate in `step` of `steps`, counted from 0.

    It rises once per epoch to `warmup_multiplier` and stays there for one more epoch. Then it
    decays in every step toward `end` times that peak. The decay is as long as the whole run, so
    training ends before it does.
    """
    epoch_steps = steps / epochs
    warmup = min((step // epoch_steps + 1) / WARMUP_EPOCHS, 1)
    decay_steps = step - (WARMUP_EPOCHS + 1) * epoch_steps
    # The published scheduler counts the steps of the decay from 2.
    decay = (decay_steps + 2) / steps if decay_steps >= 0 else 0
    return (1 + (warmup_multiplier - 1) * warmup) * (end + (1 - end) * (1 - decay) ** 2)


def make_task(path, lars, he_initialization, lr, warmup_multiplier, end, epochs):
    """Trains on the files in the directory `path`. `epochs` must equal `training.epochs`."""
    normalize = transforms.Normalize((0.4914, 0.4822, 0.4465), (0.2023, 0.1994, 0.2010))
    augment = transforms.Compose(
        [transforms.RandomCrop(32, padding=4), transforms.RandomHorizontalFlip(), normalize]
    )
    model = models.resnet50()  # as published, with ImageNet's stem and 1,000 outputs
    if he_initialization:
        for layer in model.modules():
            if isinstance(layer, (torch.nn.Conv2d, torch.nn.Linear)):
                torch.nn.init.kaiming_uniform_(layer.weight)

    def make_optimizer(model):
        if lars:
            return PublishedLars(model.parameters(), lr, weight_decay=5e-3, trust=0.1)
        return torch.optim.SGD(model.parameters(), lr, MOMENTUM, weight_decay=5e-4)

    def make_scheduler(optimizer, steps):
        return torch.optim.lr_scheduler.LambdaLR(
            optimizer, lambda step: rate_factor(step, steps, epochs, warmup_multiplier, end)
        )

    return caps.Task(
        model=model,
        train=Cifar10([Path(path, f"data_batch_{number}.bin") for number in range(1, 6)], augment),
        test=Cifar10([Path(path, "test_batch.bin")], normalize),
        optimizer=make_optimizer,
        scheduler=make_scheduler,
        device="cuda" if torch.cuda.is_available() else "cpu",
    )
