"""A scenario whose gradients have a closed form."""

import numpy as np
from safetensors.numpy import save_file

SCENARIO = """
data = { name = "npz", path = "0.npz", node_path = "{node}.npz", mean = [0], std = [1] }
model.name = "least_squares"
model.intercept = false
model.dtype = "float64"
model.init_from = "zero.safetensors"
training.batch_size = 0
"""


def write_quadratic(sandbox, centers):
    """Gives node i the loss |w - centers[i]|^2 / 2, with w = 0 at the start."""
    eye = np.eye(len(centers[0]))
    for node, center in enumerate(centers):
        np.savez(
            sandbox.path / f"{node}.npz", x_train=eye, y_train=center, x_test=eye, y_test=center
        )
    save_file({"fc.weight": np.zeros((1, len(eye)))}, sandbox.path / "zero.safetensors")
    (sandbox.path / "quadratic.toml").write_text(f"nodes.count = {len(centers)}{SCENARIO}")
