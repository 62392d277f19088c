"""The hook of `compress_gradients`, which averages a bucket of gradients in two all-reduces.

The first finds the largest exponent of each row and column over all ranks. The second sums the
submatrices that are not zero. All ranks decode the same two results, so they get identical bits.
"""

# DDP compares the hook's annotations with classes, so they must not become strings.
import time
import weakref
from typing import NamedTuple

import torch
import torch.distributed as dist
from torch.nn import functional
from torch.nn.parallel import DistributedDataParallel

#: Short rows or columns share an exponent, so that its byte covers at least this many elements.
_MIN_ELEMENTS = 32
#: Values are scaled so that their sum over the ranks stays below 2^12. That leaves room for
#: rounding errors, since float16 overflows at 2^16.
_SUM_EXPONENT = 12
_FLOAT32_BIAS, _FLOAT32_MANTISSA_BITS = 127, 23
#: The pause that avoids a deadlock when the model is destroyed; see `register`.
_TEARDOWN_SECONDS = 0.1


class Options(NamedTuple):
    """The settings that DDP passes to each call of the hook."""

    #: None for the default group, which DDP could not pickle as part of a hook's state.
    group: dist.ProcessGroup | None
    #: Whether float32 gradients are sent unrounded, instead of as scaled float16.
    lossless: bool


def register(model: DistributedDataParallel, lossless: bool) -> None:
    """Installs the hook; see `compress_gradients`."""
    if not isinstance(model, DistributedDataParallel):
        raise TypeError(
            f"compress_gradients got {type(model).__name__}, expected a DistributedDataParallel; "
            "call it on the result of DistributedDataParallel(model)"
        )
    if any(parameter.requires_grad and parameter.is_complex() for parameter in model.parameters()):
        raise TypeError(
            "compress_gradients does not support complex parameters; store them as real ones, and "
            "call torch.view_as_complex in the forward pass"
        )
    group = None if model.process_group is dist.group.WORLD else model.process_group
    model.register_comm_hook(Options(group, lossless), average_bucket)
    # Gloo's thread needs the GIL to free the last callback, and the group's destructor holds the
    # GIL while it joins that thread. A pause before that, or at exit, avoids the deadlock.
    is_simulated = not type(model.process_group).__module__.startswith("torch.")
    if not is_simulated:
        weakref.finalize(model, time.sleep, _TEARDOWN_SECONDS)


def average_bucket(options: Options, bucket: dist.GradBucket) -> torch.futures.Future[torch.Tensor]:
    """Starts averaging one bucket over all ranks, and returns the future of the result."""
    buffer, group = bucket.buffer(), options.group
    ranks = dist.get_world_size(group)
    if buffer.is_sparse or buffer.numel() == 0:
        work = dist.all_reduce(buffer.div_(ranks), group=group, async_op=True)
        return work.get_future().then(lambda done: done.value()[0])

    # View each gradient as a matrix, so that whole rows and columns can be skipped.
    shapes = [parameter.shape for parameter in bucket.parameters() if parameter.numel() > 0]
    gradients = buffer.split([shape.numel() for shape in shapes])
    matrices = [flat.view(shape[0] if shape else 1, -1) for flat, shape in zip(gradients, shapes)]

    # Phase 1: agree on which rows and columns are zero, and on the scale of the others. This
    # all-reduce blocks. Otherwise a callback would have to start the second one, and callbacks run
    # in a different order on each rank.
    own = [axis for matrix in matrices for axis in _exponents(matrix)]
    largest = torch.cat(own)
    dist.all_reduce(largest, dist.ReduceOp.MAX, group)
    axes = largest.split([len(axis) for axis in own])

    # Phase 2: sum the remaining values. All ranks have selected the same submatrices, so no indices
    # need to be sent.
    rounds = buffer.dtype == torch.float32 and not options.lossless
    parts = [_Submatrix(*operands, rounds) for operands in zip(matrices, axes[::2], axes[1::2])]
    terms = [part.encode(ranks) for part in parts]
    sizes = [len(term) for term in terms]

    def decode(done: torch.futures.Future) -> torch.Tensor:
        for part, total in zip(parts, done.value()[0].split(sizes)):
            part.decode(total)
        return buffer

    return dist.all_reduce(torch.cat(terms), group=group, async_op=True).get_future().then(decode)


def _group_sizes(matrix: torch.Tensor) -> list[int]:
    """Returns how many consecutive rows, and how many columns, share an exponent."""
    return [-(-_MIN_ELEMENTS // length) for length in reversed(matrix.shape)]


def _exponents(matrix: torch.Tensor) -> list[torch.Tensor]:
    """Returns two uint8 vectors: the exponent of each group of rows, and of each group of columns.

    The exponent is 0 if all of the group's elements are zero. Otherwise it is e > 0. If the matrix
    is float32, the group's finite magnitudes are then below 2^(e - 127).
    """
    tiny = torch.finfo(matrix.dtype).tiny  # non-finite values are sent, but do not set the scale
    magnitudes = matrix.abs().nan_to_num_(nan=tiny, posinf=tiny)
    result = []
    for maxima, size in zip((magnitudes.amax(1), magnitudes.amax(0)), _group_sizes(matrix)):
        groups = functional.pad(maxima.double(), (0, -len(maxima) % size)).view(-1, size).amax(1)
        biased = (groups.frexp().exponent + _FLOAT32_BIAS).clamp_(1, 255)
        result.append((biased * (groups != 0)).byte())
    return result


class _Submatrix:
    """The r rows and c columns of one gradient that are nonzero on at least one rank."""

    def __init__(
        self, matrix: torch.Tensor, rows: torch.Tensor, columns: torch.Tensor, rounds: bool
    ) -> None:
        """Selects the submatrix.

        `rows` and `columns` are the maxima of `_exponents` over the ranks. If `rounds` is set, the
        values are sent as float16.
        """
        rows, columns = (
            by_group.repeat_interleave(size)[:length]
            for by_group, size, length in zip((rows, columns), _group_sizes(matrix), matrix.shape)
        )
        self._matrix = matrix
        self._index = rows.nonzero(), columns.nonzero().T  # [r, 1] and [1, c]
        self._shape = tuple(indices.numel() for indices in self._index)
        self._is_whole = self._shape == matrix.shape
        #: The unit of each row's float16 values, [r, 1]: a power of two, built exactly from bits.
        self._units = None
        if rounds:
            exponents = (rows[self._index[0]].int() - _SUM_EXPONENT).clamp_(min=1)
            self._units = (exponents << _FLOAT32_MANTISSA_BITS).view(torch.float32)

    def encode(self, ranks: int) -> torch.Tensor:
        """Returns this rank's term of the mean, [r * c]."""
        values = (self._matrix if self._is_whole else self._matrix[self._index]) / ranks
        return (values if self._units is None else values.div_(self._units).half()).flatten()

    def decode(self, total: torch.Tensor) -> None:
        """Overwrites the gradient with the sum of all ranks' terms."""
        mean = total.view(self._shape)
        if self._units is not None:
            mean = mean.float().mul_(self._units)
        if self._is_whole:
            self._matrix.copy_(mean)
        else:
            self._matrix.zero_()[self._index] = mean  # the ranks' zeros may differ in sign
