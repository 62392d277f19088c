"""Reports a launched program's backward passes and optimizer steps to its `WorkMeter`.

The meter infers from them where training steps end, which gives the simulated compute time and the
rows of metrics.csv. The value on which `backward` is called is reported too, as a loss.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator
from typing import Any

import torch

from ..work_meter import WorkMeter
from .hooks import PYTORCH, Function


def install(meter: WorkMeter, is_simulated: Callable[[], bool]) -> None:
    observed: set[type] = set()

    def backward(original: Function, /, *arguments: Any, **options: Any) -> Any:
        _keep_backward_in_thread()
        if not is_simulated():
            meter.warn("a thread outside the simulation computed, which took no simulated time")
        if not is_simulated() or meter.thread.is_in_backward:
            return original(*arguments, **options)
        # Note the size of the parameters, to judge later whether the ranks have exchanged any.
        if not meter.steps:
            outputs = arguments[0] if arguments else options.get("tensors", options.get("outputs"))
            meter.largest_parameter = max([meter.largest_parameter, *_parameter_bytes(outputs)])
        accumulates = original.__name__ == "backward"
        with meter.backward_pass(
            accumulates, _losses(*arguments, **options) if accumulates else []
        ):
            return original(*arguments, **options)

    def followed_by(report: Callable[[], None]) -> Function:
        def call(original: Function, /, *arguments: Any, **options: Any) -> Any:
            result = original(*arguments, **options)
            if is_simulated():
                report()
            return result

        return call

    def create(original: Function, optimizer: Any, /, *arguments: Any, **options: Any) -> None:
        original(optimizer, *arguments, **options)
        meter.has_optimizer = True
        # Each optimizer class defines its own `step`, so patch it when its first instance appears.
        if type(optimizer) not in observed:
            observed.add(type(optimizer))
            PYTORCH.wrap(type(optimizer), "step", followed_by(meter.apply_gradients))

    for name in ("backward", "grad"):
        PYTORCH.wrap(torch.autograd, name, backward)
    PYTORCH.wrap(torch.amp.GradScaler, "scale", _scale)
    for name in ("__init__", "__setstate__"):
        PYTORCH.wrap(torch.optim.Optimizer, name, create)
    for owner in (torch.optim.Optimizer, torch.nn.Module):
        PYTORCH.wrap(owner, "zero_grad", followed_by(meter.discard_gradients))
    _keep_backward_in_thread()


def _keep_backward_in_thread() -> None:
    """Autograd would run a GPU's backward pass in a thread of its own, outside the simulation.

    The setting applies only to the calling thread.
    """
    torch.autograd.set_multithreading_enabled(False)


def _scale(original: Function, scaler: Any, outputs: Any) -> Any:
    """Wraps `GradScaler.scale` to remember the unscaled loss, which is the one to record.

    Changes of the scale would otherwise dominate the loss curve.
    """
    results = original(scaler, outputs)
    for result, output in zip(_as_list(results), _as_list(outputs)):
        if result is not output and isinstance(result, torch.Tensor):
            vars(result)["_caps_unscaled"] = output.detach()
    return results


def _parameter_bytes(outputs: Any) -> Iterator[int]:
    """Yields the size of each leaf in the autograd graph of `outputs`."""
    pending = [getattr(output, "grad_fn", None) for output in _as_list(outputs)]
    visited: set[Any] = set()
    while pending:
        function = pending.pop()
        if function is None or function in visited:
            continue
        visited.add(function)
        pending += [source for source, _ in function.next_functions]
        if isinstance(leaf := getattr(function, "variable", None), torch.Tensor):
            yield leaf.numel() * leaf.element_size()


def _losses(tensors: Any, grad_tensors: Any = None, *_: Any, **__: Any) -> list[float]:
    """Returns the scalars among the arguments of `torch.autograd.backward`.

    A tensor that comes with a gradient is an activation, as in the early stages of a pipeline.
    """
    losses = []
    for tensor, gradient in itertools.zip_longest(_as_list(tensors), _as_list(grad_tensors)):
        tensor = getattr(tensor, "_caps_unscaled", tensor)
        tensor = getattr(tensor, "_local_tensor", tensor)  # reading a DTensor may communicate
        if gradient is None and _is_readable_scalar(tensor):
            losses.append(tensor.item())
    return losses


def _is_readable_scalar(tensor: Any) -> bool:
    """Whether `tensor` is a single floating-point value that is safe to read with `item`.

    A subclass with its own operators may have no value, or may wait for a collective to get it.
    """
    return (
        isinstance(tensor, torch.Tensor)
        and tensor.numel() == 1
        and tensor.is_floating_point()
        and not tensor.is_meta
        and not torch._C._dispatch_keys(tensor).has(torch._C.DispatchKey.Python)
    )


def _as_list(values: Any) -> list[Any]:
    return list(values) if isinstance(values, (list, tuple)) else [values]
