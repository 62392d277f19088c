"""The task of torchvision_ring.toml: an unmodified torchvision classifier."""

from torchvision import models, transforms

import caps_runtime as caps
from fashion_mnist import FashionMNIST


def to_normalized_rgb(image):
    """Standardizes by Fashion-MNIST's mean and deviation, and expands [1, H, W] to [3, H, W]."""
    return ((image - 0.286) / 0.353).expand(3, -1, -1)


def make_task(architecture):
    augment = transforms.Compose([transforms.RandomHorizontalFlip(), to_normalized_rgb])
    train = FashionMNIST(train=True, transform=augment)
    return caps.Task(
        model=models.get_model(architecture, num_classes=10),
        train=train,
        test=FashionMNIST(train=False, transform=to_normalized_rgb),
        labels=train.targets,  # for non-IID partitions
    )
