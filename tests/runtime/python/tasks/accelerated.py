"""A task on the emulated accelerator, which here has more of the traits of CUDA."""

import threading
import warnings
from pathlib import Path

import emulated_accelerator
import torch
from torch import nn

import caps_runtime as caps

BAD_SAMPLES = (40, 41)


def fail_like_cuda(backend):
    """Returns a function after whose call every wait for the device fails."""
    failure = threading.Event()

    def synchronize():
        if failure.is_set():
            raise RuntimeError("device-side assert triggered")

    backend.synchronize = synchronize
    return failure.set


def warn_like_cuda(gradient):
    warnings.warn("warp_backward does not have a deterministic implementation, but", stacklevel=1)


def make(strict=False, warps=False, bad_samples=False):
    """The file "no_device" keeps the model on the CPU."""
    device = "cpu" if Path("no_device").exists() else emulated_accelerator.NAME
    backend = getattr(torch, emulated_accelerator.NAME)
    backend.get_device_name = lambda _: "Emulator 1"
    backend.max_memory_reserved = lambda _: 1_000_000
    trigger_assertion = fail_like_cuda(backend)
    if strict:
        torch.use_deterministic_algorithms(True)
    inputs = torch.randn(96, 4)
    if bad_samples:
        inputs[BAD_SAMPLES, 0] = torch.nan

    def loss(model, batch):
        if device != "cpu":
            assert torch.are_deterministic_algorithms_enabled()
            assert torch.is_deterministic_algorithms_warn_only_enabled() != strict
            assert not torch.utils.deterministic.fill_uninitialized_memory
        if batch[0].isnan().any():
            if device == "cpu":
                raise RuntimeError("the input is NaN")
            trigger_assertion()
        output = model(batch[0])
        if warps and output.requires_grad:
            output.register_hook(warn_like_cuda)
        return output.square().mean()

    def optimizer(model):
        return torch.optim.SGD(model.parameters(), 0.1, 0.9)

    data = torch.utils.data.TensorDataset(inputs)
    return caps.Task(nn.Linear(4, 1), data, loss=loss, device=device, optimizer=optimizer)
