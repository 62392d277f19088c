"""Operations with a group of nodes, such as an all-reduce or a push to parameter servers.

A handler of a `Protocol` gets a group from its node, for example as ``node.ring``. The attribute
`Protocol.group` decides which groups exist. The classes mirror those in actors/protocols/groups.

A method with the argument `then` returns at once. The runtime calls the handler `then` when the
operation has completed, and passes it the values of `kept` as ``event.kept``. In shapes, P is the
number of parameters of the model, and S the number that one parameter server holds. An invalid call
raises an exception that ends the run.
"""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from ._executor.errors import ProtocolError
from ._executor.protocols.role_link import RoleLink, wait_limits
from ._executor.transport import protocol_wire as wire
from .nodes import Value

if TYPE_CHECKING:
    import torch

    from .messages import ReceivedMessage

#: A method of the protocol, as in ``then=self.synchronize``.
Handler = Callable[..., None]
#: Tensors and numbers by name.
Values = Mapping[str, Value] | None


class _Group:
    """Base class of the groups, which forward their calls to the node in the runtime."""

    def __init__(self, role: RoleLink) -> None:
        self._role, self._link = role, role.link


class _Collective(_Group):
    """Operations in which all members of a group take part; shared by `Neighbors` and `Ring`.

    All members must start the same operations in the same steps, one at a time. Each operation also
    averages the model's buffers, such as BatchNorm statistics, unless their policy is ``local``.
    """

    def average(self, own: torch.Tensor, *, then: Handler, kept: Values = None) -> None:
        """Average `own`, [P], over the group. `then` finds the result in ``event["mean"]``.

        ``protocol.compressor`` and ``protocol.aggregation`` apply.
        """
        self._role.operate(
            wire.GroupAverage(self._link.put("own", own), self._role.then(then, kept))
        )

    def all_gather(self, own: Values, *, then: Handler, kept: Values = None) -> None:
        """Send `own` to all members, and collect their values.

        `then` finds one message per member in ``event.received``, including this node's.
        """
        self._role.operate(wire.AllGather(self._role.values(own), self._role.then(then, kept)))


class Neighbors(_Collective):
    """Gossip with a peer's neighbors in ``[topology]``; available as ``node.neighbors``.

    A node may start at most one operation per step, and the settings of ``[communication]`` apply
    to it. `average` weights each vector by its mixing weight.

    A lost message is not sent again. After ``communication.timeout``, the operation completes with
    the messages that have arrived. Compression in this group is meant for values that change
    slowly, such as parameters.
    """

    def exchange(self, own: Values, *, then: Handler, kept: Values = None) -> None:
        """Send `own` to all neighbors. `then` finds their messages in ``event.received``."""
        self._role.operate(wire.Exchange(self._role.values(own), self._role.then(then, kept)))

    def exchange_each(
        self, own: Mapping[int, Values], *, then: Handler, kept: Values = None
    ) -> None:
        """Like `exchange`, but send different values to each neighbor, without compression.

        `own` maps a neighbor's id to its values. A neighbor without an entry is only told not to
        wait for this node.
        """
        if strangers := own.keys() - self._link.call(wire.OutNeighbors()).ids:
            raise ProtocolError(
                f"exchange_each got values for {strangers}, which are not neighbors"
            )
        fields = {int(to): self._role.values(values) for to, values in own.items()}
        self._role.operate(wire.ExchangeEach(fields, self._role.then(then, kept)))


class Ring(_Collective):
    """All-reduce and all-gather over all peers; available as ``node.ring``.

    Every node gets a bit-identical result, even if messages are lost. All nodes must start the same
    operations, with the same ``then``. Compression in this group is meant for gradients or other
    updates.

    A node that joins during the run does not call ``start``. It copies the parameters, optimizers,
    state and pending operations of another node, and continues from there. It contributes no values
    to the operations that were already pending.
    """


class ParameterSlice(NamedTuple):
    """What a worker knows about one server's slice of the parameters.

    Attributes:
        part: The server's range of a vector of shape [P], as in ``node.weights[part]``.
        version: The server's step in its last reply.
        is_pending: Whether a push awaits its reply.
        is_finished: Whether the server has finished, and takes no more pushes.
    """

    part: slice
    version: int
    is_pending: bool
    is_finished: bool


class Servers(_Group):
    """A worker's interface to the parameter servers; available as ``node.servers``.

    Each server holds one slice of the parameters. `pull` and `push` address all servers, and
    `push_to` addresses a single one.
    """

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
        """Send a gradient or update to the servers, and load the parameters that they return.

        Each server gets its slice of `vector`, [P]. The push counts as the worker's step. Call it
        in the `then` handler of ``node.gradient`` or ``node.train``, because it also sends the
        training metrics of that handler's event.

        To combine the returned parameters with the worker's own, pass the handler `merge`. It finds
        them in ``event["parameters"]``, [P], and must set ``node.weights`` itself.
        """
        name = self._role.handler(merge, "merge")
        self._role.operate(
            wire.Push(name, self._link.put("vector", vector), self._role.then(then, kept))
        )

    def pseudo_gradient(self) -> torch.Tensor:
        """Return the servers' last parameters minus the node's, [P]."""
        return self._link.fetch(wire.PseudoGradient())

    def round_length(self, steps: int) -> int:
        """Return `steps`, limited to the steps that this worker has left in the run.

        If the workers share one total of steps, the limit is this worker's part of the remainder.
        """
        return self._role.operate(wire.RoundLength(operator.index(steps))).value

    # -- one server, while training continues ------------------------------------------------------

    @property
    def slices(self) -> list[ParameterSlice]:
        """The slice of each server, in the order of the parameter vector."""
        return [
            ParameterSlice(
                slice(entry.offset, entry.offset + entry.numel),
                entry.version,
                entry.is_pending,
                entry.is_finished,
            )
            for entry in self._role.operate(wire.ListSlices()).slices
        ]

    def parameters(self, index: int) -> torch.Tensor:
        """Return the parameters, [S], that the server of ``slices[index]`` sent last."""
        return self._link.fetch(wire.SliceParameters(self._index(index)))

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
        steps: The number of steps that it has taken, including those of its last push.
        is_active: False if it is lost or will push no more.
        is_waiting: Whether it awaits `Workers.reply`.
    """

    id: int
    steps: int
    is_active: bool
    is_waiting: bool


class Workers(_Group):
    """A parameter server's interface to the workers; available as ``node.workers``.

    At a server, ``node.weights`` is the server's slice of the parameters, [S], and ``node.step`` is
    their version. The runtime answers the workers' pulls by itself. For each push, it calls
    `Protocol.receive_push`, and the protocol answers with `reply`. A server may instead request the
    workers' values with ``node.gather``.
    """

    @property
    def members(self) -> list[Worker]:
        """All workers, indexed by id."""
        return [
            Worker(worker.id, worker.steps, worker.is_active, worker.is_waiting)
            for worker in self._role.operate(wire.ListWorkers()).workers
        ]

    def reply(self, worker: int, values: Values = None) -> None:
        """Answer a worker's push with the server's current parameters.

        The worker's `then` handler finds `values` as further fields of its event. Reply once per
        push: a second reply is an error, unless the worker is lost or done.
        """
        self._role.operate(wire.ReplyToWorker(self._role.node(worker), self._role.values(values)))

    def weighted(self, worker: int, gradient: torch.Tensor) -> torch.Tensor:
        """Scale `gradient`, [S], by the worker's weight relative to the mean of the live workers.

        ``protocol.weighting`` determines the weights.
        """
        return self._link.fetch(
            wire.WeighGradient(self._role.node(worker), self._link.put("gradient", gradient))
        )

    def aggregate(self, vectors: Mapping[int, torch.Tensor]) -> torch.Tensor:
        """Combine the workers' vectors into one, with ``protocol.weighting`` and ``aggregation``.

        `vectors` maps a worker's id to its vector, [S], and must not be empty.
        """
        if not vectors:
            raise ProtocolError("aggregate needs at least one vector")
        places = {int(id): self._link.put(str(id), vector) for id, vector in vectors.items()}
        return self._link.fetch(wire.AggregateWorkers(places))

    def finish_update(self, steps: int = 1) -> bool:
        """Like ``node.finish_step``, but count the server's update as `steps` steps, at least 1.

        Returns whether training continues.
        """
        if operator.index(steps) < 1:
            raise ProtocolError(f"an update needs at least 1 step, not {steps}")
        return self._role.operate(wire.FinishUpdate(operator.index(steps))).value


class Clients(_Group):
    """A federated server's interface to its clients; available as ``node.clients``.

    A typical round calls `sample`, then `gather`, and applies the `mean` of the uploads. In a
    hierarchical protocol, the server's clients are the site aggregators, and each site has this
    group for its own clients.

    With client-level privacy, the protocol must not learn which clients took part. `sample` then
    returns all available clients, and `gather` calls a secret sample of them. ``event.received``
    holds a single message, whose field "delta" is the mean with noise added, or none if all
    clients are offline.
    """

    @property
    def members(self) -> list[int]:
        """The clients in the membership view, the current list of live nodes, by ascending id."""
        return self._role.operate(wire.ListClients()).ids

    @property
    def available(self) -> list[int]:
        """The clients that can start a round: online, not lost, and without an open request."""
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
        """Draw up to `count` of the `available` clients uniformly; by default, `per_round`."""
        count = self.per_round if count is None else operator.index(count)
        return self._role.operate(wire.SampleClients(max(0, count))).ids

    def weight(self, client: int) -> float:
        """Return a client's weight in `mean`, according to ``protocol.weighting``.

        With "samples", this is the client's fraction of all training samples.
        """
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
        grace: float = 0,
        deadline: float | None = None,
        send_model: bool = True,
    ) -> None:
        """Start a round on `clients`, and call `then` with their uploads.

        Each client loads the model, and runs `handler`, which must be marked with `on_message`. The
        handler's event holds `values`. It also holds this node's parameters as the field "weights",
        unless `values` has such a field.

        The wait ends as in ``node.gather``. `deadline` is in seconds, and defaults to
        ``protocol.deadline``. `then` finds the uploads in ``event.received``, which may be empty.
        The runtime has already averaged the model buffers that came with them. If none of `clients`
        is online, `then` runs once some may have returned.

        With ``send_model=False``, only `values` and the averaged buffers are sent. A client's
        shared parameters then start the round with the run's initial values, so it should set
        ``node.weights`` before it computes a gradient.
        """
        operation = wire.GatherClients(
            self._role.nodes(clients),
            self._role.handlers.remote_name_of(handler),
            wait_limits(quorum, deadline, grace),
            bool(send_model),
            self._role.values(values),
            self._role.then(then, kept),
        )
        self._role.operate(operation)

    def mean(self, replies: Sequence[ReceivedMessage], field: str) -> Value:
        """Return the mean of one field over `replies`, weighted by each sender's `weight`.

        If ``protocol.aggregation`` names another rule, that rule replaces the mean. The field must
        be float32 or float64, and there must be at least one reply.
        """
        senders = self._role.nodes(reply.sender for reply in replies)
        places = [self._link.put(field, reply[field]) for reply in replies]
        return self._link.fetch(wire.MeanOfClients(senders, field, places))
