"""CaPS parameter skipping as a communication hook of DistributedDataParallel.

Runs under `torchrun` and under `caps_runtime launch`. As in CaPS-Learn, a layer whose rounded
parameters hardly changed in the last step sends no gradient, and is not updated. Unlike there, the
threshold is fixed, and a skipped layer is tried again in the next step.
"""

import argparse
from dataclasses import dataclass, field

import torch
import torch.distributed as dist
from torch import nn

import caps_runtime


@dataclass
class Skipping:
    digits: int
    unchanged_percent: float
    #: Each parameter's rounded values at its previous check.
    previous: dict = field(default_factory=dict)

    def skips(self, parameter):
        """All ranks have the same parameters, so they agree without communication."""
        now, before = parameter.detach().round(decimals=self.digits), self.previous.get(parameter)
        self.previous[parameter] = now
        if before is None or 100 * (now == before).float().mean() < self.unchanged_percent:
            return False
        del self.previous[parameter]  # or a skipped layer would stay unchanged forever
        return True


def caps_hook(state, bucket):
    sent = []
    for parameter, gradient in zip(bucket.parameters(), bucket.gradients()):
        if state.skips(parameter):
            gradient.zero_()
        else:
            sent.append(gradient)
    packed = torch.cat([x.flatten() for x in sent] or [torch.empty(0)]) / dist.get_world_size()

    def unpack(_):
        for gradient, mean in zip(sent, packed.split([x.numel() for x in sent])):
            gradient.copy_(mean.view_as(gradient))
        return bucket.buffer()

    return dist.all_reduce(packed, async_op=True).get_future().then(unpack)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--digits", type=int, default=3)
    parser.add_argument(
        "--unchanged", type=float, default=90, help="percent; above 100: no skipping"
    )
    arguments = parser.parse_args()
    dist.init_process_group("gloo")
    layers = nn.Linear(8, 256), nn.ReLU(), nn.Linear(256, 256), nn.ReLU(), nn.Linear(256, 1)
    model = nn.parallel.DistributedDataParallel(nn.Sequential(*layers))
    model.register_comm_hook(Skipping(arguments.digits, arguments.unchanged), caps_hook)
    optimizer = torch.optim.SGD(model.parameters(), lr=0.02)
    for _ in range(60):
        x = torch.randn(32, 8)
        loss = nn.functional.mse_loss(model(x), x[:, :1].abs() + x[:, 1:2])
        optimizer.zero_grad()
        loss.backward()
        optimizer.step()
        caps_runtime.log(loss=loss)  # optional


if __name__ == "__main__":
    main()
