"""Fashion-MNIST from `caps_runtime download fashion_mnist` or Debian's dataset-fashion-mnist."""

import gzip
import os
from pathlib import Path

import torch

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
DOWNLOAD = Path(os.environ.get("CAPS_DATA_DIR") or CACHE / "caps/datasets", "fashion_mnist")
PACKAGE = Path("/usr/share/datasets/fashion-mnist")
FOLDER = PACKAGE if PACKAGE.exists() else DOWNLOAD


def read_idx(name, header_bytes):
    """Returns the bytes after the header of a compressed IDX file, as a flat uint8 tensor."""
    data = bytearray(gzip.decompress((FOLDER / name).read_bytes()))
    return torch.frombuffer(data, dtype=torch.uint8, offset=header_bytes)


class FashionMNIST(torch.utils.data.Dataset):
    """The first `size` pairs of an image ([1, 28, 28], in [0, 1]) and its class."""

    def __init__(self, train, size=None, transform=None):
        split = "train" if train else "t10k"
        images = read_idx(f"{split}-images-idx3-ubyte.gz", 16).view(-1, 1, 28, 28)
        self.images = images[:size].clone()
        self.targets = read_idx(f"{split}-labels-idx1-ubyte.gz", 8)[:size].long()
        self.transform = transform or torch.nn.Identity()

    def __len__(self):
        return len(self.targets)

    def __getitem__(self, index):
        return self.transform(self.images[index] / 255), self.targets[index]
