"""Finds out whether a CUDA graph can stand in for a pass.

A graph skips Python, and runs beside other nodes' graphs. That is right only if the pass is pure:
it reads no value from the GPU, computes nothing on the host, has no effect outside its own memory,
and draws random numbers only on the GPU.
"""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Collection, Iterable, Iterator
from types import FrameType
from typing import Any

import torch
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves

from ..user_code.sources import is_library_file

aten = torch.ops.aten
_WAITING = {torch.Tag.data_dependent_output, torch.Tag.dynamic_output_shape}


class ImpureStepError(Exception):
    """The message completes "the step cannot be captured, because ..."."""


def storage_ids(tensors: Iterable[torch.Tensor]) -> set[int]:
    return {tensor.untyped_storage()._cdata for tensor in tensors}


class Inspection(TorchDispatchMode):
    """Raises `ImpureStepError` before an operator that a graph cannot repeat.

    Attributes:
        inputs: The tensors that the pass has read but not created. A graph has only their
            addresses, so they must outlive it.
    """

    def __init__(self, writable: Iterable[torch.Tensor], hidden: Iterable[torch.Tensor]) -> None:
        """The pass must not use the memory of `hidden`, which is the model's own."""
        super().__init__()
        self.inputs: dict[int, torch.UntypedStorage] = {}
        self._own, self._hidden = storage_ids(writable), storage_ids(hidden)
        self._reason = ""

    @classmethod
    def _should_skip_dynamo(cls) -> bool:
        return False  # saves importing it

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        """Inspects operators, and also calls for input and output."""
        earlier = sys.getprofile()
        try:
            with self:
                sys.setprofile(self._on_call)
                yield
        finally:
            sys.setprofile(earlier)
        if self._reason:  # the task has caught the error
            raise ImpureStepError(self._reason)

    def __torch_dispatch__(
        self, func: Any, types: Collection[type], args: Any = (), kwargs: Any = None
    ) -> Any:
        kwargs = kwargs or {}
        name, inputs = func._schema.name, _tensors((args, kwargs))
        if func.namespace == "profiler":
            return func(*args, **kwargs)
        # Fused attention passes its unused seed from the forward to the backward pass on the host.
        allows_host = "attention" in name
        if _waits(func, inputs):
            self._refuse(f"it reads a value from the GPU, in {name}")
        if func is aten.lift_fresh.default or not (allows_host or all(t.is_cuda for t in inputs)):
            self._refuse(f"it uses values from the host, in {name}")
        arguments = dict(zip([argument.name for argument in func._schema.arguments], args)) | kwargs
        if func is aten._cudnn_rnn.default and arguments["dropout"] and arguments["train"]:
            self._refuse("cuDNN has one dropout state for all recurrent layers")
        if arguments.get("generator") is not None:
            self._refuse(f"it draws from a generator of its own, in {name}")
        read = storage_ids(inputs)
        if read & self._hidden:
            self._refuse("it uses a view of a parameter or buffer that an earlier step has taken")
        for argument in func._schema.arguments:
            is_written = argument.alias_info is not None and argument.alias_info.is_write
            if is_written and storage_ids(_tensors(arguments.get(argument.name))) - self._own:
                self._refuse(f"it changes a parameter or a tensor outside the model, in {name}")
        for tensor in inputs:
            if (storage := tensor.untyped_storage())._cdata not in self._own:
                self.inputs[storage._cdata] = storage
        result = func(*args, **kwargs)
        outputs = _tensors(result)
        if not (allows_host or all(tensor.is_cuda for tensor in outputs)):
            self._refuse(f"it computes on the host, in {name}")
        self._own |= storage_ids(outputs) - read
        return result

    def _on_call(self, frame: FrameType, event: str, function: Any) -> None:
        if event != "c_call":
            return
        is_output = function is print or type(function.__self__).__module__ in ("_io", "_socket")
        is_system = function.__module__ in ("posix", "time", "_io")
        if is_output or (is_system and not is_library_file(frame.f_code.co_filename)):
            self._refuse(f"it calls {function.__name__}")

    def _refuse(self, reason: str) -> None:
        self._reason = self._reason or reason
        raise ImpureStepError(self._reason)


def _tensors(value: Any) -> list[torch.Tensor]:
    return [leaf for leaf in tree_leaves(value) if isinstance(leaf, torch.Tensor)]


def _waits(operator: Any, inputs: list[torch.Tensor]) -> bool:
    """Whether the operator's result, or its shape, depends on values that the host must read."""
    if operator is aten.index.Tensor:  # only a mask has that effect
        return any(index.dtype in (torch.bool, torch.uint8) for index in inputs[1:])
    return not _WAITING.isdisjoint(operator.tags)
