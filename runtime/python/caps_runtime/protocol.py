"""The base classes of a protocol that a scenario's ``protocol.python`` names."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, ClassVar, Literal, TypeVar, Union, cast

from .nodes import FederatedClient, FederatedServer, Message, Neighbor, PeerNode, Value

if TYPE_CHECKING:
    import torch

    from .messages import Event, Field
    from .role_node import RoleNode

_T = TypeVar("_T", bool, int, float, str)
#: How a tensor grows with the model; see `Protocol.field_sizes`.
FieldSize = Union[Literal["fixed", "proportional"], Callable[[list[tuple[int, ...]]], int]]


@dataclass(frozen=True)
class _Option:
    default: bool | int | float | str
    doc: str
    min: float | None
    max: float | None
    choices: Sequence[str]
    path: bool


def option(
    default: _T,
    doc: str = "",
    *,
    min: float | None = None,
    max: float | None = None,
    choices: Sequence[str] = (),
    path: bool = False,
) -> _T:
    """Declare a key of ``[protocol]``, as a class attribute of the same name.

    Args:
        default: Also determines the type, so write ``1.0`` for a real number.
        doc: A one-line description.
        min: The smallest valid number.
        max: The largest valid number.
        choices: The valid strings; by default, any.
        path: The string names a file or directory to read. It is resolved against the scenario
            file, and checked against the policy of each host.
    """
    return _Option(default, doc, min, max, tuple(choices), path)  # type: ignore[return-value]


@dataclass(frozen=True)
class State:
    """Declares one piece of a protocol's state, which the runtime stores for each node.

    Snapshots, replay, forks and membership changes follow from the declaration.

    Attributes:
        initial: ``"zeros"`` or ``"weights"`` for a tensor like the parameters, ``"buffers"``
            for a copy of the model's buffers, or a number for a scalar or a tensor of `shape`.
            ``"empty"`` starts with shape [0] and, unlike the others, may later have any shape and
            dtype.
        per_neighbor: Whether each neighbor has its own value, in ``neighbor.state``. A new or
            reset edge starts with the initial one.
        reset_on_view_change: Whether the value restarts in every membership view.
        copied_on_join: Whether a joining node copies the value from the node that gives it its
            parameters. Only for a peer's per-node state. By default, it does so only on a ring,
            where False suits an error buffer or a personal model.
        shape: Only with a number.
        dtype: The dtype of a tensor; by default, that of the parameters.
    """

    initial: Literal["zeros", "weights", "buffers", "empty"] | float = "zeros"
    per_neighbor: bool = False
    reset_on_view_change: bool = False
    copied_on_join: bool | None = None
    shape: Sequence[int] = ()
    dtype: torch.dtype | None = None


@dataclass(frozen=True)
class Optimizer:
    """Declares an optimizer of a `Protocol`, as an entry of its state.

    It adds the keys ``protocol.outer``, ``outer_lr`` and so on, whose default is SGD with these
    settings. ``node.state[name]`` is then an `OuterOptimizer`. A joining peer copies it.

    If a protocol has several, each has the keys of its name instead, such as ``protocol.site`` and
    ``site_lr``. ``Task.outer_optimizer`` replaces the one named "outer".
    """

    lr: float = 1.0
    momentum: float = 0.0
    nesterov: bool = False


@dataclass(frozen=True)
class NodeSetting:
    """A node's place in a scenario, for ``validate`` and ``cost``.

    Attributes:
        id: The node's id.
        nodes: The number of nodes in the run.
        is_server: Whether it is a parameter server or a federated server.
        in_neighbors: The ids of the nodes that send to it.
        out_neighbors: The ids of the nodes that it sends to.
        directed: Whether the graph has one-way edges.
        shared_init: Whether all nodes start from the same parameters.
        learning_rate: The rate of the scenario's optimizer.
        shapes: The shapes of the model's parameters, or of the target's in an estimate for it.
    """

    id: int
    nodes: int
    is_server: bool
    in_neighbors: Sequence[int]
    out_neighbors: Sequence[int]
    directed: bool
    shared_init: bool
    learning_rate: float
    shapes: Sequence[Sequence[int]]


class _Protocol:
    """One instance serves all nodes, so it must not change after ``__init__``."""

    #: Incremented whenever older programs would misinterpret a protocol.
    protocol_version: ClassVar[int] = 2

    # See `Protocol`. None stands for the default of the group or preset.
    elastic_membership: bool | None = None
    client_privacy: bool | None = None
    data_independent: bool | None = None
    needs_gradients: bool | None = None
    needs_shared_parameters: bool | None = None
    field_sizes: Mapping[str, FieldSize] = MappingProxyType({})

    def validate(self, setting: NodeSetting) -> None:
        """Check a node's setting before the run; raise `ValueError` to refuse it."""

    def __setattr__(self, name: str, value: Any) -> None:
        if "_frozen" in vars(self):
            raise AttributeError(
                f"cannot set self.{name}: one protocol object serves all nodes and is not saved "
                f'in snapshots; declare "{name}" with caps_runtime.State and use node.state'
            )
        super().__setattr__(name, value)


class Protocol(_Protocol):
    """Base class of any algorithm: handlers over declared state.

    A handler is a method that takes ``(self, node)`` or ``(self, node, event)``, with a `RoleNode`
    and an `Event`. It starts operations, each of which names the handler that continues::

        class LocalSGD(Protocol):
            group = "ring"
            steps_per_round = option(10, "local steps between two averages", min=1)

            def start(self, node):
                node.train(then=self.synchronize)

            def synchronize(self, node):
                node.ring.average(node.weights, then=self.adopt)

            def adopt(self, node, event):
                node.weights = event["mean"]
                self.start(node)

    The runtime does the retries, timeouts, snapshots and membership changes, and ends training
    after the last step. Declare the keys of ``[protocol]`` with `option`; they are set before
    ``__init__``. Everything that changes during a run must be declared as state. Except for
    `group`, the attributes below may be options or properties.

    A step is counted when the next computation starts, or by ``node.finish_step``, so an evaluation
    sees the model after the exchange. An operation passes its argument ``kept`` on to the next
    handler, as ``event.kept``.

    Attributes:
        group: The nodes and their edges: peers in ``[topology]``, peers in a ring, workers with
            several parameter servers, or clients with a federated server.
        state: The state of a peer, worker or client, by name. It gets its initial values before the
            node's first handler; for a client, these are the parameters of its first round.
        server_state: The same for a server.
        site_state: The same for a site aggregator.
        reported_weights: Names an entry of `state`, [P], that is evaluated and saved in place of
            the parameters.
        reported_buffers: Names the entry with the buffers of `reported_weights`, such as its
            BatchNorm statistics. Declare it as ``State("buffers")``.
        messages: The fields by kind of message, or None for any fields. A kind is the name of an
            `on_message` handler, or the argument ``kind`` of ``reply``, ``post`` and ``exchange``.
        field_sizes: For ``[target]``: how the tensors in messages grow with the model, by name or
            glob pattern. Each is "fixed", "proportional", or a function from the parameters' shapes
            to a number of elements. A run fails at an undeclared tensor that is not evidently the
            model or a part of it, and names the entry to add.
        compressible: Offers ``protocol.compressor`` for the operations of the group.
        compressed_messages: Also applies it to these kinds of messages: to their fields of shape
            [P], as to gradients.
        aggregates: Offers peers ``protocol.aggregation``. Synchronous servers always have it.
        steps_per_round: The local steps between two operations of the group; clients have
            ``node.local_steps``.
        message_vectors: The size of the group's messages in multiples of the parameters, for cost
            estimates.
        uses_mixing: "neighbors": whether the mixing weights have an effect.
        asynchronous: "servers": whether each push is an update. "clients": see
            `FederatedProtocol.asynchronous`. Peers: whether they have no common rounds, so that an
            evaluation by time takes their current models instead of their last complete rounds.
        workers_update: "servers": whether the workers apply ``[optimizer]``, rather than the
            servers.
        hierarchical: "clients": whether site aggregators stand between the clients and the server.
        sites: With `hierarchical`, the default of ``protocol.sites``.
        modes: "neighbors": the communication modes in which the protocol is correct, its default
            first. "async" needs `answer_neighbor`.
        tolerates_drops: "neighbors": see `PeerProtocol.tolerates_drops`.
        needs_whole_tensors: "servers": whether slices must end at tensor boundaries.
        elastic_membership: Whether the protocol stays correct when nodes leave and join. A lost
            process then rejoins by default. The presets have this and the next four too.
        client_privacy: Allows ``privacy.level = "client"``. Each round must be one
            ``clients.gather`` of ``clients.sample()``, whose uploads have the single field "delta".
            The runtime enforces this.
        data_independent: Whether the sizes and the order of messages and steps are independent of
            gradients and losses. Otherwise ``target.timing_only`` warns.
        needs_gradients: Whether gradients are exchanged or modified, so that a task with its own
            ``step`` is refused before training.
        needs_shared_parameters: False allows ``model.tensors`` to make all parameters personal.
            ``node.weights`` is then empty.
    """

    _kind = "protocol"

    group: Literal["neighbors", "ring", "servers", "clients"] = "neighbors"
    state: Mapping[str, State | Optimizer] = MappingProxyType({})
    server_state: Mapping[str, State | Optimizer] = MappingProxyType({})
    site_state: Mapping[str, State | Optimizer] = MappingProxyType({})
    reported_weights: str = ""
    reported_buffers: str = ""
    messages: Mapping[str, Mapping[str, Field] | None] = MappingProxyType({})
    compressible: bool = False
    compressed_messages: Sequence[str] = ()
    aggregates: bool = False
    steps_per_round: int = 1
    message_vectors: float = 1.0
    uses_mixing: bool = True
    asynchronous: bool = False
    workers_update: bool = False
    hierarchical: bool = False
    sites: int = 0
    modes: Sequence[Literal["sync", "async", "overlap"]] = ("sync", "overlap")
    tolerates_drops: bool = True
    needs_whole_tensors: bool = True

    def start(self, node: RoleNode) -> None:
        """A peer, worker or client starts or joins the run. Required, except for clients.

        A node that joins a ring continues another node's round instead.
        """

    def start_server(self, node: RoleNode) -> None:
        """A server starts. Required for "clients", whose server may idle only with `start_site`."""

    def start_site(self, node: RoleNode) -> None:
        """A site aggregator starts."""

    def answer_neighbor(self, node: RoleNode, event: Event) -> Mapping[str, Value]:
        """Required for the mode "async": return the values for the neighbor ``event.sender``.

        It is called at any time, and must not change the node. The fields are those of the
        protocol's exchange; for ``neighbors.average``, the vector is the field "weights".
        """
        raise NotImplementedError

    def receive_push(self, node: RoleNode, event: Event) -> None:
        """Required for "servers": a worker has pushed ``event["gradient"]``, [S].

        The event also has the numbers "steps", "loss", "correct" and "samples".
        """

    def workers_changed(self, node: RoleNode) -> None:
        """At a parameter server, the active workers have changed without a push."""

    def enter_view(self, node: RoleNode) -> None:
        """The node has entered a new membership view."""

    def lose(self, node: RoleNode, event: Event) -> None:
        """The neighbor ``event.sender`` is silent or lost, and is no longer awaited."""

    def regain(self, node: RoleNode, event: Event) -> None:
        """The lost neighbor ``event.sender`` was heard again."""

    def neighbor_finished(self, node: RoleNode, event: Event) -> None:
        """The neighbor ``event.sender`` has finished training."""

    def cost(self, setting: NodeSetting) -> Mapping[str, float]:
        """Return the "messages" that a node sends per round, and their total size in "vectors".

        Add "bytes" for the fields that are not proportional to the model.
        Define it unless a round is one operation of the group. ``test-protocol`` checks it.
        """
        raise NotImplementedError


class PeerProtocol(_Protocol):
    """Base class of decentralized algorithms with one exchange per step. Every node repeats::

        compute the gradient; local_step; send message(j) to each neighbor j;
        wait for the neighbors; update

    The runtime does the waiting, timeouts, duplicates, compression, buffer averaging, snapshots
    and membership changes. Declare the keys of ``[protocol]`` with `option`; they are set before
    ``__init__``. Everything that changes during a run must be declared in `state`.

    The attributes below are the algorithm's traits. Override them with class attributes, or with
    properties if they depend on options. A scenario that conflicts with them is refused.

    Attributes:
        state: The state by name, available in ``node.state`` or ``neighbor.state``.
        order: With "update_then_exchange", messages are sent after `update` and used one step
            later, which overlaps communication with the next gradient.
        modes: The communication modes in which the algorithm is correct, its default first.
        message_vectors: The size of a message in multiples of the parameters, for cost estimates.
        field_sizes: See `Protocol`.
        same_message_to_all: Whether all neighbors get the same message, so that it is compressed
            once.
        compressible: Whether ``protocol.compressor`` may compress the fields of shape [P].
        only_averages: Whether neighbors' values enter only through `PeerNode.average` and its
            variants. Model buffers are then averaged in the same way, and ``protocol.aggregation``
            is offered.
        fresh_messages_only: Whether a neighbor is among `PeerNode.neighbors` only in the update
            that follows its message. Otherwise its latest message is used again.
        tolerates_drops: Whether the algorithm stays correct if a message is lost. If not, edges
            that lost messages are reset in the next view.
        needs_undirected_graph: Whether every edge must have its reverse.
        needs_tree: Whether the graph must be undirected and without cycles.
        needs_every_step: Whether every edge must exchange in every step.
        uses_mixing: Whether the mixing weights have an effect. Compressed messages are then
            corrected so that mixing preserves the mean.
        uses_optimizer: Whether ``[optimizer]`` and ``[lr_schedule]`` have an effect.
        uses_duals: Whether ``communication.dual_relaxation`` has an effect.
        zero_sum: Names a per-node state that accumulates differences to the neighbors, if these
            must sum to zero over all nodes. The runtime then keeps that sum; see
            `PeerNode.record_flow`.
        zero_sum_sign: -1 if that state holds the negative of the accumulated differences.
    """

    _kind = "peer"

    state: Mapping[str, State] = MappingProxyType({})
    order: Literal["exchange_within_update", "update_then_exchange"] = "exchange_within_update"
    modes: Sequence[Literal["sync", "async", "overlap"]] = ("sync", "overlap")
    message_vectors: float = 1.0
    same_message_to_all: bool = False
    compressible: bool = True
    only_averages: bool = False
    fresh_messages_only: bool = False
    tolerates_drops: bool = True
    needs_undirected_graph: bool = False
    needs_tree: bool = False
    needs_every_step: bool = False
    uses_mixing: bool = True
    uses_optimizer: bool = True
    uses_duals: bool = False
    zero_sum: str = ""
    zero_sum_sign: float = 1.0

    def local_step(self, node: PeerNode) -> None:
        """The part of a step before the exchange."""

    def message(self, node: PeerNode, neighbor: Neighbor) -> Mapping[str, Value]:
        """Return the tensors and numbers to send to a neighbor, without changing the node.

        The names and shapes must be the same in every call, including one before the first step.
        An empty mapping skips the send: the neighbor learns only that it need not wait.
        """
        raise NotImplementedError

    def receive(self, node: PeerNode, neighbor: Neighbor, message: Message) -> None:
        """Called for each message, before the update that uses it."""
        neighbor.message = message

    def update(self, node: PeerNode) -> None:
        """The part of a step after the exchange."""
        raise NotImplementedError


class FederatedProtocol(_Protocol):
    """Base class of client/server algorithms. In each round::

        the server samples clients and sends them its broadcast;
        each client repeats: compute the gradient; local_step
        each client sends its upload;
        the server waits for the uploads; aggregate

    The defaults are FedAvg (McMahan et al. 2017) with a server optimizer (Reddi et al. 2021), and
    ``[protocol]`` has the keys of ``fedavg``. The runtime does the sampling, waiting, deadlines,
    duplicates, compression, buffer averaging, snapshots and membership changes. Options and traits
    are declared as in `PeerProtocol`.

    Attributes:
        server_state: The server's state by name, available in ``server.state``.
        client_state: What each client keeps between its rounds, initialized when it is first
            sampled. If the server does not use an upload, that round's changes are rolled back.
        asynchronous: Without rounds in lock step: a client that has uploaded is replaced at once,
            and the server aggregates every ``protocol.buffer_size`` uploads.
        broadcast_vectors: The size of a broadcast in multiples of the parameters, for cost
            estimates.
        upload_vectors: The same for an upload.
        field_sizes: See `Protocol`.
        compressible: Whether ``protocol.compressor`` may compress an upload's fields of shape [P].
        uses_server_optimizer: Whether the server optimizer, ``protocol.outer``, has an effect.
    """

    _kind = "federated"

    server_state: Mapping[str, State] = MappingProxyType({})
    client_state: Mapping[str, State] = MappingProxyType({})
    asynchronous: bool = False
    broadcast_vectors: float = 1.0
    upload_vectors: float = 1.0
    compressible: bool = True
    uses_server_optimizer: bool = True

    def broadcast(self, server: FederatedServer) -> Mapping[str, Value]:
        """Return the message for the clients of a round, without changing the server.

        It must have the field "weights", [P], and the same names and shapes in every call.
        """
        return {"weights": server.weights}

    def local_step(self, client: FederatedClient) -> None:
        """Update the client's parameters after each gradient."""
        client.optimizer_step(client.gradient)

    def upload(self, client: FederatedClient) -> Mapping[str, Value]:
        """Return the client's result, with the same names and shapes in every call.

        By default, the field "delta" holds the pseudo-gradient.
        """
        return {"delta": client.received["weights"] - client.weights}

    def aggregate(self, server: FederatedServer) -> None:
        """Update the server from its uploads."""
        server.optimizer_step(cast("torch.Tensor", server.mean("delta")))
