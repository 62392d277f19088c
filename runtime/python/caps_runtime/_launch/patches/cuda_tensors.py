"""Lets a program create and move tensors on an emulated GPU, while they stay in host memory.

This is part of `--emulate-cuda`. `Locations` records on which device each tensor appears to be:
True for the GPU, False for the host, and None if that is unknown. The location belongs to the
tensor's storage, so views, slices and in-place operators keep it without being patched.

This module replaces PyTorch's functions one by one. A `TorchFunctionMode` would not do, because it
is off in other threads and in backward hooks. For the versions that were tested, see
`hooks.PYTORCH`.
"""

from __future__ import annotations

import functools
import itertools
import sys
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor

from ..callers import OWN_PACKAGE, caller, is_user_code, package_of
from ..locations import Locations
from .hooks import PYTORCH, Function, stand_in, wrap_operator

#: What `tensor.device` returns to a library for a GPU tensor, so that the library takes its CPU
#: path. If the library passes this very object back, as in `x.to(y.device)`, it means the GPU.
_GPU_AS_CPU = torch.device("cpu")
_FACTORIES = (
    "arange bartlett_window blackman_window empty empty_strided eye full hamming_window "
    "hann_window kaiser_window linspace logspace ones rand randint randn randperm range "
    "scalar_tensor sparse_coo_tensor sparse_csr_tensor tensor tril_indices triu_indices zeros"
)
#: Unless they get a device, these functions return a tensor on the device of their arguments.
_DERIVING_FACTORIES = (
    "as_tensor asarray empty_like full_like normal ones_like rand_like randint_like randn_like "
    "zeros_like abs add cat div mean mul sign sqrt stack sub sum where"
)
#: The same for methods. Only common ones are listed; if another one returns a new storage, its
#: location is unknown.
_DERIVING_METHODS = (
    "new new_empty new_full new_ones new_tensor new_zeros __add__ __deepcopy__ "
    "__matmul__ __mul__ __neg__ __pow__ __radd__ __rmul__ __rsub__ __sub__ __truediv__ abs add "
    "bfloat16 clone contiguous div double float half long mean mul norm sign sqrt sub sum"
)
_LEGACY_TYPES = "BFloat16 Bool Byte Char Double Float Half Int Long Short"


def is_gpu(device: Any) -> bool:
    if isinstance(device, (str, torch.device)):
        return device is _GPU_AS_CPU or str(device).startswith("cuda")
    return type(device) is int


def on_cpu(device: Any) -> Any:
    return "cpu" if is_gpu(device) else device


def install(locations: Locations, current_device: Callable[[], int]) -> None:
    _replace_default_device(locations)
    _replace_factories(locations)
    _replace_transfers(locations)
    _replace_module_transfers(locations)
    _replace_legacy_types(locations)
    _replace_attributes(locations, current_device)


def _replace_factories(locations: Locations) -> None:
    """Makes functions that create tensors accept "cuda", and record each result's location."""

    def create(derives: bool, original: Function, /, *arguments: Any, **options: Any) -> Any:
        options.pop("pin_memory", None)
        if (device := options.get("device")) is not None:
            result = original(*arguments, **options | {"device": on_cpu(device)})
            if original.__name__.startswith("as"):  # it may share its argument's memory
                return locations.transfer(result, is_gpu(device))
            return locations.mark(result, is_gpu(device))
        result = original(*arguments, **options)
        if "out" in options:
            return result
        return locations.mark(
            result, locations.of_result(arguments) if derives else locations.is_gpu_default
        )

    for derives, names in (False, _FACTORIES), (True, _DERIVING_FACTORIES):
        for name in filter(vars(torch).__contains__, names.split()):
            wrap_operator(torch, name, functools.partial(create, derives))
    for name in ("fftfreq", "rfftfreq"):
        wrap_operator(torch.fft, name, functools.partial(create, False))
    PYTORCH.wrap(torch, "from_numpy", lambda convert, array: locations.mark(convert(array), False))
    for name in _DERIVING_METHODS.split():
        PYTORCH.wrap(Tensor, name, functools.partial(create, True))


def _replace_default_device(locations: Locations) -> None:
    """Emulates `torch.set_default_device("cuda")` and `with torch.device("cuda")`."""
    from torch.utils import _device

    def set_default_device(original: Function, device: Any) -> None:
        original(None if is_gpu(device) else device)
        locations.default_devices.stack[0] = None if device is None else is_gpu(device)

    def enter(original: Function, device: torch.device) -> torch.device:
        locations.default_devices.stack.append(is_gpu(device))
        return original(device)

    def leave(original: Function, *arguments: Any) -> Any:
        locations.default_devices.stack.pop()
        return original(*arguments)

    PYTORCH.require(_device, "_device_constructors")()  # caches the original factories
    PYTORCH.wrap(
        _device.DeviceContext,
        "__init__",
        lambda original, context, device: original(context, on_cpu(device)),
    )
    PYTORCH.wrap(torch, "set_default_device", set_default_device)
    PYTORCH.wrap(torch.device, "__enter__", enter)
    PYTORCH.wrap(torch.device, "__exit__", leave)


def _split_device(arguments: Any, options: Any) -> tuple[Any, Any, Any]:
    """Returns the device in the arguments of `to`, if any, and the arguments for the CPU."""
    if arguments and (type(arguments[0]) is int or isinstance(arguments[0], (str, torch.device))):
        return arguments[0], (on_cpu(arguments[0]), *arguments[1:]), options
    if (device := options.get("device")) is not None:
        return device, arguments, options | {"device": on_cpu(device)}
    is_like_other = arguments and torch.is_tensor(arguments[0])
    return arguments[0].device if is_like_other else None, arguments, options


def _is_internal(depth: int) -> bool:
    """Whether the call came from PyTorch or the launcher, which know only the CPU.

    Pass a `depth` of 1 from a function that `replace` installed, and 2 from one that `wrap` did.
    """
    return package_of(sys._getframe(depth + 1)) in ("torch", OWN_PACKAGE)


def _replace_transfers(locations: Locations) -> None:
    """Makes `to`, `cuda` and `cpu` copy a tensor when its emulated device changes."""

    def to(original: Function, tensor: Tensor, /, *arguments: Any, **options: Any) -> Tensor:
        device, arguments, options = _split_device(arguments, options)
        result = original(tensor, *arguments, **options)
        if device is None or _is_internal(2):
            return locations.mark(result, locations.is_on_gpu(tensor))
        return locations.place(result, tensor, is_gpu(device))

    def type_as(original: Function, tensor: Tensor, other: Tensor) -> Tensor:
        result, to_gpu = original(tensor, other), is_gpu(other.device)
        if _is_internal(2) or is_gpu(tensor.device) == to_gpu:
            return result
        return locations.place(result, tensor, to_gpu)

    def cpu(original: Function, tensor: Tensor, **options: Any) -> Tensor:
        result = original(tensor, **options)
        return result if _is_internal(2) else locations.transfer(result, to_gpu=False)

    def cuda(
        tensor: Tensor, device: Any = None, non_blocking: bool = False, **layout: Any
    ) -> Tensor:
        result = tensor.to("cpu", **layout)
        return result if _is_internal(1) else locations.transfer(result, to_gpu=True)

    def pin_memory(tensor: Tensor, device: Any = None) -> Tensor:
        return locations.mark(tensor.clone(), False)

    def restore(original: Function, storage: Any, location: str) -> Any:
        return original(storage, on_cpu(location))

    PYTORCH.wrap(Tensor, "to", to)
    PYTORCH.wrap(Tensor, "type_as", type_as)
    PYTORCH.wrap(Tensor, "cpu", cpu)
    PYTORCH.replace(Tensor, "cuda", cuda)
    PYTORCH.replace(Tensor, "pin_memory", pin_memory)
    PYTORCH.replace(Tensor, "record_stream", lambda *_: None)
    PYTORCH.replace(torch.UntypedStorage, "cuda", lambda storage, *_, **__: storage)
    PYTORCH.wrap(torch.serialization, "default_restore_location", restore)


def _replace_module_transfers(locations: Locations) -> None:
    def to(original: Function, module: Any, /, *arguments: Any, **options: Any) -> Any:
        device, arguments, options = _split_device(arguments, options)
        result = original(module, *arguments, **options)
        return result if device is None else move(result, is_gpu(device))

    def move(module: Any, to_gpu: bool) -> Any:
        for tensor in itertools.chain(module.parameters(), module.buffers()):
            if locations.is_on_gpu(tensor) == (not to_gpu):
                tensor.data = tensor.data.clone()
            locations.mark(tensor, to_gpu)
        return module

    PYTORCH.wrap(torch.nn.Module, "to", to)
    PYTORCH.wrap(torch.nn.Module, "cpu", lambda cpu, module: move(cpu(module), False))
    PYTORCH.wrap(
        torch.nn.Module, "cuda", lambda cuda, module, device=None: move(cuda(module), True)
    )


def _replace_legacy_types(locations: Locations) -> None:
    """Emulates typed constructors such as `torch.cuda.FloatTensor`, and `Tensor.type`."""
    #: Maps each GPU type, and also its name, to the matching CPU type.
    cpu_types: dict[Any, Any] = {}

    def create(cpu_type: Any, *arguments: Any, device: Any = None) -> Tensor:
        return locations.mark(cpu_type(*arguments).clone(), True)

    def convert(
        original: Function, tensor: Tensor, dtype: Any = None, *rest: Any, **options: Any
    ) -> Any:
        result = original(tensor, cpu_types.get(dtype, dtype), *rest, **options)
        if dtype is None:
            is_shown = is_user_code(caller()) and is_gpu(tensor.device)
            return result.replace("torch.", "torch.cuda.") if is_shown else result
        if isinstance(dtype, torch.dtype) or _is_internal(2):
            return locations.mark(result, locations.is_on_gpu(tensor))
        return locations.place(result, tensor, dtype in cpu_types)

    def set_default(original: Function, kind: Any) -> None:
        original(cpu_types.get(kind, kind))
        locations.is_default_type_on_gpu = kind in cpu_types

    for name in (f"{prefix}Tensor" for prefix in _LEGACY_TYPES.split()):
        cpu_type = PYTORCH.require(torch, name)
        gpu_type = stand_in(cpu_type, functools.partial(create, cpu_type))
        cpu_types[gpu_type] = cpu_types[f"torch.cuda.{name}"] = cpu_type
        setattr(torch.cuda, name, gpu_type)
    PYTORCH.wrap(Tensor, "type", convert)
    PYTORCH.wrap(torch, "set_default_tensor_type", set_default)


def _replace_attributes(locations: Locations, current_device: Callable[[], int]) -> None:
    """Makes `device`, `is_cuda` and related attributes report a tensor's emulated device.

    Only the user's files see "cuda". A tensor of unknown location counts as on the GPU.
    """
    real_device, real_gradient = Tensor.device.__get__, PYTORCH.require(Tensor, "grad")

    def device(tensor: Tensor, depth: int = 1) -> torch.device:
        result = real_device(tensor)
        if result != _GPU_AS_CPU or locations.is_on_gpu(tensor) is False:
            return result
        is_user = is_user_code(sys._getframe(depth))
        return torch.device("cuda", current_device()) if is_user else _GPU_AS_CPU

    def gradient(tensor: Tensor) -> Tensor | None:
        result = real_gradient.__get__(tensor)
        return result if _is_internal(1) else locations.mark(result, locations.is_on_gpu(tensor))

    attributes = {
        "device": property(device),
        "is_cuda": property(lambda tensor: device(tensor, 2).type == "cuda"),
        "is_cpu": property(lambda tensor: device(tensor, 2).type == "cpu"),
        "get_device": lambda tensor: current_device() if device(tensor, 2).type == "cuda" else -1,
        "grad": property(gradient, real_gradient.__set__, real_gradient.__delete__),
    }
    for name, attribute in attributes.items():
        PYTORCH.replace(Tensor, name, attribute)
