"""For `--emulate-cuda`: gives CPU tensors the dtypes that CUDA's autocast would give them.

The dtype decides the bytes of an activation that a program sends. A CUDA region therefore becomes a
CPU region, and the CPU's autocast gets CUDA's rule for each operator. The two devices share one
state, because libraries see the emulated GPU's tensors on the CPU: an activation checkpoint, for
example, restores only the CPU's state.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import functools
import warnings
from typing import Any

import torch
from torch import Tensor

from .cuda_tensors import is_gpu
from .hooks import PYTORCH, Function, wrap_operator

#: CUDA runs these operators in 16 bits; see the "Autocast Op Reference" of `torch.amp`.
_LOW_PRECISION = (
    "_convolution addbmm addmm addmv addr baddbmm bmm chain_matmul conv1d conv2d conv3d conv_tbc "
    "conv_transpose1d conv_transpose2d conv_transpose3d convolution einsum gru gru_cell "
    "linalg_multi_dot linalg_vecdot linear lstm lstm_cell matmul mm mv prelu rnn_relu "
    "rnn_relu_cell rnn_tanh rnn_tanh_cell scaled_dot_product_attention"
)
#: CUDA runs these in the widest dtype of their inputs. Any other operator that has an autocast rule
#: runs in float32.
_WIDEST = (
    "addcdiv addcmul atan2 bilinear cross dot grid_sampler index_put scatter_add tensordot vdot"
)
#: On a GPU, these have no rule of their own, but call an operator that has one.
_INDIRECT = (
    "conv1d.padding conv2d.padding conv3d.padding gru.data gru.input lstm.data lstm.input "
    "rnn_relu.data rnn_relu.input rnn_tanh.data rnn_tanh.input"
)
#: These keep the dtype of their input on a GPU, but the CPU's own rule would return float32.
_UNCHANGED = (
    "adaptive_avg_pool3d adaptive_max_pool3d avg_pool3d fake_quantize_per_tensor_affine "
    "fractional_max_pool2d fractional_max_pool3d max_pool3d max_unpool2d max_unpool3d "
    "reflection_pad1d reflection_pad2d replication_pad1d replication_pad2d replication_pad3d trace"
)

# The originals, before any patch.
_convert = Tensor.to
_is_enabled = functools.partial(torch.is_autocast_enabled, "cpu")
_set_enabled = functools.partial(torch.set_autocast_enabled, "cpu")
_region_dtype = functools.partial(torch.get_autocast_dtype, "cpu")

#: PyTorch removes the kernels of a library that is no longer referenced.
_libraries: list[Any] = []


def install() -> None:
    def create_region(
        original: Function,
        region: Any,
        device_type: str,
        dtype: torch.dtype | None = None,
        enabled: bool = True,
        *rest: Any,
        **options: Any,
    ) -> None:
        if not is_gpu(device_type) and device_type != "cpu":
            return original(region, device_type, dtype, enabled, *rest, **options)
        dtype = dtype or (_gpu_dtype() if is_gpu(device_type) else _region_dtype())
        original(region, "cpu", torch.bfloat16, enabled, *rest, **options)
        region.fast_dtype = dtype  # the constructor accepts float32 only for CUDA

    def create_scaler(
        original: Function, scaler: Any, device: Any = None, *rest: Any, **options: Any
    ) -> None:
        original(scaler, "cpu", *rest, **options)

    def query(answer: Function, original: Function, device_type: str = "cuda") -> Any:
        return answer() if is_gpu(device_type) else original(device_type)

    PYTORCH.wrap(torch.autocast, "__init__", create_region)
    wrap_operator(torch, "is_autocast_enabled", functools.partial(query, _is_enabled))
    for name in filter(vars(torch).__contains__, ("get_autocast_dtype", "get_autocast_gpu_dtype")):
        wrap_operator(torch, name, functools.partial(query, _gpu_dtype))
    PYTORCH.wrap(torch.amp.GradScaler, "__init__", create_scaler)
    warnings.filterwarnings("ignore", ".*CUDA is not available")
    _register_rules()


def _gpu_dtype() -> torch.dtype:
    return _region_dtype() if _is_enabled() else torch.float16


def _register_rules() -> None:
    """Registers CPU autocast kernels that give each operator's result its dtype on CUDA."""
    rules = dict.fromkeys(_LOW_PRECISION.split(), _in_low_precision)
    rules |= dict.fromkeys(_WIDEST.split(), _in_widest_dtype)
    rules |= dict.fromkeys(_UNCHANGED.split(), _in_input_dtype)
    registered = PYTORCH.require(torch._C, "_dispatch_get_registrations_for_dispatch_key")
    names = {
        name.removeprefix("aten::")
        for name in registered("AutocastCUDA")
        if name.startswith("aten::")
    }
    _libraries.append(library := torch.library.Library("aten", "IMPL"))
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # that the CPU's own rules are replaced
        for full_name in sorted(names.union(_INDIRECT.split(), _UNCHANGED.split())):
            name, _, overload = full_name.partition(".")
            operator = getattr(getattr(torch.ops.aten, name), overload or "default")
            rule = functools.partial(rules.get(name, _in_float32), operator)
            library.impl(operator, rule, "AutocastCPU")


def _in_float32(operator: Function, /, *arguments: Any, **options: Any) -> Any:
    _set_enabled(False)
    try:
        return operator(*_cast(arguments, torch.float32), **options)
    finally:
        _set_enabled(True)


def _in_low_precision(operator: Function, /, *arguments: Any, **options: Any) -> Any:
    """Runs an operator as if in 16 bits: rounds its inputs and result, but computes in float32.

    A GPU also accumulates in float32, and most CPUs are much slower in 16 bits.
    """
    dtype = _region_dtype()
    return _cast(_in_float32(operator, *_cast(arguments, dtype), **options), dtype)


def _in_widest_dtype(operator: Function, /, *arguments: Any, **options: Any) -> Any:
    has_float32 = any(
        isinstance(argument, Tensor) and argument.dtype == torch.float32 for argument in arguments
    )
    return (_in_float32 if has_float32 else _in_low_precision)(operator, *arguments, **options)


def _in_input_dtype(operator: Function, /, *arguments: Any, **options: Any) -> Any:
    """Computes in float32, because PyTorch lacks some of these CPU kernels in 16 bits."""
    return _cast(_in_float32(operator, *arguments, **options), arguments[0].dtype)


def _cast(value: Any, dtype: torch.dtype) -> Any:
    """Converts the tensors in `value`. Autocast leaves float64 and integers alone."""
    if type(value) in (list, tuple):
        return type(value)(_cast(item, dtype) for item in value)
    if isinstance(value, Tensor) and value.is_floating_point() and value.dtype != torch.float64:
        return _convert(value, dtype)
    return value
