"""A classifier of Fashion-MNIST for the example protocols that compute with the model."""

import torch
from torch import nn

import caps_runtime as caps
from fashion_mnist import FashionMNIST


def task(private=6000, public=500):
    """The nodes divide the first `private` training images. The next `public` have no labels."""
    model = nn.Sequential()
    model.front = nn.Sequential(nn.Flatten(), nn.Linear(784, 32), nn.ReLU())
    model.back = nn.Sequential(nn.Linear(32, 256), nn.ReLU(), nn.Linear(256, 10))
    images = FashionMNIST(train=True, size=private + public).images[private:]
    model.register_buffer("public", images / 255, persistent=False)
    return caps.Task(
        model,
        FashionMNIST(train=True, size=private),
        FashionMNIST(train=False, size=1000),
        optimizer=lambda model: torch.optim.Adam(model.parameters(), lr=0.002),
    )
