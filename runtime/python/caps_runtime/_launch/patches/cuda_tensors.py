"""Keeps the tensors of an emulated GPU in host memory. Tested on `hooks.PYTORCH`.

Functions are replaced, because a `TorchFunctionMode` is off in other threads and in backward hooks.
"""

from __future__ import annotations

import functools
import itertools
import sys
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor
from torch.multiprocessing.reductions import StorageWeakRef

from ..callers import OWN_PACKAGE, is_user_code, package_of
from .hooks import PYTORCH, Function

#: The device of a GPU tensor for libraries, which must take their CPU paths. It is recognized by
#: its identity when it comes back, as in `x.to(y.device)`.
_GPU_AS_CPU = torch.device("cpu")
_FACTORIES = (
    "arange bartlett_window blackman_window empty empty_strided eye full hamming_window "
    "hann_window kaiser_window linspace logspace ones rand randint randn randperm range "
    "scalar_tensor sparse_coo_tensor sparse_csr_tensor tensor tril_indices triu_indices zeros"
)
#: Without a device, the result of these is on that of the first argument.
_DERIVING_FACTORIES = (
    "as_tensor asarray empty_like full_like normal ones_like rand_like randint_like randn_like "
    "zeros_like"
)
_DERIVING_METHODS = "clone new_empty new_full new_ones new_tensor new_zeros"
_LEGACY_TYPES = "BFloat16 Bool Byte Char Double Float Half Int Long Short"


def is_gpu(device: Any) -> bool:
    if isinstance(device, (str, torch.device)):
        return device is _GPU_AS_CPU or str(device).startswith("cuda")
    return type(device) is int


def on_cpu(device: Any) -> Any:
    return "cpu" if is_gpu(device) else device


class Locations:
    """Remembers which storages were created on, or moved to, the GPU or the host.

    The location of an operator's result is unknown, so a transfer always copies it.
    """

    def __init__(self) -> None:
        self.is_gpu_default = False
        #: By the address of a storage, which its weak reference keeps from being reused.
        self._known: dict[int, tuple[StorageWeakRef, bool]] = {}
        self._size_max = 1024

    def is_on_gpu(self, tensor: Any) -> bool | None:
        storage = _storage(tensor)
        return None if storage is None else self._known.get(storage._cdata, (None, None))[1]

    def mark(self, tensor: Any, is_on_gpu: bool | None) -> Any:
        if is_on_gpu is not None and (storage := _storage(tensor)) is not None:
            self._known[storage._cdata] = StorageWeakRef(storage), is_on_gpu
            if len(self._known) > self._size_max:
                self._known = {k: x for k, x in list(self._known.items()) if not x[0].expired()}
                self._size_max = 1024 + 2 * len(self._known)
        return tensor

    def transfer(self, tensor: Tensor, to_gpu: bool) -> Tensor:
        """Copies the tensor, unless it is already there."""
        location = self.is_on_gpu(tensor)
        # A copy of a parameter could not be optimized.
        stays = location is None and to_gpu and tensor.is_leaf and tensor.requires_grad
        if stays or location == to_gpu or _storage(tensor) is None:
            return tensor
        return self.mark(tensor.clone(), to_gpu)


def _storage(tensor: Any) -> Any:
    if type(tensor) not in (Tensor, torch.nn.Parameter) or not tensor.is_cpu:
        return None
    try:
        return tensor.untyped_storage() if hasattr(tensor, "untyped_storage") else tensor._storage()
    except (RuntimeError, NotImplementedError):  # sparse, or within a function transform
        return None


def install(current_device: Callable[[], int]) -> None:
    locations = Locations()
    _replace_factories(locations)
    _replace_transfers(locations)
    _replace_module_transfers(locations)
    _replace_legacy_types()
    _replace_attributes(locations, current_device)


def _replace_factories(locations: Locations) -> None:
    def create(derives: bool, original: Function, /, *arguments: Any, **options: Any) -> Any:
        options.pop("pin_memory", None)
        if (device := options.get("device")) is not None:
            result = original(*arguments, **options | {"device": on_cpu(device)})
            if original.__name__.startswith("as"):  # it may share its argument's memory
                return locations.transfer(result, is_gpu(device))
            return locations.mark(result, is_gpu(device))
        source = arguments[0] if arguments else None
        location = locations.is_on_gpu(source) if derives else locations.is_gpu_default
        return locations.mark(
            original(*arguments, **options), None if "out" in options else location
        )

    def set_default_device(original: Function, device: Any) -> None:
        locations.is_gpu_default = is_gpu(device)
        original(None if is_gpu(device) else device)

    if hasattr(torch, "set_default_device"):
        from torch.utils import _device

        PYTORCH.require(_device, "_device_constructors")()  # caches the original functions
        PYTORCH.wrap(_device.DeviceContext, "__init__", lambda f, x, device: f(x, on_cpu(device)))
        PYTORCH.wrap(torch, "set_default_device", set_default_device)
    builtins = PYTORCH.require(torch.jit, "_builtins")
    for derives, names in (False, _FACTORIES), (True, _DERIVING_FACTORIES):
        for name in filter(vars(torch).__contains__, names.split()):
            operator = builtins._find_builtin(getattr(torch, name))
            PYTORCH.wrap(torch, name, functools.partial(create, derives))
            getattr(torch, name).__qualname__ = name  # for pickle
            builtins._register_builtin(getattr(torch, name), operator)  # for TorchScript
    for name in _DERIVING_METHODS.split():
        PYTORCH.wrap(Tensor, name, functools.partial(create, True))


def _split_device(arguments: Any, options: Any) -> tuple[Any, Any, Any]:
    """Returns the device in the arguments of `to`, if any, and the arguments for the CPU."""
    if arguments and (type(arguments[0]) is int or isinstance(arguments[0], (str, torch.device))):
        return arguments[0], (on_cpu(arguments[0]), *arguments[1:]), options
    if (device := options.get("device")) is not None:
        return device, arguments, options | {"device": on_cpu(device)}
    return (
        (arguments[0].device if arguments and torch.is_tensor(arguments[0]) else None),
        arguments,
        options,
    )


def _is_internal(depth: int) -> bool:
    """PyTorch and the launcher know only the CPU, so their transfers do nothing."""
    return package_of(sys._getframe(depth + 1)) in ("torch", OWN_PACKAGE)


def _replace_transfers(locations: Locations) -> None:
    def to(original: Function, tensor: Tensor, /, *arguments: Any, **options: Any) -> Tensor:
        device, arguments, options = _split_device(arguments, options)
        result = original(tensor, *arguments, **options)
        if device is None or _is_internal(2):
            return (
                result if result is tensor else locations.mark(result, locations.is_on_gpu(tensor))
            )
        return (locations.transfer if result is tensor else locations.mark)(result, is_gpu(device))

    def cpu(original: Function, tensor: Tensor, **options: Any) -> Tensor:
        result = original(tensor, **options)
        return result if _is_internal(2) else locations.transfer(result, to_gpu=False)

    def cuda(
        tensor: Tensor, device: Any = None, non_blocking: bool = False, **layout: Any
    ) -> Tensor:
        result = tensor.to("cpu", **layout)
        return result if _is_internal(1) else locations.transfer(result, to_gpu=True)

    def restore(original: Function, storage: Any, location: str) -> Any:
        return original(storage, on_cpu(location))

    PYTORCH.wrap(Tensor, "to", to)
    PYTORCH.wrap(Tensor, "cpu", cpu)
    PYTORCH.replace(Tensor, "cuda", cuda)
    PYTORCH.replace(Tensor, "pin_memory", lambda x, *_: locations.mark(x.clone(), False))
    PYTORCH.replace(Tensor, "record_stream", lambda *_: None)
    PYTORCH.replace(torch.UntypedStorage, "cuda", lambda x, *_, **__: x)
    PYTORCH.wrap(torch.serialization, "default_restore_location", restore)


def _replace_module_transfers(locations: Locations) -> None:
    def to(original: Function, module: Any, /, *arguments: Any, **options: Any) -> Any:
        device, arguments, options = _split_device(arguments, options)
        result = original(module, *arguments, **options)
        return result if device is None else move(result, is_gpu(device))

    def move(module: Any, to_gpu: bool) -> Any:
        for x in itertools.chain(module.parameters(), module.buffers()):
            if locations.is_on_gpu(x) == (not to_gpu):
                x.data = x.data.clone()
            locations.mark(x, to_gpu)
        return module

    PYTORCH.wrap(torch.nn.Module, "to", to)
    PYTORCH.wrap(torch.nn.Module, "cpu", lambda cpu, x: move(cpu(x), False))
    PYTORCH.wrap(torch.nn.Module, "cuda", lambda cuda, x, device=None: move(cuda(x), True))


def _replace_legacy_types() -> None:
    def cpu_type(name: Any) -> Any:
        return name.replace(".cuda", "") if isinstance(name, str) else name

    def convert(
        original: Function, tensor: Tensor, dtype: Any = None, *rest: Any, **options: Any
    ) -> Any:
        return original(tensor, cpu_type(dtype), *rest, **options)

    for name in _LEGACY_TYPES.split():
        setattr(torch.cuda, f"{name}Tensor", PYTORCH.require(torch, f"{name}Tensor"))
    PYTORCH.wrap(Tensor, "type", convert)
    PYTORCH.wrap(torch, "set_default_tensor_type", lambda select, x: select(cpu_type(x)))


def _replace_attributes(locations: Locations, current_device: Callable[[], int]) -> None:
    """Only the user's files see "cuda". A tensor of unknown location counts as on the GPU."""
    real_device, real_gradient = Tensor.device.__get__, Tensor.grad

    def device(tensor: Tensor, depth: int = 1) -> torch.device:
        result = real_device(tensor)
        if result != _GPU_AS_CPU or locations.is_on_gpu(tensor) is False:
            return result
        is_user = is_user_code(sys._getframe(depth))
        return torch.device("cuda", current_device()) if is_user else _GPU_AS_CPU

    def gradient(tensor: Tensor) -> Tensor | None:
        result = real_gradient.__get__(tensor)
        return result if _is_internal(1) else locations.mark(result, locations.is_on_gpu(tensor))

    Tensor.device = property(device)
    Tensor.is_cuda = property(lambda x: device(x, 2).type == "cuda")
    Tensor.get_device = lambda x: current_device() if device(x, 2).type == "cuda" else -1
    Tensor.grad = property(gradient, real_gradient.__set__, real_gradient.__delete__)
