"""`torch.nn.SyncBatchNorm` on the CPU, with one small collective per pass, as on GPUs.

PyTorch has only GPU kernels for this layer, so `launch --emulate-cuda` replaces its `forward`.
"""

from __future__ import annotations

from typing import Any

import torch
import torch.distributed as dist


class _SumOverRanks(torch.autograd.Function):
    """A differentiable all-reduce: the gradient of a sum over ranks is also summed over them."""

    @staticmethod
    def forward(context: Any, term: torch.Tensor, group: Any) -> torch.Tensor:
        context.group, total = group, term.clone()
        dist.all_reduce(total, group=group)
        return total

    @staticmethod
    def backward(context: Any, gradient: torch.Tensor) -> tuple[torch.Tensor, None]:
        return _SumOverRanks.apply(gradient, context.group), None


def sync_batch_norm(layer: torch.nn.SyncBatchNorm, input: torch.Tensor) -> torch.Tensor:
    """Normalizes `input`, [N, C, ...], with the statistics of the batches of all ranks."""
    if not (layer.training and dist.is_initialized()):
        return super(torch.nn.SyncBatchNorm, layer).forward(input)
    # One all-reduce carries each channel's sum and sum of squares, and the number of values.
    rows = input.transpose(0, 1).flatten(1).double()
    local_sums = torch.cat([rows.sum(1), rows.square().sum(1), rows.new_tensor([rows.shape[1]])])
    sums, squares, count = _SumOverRanks.apply(local_sums, layer.process_group).split(len(rows))
    mean = sums / count
    variance = squares / count - mean.square()
    if layer.track_running_stats:
        _update_statistics(layer, mean, variance * count / (count - 1))
    shape = (-1,) + (1,) * (input.dim() - 2)
    result = (input - mean.view(shape)) * (variance + layer.eps).rsqrt().view(shape)
    if layer.affine:
        result = result * layer.weight.view(shape) + layer.bias.view(shape)
    return result.to(input.dtype)


@torch.no_grad()
def _update_statistics(layer: Any, mean: torch.Tensor, variance: torch.Tensor) -> None:
    layer.num_batches_tracked += 1
    weight = 1 / int(layer.num_batches_tracked) if layer.momentum is None else layer.momentum
    for running, value in (layer.running_mean, mean), (layer.running_var, variance):
        running.lerp_(value.to(running.dtype), weight)
