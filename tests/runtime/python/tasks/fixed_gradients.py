"""A task whose gradient on node i is row i of gradients.npy, whatever its values."""

import numpy as np
import torch

import caps_runtime as caps


class Inject(torch.autograd.Function):
    @staticmethod
    def forward(context, weight, gradient):
        context.gradient = gradient
        return weight.new_zeros(())

    @staticmethod
    def backward(context, _):
        return context.gradient, None


def task():
    gradients = torch.from_numpy(np.load("gradients.npy"))
    model = torch.nn.ParameterDict({"w": torch.zeros(gradients.shape[1])})
    return caps.Task(
        model,
        train=lambda node: [node],
        loss=lambda model, batch: Inject.apply(model["w"], gradients[batch[0]]),
    )
