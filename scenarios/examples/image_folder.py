"""The task of image_folder.toml: a torchvision classifier on your own image files."""

from pathlib import Path

from torchvision import datasets, models, transforms

import caps_runtime as caps


def make_task(root, architecture, size):
    """Reads root/train/CLASS/* and root/val/CLASS/*."""
    transform = transforms.Compose(
        [transforms.Resize((size, size)), transforms.ToTensor(), transforms.Normalize(0.5, 0.5)]
    )
    train, test = (datasets.ImageFolder(Path(root, split), transform) for split in ("train", "val"))
    # Each ImageFolder numbers its own classes.
    if unmatched := set(train.classes) ^ set(test.classes):
        raise ValueError(f"{root}: the classes {sorted(unmatched)} must be in both train and val")
    return caps.Task(
        model=models.get_model(architecture, num_classes=len(train.classes)),
        train=train,
        test=test,
        labels=train.targets,  # for non-IID partitions
    )
