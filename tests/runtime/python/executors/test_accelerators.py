"""What executors do for a task on a GPU, as far as the CPU and an emulated accelerator show it.

tests/device/test_tasks.py checks the same on a real GPU.
"""

import json
import shutil
import types
from pathlib import Path

import pytest
import torch
from torch import nn
from torch.nn import functional
from torch.testing import assert_close

from caps_runtime import Task
from caps_runtime._executor.devices import is_out_of_memory
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.optimization.optimizers import TaskOptimizer
from caps_runtime._executor.transport import heap
from caps_runtime._executor.user_code import adaptive_pooling, determinism
from executor_client import ExecutorClient

SCENARIO = """
nodes.count = 3
task.python = "accelerated.py:make"
training.batch_size = 16
"""
STEPS = "training.steps=4"
NOISE = ["privacy.noise_multiplier=1", "privacy.clip_norm=1"]


@pytest.fixture
def box(sandbox):
    shutil.copy(Path(__file__).parents[3] / "device/emulated_accelerator.py", sandbox.path)
    (sandbox.path / "device.toml").write_text(SCENARIO)
    return sandbox


@pytest.mark.parametrize(
    ("shape", "pooled"),
    [
        ((2, 3, 14, 9), (6, 6)),
        ((2, 3, 2, 5), (7, 8)),
        ((3, 7, 7), (7, 7)),
        ((2, 2, 5, 4, 3), (3, 4, 7)),
    ],
)
def test_adaptive_pooling_has_the_gradients_of_pytorch(shape, pooled):
    dims, generator = len(pooled), torch.Generator().manual_seed(0)
    source = torch.randn(shape, generator=generator)
    if len(shape) == 4:
        source = source.to(memory_format=torch.channels_last)
    source.requires_grad_()
    means = getattr(functional, f"adaptive_avg_pool{dims}d")(source, pooled)
    maxima, indices = getattr(functional, f"adaptive_max_pool{dims}d")(source, pooled, True)
    gradient = torch.randn(means.shape, generator=generator)
    for name, output, more in ("_adaptive_avg", means, []), ("adaptive_max", maxima, [indices]):
        kernel = adaptive_pooling.KERNELS[f"{name}_pool{dims}d_backward"]
        (expected,) = torch.autograd.grad(output, source, gradient)
        assert_close(kernel(gradient, source.detach(), *more), expected, check_stride=True)


def test_attention_alone_runs_in_strict_mode():
    only_warns = torch.is_deterministic_algorithms_warn_only_enabled
    kernel = determinism._in_strict_mode(types.SimpleNamespace(call_boxed=only_warns))
    torch._C._set_deterministic_algorithms(True, warn_only=True)
    try:
        assert not kernel()
        assert only_warns()
    finally:
        torch._C._set_deterministic_algorithms(False, warn_only=False)


def test_the_dry_run_of_dp_sgd_has_no_tf32(capsys):

    def loss(model, batch):
        print(torch.backends.cudnn.conv.fp32_precision)
        return model(batch).square().mean()

    task = Task(nn.Linear(2, 1), list(torch.ones(8, 2)), loss=loss)
    ExecutorClient(lambda: task, privacy_level="sample")
    seen = capsys.readouterr().out.split()
    assert (seen[0], seen[-1]) == ("tf32", "ieee")
    assert torch.backends.cudnn.allow_tf32


def test_a_fused_copy_on_a_device_has_one_pair_of_dtypes(monkeypatch):
    calls = []
    monkeypatch.setattr(torch, "_foreach_copy_", lambda targets, _: calls.append(targets))
    dtypes = [torch.float32, torch.int64, torch.float32]
    targets = [torch.zeros(2, dtype=dtype, device="meta") for dtype in dtypes]
    heap.copy_all(targets, [torch.zeros(2, device="meta")] * 3)
    assert [[target.dtype for target in call] for call in calls] == [dtypes[::2], dtypes[1:2]]


@pytest.mark.parametrize(
    "text",
    [
        "CUDA out of memory. Tried to allocate 2.00 GiB",
        "CUDA error: CUBLAS_STATUS_ALLOC_FAILED when calling `cublasCreate(handle)`",
        "CUDA error: CUBLAS_STATUS_NOT_INITIALIZED when calling `cublasCreate(handle)`",
        "cuDNN error: CUDNN_STATUS_INTERNAL_ERROR_DEVICE_ALLOCATION_FAILED",
        "GET was unable to find an engine to execute this computation",
    ],
)
def test_the_allocation_errors_of_libraries_are_recognized(text):
    assert is_out_of_memory(RuntimeError(text))
    assert not is_out_of_memory(RuntimeError("CUDA error: device-side assert triggered"))


def test_the_state_of_a_capturable_optimizer_continues_on_the_cpu():
    model = nn.Linear(2, 2, bias=False)
    task = Task(model, [], optimizer=lambda model: torch.optim.Adam(model.parameters()))
    optimizers = TaskOptimizer(task, "optimizer", model).create()
    model.weight.grad = torch.ones(2, 2)
    optimizers.step()
    optimizers.groups[0]["capturable"] = True
    data, tensors = optimizers.state.save(["weight"])
    optimizers.state.load(data, {kind: tensor.flatten() for kind, (tensor,) in tensors.items()})
    optimizers.step()
    assert optimizers.value.state[model.weight]["step"] == 2


def test_a_grad_scaler_is_refused():
    def make():
        scaler = torch.amp.GradScaler("cpu")

        def step(model, batch, optimizer):
            scaler.scale(loss := model(batch).mean()).backward()
            scaler.step(optimizer)
            scaler.update()
            return loss

        def optimizer(model):
            return torch.optim.SGD(model.parameters())

        return Task(nn.Linear(2, 1), list(torch.ones(8, 2)), step=step, optimizer=optimizer)

    with pytest.raises(TaskError, match="GradScaler"):
        ExecutorClient(make)


def test_a_task_keeps_its_strict_mode(box):
    box.train("device", STEPS, "task.options.strict=true")


def test_an_operator_without_a_deterministic_kernel_is_named_once_and_recorded(box):
    output = box.train("device", STEPS, "task.options.warps=true", threads=2)
    assert output.count("warp_backward") == 1
    refusal = box.command("replay", "out", "--verify", "--trust", code=2)
    assert "cannot be verified: the run has used warp_backward" in refusal


def test_a_run_continues_on_other_hardware_and_says_so(box):
    box.train("device", STEPS, "recording.snapshot_every=2")
    shutil.copytree(box.path / "out", box.path / "first")
    (box.path / "no_device").touch()
    output = box.command("resume", "out", "--trust", "--set=training.steps=6")
    assert "recorded on Emulator 1, but this process computes on the CPU" in output
    difference = box.finish(box.start("diff", "first/run.caps", "out/run.caps"))[1]
    assert "computed on Emulator 1 and the second on" in difference


def test_check_estimates_the_memory_of_the_device(box):
    output = box.check("device", STEPS, flags=["--json", "--threads=2"])
    plan = json.loads(output[output.index("{") :])
    # Each executor has its peak. They are forked, so the nodes' vectors stay on the host.
    assert plan["estimate"]["gpu_memory_bytes"] == 2 * 1_000_000


@pytest.mark.parametrize(
    "settings",
    [
        ["privacy.level=sample", STEPS],
        [
            *("privacy.level=client", "privacy.noise_at=clients"),
            *("protocol.name=fedavg", "training.rounds=2"),
        ],
    ],
    ids=["sample", "client"],
)
@pytest.mark.matrix(2)
def test_a_failed_device_counts_as_zero_in_a_private_run(box, settings):
    # Only the real clock hides failures. Its noise and batches are secret, so make them not matter.
    box.environment["XDG_STATE_HOME"] = str(box.path / "state")
    settings = [*settings, *NOISE, "task.options.bad_samples=true", "clock.kind=real"]
    settings += ["privacy.noise_multiplier=1e-12", "training.batch_size=0"]
    assert "device-side assert" in box.train("device", *settings)
    (box.path / "no_device").touch()
    assert "the input is NaN" in box.train("device", *settings, out="cpu")
    node = next((box.path / "cpu").glob("*.safetensors")).stem
    assert_close(box.weights(node=node), box.weights("cpu", node), rtol=0, atol=1e-6)
