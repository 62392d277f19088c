"""A task whose executor logs what each request costs, or dies after a request has done its work."""

import json
import os
import sys
from pathlib import Path

import torch
from torch import nn
from torch.utils._python_dispatch import TorchDispatchMode

import caps_runtime as caps

FEATURES, CLASSES = 400, 200
VECTOR_BYTES = 4 * (FEATURES + 1) * CLASSES


class CopyCounter(TorchDispatchMode):
    """Counts the bytes that PyTorch's operators copy or compare."""

    total = 0

    def __torch_dispatch__(self, operator, types, args=(), kwargs=None):
        name = operator.__name__.partition(".")[0]
        if name in ("copy_", "_foreach_copy_", "_to_copy", "clone", "cat", "equal"):
            tensors = [args[0]] if torch.is_tensor(args[0]) else args[0]
            self.total += sum(tensor.numel() * tensor.element_size() for tensor in tensors)
        return operator(*args, **kwargs or {})


def meter(executor, log, dies_after):
    handle, dispatch, row = executor.handle, executor.dispatch, {}

    def metered_handle(message):
        row["request_bytes"] = len(message)
        row["program_total"] = int.from_bytes(
            os.pread(executor._heap.memory_fd, 8, 0), sys.byteorder
        )
        return handle(message)

    def metered_dispatch(method, request):
        if method == "describe":
            return dispatch(method, request)
        if method == "train":
            request.seconds = 1000  # so that the count does not depend on the host's speed
        with CopyCounter() as copies:
            reply = dispatch(method, request)
        with open(log, "a") as file:
            print(json.dumps(row | {"method": method, "executor_bytes": copies.total}), file=file)
        if method in dies_after and Path(log).read_text().count(f'"{method}"') in (2, 7):
            os._exit(1)
        return reply

    executor.handle, executor.dispatch = metered_handle, metered_dispatch


def task(log, dies_after=()):
    # A task has no reference to its executor, so find it on the call stack.
    frame = sys._getframe()
    while not hasattr(executor := frame.f_locals.get("self"), "dispatch"):
        frame = frame.f_back
    meter(executor, log, dies_after)
    data = torch.utils.data.TensorDataset(torch.randn(80, FEATURES), torch.arange(80))
    return caps.Task(
        nn.Linear(FEATURES, CLASSES),
        data,
        optimizer=lambda model: torch.optim.SGD(model.parameters(), 0.001, momentum=0.9),
    )
