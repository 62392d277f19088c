"""The base class of a compressor that a scenario's ``protocol.compressor_class`` names."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, ClassVar

from .nodes import Value
from .protocol import FieldSize, _Protocol

if TYPE_CHECKING:
    import torch


class Compressor:
    """Base class of a compressor for any protocol that has the key ``protocol.compressor``.

    The runtime adds error feedback (``protocol.error_feedback``, ``ef21``), and keeps the replicas
    that compressed parameters need. Declare further keys of ``[protocol]`` with `option`; they are
    set before ``__init__``. One instance serves all nodes, so it must not change after that.
    The attributes below may be options or properties.

    Attributes:
        unbiased: Whether values are scaled up to be right on average, so that the error may exceed
            the input. Error feedback would then diverge, and is refused.
        retained_fraction: For a sparsifier, the fraction of the elements that it keeps, in (0, 1].
            It determines the default ``protocol.consensus_step_size`` of compressed gossip.
        fixed_size: Whether the shapes of the parts are independent of the values, as
            ``target.timing_only`` requires.
        field_sizes: For ``[target]``: how the tensors of `compress` grow, unless they have as many
            elements as its input; see `Protocol`. A function gets ``[(len(value),)]``.
    """

    _kind = "compressor"
    protocol_version: ClassVar[int] = _Protocol.protocol_version

    unbiased: bool = False
    retained_fraction: float = 1.0
    fixed_size: bool = False
    field_sizes: Mapping[str, FieldSize] = MappingProxyType({})

    def compress(self, value: torch.Tensor) -> Mapping[str, Value]:
        """Return the tensors and numbers to send for a flat vector, without modifying it.

        `value` is float32 or float64, on the CPU, and of any length: it may be a slice, or a trial
        vector before the run. Each element of a tensor costs the bytes of its dtype, a Python
        number 8, and each part its name and a few more. The generators of torch, NumPy and `random`
        are seeded for each call.
        """
        raise NotImplementedError

    def decompress(self, parts: Mapping[str, Value], numel: int) -> torch.Tensor:
        """Return an approximation of the value, [numel]; the runtime converts its dtype.

        Python numbers and tensors without dimensions arrive as Python numbers. The sender and the
        receivers all call it, and must get the same result.
        """
        raise NotImplementedError
