"""Deterministic backward passes for adaptive pooling, which most CNNs end with.

PyTorch's kernels for CUDA add the gradients of overlapping windows in any order. These replacements
wait for no device, so a CUDA graph can contain them.
"""

from __future__ import annotations

import functools
from collections.abc import Callable

import torch
from torch._prims_common import suggest_memory_format


def _average_backward(dims: int, gradient: torch.Tensor, source: torch.Tensor) -> torch.Tensor:
    result = gradient.to(torch.promote_types(gradient.dtype, torch.float32))
    for dim in range(-dims, 0):
        if result.shape[dim] != source.shape[dim]:
            result = _spread(result.movedim(dim, -1), source.shape[dim]).movedim(-1, dim)
    return _like_builtin(dims, result, source)


def _spread(gradient: torch.Tensor, size: int) -> torch.Tensor:
    """Gives each of `size` inputs its share of the windows that cover it, along the last axis."""
    count, device = gradient.shape[-1], gradient.device
    starts, ends = _windows(count, size, device)
    shares = gradient / (ends - starts)
    # The windows that cover an input are those that pooling in the other direction would take.
    starts, ends = _windows(size, count, device)
    windows = starts[:, None] + torch.arange(-(-count // size) + 1, device=device)
    terms = shares.index_select(-1, windows.clamp(max=count - 1).flatten())
    return terms.unflatten(-1, windows.shape).masked_fill(windows >= ends[:, None], 0).sum(-1)


def _windows(count: int, size: int, device: torch.device) -> tuple[torch.Tensor, torch.Tensor]:
    """Returns where each of `count` windows over `size` elements starts and ends."""
    bounds = torch.arange(0, (count + 1) * size, size, device=device)
    return bounds[:-1] // count, (bounds[1:] + (count - 1)) // count


def _maximum_backward(
    dims: int, gradient: torch.Tensor, source: torch.Tensor, indices: torch.Tensor
) -> torch.Tensor:
    result = source.new_zeros(source.shape)
    result.flatten(-dims).scatter_add_(-1, indices.flatten(-dims), gradient.flatten(-dims))
    return _like_builtin(dims, result, source)


def _like_builtin(dims: int, result: torch.Tensor, source: torch.Tensor) -> torch.Tensor:
    """Returns a copy with the dtype and strides that compiled code expects."""
    layout = suggest_memory_format(source) if dims == 2 else torch.contiguous_format
    return torch.empty_like(source, memory_format=layout).copy_(result)


#: By the name of the operator that each implements.
KERNELS: dict[str, Callable[..., torch.Tensor]] = {
    "_adaptive_avg_pool2d_backward": functools.partial(_average_backward, 2),
    "_adaptive_avg_pool3d_backward": functools.partial(_average_backward, 3),
    "adaptive_max_pool2d_backward": functools.partial(_maximum_backward, 2),
    "adaptive_max_pool3d_backward": functools.partial(_maximum_backward, 3),
}
