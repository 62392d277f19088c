"""A task with perplexity and custom metrics, but no accuracy."""

import torch
from torch.nn import functional

import caps_runtime as caps


def loss(model, batch):
    logits = model(batch[0])
    return functional.cross_entropy(logits, batch[1]), {"logit_size": logits.abs().mean()}


def metrics(model, batch):
    likelihood = model(batch[0]).softmax(1).gather(1, batch[1][:, None]).mean()
    return {"likelihood": likelihood, 'miss/"p", <b>@0.5': 1 - likelihood, "undefined": torch.nan}


def make_task():
    inputs = torch.randn(120, 4, generator=torch.Generator().manual_seed(0))
    samples = list(zip(inputs, inputs.argmax(1)))
    model = torch.nn.Linear(4, 4)
    return caps.Task(model, samples[:90], samples[90:], loss, metrics, perplexity=True)
