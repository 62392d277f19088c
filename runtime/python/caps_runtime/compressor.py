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
    """Base class for your own compression of messages, such as a quantizer or a sparsifier.

    Override `compress` and `decompress`, and pass the class as ``run(..., compressor=MyClass)``. It
    works with every protocol that has the key ``protocol.compressor``.

    The runtime adds error feedback (``protocol.error_feedback``, ``ef21``). If the protocol sends
    parameters, the runtime also keeps the replicas, which are the receivers' copies of them.

    Use `option` to declare your own keys of ``[protocol]``. Their values are set before
    ``__init__`` runs. One instance serves all nodes, so it must not change after ``__init__``. Each
    attribute below can be a constant, an `option` or a property.

    Attributes:
        unbiased: Set it if the compressor scales values up so that its output equals the input on
            average. The error of such a compressor can be larger than its input, which would make
            error feedback diverge. The runtime therefore refuses that combination.
        retained_fraction: For a sparsifier, the fraction of the elements that it keeps, in (0, 1].
            It determines the default ``protocol.consensus_step_size`` of compressed gossip.
        fixed_size: Set it if the shapes of the tensors that `compress` returns do not depend on the
            values of the input. ``target.timing_only`` requires this.
        field_sizes: Needed only with ``[target]``, which simulates the traffic of a larger model.
            It declares how each tensor that `compress` returns grows with the input, as described
            in `Protocol`. A tensor with as many elements as the input needs no entry. If an entry
            is a function, its argument is ``[(len(value),)]``.
    """

    _kind = "compressor"
    protocol_version: ClassVar[int] = _Protocol.protocol_version

    unbiased: bool = False
    retained_fraction: float = 1.0
    fixed_size: bool = False
    field_sizes: Mapping[str, FieldSize] = MappingProxyType({})

    def compress(self, value: torch.Tensor) -> Mapping[str, Value]:
        """Compress a flat vector, and return the tensors and numbers to send, by name.

        `value` is a float32 or float64 tensor on the CPU, and must not be modified. Do not assume
        its length: it may be a part of the parameters, or a test vector in a dry run before
        training.

        The result determines the traffic. A tensor element costs the bytes of its dtype, and a
        Python number costs 8 bytes. Each entry also costs its name and a few more bytes.

        The generators of torch, NumPy and `random` are seeded for each call, so runs repeat.
        """
        raise NotImplementedError

    def decompress(self, parts: Mapping[str, Value], numel: int) -> torch.Tensor:
        """Reconstruct a vector of shape [numel] from `parts`, the result of `compress`.

        In `parts`, a tensor without dimensions has become a Python number. The runtime converts the
        result to the original dtype. The sender and every receiver call this method, and all of
        them must get the same result.
        """
        raise NotImplementedError
