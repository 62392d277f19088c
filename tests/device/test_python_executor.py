"""A Python task whose model is on a device.

CAPS_RUNTIME names the program. The device is CAPS_TEST_DEVICE if that is a GPU, and otherwise
that of emulated_accelerator.py, which only forked executors have.
"""

import csv
import importlib
import json
import os
import subprocess
import sys
from pathlib import Path

import device_task
import pytest
import torch
from safetensors.torch import load_file
from torch.testing import assert_close

from caps_runtime import Task, _fork_server
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.model import inventory, objective
from caps_runtime._executor.optimization import optimizers

HERE = Path(__file__).resolve().parent
IS_EMULATED = not os.environ.get("CAPS_TEST_DEVICE", "").startswith("cuda")
DEVICE = importlib.import_module("emulated_accelerator").NAME if IS_EMULATED else "cuda"

NODES, BATCH = 2, 4
SCENARIO = f"""
nodes.count = {NODES}
task.python = "entry.py:task"
training.batch_size = {BATCH}
"""


def steps(count):
    return [f"training.steps={count}", f"evaluation.every={count}steps"]


def rounds(name, local_steps=3):
    length = steps(3 * local_steps) if name == "diloco" else ["training.rounds=3"]
    return [f"protocol.name={name}", f"protocol.local_steps={local_steps}", *length]


ALL_REDUCE = ["protocol.name=allreduce_sgd", *steps(8)]
BUILT_IN = ["task.options.recipe=built_in", "optimizer={name='adamw', lr=0.01, eps=1e-4}"]
CLIPPED = ["training.accumulation_steps=2", "training.max_grad_norm=0.5"]
FUNCTIONS = [f"protocol.python={HERE}/device_task.py:Functions", *steps(8)]
CASES = {
    "all_reduce": [*ALL_REDUCE, *CLIPPED],
    "outer_optimizer": [*rounds("diloco"), "task.options.recipe=outer"],
    "bfloat16": [*rounds("diloco"), "task.options.dtype=bfloat16"],
    "custom_step": ["protocol.name=dsgd", *steps(8), "task.options.recipe=custom"],
    "custom_local_steps": [*rounds("diloco"), "task.options.recipe=custom"],
    "fedprox": [*rounds("fedprox"), "model.tensors={'back.weight'='personal'}"],
    "scaffold": rounds("scaffold"),
    "functions": FUNCTIONS,
    "built_in": [*FUNCTIONS, *BUILT_IN],
}


@pytest.fixture(scope="module", autouse=True)
def environment(tmp_path_factory):
    """Lets the fork server import `torch._dynamo` once.

    Otherwise, the first optimizer of each executor would import it, which takes seconds.
    """
    folder = tmp_path_factory.mktemp("site")
    (folder / "sitecustomize.py").write_text("import torch._dynamo" * IS_EMULATED)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", f"{folder}:{HERE}", prepend=":")
        patch.setenv("CAPS_PYTHON", sys.executable)
        yield


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("task.toml").write_text(SCENARIO)
    backend = "import emulated_accelerator\n" * IS_EMULATED
    Path("entry.py").write_text(f"{backend}from device_task import task\n")


def command(*arguments, code=0):
    os.environ.pop("PYTEST_CURRENT_TEST", None)  # each new value would restart the fork server
    with _fork_server.access() as server:
        result = subprocess.run(
            [os.environ["CAPS_RUNTIME"], *arguments],
            env=os.environ | server.environment,
            pass_fds=[server.descriptor],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
    assert result.returncode == code, result.stdout
    return result.stdout


class Run:
    """Trains, and reads the results."""

    def __init__(self, name, *settings, device=DEVICE, executors=1):
        log = Path(f"{name}.log").resolve()
        log.touch()
        settings = [*settings, f"task.options.device={device}", f"task.options.log={log}"]
        flags = [
            f"--out={name}",
            f"--threads={executors}",
            *(f"--set={setting}" for setting in settings),
        ]
        self.output = command("--scenario=task.toml", *flags)
        self.requests = [json.loads(line) for line in log.read_text().splitlines()]
        self.weights = {file.stem: load_file(file) for file in Path(name).glob("*.safetensors")}
        with open(f"{name}/metrics.csv") as file:
            self.metrics = [
                {
                    column: float(value)
                    for column, value in row.items()
                    if value and column.startswith(("train_", "test_"))
                }
                for row in csv.DictReader(file)
            ]
        assert self.weights
        assert any({"test_share_0", "test_first"} <= set(row) for row in self.metrics)

    def assert_close(self, other, tolerance=0.0):
        assert_close(self.weights, other.weights, rtol=tolerance, atol=tolerance)
        assert_close(self.metrics, other.metrics, rtol=tolerance, atol=tolerance)


@pytest.mark.parametrize("case", CASES)
def test_results_match_the_cpu(case):
    tolerance = 0 if IS_EMULATED else 0.05 if case == "bfloat16" else 2e-3
    expected = Run("cpu", *CASES[case], device="cpu")
    Run("device", *CASES[case], executors=2).assert_close(expected, tolerance)


@pytest.mark.parametrize("case", ["all_reduce", "bfloat16", "custom_step", "functions"])
def test_executors_and_replay_change_no_bit(case):
    settings = [*CASES[case], "task.options.dropout=0.3"]
    one, two = Run("one", *settings), Run("two", *settings, "task.options.prefetch=1", executors=2)
    two.assert_close(one)
    used = {
        request["device"] for request in two.requests if request["method"] in ("gradient", "train")
    }
    assert used == set(range(min(2, getattr(torch, DEVICE).device_count())))
    command("replay", "two", "--verify", "--trust")


def test_a_checkpoint_starts_a_run_on_a_named_device():
    Run("first", *ALL_REDUCE)
    settings = [*ALL_REDUCE, "model.init_from=first/0.safetensors"]
    second = Run("second", *settings, device=f"{DEVICE}:0", executors=2)
    second.assert_close(Run("cpu", *settings, device="cpu"), 0 if IS_EMULATED else 2e-3)
    assert {request["device"] for request in second.requests} == {0}


@pytest.mark.skipif(not IS_EMULATED, reason="on a GPU, the task runs in the runtime's process")
@pytest.mark.parametrize(("name", "method"), [("dsgd", "optimizer_step"), ("diloco", "train")])
def test_the_loss_of_a_forked_executor_costs_nothing(name, method):
    settings = [
        f"protocol.name={name}",
        *["protocol.local_steps=4"] * (name == "diloco"),
        *steps(8),
    ]
    whole = Run("whole", *settings)
    lines = [line for line, request in enumerate(whole.requests) if request["method"] == method]
    Path(f"die-{method}-{lines[len(lines) // 2]}").touch()
    Run("lost", *settings).assert_close(whole)
    assert not list(Path().glob("die-*"))


def test_tensors_do_not_mix():
    """The emulated device must be as strict as CUDA, or the other tests would prove little."""
    values = torch.ones(2, device=DEVICE)
    assert (values * torch.tensor(2.0)).tolist() == [2, 2]
    for other in ["cpu", f"{DEVICE}:1"][: getattr(torch, DEVICE).device_count()]:
        with pytest.raises(RuntimeError, match="same device"):
            values + torch.ones(2, device=other)
    with pytest.raises(TypeError, match="numpy"):
        values.numpy()


def test_state_outside_the_model_is_refused():
    own = objective.Objective(Task(torch.nn.Linear(2, 2), [], device=DEVICE), "none")
    calls = torch.zeros((), device=DEVICE)
    with pytest.raises(TaskError, match="cannot be kept per node"):
        inventory.take_inventory(own, lambda _: calls.add_(1).clone(), is_private=False)


def task_optimizer(model):
    task = Task(model, [], optimizer=device_task.adamw)
    return optimizers.TaskOptimizer(task, "optimizer", model)


def test_optimizer_state_moves_between_hosts_with_and_without_a_device():
    saved = None
    for device in "cpu", DEVICE, "cpu":
        model = torch.nn.Linear(2, 2, bias=False).to(device)
        own = task_optimizer(model).create()
        if saved:
            own.state.load(*saved)
        model.weight.grad = torch.ones_like(model.weight)
        own.step()
        data, tensors = own.state.save(["weight"])
        saved = (
            json.loads(json.dumps(data)),
            {key: tensor.cpu().flatten() for key, (tensor,) in tensors.items()},
        )
        assert own.value.state[model.weight]["step"].is_cpu
    assert_close(own.value.state[model.weight]["exp_avg"], torch.full((2, 2), 1 - 0.9**3))


def test_an_optimizer_across_devices_is_refused():
    with pytest.raises(TaskError, match="on one device"):
        task_optimizer(torch.nn.Sequential(torch.nn.Linear(2, 2), torch.nn.Linear(2, 2).to(DEVICE)))
