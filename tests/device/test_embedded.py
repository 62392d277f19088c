"""A Python task within the runtime's process, on the device of tests/support/emulated_device.hpp.

That device has no graphs; test_graphs.py covers those on a GPU.
"""

import os
import tomllib
from pathlib import Path

import numpy as np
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
import atexit, os, sys, types
import torch
from torch import nn
import caps_runtime as caps

if not hasattr(torch, "privateuseone"):  # the part of a backend that is written in Python
    backend = types.SimpleNamespace(
        device_count=lambda: 1, is_available=lambda: True, current_device=lambda: 0,
        manual_seed_all=lambda seed: None, _is_in_bad_fork=lambda: False,
        mem_get_info=lambda device: (1 << 30, 1 << 30))
    torch._register_device_module("privateuseone", backend)

class Gain(nn.Module):
    # Doubles its input from the first batch on that has the value `trigger`.

    def __init__(self, trigger):
        super().__init__()
        self.trigger, self.gain = trigger, 1.0

    def forward(self, x):
        if self.trigger and self.training and (x == self.trigger).any():
            self.gain = 2.0
        return x * self.gain

def task(device="privateuseone:0", own_optimizer=True, trigger=0, counter=0):
    atexit.register(lambda: open("processes", "a").write(f"{os.getpid()}\\n"))
    model = nn.Sequential(nn.Linear(64, 256), nn.BatchNorm1d(256), nn.Tanh(), nn.Linear(256, 3))
    model[1].num_batches_tracked += counter
    data = torch.utils.data.TensorDataset(torch.randn(64, 64), torch.arange(64) % 3)
    if trigger:
        model.insert(0, Gain(trigger))
        # Any node may take the first step, so let that guess too. Note each wrong guess.
        module = next(m for n, m in sys.modules.items() if n.endswith(".attribute_guess"))
        guess, was_wrong = module.AttributeGuess, module.AttributeGuess.was_wrong
        guess._is_first = property(lambda _: False, lambda *_: None)
        guess.was_wrong = lambda own: was_wrong(own) and not open("wrong_guess", "w").close()
        data.tensors[0][trigger, 0] = trigger
    sgd = lambda model: torch.optim.SGD(model.parameters(), 0.1, 0.9, foreach=False)
    return caps.Task(model, data, device=device, optimizer=sgd if own_optimizer else None)
"""
PROTOCOLS = {
    "dsgd": [],
    "allreduce_sgd": [],
    "top_k": ["protocol={name='allreduce_sgd', compressor='top_k'}"],
    "async_sgd": [],
    "diloco": ["protocol.local_steps=2"],
    "fedavg": ["protocol.local_steps=2"],
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("scenario.toml").write_text(SCENARIO)
    Path("task.py").write_text(TASK)


def arguments(out, steps, *settings):
    length = f"rounds={steps // 2}" if "protocol.name=fedavg" in settings else f"steps={steps}"
    settings = [f"training.{length}", "evaluation.every=1000" + length.split("=")[0], *settings]
    return "--scenario=scenario.toml", PLUGIN, f"--out={out}", *(f"--set={s}" for s in settings)


def traffic(out, steps, *settings):
    """Returns the bytes that a run copies to and from the device, and how often it waits."""
    command(*arguments(out, steps, *settings), CAPS_EMULATED_LOG=f"{out}.log")
    actions = read_actions(f"{out}.log")
    copied = sum(action.size for action in actions if action.kind in ("up", "down"))
    return np.array([copied, sum(action.kind not in ("up", "allocate") for action in actions)])


def weights(out):
    result = [file.read_bytes() for file in sorted(Path(out).glob("*.safetensors"))]
    assert result
    return result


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


@pytest.mark.parametrize("own_optimizer", ["true", pytest.param("false", marks=long)])
@pytest.mark.parametrize("name", [pytest.param(x, marks=[long] * (x != "dsgd")) for x in PROTOCOLS])
def test_a_step_copies_no_vector_and_waits_once(name, own_optimizer):
    settings = [f"protocol.name={name}"] * (name != "top_k") + PROTOCOLS[name]
    settings.append(f"task.options.own_optimizer={own_optimizer}")
    # The start and the end cost the same in both runs, so the difference is that of the steps.
    short, longer = (traffic(str(steps), steps, *settings) for steps in (4, 8))
    copied, waits = (longer - short) / (4 * NODES)
    assert 0 < copied < MODEL_BYTES / 2
    assert waits <= (2 if name == "top_k" else 1)  # a selection is sent from the host


@long
@pytest.mark.parametrize(("name", "unit"), [("dsgd", "steps"), ("fedavg", "rounds")])
def test_a_step_is_repeated_if_a_snapshot_brings_a_changed_attribute(name, unit):
    settings = f"protocol.name={name}", "task.options.trigger=20"
    command(*arguments("device", 12, *settings, f"recording.snapshot_every=2{unit}"))
    assert not Path("wrong_guess").exists()
    longer = f"--set=training.{unit}={16 if unit == 'steps' else 8}"
    command("resume", "device", longer, "--threads=1", "--trust", PLUGIN)
    assert Path("wrong_guess").exists()
    command(*arguments("cpu", 16, *settings, "task.options.device=cpu"))
    assert weights("device") == weights("cpu")


@long
def test_a_counter_that_outgrows_the_nodes_vector_stops_the_run():
    run = start(*arguments("out", 12, f"task.options.counter={2**24 - 8}"))
    assert "'1.num_batches_tracked' is too large" in run.communicate(timeout=600)[0]
    assert run.returncode != 0
