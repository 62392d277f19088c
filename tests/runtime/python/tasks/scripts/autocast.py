"""Prints the dtypes of results in a CUDA autocast region.

With the argument "fake", PyTorch's own CUDA rules run on tensors without data, which need no GPU.
"""

import contextlib
import sys

import torch
from torch.nn import functional as F

CASES = {
    "linear": lambda full, half: F.linear(full, full.mean(0)),
    "conv": lambda full, half: F.conv1d(full, full),
    "einsum": lambda full, half: torch.einsum("bij,bjk->bik", full, half),
    "double": lambda full, half: full.double() @ full.double(),
    "gelu": lambda full, half: F.gelu(half),
    "residual": lambda full, half: full + half,
    "layer_norm": lambda full, half: F.layer_norm(half, [4]),
    "group_norm": lambda full, half: F.group_norm(half, 2),
    "softmax": lambda full, half: half.softmax(-1),
    "softmax_to": lambda full, half: half.softmax(-1, half.dtype),
    "sum": lambda full, half: half.sum(0),
    "mean": lambda full, half: half.mean(),
    "power": lambda full, half: half**2,
    "normalize": lambda full, half: F.normalize(half),
    "mse_loss": lambda full, half: F.mse_loss(half, half),
    "addcmul": lambda full, half: half.addcmul(half, half),
    "addcmul_mixed": lambda full, half: half.addcmul(half, full),
    "cat": lambda full, half: torch.cat([half, half]),
    "avg_pool3d": lambda full, half: F.avg_pool3d(half.unsqueeze(0), 2),
    "max_pool3d": lambda full, half: F.max_pool3d(half.unsqueeze(0), 2),
    "adaptive_max_pool3d": lambda full, half: F.adaptive_max_pool3d(half.unsqueeze(0), 2),
    "reflection_pad": lambda full, half: F.pad(half, [1, 1, 1, 1], "reflect"),
    "replication_pad": lambda full, half: F.pad(half, [1, 1], "replicate"),
    "pad_float32": lambda full, half: F.pad(full, [1, 1], "reflect"),
}

with contextlib.ExitStack() as stack:
    for dtype in torch.bfloat16, torch.float16:
        if sys.argv[1:] == ["fake"]:
            stack.enter_context(torch._subclasses.FakeTensorMode())
            torch.set_autocast_enabled("cuda", True)
            torch.set_autocast_dtype("cuda", dtype)
        else:
            stack.enter_context(torch.autocast("cuda", dtype))
        inputs = [torch.ones(4, 4, 4, device="cuda", dtype=kind) for kind in (torch.float32, dtype)]
        for name, case in CASES.items():
            print(":", name, case(*inputs).dtype)
        stack.close()
