"""A torch.distributed backend that replaces Gloo, NCCL and MPI with the simulated network.

Each rank of a script under ``caps_runtime launch`` gets it in place of the backend that it asks
for. A call also carries `step_flops`, only so that the runtime can warn of unequal steps.
"""

from __future__ import annotations

import functools
import hashlib
import os
import sys
from collections.abc import Callable, Iterable, Sequence
from types import SimpleNamespace
from typing import Any, NoReturn

import torch
import torch.distributed as dist

from .._executor.transport import program_wire as wire
from .._executor.transport.tensors import DTYPE_NAMES
from . import schedules
from .callers import source_line
from .node import Node
from .work import PendingWork, Work

Tensor = torch.Tensor

#: PyTorch annotates the overloads that callers see. A backend implements other signatures, those
#: of the C++ class, which also differ between releases.
_Backend: Any = dist.ProcessGroup

_REDUCTIONS: dict[str, Callable[[Tensor, Tensor], Tensor]] = {
    "SUM": torch.add,
    "AVG": torch.add,
    "PRODUCT": torch.mul,
    "MIN": torch.minimum,
    "MAX": torch.maximum,
    "BAND": torch.bitwise_and,
    "BOR": torch.bitwise_or,
    "BXOR": torch.bitwise_xor,
}


class ProcessGroup(_Backend):
    """A torch.distributed process group that communicates over the simulated network.

    Each call becomes one operation of the node, which has three parts. The `slots` are the tensors
    to send, by name. The algorithm is the runtime's ring all-reduce, or a list of sends and
    receives from `schedules`. The function `finish` copies the received slots into the output
    tensors. Received slots are on the host, and so all reductions are computed there.

    PyTorch fixes the names of the methods and their arguments. Most lists have one entry per device
    of the rank, and only one device is supported.
    """

    def __init__(
        self,
        pending: PendingWork,
        nodes: Sequence[int],
        rank: int,
        number: int,
        backend: str = "gloo",
        device_type: str = "cpu",
    ) -> None:
        """Creates this rank's member of the group whose global ranks are `nodes`.

        `number` tells apart groups with the same ranks. `backend` is the backend to imitate:
        "gloo", "nccl" or "mpi". `device_type` tells PyTorch where to put the tensors that it
        creates for this group, as for a checkpoint. The group accepts tensors of any device.
        """
        super().__init__(rank, len(nodes))
        self._pending, self._nodes, self._rank, self._size = pending, list(nodes), rank, len(nodes)
        self._key = _key(self._nodes, number)
        self._imitated, self._device_type = backend, device_type
        self._collectives = 0

    # -- reductions

    def allreduce(self, tensors: list[Tensor] | Tensor, opts: Any = None) -> Work:
        tensors = [tensors] if isinstance(tensors, Tensor) else tensors
        return self._reduce("all_reduce", tensors, _reduction(opts), tensors)

    allreduce_coalesced = allreduce

    def reduce(self, tensors: list[Tensor], opts: Any) -> Work:
        outputs = tensors if opts.rootRank == self._rank else []
        return self._reduce("reduce", tensors, _reduction(opts), outputs, root=opts.rootRank)

    def _reduce(
        self,
        kind: str,
        inputs: list[Tensor],
        op: str,
        outputs: list[Tensor],
        first: int = 0,
        **details: Any,
    ) -> Work:
        """Reduces `inputs` over all ranks. Output i gets the result of input `first` + i."""
        term = (
            _flat(inputs[0])
            if len(inputs) == 1
            else torch.cat([_flat(tensor) for tensor in inputs])
        )
        dtype, rank, size = term.dtype, self._rank, self._size
        # The runtime's ring handles the common reductions. For the others, each rank gathers all
        # terms and reduces them itself.
        algorithm: wire.Ring | wire.Schedule
        if op in ("SUM", "AVG", "MIN", "MAX") and dtype in DTYPE_NAMES and dtype != torch.bool:
            before, after = self._nodes[rank - 1], self._nodes[(rank + 1) % size]
            algorithm, slots = wire.Ring(rank, size, before, after, op), {"sum": term}
        else:  # rarely more than a few numbers
            algorithm = self._schedule(schedules.all_gather(rank, size))
            slots = {str(rank): _host_copy(_bytes(term))}

        def finish(received: dict[str, Tensor]) -> list[Tensor]:
            terms = [received["sum"]] if "sum" in slots else self._by_rank(slots | received)
            parts = self._combine(terms, dtype, op).split([tensor.numel() for tensor in inputs])
            return [_assign(output, part) for output, part in zip(outputs, parts[first:])]

        return self._collective(kind, inputs, {"op": op, **details}, algorithm, slots, finish)

    def reduce_scatter(
        self, outputs: list[Tensor], inputs: list[list[Tensor]], opts: Any = None
    ) -> Work:
        op, output = _reduction(opts), outputs[0]
        self._require_one_per_rank("reduce_scatter", inputs[0])
        # Gloo reduces all parts on all ranks, which doubles the bytes, and we imitate that. With
        # other backends, each rank receives only the terms of its own part.
        if self._imitated == "gloo":
            return self._reduce("reduce_scatter", inputs[0], op, [output], first=self._rank)

        def finish(terms: list[Tensor]) -> list[Tensor]:
            return [_assign(output, self._combine(terms, output.dtype, op))]

        return self._exchange("reduce_scatter", inputs[0], inputs[0], {"op": op}, finish)

    def reduce_scatter_single(self, output: Tensor, input: Tensor, opts: Any = None) -> Work:
        return self.reduce_scatter([output], [self._split(input)], opts)

    def _combine(self, terms: list[Tensor], dtype: torch.dtype, op: str) -> Tensor:
        total = functools.reduce(_REDUCTIONS[op], (term.view(dtype) for term in terms))
        if op != "AVG":
            return total
        is_integer = not (dtype.is_floating_point or dtype.is_complex)
        return total.div(self._size, rounding_mode="trunc" if is_integer else None)

    # -- other collectives

    def broadcast(self, tensors: list[Tensor], opts: Any = None) -> Work:
        root, output = getattr(opts, "rootRank", 0), tensors[0]
        schedule = self._schedule(schedules.broadcast(self._rank, self._size, root))
        slots = {"0": _bytes(output)} if self._rank == root else {}

        def finish(received: dict[str, Tensor]) -> list[Tensor]:
            return [_assign(output, received["0"]) if received else output]

        return self._collective("broadcast", tensors, {"src": root}, schedule, slots, finish)

    def allgather(
        self, outputs: list[list[Tensor]], inputs: list[Tensor], opts: Any = None
    ) -> Work:
        return self._gather("all_gather", outputs[0], inputs[0], outputs[0], None)

    def all_gather_single(self, output: Tensor, input: Tensor, opts: Any = None) -> Work:
        return self._gather("all_gather", self._split(output), input, [output], None)

    def gather(self, outputs: list[list[Tensor]], inputs: list[Tensor], opts: Any) -> Work:
        parts = outputs[0] if self._rank == opts.rootRank else []
        return self._gather("gather", parts, inputs[0], parts, opts.rootRank)

    def gather_single(self, output: Tensor, input: Tensor, opts: Any) -> Work:
        parts = self._split(output) if self._rank == opts.rootRank else []
        return self._gather("gather", parts, input, [output], opts.rootRank)

    def _gather(
        self, kind: str, parts: list[Tensor], own: Tensor, outputs: list[Tensor], root: int | None
    ) -> Work:
        """Collects each rank's `own` into `parts`, at `root`, or at all ranks if that is None."""
        rank, size = self._rank, self._size
        if root in (None, rank):
            self._require_one_per_rank(kind, parts)
            _assign(parts[rank], _bytes(own).clone())  # they may overlap

        def finish(received: dict[str, Tensor]) -> list[Tensor]:
            for peer, data in received.items():
                _assign(parts[int(peer)], data)
            return outputs

        if root is None:
            schedule, compared, details = schedules.all_gather(rank, size), parts, {}
        else:
            schedule, compared, details = schedules.gather(rank, size, root), [own], {"dst": root}
        slots = {str(rank): _bytes(own)}
        return self._collective(kind, compared, details, self._schedule(schedule), slots, finish)

    def scatter(self, outputs: list[Tensor], inputs: list[list[Tensor]], opts: Any) -> Work:
        root, rank, slots = opts.rootRank, self._rank, {}
        if rank == root:
            self._require_one_per_rank("scatter", inputs[0])
            slots = {str(i): _bytes(part) for i, part in enumerate(inputs[0])}
            _assign(outputs[0], slots.pop(str(rank)).clone())

        def finish(received: dict[str, Tensor]) -> list[Tensor]:
            return [_assign(outputs[0], received[str(rank)])] if received else outputs

        schedule = self._schedule(schedules.scatter(rank, self._size, root))
        return self._collective("scatter", outputs, {"src": root}, schedule, slots, finish)

    def alltoall(self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None) -> Work:
        for tensors in (inputs, outputs):
            self._require_one_per_rank("all_to_all", tensors)

        def finish(parts: list[Tensor]) -> list[Tensor]:
            return [_assign(output, part) for output, part in zip(outputs, parts)]

        return self._exchange("all_to_all", inputs, [], {"dtype": inputs[0].dtype}, finish)

    def all_to_all_single(
        self,
        output: Tensor,
        input: Tensor,
        output_sizes: list[int],
        input_sizes: list[int],
        opts: Any = None,
    ) -> Work:
        outputs = list(output.split(output_sizes)) if output_sizes else self._split(output)
        inputs = list(input.split(input_sizes)) if input_sizes else self._split(input)
        return self.alltoall(outputs, inputs)

    def _exchange(
        self,
        kind: str,
        inputs: list[Tensor],
        compared: list[Tensor],
        details: dict[str, Any],
        finish: Callable[[list[Tensor]], list[Tensor]],
    ) -> Work:
        """Sends input i to rank i. `finish` gets the bytes from each rank."""
        slots = {f"to {i}": _bytes(part) for i, part in enumerate(inputs)}
        own = {str(self._rank): _host_copy(slots.pop(f"to {self._rank}"))}
        schedule = self._schedule(schedules.all_to_all(self._rank, self._size))
        return self._collective(
            kind,
            compared,
            details,
            schedule,
            slots,
            lambda received: finish(self._by_rank(own | received)),
        )

    def barrier(self, opts: Any = None) -> Work:
        schedule = self._schedule(schedules.barrier(self._rank, self._size))
        return self._collective("barrier", [], {}, schedule, {}, lambda _: [])

    def monitored_barrier(self, timeout: Any = None, wait_all_ranks: bool = False) -> None:
        self.barrier().wait(timeout)

    # The coalesced calls start one collective per tensor, and return only the last one's `Work`.
    # Waiting for it also finishes the earlier ones, because a group's collectives complete in
    # order.

    def allgather_coalesced(
        self, outputs: list[list[Tensor]], inputs: list[Tensor], opts: Any = None
    ) -> Work:
        return [self.allgather([list(parts)], [own]) for parts, own in zip(zip(*outputs), inputs)][
            -1
        ]

    def all_gather_single_coalesced(
        self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None
    ) -> Work:
        return [self.all_gather_single(*pair) for pair in zip(outputs, inputs)][-1]

    def reduce_scatter_single_coalesced(
        self, outputs: list[Tensor], inputs: list[Tensor], opts: Any = None
    ) -> Work:
        return [self.reduce_scatter_single(*pair, opts) for pair in zip(outputs, inputs)][-1]

    # Earlier releases of PyTorch call these methods by other names.
    _allgather_base = all_gather_single
    _reduce_scatter_base = reduce_scatter_single
    alltoall_base = all_to_all_single
    allgather_into_tensor_coalesced = all_gather_single_coalesced
    reduce_scatter_tensor_coalesced = reduce_scatter_single_coalesced

    # -- point to point

    def send(self, tensors: list[Tensor], dst: int, tag: int) -> Work:
        call = self._transfer("send", tensors, dst, dst, tag, schedules.send(dst))
        return Work(self._pending, call, lambda _: tensors, self._imitated)

    def recv(self, tensors: list[Tensor], src: int | None, tag: int) -> Work:
        call = self._transfer("recv", tensors, src, self._rank, tag, schedules.receive(src))

        def finish(result: wire.OperationResult) -> list[Tensor]:
            assert result.source is not None
            result.source = self._nodes.index(result.source)
            return [_assign(tensors[0], result.tensors["0"])]

        return Work(self._pending, call, finish, self._imitated)

    def recv_anysource(self, tensors: list[Tensor], tag: int) -> Work:
        return self.recv(tensors, None, tag)

    def _transfer(
        self,
        name: str,
        tensors: list[Tensor],
        peer: int | None,
        receiver: int,
        tag: int,
        schedule: list[schedules.Action],
    ) -> wire.RankCall:
        """Describes a send or a receive. Both ends derive the same key, which pairs them."""
        if peer is not None and (peer == self._rank or not 0 <= peer < self._size):
            raise ValueError(f"{name}: expected another of the {self._size} ranks, found {peer}")
        return wire.RankCall(
            key=_key(self._key, receiver, tag),
            kind="send" if name == "send" else "received",
            text=_describe(name, tensors, {"tag": tag}),
            call_site=_call_site(name, source_line()),
            collective=None,
            algorithm=self._schedule(schedule),
            slots={"0": _bytes(tensors[0])} if name == "send" else {},
            step_flops=self._pending.node.meter.scale,
        )

    # -- what PyTorch asks of a backend

    def getBackendName(self) -> str:
        return "caps"

    def getGroupName(self) -> str:
        return self._name

    def setGroupName(self, name: str) -> None:
        self._name = name

    def getGroupDesc(self) -> str:
        return self._description

    def setGroupDesc(self, description: str) -> None:
        self._description = description

    @property
    def _device_types(self) -> list[torch.device]:
        return [torch.device(self._device_type)]

    def _get_backend(self, device: torch.device) -> Any:
        return SimpleNamespace(supports_coalescing=False, supports_splitting=False)

    def _ignore(self, *_: Any) -> None:
        pass

    _set_sequence_number_for_group = _start_coalescing = _end_coalescing = _ignore
    # A group has no timeout, because the runtime detects deadlocks.
    set_timeout = _add_ephemeral_timeout = _ignore

    # -- operations

    def _collective(
        self,
        kind: str,
        compared: list[Tensor],
        details: dict[str, Any],
        algorithm: wire.Ring | wire.Schedule,
        slots: dict[str, Tensor],
        finish: Callable[[dict[str, Tensor]], list[Tensor]],
    ) -> Work:
        """Starts a collective, which is matched across ranks by the order of the group's calls.

        The run fails unless all ranks agree on `kind`, `details`, and the dtypes and sizes of the
        tensors in `compared`.
        """
        self._collectives += 1
        signature = repr([kind, details, [(tensor.dtype, tensor.numel()) for tensor in compared]])
        call = wire.RankCall(
            key=_key(self._key, self._collectives),
            kind=kind,
            text=_describe(kind, compared, details),
            call_site=_call_site(kind, source_line()),
            collective=wire.Collective(self._key, self._size, signature),
            algorithm=algorithm,
            slots=slots,
            step_flops=self._pending.node.meter.scale,
        )
        return Work(self._pending, call, lambda result: finish(result.tensors), self._imitated)

    def _schedule(self, actions: Iterable[schedules.Action]) -> wire.Schedule:
        transfers = [
            wire.Transfer(verb == "send", None if peer is None else self._nodes[peer], slot)
            for verb, peer, slot in actions
        ]
        return wire.Schedule(transfers)

    def _by_rank(self, slots: dict[str, Tensor]) -> list[Tensor]:
        return [slots[str(i)] for i in range(self._size)]

    def _split(self, tensor: Tensor) -> list[Tensor]:
        if tensor.numel() % self._size:
            raise ValueError(f"cannot divide {list(tensor.shape)} among {self._size} ranks")
        return list(tensor.detach().view(-1).tensor_split(self._size))

    def _require_one_per_rank(self, kind: str, tensors: list[Tensor]) -> None:
        if len(tensors) != self._size:
            raise ValueError(f"{kind}: expected {self._size} tensors, found {len(tensors)}")


def _key(*values: Any) -> int:
    """Returns a positive hash of 48 bits, because messages carry it as a float64."""
    return 1 + int.from_bytes(hashlib.blake2b(repr(values).encode(), digest_size=6).digest(), "big")


def _refuse(feature: str) -> NoReturn:
    assert Node.current is not None
    Node.current.refuse(feature)


def _reduction(opts: Any) -> str:
    op = getattr(opts, "reduceOp", dist.ReduceOp.SUM if opts is None else opts)
    for name in _REDUCTIONS:
        if op == getattr(dist.ReduceOp, name):
            return name
    _refuse("ReduceOp.PREMUL_SUM")


def _flat(tensor: Tensor) -> Tensor:
    if tensor.layout != torch.strided:
        _refuse("sparse tensors")
    return tensor.detach().contiguous().view(-1)


def _bytes(tensor: Tensor) -> Tensor:
    flat = _flat(tensor)
    return flat.as_strided(flat.shape, (1,)).view(torch.uint8)  # one element has any stride


def _host_copy(tensor: Tensor) -> Tensor:
    return tensor.to("cpu", copy=True)


def _assign(output: Tensor, data: Tensor) -> Tensor:
    """Copies the bytes of `data` into `output`, unseen by autograd, as a real backend does."""
    data, size = _bytes(data), output.numel() * output.element_size()
    if data.numel() != size:
        raise ValueError(f"received {data.numel()} bytes for {_shape(output)}, which has {size}")
    if size > 0:
        output.data.copy_(data.view(output.dtype).view(output.shape))
    return output


def _shape(tensor: Tensor) -> str:
    return f"{str(tensor.dtype).removeprefix('torch.')} {list(tensor.shape)}"


@functools.cache
def _call_site(name: str, line: str) -> str:
    """Returns a label such as "all_reduce at train.py:12".

    The path is relative to `sys.path`, so that reports contain no paths of this machine.
    """
    paths = [line.removeprefix(os.path.abspath(root) + os.sep) for root in sys.path]
    return f"{name} at {min([line, *paths], key=len)}".encode(errors="replace").decode()


def _describe(name: str, tensors: list[Tensor], details: dict[str, Any]) -> str:
    """Returns the call with its innermost source line outside PyTorch."""
    arguments = [
        *dict.fromkeys(map(_shape, tensors)),
        *(f"{key}={value}" for key, value in details.items()),
    ]
    return f"{name}({', '.join(arguments)}) at {source_line()}"
