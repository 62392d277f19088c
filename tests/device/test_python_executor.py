"""A Python task whose model is on a device, in a program that computes on the CPU.

CAPS_RUNTIME names the program. The device is CAPS_TEST_DEVICE if that is a GPU, and otherwise
that of emulated_accelerator.py.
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
counts_bytes = pytest.mark.skipif(not IS_EMULATED, reason="only the emulated device counts bytes")

NODES, BATCH = 2, 4
COUNTED = ("steps", "up", "down", "copies", "reads")
DEEP = "task.python=entry.py:deep_task"
#: The size of that task's weights, and of its buffers and batch.
MODEL_BYTES = 4 * (20 * 64 * 66 + 650)
OTHER_BYTES = 2 * 4 * 20 * 129 + BATCH * (4 * 64 + 8)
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
    Path("entry.py").write_text(f"{backend}from device_task import deep_task, task\n")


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

    def __init__(self, name, *settings, device=DEVICE, executors=1, dies_at=None):
        log = Path(f"{name}.log").resolve()
        log.touch()
        settings = [*settings, f"task.options.device={device}", f"task.options.log={log}"]
        flags = [
            f"--out={name}",
            f"--threads={executors}",
            *(f"--set={setting}" for setting in settings),
        ]
        if dies_at is None:
            self.output = command("--scenario=task.toml", *flags)
        else:
            Path(f"die-{dies_at}").touch()
            self.output = command("--scenario=task.toml", *flags, code=5)
            self.saved = {file.stem: load_file(file) for file in Path(name).glob("*.safetensors")}
            self.output += command("resume", name, "--trust", f"--threads={executors}")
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
        assert DEEP in settings or any(
            {"test_share_0", "test_first"} <= set(row) for row in self.metrics
        )

    def total(self, key):
        return sum(request[key] for request in self.requests)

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


def every(name, count):
    """Returns the settings for about `count` steps per node."""
    if name == "fedavg":
        return ["protocol.local_steps=4", f"training.rounds={count // 4}", "evaluation.every=100"]
    return [*steps(count), *["protocol.local_steps=4"] * (name in ("diloco", "local_sgd"))]


@counts_bytes
@pytest.mark.parametrize(
    ("name", "settings"),
    [
        ("allreduce_sgd", []),
        ("allreduce_sgd", ["training.max_grad_norm=0.1"]),
        ("allreduce_sgd", ["task.options.recipe=built_in"]),
        ("dsgd", ["nodes.count=4"]),
        ("dsgd", ["nodes.count=4", "protocol.mix=fresh"]),
        ("ad_psgd", ["nodes.count=4"]),
        ("sync_sgd", []),
        ("async_sgd", []),
        ("diloco", ["task.options.dtype=bfloat16"]),
        ("local_sgd", ["task.options.recipe=built_in"]),
        ("fedavg", []),
    ],
)
def test_a_step_moves_at_most_two_vectors(name, settings):
    """Two runs have the same start and end, so their difference is the cost of plain steps."""
    settings = [DEEP, f"protocol.name={name}", *settings]
    short, long = (
        Run(str(count), *settings, *every(name, count), executors=2) for count in (8, 16)
    )
    for run in short, long:  # an evaluation takes any free executor, which may have the weights
        run.requests = [request for request in run.requests if request["method"] != "evaluate"]
    extra = {key: long.total(key) - short.total(key) for key in long.requests[0] if key in COUNTED}
    # A server is a node too, and takes one step per gradient or per round of gradients.
    count = extra["steps"] * {"async_sgd": 2, "sync_sgd": 1 + 1 / NODES}.get(name, 1)
    moved = (extra["up"] + extra["down"]) / count
    print(f"\n{name} {settings[2:]}: {extra['copies'] / count:.1f} copies,", end=" ")
    print(f"{moved / MODEL_BYTES:.2f} vectors, {extra['reads'] / count:.1f} reads")
    assert extra["copies"] / count <= 8
    # Timing decides which executor evaluates or hosts a node, and so one upload per run.
    assert moved - MODEL_BYTES / count <= 2 * MODEL_BYTES + 1.05 * OTHER_BYTES
    assert extra["reads"] / count <= 4


@counts_bytes
@pytest.mark.parametrize("name", ["dsgd", "allreduce_sgd", "diloco"])
def test_evictions_change_no_bit(name):
    settings = [DEEP, f"protocol.name={name}", "nodes.count=6", *every(name, 8)]
    small = Run("small", *settings, f"task.options.capacity={20 * MODEL_BYTES}")
    assert any(request.get("error") == "DeviceFullError" for request in small.requests)
    small.assert_close(Run("cpu", *settings, device="cpu"))


@pytest.mark.parametrize("name", ["dsgd", "allreduce_sgd", "async_sgd", "diloco"])
def test_resume_repairs_the_loss_of_a_device(name):
    settings = [f"protocol.name={name}", *every(name, 24), "recording.snapshot_every=4"]
    whole = Run("whole", *settings, executors=2)
    # An executor that only computes gradients holds nothing, and would simply be replaced.
    method = "train" if name == "diloco" else "optimizer_step"
    updates = [index for index, request in enumerate(whole.requests) if request["method"] == method]
    lost = Run("lost", *settings, executors=2, dies_at=f"{method}-{updates[len(updates) * 2 // 3]}")
    assert "with 'resume'" in " ".join(lost.output.split())
    lost.assert_close(whole)
    for weights in lost.saved.values():  # not whatever the host's memory held
        assert weights["front.weight"].abs().min() > 0


def test_the_loss_of_a_device_after_training_costs_nothing():
    settings = ["protocol.name=diloco", *every("diloco", 8)]
    whole = Run("whole", *settings)
    methods = [request["method"] for request in whole.requests]
    Path(f"die-state_dict-{len(methods) - 1 - methods[::-1].index('state_dict')}").touch()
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
