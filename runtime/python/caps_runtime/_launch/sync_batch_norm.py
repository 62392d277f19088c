"""`torch.nn.SyncBatchNorm` on the CPU, with the same collectives as on GPUs.

PyTorch has only GPU kernels for this layer, so `launch --emulate-cuda` replaces its `forward`.
"""

from __future__ import annotations

from typing import Any

import torch
import torch.distributed as dist
from torch import Tensor


class _Moments(torch.autograd.Function):
    """The mean and variance of each of C rows over all ranks, and the rows' total length.

    The forward pass gathers 2 C + 1 numbers from each rank, and the backward pass sums 2 C.
    """

    @staticmethod
    def forward(context: Any, rows: Tensor, group: Any) -> tuple[Tensor, Tensor, Tensor]:
        channels, length = rows.shape
        own_mean = rows.sum(1) / max(1, length)
        own_variance = (rows - own_mean[:, None]).square().sum(1) / max(1, length)
        own = torch.cat([own_mean, own_variance, rows.new_tensor([length])])
        parts = [torch.empty_like(own) for _ in range(dist.get_world_size(group))]
        dist.all_gather(parts, own, group)
        means, variances, lengths = torch.stack(parts).split(channels, dim=1)
        count = lengths.sum()
        mean = (lengths * means).sum(0) / count
        variance = (lengths * (variances + (means - mean).square())).sum(0) / count
        context.group = group
        context.save_for_backward(rows, mean, count)
        context.mark_non_differentiable(count)
        return mean, variance, count

    @staticmethod
    def backward(context: Any, *gradients: Tensor) -> tuple[Tensor, None]:
        rows, mean, count = context.saved_tensors
        dist.all_reduce(totals := torch.cat(gradients[:2]), group=context.group)
        of_mean, of_variance = totals.view(2, -1, 1) / count
        return of_mean + 2 * of_variance * (rows - mean[:, None]), None


def sync_batch_norm(layer: torch.nn.SyncBatchNorm, input: Tensor) -> Tensor:
    """Normalizes `input`, [N, C, ...], with the statistics of the batches of all ranks."""
    group = layer.process_group
    if not (layer.training and dist.is_initialized() and dist.get_world_size(group) > 1):
        return super(torch.nn.SyncBatchNorm, layer).forward(input)
    rows = input.transpose(0, 1).flatten(1).to(torch.promote_types(input.dtype, torch.float32))
    mean, variance, count = _Moments.apply(rows, group)
    if layer.track_running_stats:
        _update_statistics(layer, mean, variance * count / (count - 1))
    shape = (-1,) + (1,) * (input.dim() - 2)
    result = (input - mean.view(shape)) * (variance + layer.eps).rsqrt().view(shape)
    if layer.affine:
        result = result * layer.weight.view(shape) + layer.bias.view(shape)
    return result.to(input.dtype)


@torch.no_grad()
def _update_statistics(layer: Any, mean: Tensor, variance: Tensor) -> None:
    layer.num_batches_tracked += 1
    weight = 1 / int(layer.num_batches_tracked) if layer.momentum is None else layer.momentum
    for running, value in (layer.running_mean, mean), (layer.running_var, variance):
        running.lerp_(value.to(running.dtype), weight)
