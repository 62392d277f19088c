"""Trains a Python task on a device and compares the results with the CPU's.

    python3 tests/device/python_task.py DEVICE PROGRAM [arguments of the program]

On a GPU, both the nodes' vectors and the PyTorch model are on the device. PyTorch's Python side
does not know the emulated device, so there the model stays on the CPU. test_python_executor.py has
the opposite case: only the model is on a device.
"""

import csv
import math
import os
import subprocess
import sys
import tempfile
from pathlib import Path

SCENARIO = f"""
nodes.count = 3
task.python = "{Path(__file__).resolve()}:make_task"
training = {{ batch_size = 16, epochs = 2 }}
optimizer = {{ lr = 0.05, momentum = 0.9 }}
"""


def make_task(device):
    import torch
    from torch import nn

    import caps_runtime as caps

    def points(count):
        inputs = torch.randn(count, 2)
        return torch.utils.data.TensorDataset(inputs, (inputs[:, 0] > 0).long())

    def loss(model, batch):
        assert batch[0].device.type == torch.device(device).type
        return nn.functional.cross_entropy(model(batch[0]), batch[1])

    model = nn.Sequential(nn.Linear(2, 16), nn.BatchNorm1d(16), nn.Tanh(), nn.Linear(16, 2))
    return caps.Task(model, points(384), points(64), loss=loss, device=device)


def main(folder, device, *program):
    environment = {"CAPS_PYTHON": sys.executable, **os.environ}
    (folder / "task.toml").write_text(SCENARIO)
    on_gpu = device.startswith("cuda")

    def train(name, vectors, model, *flags):
        """Returns the test losses by epoch and node, and one node's final weights."""
        out = folder / name
        settings = [f"--set=model.device={vectors}", f"--set=task.options.device={model}"]
        command = [*program, f"--scenario={folder}/task.toml", f"--out={out}"]
        subprocess.run([*command, *settings, *flags], env=environment, check=True)
        with open(out / "metrics.csv") as file:
            losses = {
                (row["epoch"], row["node"]): float(row["test_loss"]) for row in csv.DictReader(file)
            }
        return losses, (out / "2.safetensors").read_bytes()

    model_device = device if on_gpu else "cpu"
    cpu_losses, cpu_weights = train("cpu", "cpu", "cpu")
    losses, weights = train("device", device, model_device)
    assert len(cpu_losses) == 6
    for row, expected in cpu_losses.items():
        assert math.isclose(losses[row], expected, rel_tol=1e-3), (row, losses[row], expected)
    assert on_gpu or weights == cpu_weights, "the emulated device must match the CPU bit for bit"
    _, over_processes = train("processes", device, model_device, "--processes=2")
    assert over_processes == weights, "the weights depend on the number of processes"
    verify = [program[0], "replay", "--verify", folder / "device", "--trust", *program[1:]]
    subprocess.run(verify, env=environment, check=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        main(Path(scratch), *sys.argv[1:])
