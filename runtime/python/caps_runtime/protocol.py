"""The base classes for writing a distributed training algorithm in Python.

`Protocol` is the general one. `PeerProtocol` and `FederatedProtocol` are presets with a fixed loop,
for gossip and federated algorithms. A scenario selects a subclass with ``protocol.python``. In
shapes, P is the number of parameters of the model, and S the number that one parameter server
holds. The guide is runtime/docs/reference/python_protocols.md.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, ClassVar, Literal, cast

from .nodes import FederatedClient, FederatedServer, Message, Neighbor, PeerNode, Value

if TYPE_CHECKING:
    import torch

    from .messages import Event, Field
    from .role_node import RoleNode

#: How a tensor grows with the model; see `Protocol.field_sizes`.
FieldSize = Literal["fixed", "proportional"] | Callable[[list[tuple[int, ...]]], int]


@dataclass(frozen=True)
class _Option:
    """The declaration that `option` returns, which stands in for the value until it is known."""

    default: bool | int | float | str
    doc: str
    min: float | None
    max: float | None
    choices: Sequence[str]
    path: bool


def option[T: (bool, int, float, str)](
    default: T,
    doc: str = "",
    *,
    min: float | None = None,
    max: float | None = None,
    choices: Sequence[str] = (),
    path: bool = False,
) -> T:
    """Declare a setting of a protocol or compressor, which a scenario can then change.

    For example, the class attribute ``mu = option(0.1)`` adds the scenario key ``protocol.mu``, and
    methods read its value as ``self.mu``.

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

    For example, ``state = {"momentum": State("zeros")}`` gives each node the vector
    ``node.state["momentum"]``. Because the runtime owns the value, it can save and restore it for
    snapshots, replay and forks, and handle it when nodes leave or join.

    Attributes:
        initial: The initial value. ``"zeros"`` is a zero vector as long as the parameters,
            ``"weights"`` a copy of the parameters, and ``"buffers"`` a copy of the model's buffers.
            A number fills a tensor of `shape`. Without a shape, the state is a number, which keeps
            the type of the bool, int or float that you assign. ``"empty"`` gives a tensor of shape
            [0], and is the only tensor that may later change its shape and dtype.
        per_neighbor: Whether each neighbor has its own value, in ``neighbor.state``. A new or
            reset edge starts with the initial one.
        reset_on_view_change: Whether the value is reset whenever the set of live nodes (the
            membership view) changes.
        copied_on_join: Whether a joining node copies this value from the node that gives it its
            parameters. It applies only to a peer's per-node state. The default is True on a ring,
            and False elsewhere. Pass False for a value that belongs to one node, such as an error
            buffer or a personal model.
        shape: The shape of the tensor. It is allowed only if `initial` is a number.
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
    """Declares an additional optimizer of a `Protocol`, such as DiLoCo's outer optimizer.

    Put it into the protocol's state, as in ``state = {"outer": Optimizer(lr=0.7)}``. A handler then
    calls ``node.state["outer"].step(weights, direction)``, with ``fragment=i`` for one of
    ``node.fragments``. A peer that joins the run copies the optimizer's state from another node.

    The default is SGD with the settings given here. A scenario can change it with the keys
    ``protocol.outer``, ``protocol.outer_lr`` and so on. If a protocol declares several optimizers,
    the keys are named after each entry, such as ``protocol.site`` and ``protocol.site_lr``.
    ``Task.outer_optimizer`` replaces the entry named "outer".
    """

    lr: float = 1.0
    momentum: float = 0.0
    nesterov: bool = False


@dataclass(frozen=True)
class NodeSetting:
    """Describes one node before the run, for a protocol's methods ``validate`` and ``cost``.

    Attributes:
        id: The node's id.
        nodes: The number of nodes in the run.
        is_server: Whether it is a parameter server or a federated server.
        in_neighbors: The ids of the nodes that send to it.
        out_neighbors: The ids of the nodes that it sends to.
        directed: Whether the graph has one-way edges.
        shared_init: Whether all nodes start from the same parameters.
        learning_rate: The rate of the scenario's optimizer.
        shapes: The shapes of the model's parameters. When costs are estimated for ``[target]``,
            these are the shapes of the target model.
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
    """The common base of `Protocol` and its two presets.

    One instance serves all nodes, so it must not change after ``__init__``.
    """

    #: Incremented whenever an older runtime would misinterpret a protocol.
    protocol_version: ClassVar[int] = 2

    # See `Protocol`. None stands for the default of the group or preset.
    elastic_membership: bool | None = None
    client_privacy: bool | None = None
    data_independent: bool | None = None
    needs_gradients: bool | None = None
    needs_shared_parameters: bool | None = None
    uniform_rounds: bool | None = None
    magnifies_updates: bool | None = None
    changeable_options: Sequence[str] | None = None
    non_iid_bias: str | None = None
    field_sizes: Mapping[str, FieldSize] = MappingProxyType({})

    def validate(self, setting: NodeSetting) -> None:
        """Check a node's setting before the run; raise `ValueError` to refuse it."""

    def scenario_defaults(self, nodes: int) -> Mapping[str, Any]:
        """Return values for the keys that the user has not set, as in {"topology.kind": "full"}.

        The keys may belong to ``[topology]``, ``[communication]``, ``[optimizer]`` and
        ``[protocol]``. `nodes` is ``nodes.count``.
        """
        return {}

    def scenario_warnings(self, setting: NodeSetting) -> Sequence[str]:
        """Return a line for each setting of the user that probably defeats their purpose.

        Each line should say what to set instead. This is called once before a run, for node 0.
        """
        return []

    def __setattr__(self, name: str, value: Any) -> None:
        if "_frozen" in vars(self):
            raise AttributeError(
                f"cannot set self.{name}: one protocol object serves all nodes and is not saved "
                f'in snapshots; declare "{name}" with caps_runtime.State and use node.state'
            )
        super().__setattr__(name, value)


class Protocol(_Protocol):
    """Base class for a distributed training algorithm with any pattern of communication.

    You write the algorithm as handlers. A handler is a method that takes ``(self, node)`` or
    ``(self, node, event)``, with a `RoleNode` and an `Event`. A handler never waits. It starts an
    operation, such as training or averaging, and names with ``then`` the handler to call when the
    operation has completed::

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

    The runtime takes care of retries, timeouts, snapshots and membership changes. It also ends
    training after the last step, so the loop above needs no exit condition.

    One instance serves all nodes. Anything that changes during a run must therefore be declared in
    `state`, and not stored in ``self``. To pass a value only to the next handler, give it to the
    operation as ``kept``, and read it from ``event.kept``.

    A step is counted when the node starts its next computation, or calls ``node.finish_step``. An
    evaluation of that step therefore sees the model after the communication.

    Use `option` to declare your own keys of ``[protocol]``. Their values are set before
    ``__init__`` runs. Except for `group`, each attribute below can be a constant, an `option` or a
    property. The last five attributes also exist in `PeerProtocol` and `FederatedProtocol`.

    Attributes:
        group: Which nodes exist, and how they are connected. "neighbors" means peers in
            ``[topology]``, and "ring" peers in a ring. "servers" and "clients" mean workers with
            parameter servers, or clients with a federated server.
        state: The `State` of each peer, worker or client, by name. It is initialized before the
            node's first handler runs. At a client, ``State("weights")`` starts with the parameters
            of the client's first round.
        server_state: The same for a server.
        site_state: The same for a site aggregator.
        reported_weights: Names an entry of `state`, [P], that is evaluated and saved in place of
            the parameters.
        reported_buffers: Names the entry with the buffers of `reported_weights`, such as its
            BatchNorm statistics. Declare it as ``State("buffers")``.
        messages: Declares the fields of each kind of message, which are checked on arrival. None in
            place of the fields allows any. A kind is the name of an `on_message` handler, or the
            argument ``kind`` of ``reply``, ``post`` and ``exchange``.
        field_sizes: Needed only with ``[target]``, which simulates the traffic of a larger model.
            It declares how the tensors in messages grow with the model, by field name or glob
            pattern. Each entry is "fixed", "proportional", or a function from the parameters'
            shapes to a number of elements. A tensor that is evidently the model or a part of it
            needs no entry. Any other undeclared tensor fails the run, with an error that names the
            entry to add.
        compressible: Whether a scenario may set ``protocol.compressor``, which then compresses the
            operations of the group.
        compressed_messages: The kinds of your own messages that the compressor also applies to.
            Their fields of shape [P] are compressed like gradients. If a message has the field
            "fragment", an index of ``node.fragments``, the fields of that fragment's length are
            compressed instead, with error feedback for each fragment.
        fragment_count: The number of ``node.fragments``, ranges of the parameters of about equal
            size. Declared optimizers and `compressed_messages` can work on one at a time. With the
            group "servers", more than one needs a single server.
        aggregates: Whether a scenario may set ``protocol.aggregation`` for peers. That key is
            always available for synchronous servers.
        steps_per_round: The number of local steps between two operations of the group, and the
            default of ``node.train``. Clients use ``node.local_steps`` instead.
        message_vectors: The size of the group's messages in multiples of the parameters, for cost
            estimates.
        uses_mixing: For the group "neighbors": whether the algorithm uses the mixing weights.
        asynchronous: The meaning depends on the group. With "servers", each push is an update of
            its own. With "clients", see `FederatedProtocol.asynchronous`. For peers, it says that
            they have no common rounds. An evaluation by time then takes their current models,
            instead of the models of their last complete rounds.
        workers_update: For the group "servers": whether the workers apply ``[optimizer]``. By
            default, the servers do.
        hierarchical: For the group "clients": whether site aggregators stand between the clients
            and the server.
        sites: With `hierarchical`, the default of ``protocol.sites``.
        modes: For the group "neighbors": the communication modes in which the protocol is correct.
            The first is the default. "async" requires the method `answer_neighbor`.
        tolerates_drops: For the group "neighbors": see `PeerProtocol.tolerates_drops`.
        needs_whole_tensors: Whether each parameter tensor must lie on a single parameter server,
            and in a single fragment.
        elastic_membership: Whether the protocol stays correct when nodes leave and join. If so, a
            lost process rejoins the run by default.
        client_privacy: Allows ``privacy.level = "client"``. Each round must be one
            ``clients.gather`` of ``clients.sample()``, whose uploads have the single field "delta".
            The runtime enforces this.
        data_independent: Whether the sizes and the order of messages and steps are independent of
            gradients and losses. Otherwise ``target.timing_only`` warns.
        needs_gradients: Whether gradients are exchanged or modified, so that a task with its own
            ``step`` is refused before training.
        needs_shared_parameters: False allows ``model.tensors`` to make all parameters personal.
            ``node.weights`` is then empty.
        uniform_rounds: Whether all rounds send and compute the same, so that a long run with
            ``target.timing_only`` is extrapolated from its first rounds by default.
        magnifies_updates: Whether your own arithmetic may move the model further than the
            pseudo-gradients that it receives. A compressor then holds back no small update. A
            declared `Optimizer` needs no such declaration.
        non_iid_bias: Why the method misses the minimizer of the mean loss even at small learning
            rates. ``check`` prints it, and ``test-protocol`` then accepts a small, lasting error.
        changeable_options: Set it if replicas apply the same outer step at different times. A fork
            may then change only the listed options during a run.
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
    fragment_count: int = 1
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
        """Called when a peer, worker or client starts, or joins the run.

        Peers and workers must override it. It is not called for a node that joins a ring, because
        that node continues from the state of another one.
        """

    def start_server(self, node: RoleNode) -> None:
        """Called when a server starts.

        With the group "clients", this method is required. It must start an operation, unless the
        protocol also defines `start_site`. A parameter server without `receive_push` needs it too.
        """

    def start_site(self, node: RoleNode) -> None:
        """Called when a site aggregator of a `hierarchical` protocol starts."""

    def answer_neighbor(self, node: RoleNode, event: Event) -> Mapping[str, Value]:
        """Return this node's values for the neighbor ``event.sender``, in the mode "async".

        That mode requires this method. It can be called at any time, and must not change the node.
        Return the same fields that the protocol passes to its exchange. If the protocol uses
        ``neighbors.average``, return the vector as the field "weights".
        """
        raise NotImplementedError

    def receive_push(self, node: RoleNode, event: Event) -> None:
        """Called at a parameter server for each push.

        ``event["gradient"]``, [S], is this server's slice of the pushed vector. The fields "steps",
        "loss", "correct" and "samples" hold the worker's training metrics. Answer the push with
        ``node.workers.reply``.

        Leave this method out if the servers only gather, starting in `start_server`. The workers'
        replies then also carry the model's buffers and the training metrics.
        """

    def workers_changed(self, node: RoleNode) -> None:
        """Called at a parameter server when the set of active workers changes without a push."""

    def enter_view(self, node: RoleNode) -> None:
        """Called when the node enters a new membership view, the list of live nodes."""

    def lose(self, node: RoleNode, event: Event) -> None:
        """Called when the node stops waiting for ``event.sender``, a silent or lost neighbor."""

    def regain(self, node: RoleNode, event: Event) -> None:
        """Called when a lost neighbor, ``event.sender``, is heard from again."""

    def neighbor_finished(self, node: RoleNode, event: Event) -> None:
        """Called when the neighbor ``event.sender`` has finished training."""

    def cost(self, setting: NodeSetting) -> Mapping[str, float]:
        """Return the traffic that one node sends per round, for cost estimates.

        The entry "messages" is the number of messages, and "vectors" is their total size in
        multiples of the parameters. Add "bytes" for fields that do not grow with the model.

        You need not define this method if a round is a single operation of the group. The command
        ``test-protocol`` checks the result.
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
        tolerates_drops: Whether the algorithm stays correct if a message is lost. If not, an edge
            that has lost a message is reset when the next membership view begins.
        needs_undirected_graph: Whether every edge must have its reverse.
        needs_tree: Whether the graph must be undirected and without cycles.
        needs_every_step: Whether every edge must exchange in every step.
        uses_mixing: Whether the mixing weights have an effect. Compressed messages are then
            corrected so that mixing preserves the mean.
        uses_optimizer: Whether ``[optimizer]`` and ``[lr_schedule]`` have an effect.
        uses_duals: Whether ``communication.dual_relaxation`` has an effect.
        zero_sum: The name of a per-node state that accumulates differences to the neighbors, and
            that must sum to zero over all nodes. The runtime preserves that sum if `update` reports
            each difference with `PeerNode.record_flow`.
        zero_sum_sign: -1 if the state `zero_sum` holds the negative of the accumulated differences.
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
        """Called in each step once ``node.gradient`` is computed, before messages are sent."""

    def message(self, node: PeerNode, neighbor: Neighbor) -> Mapping[str, Value]:
        """Return the tensors and numbers to send to a neighbor, without changing the node.

        The names and shapes must be the same in every call, including one before the first step.
        Return an empty mapping to send no values. The neighbor is then only told not to wait.
        """
        raise NotImplementedError

    def receive(self, node: PeerNode, neighbor: Neighbor, message: Message) -> None:
        """Called for each message, before the update that uses it.

        By default, it stores the message as ``neighbor.message``.
        """
        neighbor.message = message

    def update(self, node: PeerNode) -> None:
        """Update the node from its neighbors' messages. Called once per step; required."""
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
        client_state: The state that each client keeps between its rounds, in ``client.state``. It
            is initialized when the client is first sampled. If an upload is lost or misses the
            deadline, the changes of that round are rolled back. They are kept if the upload arrives
            but a robust aggregation rule discards it.
        asynchronous: Whether clients train without common rounds. As soon as a client has uploaded,
            the server starts another one. It calls `aggregate` after every ``protocol.buffer_size``
            uploads.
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
        """Update the server from ``server.uploads``. By default, it steps with the mean "delta"."""
        server.optimizer_step(cast("torch.Tensor", server.mean("delta")))
