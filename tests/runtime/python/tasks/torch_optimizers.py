"""Tasks that bring their optimizers, with one batch per node, and the first under PyTorch DDP.

Usage: torch_optimizers.py FOLDER
"""

import os
import sys
from pathlib import Path

import torch
from safetensors.torch import save_file
from torch import distributed, multiprocessing, nn, optim
from torch.nn.functional import cross_entropy, softplus
from torch.optim import lr_scheduler

import caps_runtime as caps

STEPS = 12


def batch(node):
    generator = torch.Generator().manual_seed(node)
    inputs = torch.randn(8, 4, generator=generator, dtype=torch.float64) + node
    return inputs, torch.randint(3, (8,), generator=generator)


def data(node):
    return torch.utils.data.TensorDataset(*batch(node))


def make_model():
    torch.manual_seed(5)
    return nn.Sequential(nn.Linear(4, 7), nn.Tanh(), nn.Linear(7, 3)).double()


def loss(model, samples):
    return cross_entropy(model(samples[0]), samples[1])


def adamw(model):
    groups = [{"params": model[0].parameters(), "lr": 0.01}, {"params": model[2].parameters()}]
    return optim.AdamW(groups, lr=0.03, weight_decay=0.1)


def one_cycle(optimizer, steps):
    """Also cycles the momentum, and fails after its last step."""
    rates = [group["lr"] for group in optimizer.param_groups]
    return lr_scheduler.OneCycleLR(optimizer, rates, total_steps=steps, pct_start=0.4)


def cosine(optimizer, steps):
    return lr_scheduler.CosineAnnealingLR(optimizer, steps)


def halving(optimizer, steps):
    return lr_scheduler.StepLR(optimizer, 4, 0.5)


def second_group_decays(optimizer, steps):
    return lr_scheduler.LambdaLR(optimizer, [lambda step: 1, lambda step: 1 - step / steps])


def momentum(model):
    return optim.SGD(model.parameters(), 0.05, momentum=0.9)


def nadam(model):
    return optim.NAdam(model.parameters(), 0.05)


class Mortal(optim.Adam):
    """After its seventh update, ends its executor once if the file "die" exists, or raises."""

    def step(self):
        super().step()
        if next(iter(self.state.values()))["step"] != 7:
            return
        if Path("die").exists():
            Path("die").unlink()
            os._exit(1)
        if Path("raise").exists():
            raise ValueError("bad step")


def mortal(model):
    return Mortal(model.parameters(), 0.01)


def make_task(**fields):
    """Each option names a function of this module, or is the value of the field."""
    fields = {key: globals().get(value, value) for key, value in fields.items()}
    return caps.Task(make_model(), data, data(0), **fields)


def gan_model():
    torch.manual_seed(5)
    generator = nn.Sequential(nn.Linear(4, 5), nn.Tanh(), nn.Linear(5, 4))
    critic = nn.Sequential(nn.Linear(4, 5), nn.Tanh(), nn.Linear(5, 1))
    return nn.ModuleDict({"generator": generator, "critic": critic}).double()


def gan_optimizers(model):
    return (
        optim.Adam(model.generator.parameters(), 0.01, betas=(0.5, 0.9)),
        optim.RMSprop(model.critic.parameters(), 0.02),
    )


def gan_schedulers(optimizers, steps):
    return [cosine(optimizer, steps) for optimizer in optimizers]


def gan_step(model, samples, optimizers):
    """The generator's gradient depends on the critic's update in the same step."""
    for_generator, for_critic = optimizers
    real = samples[0]
    fake = model.generator(real.mul(7).sin())
    critic_loss = (softplus(-model.critic(real)) + softplus(model.critic(fake.detach()))).mean()
    for_critic.zero_grad()
    critic_loss.backward()
    for_critic.step()
    generator_loss = softplus(-model.critic(fake)).mean()
    for_generator.zero_grad()
    generator_loss.backward()
    for_generator.step()
    return generator_loss, {"critic_loss": critic_loss}


def gan():
    return caps.Task(
        gan_model(), data, optimizer=gan_optimizers, scheduler=gan_schedulers, step=gan_step
    )


def counts_in_a_hook():
    model = make_model()
    model.register_buffer("updates", torch.zeros(()))

    class Counting(optim.SGD):
        def step(self):
            model.updates += 1
            super().step()

    return caps.Task(
        model,
        data,
        loss=loss,
        optimizer=lambda module: Counting(module.parameters(), 0.1),
        state=["updates"],
    )


def momentum_step(model, samples, optimizer):
    optimizer.zero_grad()
    result = loss(model, samples)
    result.backward()
    optimizer.step()
    return result.item()


def train_with_ddp(rank, folder):
    distributed.init_process_group("gloo", f"file://{folder}/store", rank=rank, world_size=2)
    model = make_model()
    wrapped = nn.parallel.DistributedDataParallel(model)
    optimizer = adamw(model)
    scheduler = one_cycle(optimizer, STEPS)
    for step in range(STEPS):
        if step > 0:
            scheduler.step()
        momentum_step(wrapped, batch(rank), optimizer)
    save_file(model.state_dict(), folder / f"ddp-{rank}.safetensors")


if __name__ == "__main__":
    multiprocessing.start_processes(
        train_with_ddp, (Path(sys.argv[1]).resolve(),), 2, start_method="fork"
    )
