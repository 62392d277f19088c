"""Steps that run side by side as CUDA graphs give the bits of ordinary steps, one at a time."""

import csv
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import torch

pytestmark = pytest.mark.skipif(not torch.cuda.is_available(), reason="needs a GPU")

#: Each node has 37 or 38 samples, so its last batch has another shape.
SCENARIO = f"""
nodes.count = 4
task.python = "{Path(__file__).resolve().with_name("graph_tasks.py")}:task"
training = {{ batch_size = 8, epochs = 8 }}
"""
DILOCO = ["protocol.name=diloco", "protocol.local_steps=20"]
ROUNDS = "training={batch_size=8, rounds=8}"
#: The model, the optimizer and the settings.
PURE = {
    "gossip": ("pure", "adamw", ["training.max_grad_norm=0.5"]),
    "gpu_generator": ("gpu_generator", "nesterov", ["protocol.name=allreduce_sgd"]),
    "server": ("channels_last", "fused", ["protocol.name=async_sgd"]),
    "lstm": ("lstm", "adamw", DILOCO),
    "attention": ("attention", "fused", ["task.autocast=bfloat16", *DILOCO]),
    "master_weights": ("bfloat16", "adamw", DILOCO),
    "fedprox": ("pure", "nesterov", ["protocol.name=fedprox", ROUNDS]),
    "scaffold": ("pure", "sgd", ["protocol.name=scaffold", ROUNDS]),
    "built_in": ("pure", "built_in", DILOCO),
}
#: What `check` says about each quirk.
IMPURE = {
    "python_generator": "draws random numbers on the host",
    "cpu_generator": "computes on the host",
    "branch": "reads a value from the GPU",
    "attribute": "changes 'gain'",
    "late_freeze": "changes 'steps'",
    "late_clamp": "changes a parameter",
    "print": "calls print",
}


def command(folder, *arguments, **variables):
    folder.mkdir()
    (folder / "s.toml").write_text(SCENARIO)
    done = subprocess.run(
        [os.environ["CAPS_RUNTIME"], *arguments],
        cwd=folder,
        env=os.environ | variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=200,
    )
    assert done.returncode == 0, done.stdout
    return " ".join(done.stdout.split())


def results(folder):
    with open(folder / "out/metrics.csv") as file:
        scores = [
            {key: value for key, value in row.items() if key.startswith(("train_", "test_"))}
            for row in csv.DictReader(file)
        ]
    weights = {file.name: file.read_bytes() for file in folder.glob("out/*.safetensors")}
    assert scores and weights
    return scores, weights


def compare(folder, kind, optimizer, settings):
    """Returns the number of passes in Python with lanes, and without them."""
    settings = [f"task.options={{kind='{kind}', optimizer='{optimizer}'}}", *settings]
    run = ["--scenario=s.toml", "--out=out", *(f"--set={setting}" for setting in settings)]
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda lanes: command(folder / lanes, *run, CAPS_LANES=lanes), "08"))
    assert results(folder / "8") == results(folder / "0")
    return [int((folder / lanes / "passes").read_text()) for lanes in "80"]


@pytest.mark.parametrize("case", PURE)
def test_graphs_change_no_bit(tmp_path, case):
    with_lanes, without = compare(tmp_path, *PURE[case])
    assert with_lanes < without - 80


@pytest.mark.parametrize("quirk", IMPURE)
def test_an_impure_step_stays_right_and_check_says_why(tmp_path, quirk):
    with_lanes, without = compare(tmp_path, quirk, "adamw", [])
    assert with_lanes >= without
    output = command(tmp_path / "check", "check", "s.toml", f"--set=task.options.kind={quirk}")
    assert f"without CUDA graphs, because it {IMPURE[quirk]}" in output, output
