"""A Python task within the runtime's process, on the device of tests/support/emulated_device.hpp.

That device has no graphs; test_graphs.py covers those on a GPU.
"""

import collections
import os
import tomllib
from pathlib import Path

import pytest
from emulated_runs import PLUGIN, command, finish, read_actions, start

long = pytest.mark.skipif(not os.environ.get("CAPS_LONG_TESTS"), reason="a long test")
NODES = 4
MODEL_BYTES = 4 * (64 * 256 + 256 * 3 + 256 + 3 + 2 * 256)
SCENARIO = f"""
nodes.count = {NODES}
task.python = "task.py:task"
training.batch_size = 4
"""
TASK = """
import atexit, os, types
import torch
from torch import nn
import caps_runtime as caps

if not hasattr(torch, "privateuseone"):  # the part of a backend that is written in Python
    backend = types.SimpleNamespace(
        device_count=lambda: 1, is_available=lambda: True, current_device=lambda: 0,
        manual_seed_all=lambda seed: None, _is_in_bad_fork=lambda: False,
        mem_get_info=lambda device: (1 << 30, 1 << 30))
    torch._register_device_module("privateuseone", backend)

def task(device="privateuseone:0", own_optimizer=True):
    atexit.register(lambda: open("processes", "a").write(f"{os.getpid()}\\n"))
    model = nn.Sequential(nn.Linear(64, 256), nn.BatchNorm1d(256), nn.Tanh(), nn.Linear(256, 3))
    data = torch.utils.data.TensorDataset(torch.randn(64, 64), torch.arange(64) % 3)
    sgd = lambda model: torch.optim.SGD(model.parameters(), 0.1, 0.9, foreach=False)
    return caps.Task(model, data, device=device, optimizer=sgd if own_optimizer else None)
"""
PROTOCOLS = {
    "dsgd": [],
    "allreduce_sgd": [],
    "top_k": ["protocol={name='allreduce_sgd', compressor='top_k'}"],
    "async_sgd": ["task.options.own_optimizer=false"],
    "diloco": ["protocol.local_steps=2"],
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("scenario.toml").write_text(SCENARIO)
    Path("task.py").write_text(TASK)


def arguments(out, steps, *settings):
    settings = [f"training.steps={steps}", f"evaluation.every={steps}steps", *settings]
    return "--scenario=scenario.toml", PLUGIN, f"--out={out}", *(f"--set={s}" for s in settings)


def copied_bytes(out, steps, *settings):
    command(*arguments(out, steps, *settings), CAPS_EMULATED_LOG=f"{out}.log")
    totals = collections.Counter()
    for action in read_actions(f"{out}.log"):
        totals[action.kind] += action.size
    return totals["up"] + totals["down"]


def weights(out):
    return Path(out, "2.safetensors").read_bytes()


def test_the_task_shares_the_process_and_gives_the_results_of_the_cpu():
    run = start(*arguments("device", 4))
    finish(run)
    assert str(run.pid) in Path("processes").read_text().split()
    assert tomllib.loads(Path("device/scenario.toml").read_text())["model"]["device"] == "auto"
    command(*arguments("cpu", 4, "task.options.device=cpu"))
    assert weights("device") == weights("cpu")


@long
def test_a_fork_loads_its_task_twice_and_vectors_may_stay_on_the_host():
    command(*arguments("device", 4))
    command("replay", "device", "--verify", "--trust", PLUGIN)
    command("fork", "device", "--at=30", "--out=fork", "--trust", PLUGIN)
    command(*arguments("host", 4, "model.device=cpu"))
    assert weights("fork") == weights("host") == weights("device")


@long
@pytest.mark.parametrize("name", PROTOCOLS)
def test_no_vector_crosses_in_a_step(name):
    settings = [f"protocol.name={name}"] * (name != "top_k") + PROTOCOLS[name]
    # The start and the end cost the same in both runs, so the difference is that of the steps.
    short, longer = (copied_bytes(str(steps), steps, *settings) for steps in (4, 8))
    assert 0 < (longer - short) / (4 * NODES) < MODEL_BYTES / 2
