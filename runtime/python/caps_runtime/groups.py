"""The groups of a `RoleNode`. They follow the C++ classes in actors/protocols/groups."""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple, Optional

from ._worker.errors import ProtocolError
from ._worker.protocols.role_link import RoleLink, wait_limits
from ._worker.transport import protocol_wire as wire
from .nodes import Value

if TYPE_CHECKING:
    import torch

    from .messages import ReceivedMessage

#: A method of the protocol, as in ``then=self.synchronize``.
Handler = Callable[..., None]
#: Tensors and numbers by name.
Values = Optional[Mapping[str, Value]]


class _Group:
    def __init__(self, role: RoleLink) -> None:
        self._role, self._link = role, role.link


class _Collective(_Group):
    """All members start the same operations in the same steps, one at a time.

    The model's buffers are averaged along with each, unless their policy is ``local``.
    """

    def average(self, own: torch.Tensor, *, then: Handler, kept: Values = None) -> None:
        """Average a vector, [P], with those of the group, and continue with ``event["mean"]``.

        ``protocol.compressor`` and ``protocol.aggregation`` apply.
        """
        self._role.operate(
            wire.GroupAverage(self._link.put("own", own), self._role.then(then, kept))
        )

    def all_gather(self, own: Values, *, then: Handler, kept: Values = None) -> None:
        """Continue with the members' values in ``event.received``, including this node's."""
        self._role.operate(wire.AllGather(self._role.values(own), self._role.then(then, kept)))


class Neighbors(_Collective):
    """A peer's neighbors. Operations follow ``[communication]``, at most once per step.

    `average` uses the mixing weights. Messages are not retransmitted: after
    ``communication.timeout``, an operation continues with those that have arrived. The compressor
    expects values that change slowly, such as parameters.
    """

    def exchange(self, own: Values, *, then: Handler, kept: Values = None) -> None:
        """Send `own`, and continue with the neighbors' messages in ``event.received``."""
        self._role.operate(wire.Exchange(self._role.values(own), self._role.then(then, kept)))

    def exchange_each(
        self, own: Mapping[int, Values], *, then: Handler, kept: Values = None
    ) -> None:
        """Like `exchange`, with the values for each neighbor by its id, and without compression.

        A neighbor that `own` omits learns only that it need not wait.
        """
        if strangers := own.keys() - self._link.call(wire.OutNeighbors()).ids:
            raise ProtocolError(f"exchange_each got values for {strangers}, which are no neighbors")
        fields = {int(to): self._role.values(values) for to, values in own.items()}
        self._role.operate(wire.ExchangeEach(fields, self._role.then(then, kept)))


class Ring(_Collective):
    """All peers in a ring. Every node gets the same bits, also if messages are lost.

    The compressor expects gradients or other updates. All nodes must start the same operations,
    with the same ``then``. A joining node does not run ``start``. It copies another node's
    parameters, optimizers, state and pending operations, and adds no values to these operations.
    """


class ParameterSlice(NamedTuple):
    """What a worker knows about one server's part of the parameters.

    Attributes:
        part: Selects it from a vector of shape [P].
        version: The server's step in its last reply.
        is_pending: Whether a push awaits its reply.
        is_finished: Whether the server has finished, and takes no more pushes.
    """

    part: slice
    version: int
    is_pending: bool
    is_finished: bool


class Servers(_Group):
    """A worker's view of the servers, each of which holds a slice of the parameters."""

    def pull(self, *, then: Handler, kept: Values = None) -> None:
        """Replace the node's parameters with those of the servers."""
        self._role.operate(wire.Pull(self._role.then(then, kept)))

    def push(
        self,
        vector: torch.Tensor,
        *,
        then: Handler,
        kept: Values = None,
        merge: Handler | None = None,
    ) -> None:
        """Send each server its part of `vector`, [P], adopt the replies, and count the step.

        Call it in the continuation of the computation, whose training metrics it sends along.
        `merge` gets ``event["parameters"]``, [P], and sets the node's parameters instead.
        """
        name = self._role.handler(merge, "merge")
        self._role.operate(
            wire.Push(name, self._link.put("vector", vector), self._role.then(then, kept))
        )

    def pseudo_gradient(self) -> torch.Tensor:
        """Return the servers' last parameters minus the node's, [P]."""
        return self._link.fetch(wire.PseudoGradient())

    def round_length(self, steps: int) -> int:
        """Limit a round of local steps to this worker's share of the rest of the run."""
        return self._role.operate(wire.RoundLength(operator.index(steps))).value

    # -- one server, while training continues ------------------------------------------------------

    @property
    def slices(self) -> list[ParameterSlice]:
        """One per server, by ascending offset."""
        return [
            ParameterSlice(
                slice(entry.offset, entry.offset + entry.numel),
                entry.version,
                entry.is_pending,
                entry.is_finished,
            )
            for entry in self._role.operate(wire.ListShards()).shards
        ]

    def parameters(self, index: int) -> torch.Tensor:
        """Return the parameters, [S], in the last reply of a slice's server."""
        return self._link.fetch(wire.ShardParameters(self._index(index)))

    def push_to(
        self, index: int, values: torch.Tensor, *, then: Handler, kept: Values = None
    ) -> None:
        """Send `values`, [S], to one server, with the training metrics of the handler's event.

        `then` gets the fields "slice" and "parameters", [S]. Unlike `push`, it neither changes the
        node's parameters nor counts a step, and the node may train meanwhile.
        """
        self._role.operate(
            wire.PushTo(
                self._index(index), self._link.put("values", values), self._role.then(then, kept)
            )
        )

    def _index(self, index: float) -> int:
        count = len(self.slices)
        if index not in range(count):
            raise ProtocolError(f"there is no slice {index}; the indices are 0 to {count - 1}")
        return int(index)


class Worker(NamedTuple):
    """What a server knows about a worker.

    Attributes:
        id: Its node id.
        steps: Its steps, including those of its last push.
        is_active: False if it is lost or will push no more.
        is_waiting: Whether it awaits `Workers.reply`.
    """

    id: int
    steps: int
    is_active: bool
    is_waiting: bool


class Workers(_Group):
    """A server's view of the workers. ``node.weights`` is its slice, [S], and ``node.step`` the
    version. Pulls are answered for it, and a push calls `Protocol.receive_push`."""

    @property
    def members(self) -> list[Worker]:
        """All workers, indexed by id."""
        return [
            Worker(worker.id, worker.steps, worker.is_active, worker.is_waiting)
            for worker in self._role.operate(wire.ListWorkers()).workers
        ]

    def reply(self, worker: int, values: Values = None) -> None:
        """Answer a push with the current parameters, and further fields for its continuation."""
        self._role.operate(wire.ReplyToWorker(self._role.node(worker), self._role.values(values)))

    def weighted(self, worker: int, gradient: torch.Tensor) -> torch.Tensor:
        """Scale a gradient by the worker's ``protocol.weighting``, relative to the mean weight."""
        return self._link.fetch(
            wire.WeighGradient(self._role.node(worker), self._link.put("gradient", gradient))
        )

    def aggregate(self, vectors: Mapping[int, torch.Tensor]) -> torch.Tensor:
        """Combine vectors, [S], by worker id, with ``protocol.weighting`` and ``aggregation``."""
        if not vectors:
            raise ProtocolError("aggregate needs at least one vector")
        places = {int(id): self._link.put(str(id), vector) for id, vector in vectors.items()}
        return self._link.fetch(wire.AggregateWorkers(places))

    def finish_update(self, steps: int = 1) -> bool:
        """Like ``node.finish_step``, for an update that stands for several steps."""
        if operator.index(steps) < 1:
            raise ProtocolError(f"an update needs at least 1 step, not {steps}")
        return self._role.operate(wire.FinishUpdate(operator.index(steps))).value


class Clients(_Group):
    """The clients of a server or site. With sites, these are the server's clients.

    Under client-level privacy, `sample` returns all available clients, `gather` calls a secret
    sample of them, and ``event.received`` is one message whose "delta" is the noised mean.
    """

    @property
    def members(self) -> list[int]:
        """The clients in the membership view, by ascending id."""
        return self._role.operate(wire.ListClients()).ids

    @property
    def available(self) -> list[int]:
        """The members that are not lost and owe no reply."""
        return self._role.operate(wire.AvailableClients()).ids

    @property
    def per_round(self) -> int:
        """``protocol.clients_per_round`` or ``concurrency``, or else the number of members."""
        return self._role.operate(wire.GetRoundOptions()).per_round or len(self.members)

    @property
    def buffer_size(self) -> int:
        """``protocol.buffer_size`` of an `asynchronous` protocol."""
        return self._role.operate(wire.GetRoundOptions()).buffer_size

    @property
    def site_rounds(self) -> int:
        """``protocol.site_rounds`` of a `hierarchical` protocol."""
        return self._role.operate(wire.GetRoundOptions()).site_rounds

    def sample(self, count: int | None = None) -> list[int]:
        """Draw up to `count` available clients, by default `per_round`, uniformly."""
        count = self.per_round if count is None else operator.index(count)
        return self._role.operate(wire.SampleClients(max(0, count))).ids

    def weight(self, client: int) -> float:
        """Return a client's share of all training samples, or by ``protocol.weighting``."""
        return self._role.operate(wire.ClientWeight(self._role.node(client))).value

    def gather(
        self,
        clients: Iterable[int],
        handler: Handler,
        values: Values = None,
        *,
        then: Handler,
        kept: Values = None,
        quorum: int | None = None,
        deadline: float | None = None,
        send_model: bool = True,
    ) -> None:
        """Send the model to clients, which load it and run `handler`; continue as ``node.gather``.

        The clients get `values`, and the parameters as "weights" unless `values` has that field.
        `deadline` defaults to ``protocol.deadline``. ``event.received`` may be empty. The buffers
        of uploads are averaged before `then` runs.

        Without `send_model`, the request has only `values`. A client's shared parameters and
        averaged buffers then start the round with the run's initial values, so set
        ``node.weights`` before a gradient.
        """
        operation = wire.GatherClients(
            self._role.nodes(clients),
            self._role.handlers.remote_name_of(handler),
            wait_limits(quorum, deadline),
            bool(send_model),
            self._role.values(values),
            self._role.then(then, kept),
        )
        self._role.operate(operation)

    def mean(self, replies: Sequence[ReceivedMessage], field: str) -> Value:
        """Return the mean of a float32 or float64 field by `weight`, or ``protocol.aggregation``.

        It needs at least one reply.
        """
        senders = self._role.nodes(reply.sender for reply in replies)
        places = [self._link.put(field, reply[field]) for reply in replies]
        return self._link.fetch(wire.MeanOfClients(senders, field, places))
