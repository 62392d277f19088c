"""Nodes, neighbors and messages as the methods of a protocol see them.

`PeerNode` is for a `PeerProtocol`, and `FederatedClient` and `FederatedServer` are for a
`FederatedProtocol`. The node of a general `Protocol` is in role_node.py.

These objects are proxies for data in the runtime, and are valid only until the method returns.
Vectors of shape [P] hold all parameters of the model. Tensors are on the CPU. A number in a
message or in the state keeps its value and its type: bool, int or float.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Union

from ._executor.transport import protocol_wire as wire

if TYPE_CHECKING:
    import torch

    from ._executor.protocols.node_link import NodeLink

#: A field of a message or of the state.
Value = Union["torch.Tensor", float]


class Message(Mapping[str, Value]):
    """The fields of a received message, which are read-only."""

    __slots__ = ("_label", "_link", "_names")
    #: What to do about an unknown field.
    _advice = ""

    def __init__(self, link: NodeLink, label: str, names: Sequence[str]) -> None:
        self._link, self._label, self._names = link, label, names

    # Only the protocol knows a field's type, and `Value` would need a cast at every use.
    def __getitem__(self, name: str) -> Any:
        return self._link.get(self._label_of(name))

    def __contains__(self, name: object) -> bool:
        return name in self._names

    def __iter__(self) -> Iterator[str]:
        return iter(self._names)

    def __len__(self) -> int:
        return len(self._names)

    def _label_of(self, name: str) -> str:
        if name not in self._names:
            known = ", ".join(self._names) or "none"
            raise KeyError(
                f"{self._label} has no field '{name}'; its fields: {known}{self._advice}"
            )
        return f"{self._label}['{name}']"


class _UnsentMessage(Message):
    """The empty message of a neighbor that has sent nothing yet."""

    __slots__ = ()

    def __getitem__(self, name: str) -> Value:
        raise KeyError(
            f"{self._label} has no field '{name}' because the neighbor has sent nothing yet; "
            "test `if neighbor.message` first"
        )


class StateTable(Message):
    """The values that a protocol has declared with `State`, by name, as in ``node.state``.

    Assign to an entry, or modify its tensor in place.
    """

    __slots__ = ()
    _advice = "; declare it with caps_runtime.State in the class"

    def __setitem__(self, name: str, value: Value) -> None:
        self._link.set(self._label_of(name), value)


class _Proxy:
    """Base class of objects that stand for data in the runtime during one call of a protocol.

    Setting a new attribute is an error, because the value would be lost when the call returns.
    """

    _link: NodeLink

    def __init__(self, link: NodeLink, **attributes: Any) -> None:
        vars(self).update(attributes, _link=link)

    def __setattr__(self, name: str, value: Any) -> None:
        kind = type(self)
        if getattr(getattr(kind, name, None), "fset", None):
            super().__setattr__(name, value)
        elif not hasattr(self, name):
            raise AttributeError(
                f"cannot set {kind.__name__}.{name}: it would be lost when the method returns; "
                f'declare "{name}" with caps_runtime.State and use .state["{name}"]'
            )
        else:
            raise AttributeError(f"{kind.__name__}.{name} is read-only")


class Node(_Proxy):
    """Base class of all nodes: gives a protocol the parameters, buffers, optimizer and state.

    Attributes:
        id: The node's id.
        learning_rate: The current rate of the node's optimizer, after the schedule. In a federated
            client's ``upload``, the mean rate of the round's steps.
        state: The node's values of the protocol's `State` declarations, by name.
    """

    id: int
    learning_rate: float
    state: StateTable

    def __init__(self, link: NodeLink, common: wire.CommonNode, **attributes: Any) -> None:
        state = StateTable(link, "node.state", common.state)
        super().__init__(
            link, id=common.id, learning_rate=common.learning_rate, state=state, **attributes
        )

    @property
    def weights(self) -> torch.Tensor:
        """The parameters, [P]. Assign to them, or modify them in place."""
        return self._link.get("node.weights")

    @weights.setter
    def weights(self, value: torch.Tensor) -> None:
        self._link.set("node.weights", value)

    @property
    def buffers(self) -> torch.Tensor:
        """The averaged buffers, such as BatchNorm statistics, as one vector, which may be empty.

        Assign to them, or modify them in place. Local buffers are not included.
        """
        return self._link.get("node.buffers")

    @buffers.setter
    def buffers(self, value: torch.Tensor) -> None:
        self._link.set("node.buffers", value)

    def optimizer_step(self, direction: torch.Tensor) -> None:
        """Apply the node's optimizer, with `direction`, [P], in place of the gradient.

        For plain SGD, ``weights = weights - learning_rate * direction``. A tensor that was read
        from `weights` before keeps the old values.
        """
        self._link.call(wire.OptimizerStep(self._link.put("direction", direction)))

    def unflatten(self, vector: torch.Tensor) -> dict[str, torch.Tensor]:
        """Return views of a vector, [P], with the names and shapes of the model's parameters."""
        shapes = {entry.name: entry.shape for entry in self._link.call(wire.Layout()).parameters}
        parts = vector.split([math.prod(shape) for shape in shapes.values()])
        return {name: part.view(shape) for (name, shape), part in zip(shapes.items(), parts)}

    def shared_seed(self, purpose: str) -> int:
        """Return a seed that is the same on all nodes, and specific to the run and `purpose`."""
        return self._link.call(wire.SharedSeed(str(purpose))).value


class _TrainingNode(Node):
    """A node for which the runtime computes a gradient in each step."""

    @property
    def gradient(self) -> torch.Tensor:
        """The mini-batch gradient of this step, [P]. It can be changed like `weights`."""
        return self._link.get("node.gradient")

    @gradient.setter
    def gradient(self, value: torch.Tensor) -> None:
        self._link.set("node.gradient", value)


class Neighbor(_Proxy):
    """A neighbor of a `PeerNode`.

    Attributes:
        id: The neighbor's id.
        weight: The mixing weight W_ij, with which this node i averages the values of the neighbor
            j. It is 0 for a neighbor that only receives from this node.
        state: The state declared with ``per_neighbor``.
        fresh: Whether `message` arrived since the last update.
        active: False while the neighbor is excluded, for example after timeouts.
    """

    id: int
    weight: float
    state: StateTable
    fresh: bool
    active: bool
    _fields: list[str]

    def __init__(self, link: NodeLink, peer: wire.Neighbor) -> None:
        state = StateTable(link, f"neighbor({peer.id}).state", peer.state)
        super().__init__(
            link,
            id=peer.id,
            weight=peer.weight,
            state=state,
            fresh=peer.fresh,
            active=peer.active,
            _fields=peer.message,
        )

    @property
    def message(self) -> Message:
        """The latest message from this neighbor.

        Before the first message arrives, a placeholder is used: the message that this node itself
        would have sent when the edge was created. If this node would have sent nothing, the
        placeholder is empty. Test for that with ``if neighbor.message``.
        """
        kind = Message if self._fields else _UnsentMessage
        return kind(self._link, f"neighbor({self.id}).message", self._fields)

    @message.setter
    def message(self, value: Mapping[str, Value]) -> None:
        self._link.call(wire.SetMessage(self.id, self._link.put_all(value)))
        self._fields[:] = value


class PeerNode(_TrainingNode):
    """The node that the methods of a `PeerProtocol` receive, with its neighbors' messages.

    Attributes:
        nodes: The number of nodes in the run.
        step: The local updates completed so far.
        self_weight: W_ii plus the weights of the inactive neighbors, so that the weights of the
            node and of `neighbors` sum to 1.
    """

    nodes: int
    step: int
    self_weight: float
    _peers: list[wire.Neighbor]
    _proxies: dict[int, Neighbor]

    def __init__(self, link: NodeLink, node: wire.PeerNode) -> None:
        super().__init__(
            link,
            node.common,
            nodes=node.nodes,
            step=node.step,
            self_weight=node.self_weight,
            _peers=node.neighbors,
            _proxies={},
        )

    @property
    def all_neighbors(self) -> Sequence[Neighbor]:
        """The in-neighbors by ascending id, including the inactive ones."""
        return tuple(map(self._neighbor, self._peers))

    def _neighbor(self, peer: wire.Neighbor) -> Neighbor:
        """Return the proxy of a neighbor, which is created on first use."""
        if peer.id not in self._proxies:
            self._proxies[peer.id] = Neighbor(self._link, peer)
        return self._proxies[peer.id]

    @property
    def neighbors(self) -> list[Neighbor]:
        """The active in-neighbors by ascending id, including those that have sent nothing yet."""
        return [neighbor for neighbor in self.all_neighbors if neighbor.active]

    def received(self, field: str) -> list[Value]:
        """Return `field` from the latest message of each of `neighbors`.

        Raises `KeyError` if the message of a neighbor is empty.
        """
        return [neighbor.message[field] for neighbor in self.neighbors]

    def average(self, own: Value, field: str) -> Value:
        """Return ``self_weight * own + sum(j.weight * j.message[field] for j in neighbors)``.

        If a neighbor's message is empty, its mixing weight is added to that of `own`. If the
        communication schedule averages in groups, the schedule's weights are used instead.
        """
        return self._link.fetch(wire.Average(str(field), self._link.put("own", own)))

    def average_weights(self) -> None:
        """Replace the parameters by their `average` with the field "weights"."""
        self._link.call(wire.AverageWeights())

    def average_state(self, name: str) -> None:
        """Replace ``state[name]`` by its `average` with the message field of the same name."""
        self._link.call(wire.AverageState(str(name)))

    def record_flow(self, neighbor: Neighbor, field: str, own: torch.Tensor, factor: float) -> None:
        """Report that this update adds ``factor * (neighbor.message[field] - own)`` to a state.

        The state is the one that `PeerProtocol.zero_sum` names. The runtime uses these reports to
        keep the sum of that state over all nodes at zero.
        """
        place = self._link.put("own", own)
        self._link.call(wire.RecordFlow(neighbor.id, str(field), float(factor), place))


class FederatedClient(_TrainingNode):
    """A sampled client of a `FederatedProtocol`, during its round.

    Its optimizer is the scenario's ``[optimizer]``, restarted in every round.

    Attributes:
        clients: The number of clients in the run, sampled or not.
        round: The rounds completed before the current one.
        steps: The local steps completed in this round.
        received: The server's broadcast. The round starts from its field "weights".
    """

    clients: int
    round: int
    steps: int
    received: Message

    def __init__(self, link: NodeLink, node: wire.FederatedClient) -> None:
        received = Message(link, "client.received", node.received)
        super().__init__(
            link,
            node.common,
            clients=node.clients,
            round=node.round,
            steps=node.steps,
            received=received,
        )


class ClientUpload(_Proxy):
    """A client's result of one round.

    Attributes:
        id: The client's id.
        weight: Its fraction of the run's training samples, or 1 / clients with
            ``protocol.weighting = "uniform"``. Sums to 1 over all clients of the run.
        steps: The local steps that it took.
        staleness: The server updates since its broadcast; 0 unless the algorithm is asynchronous.
        message: The result of its ``upload``.
    """

    id: int
    weight: float
    steps: int
    staleness: int
    message: Message

    def __init__(self, link: NodeLink, upload: wire.ClientUpload) -> None:
        super().__init__(
            link,
            id=upload.id,
            weight=upload.weight,
            steps=upload.steps,
            staleness=upload.staleness,
            message=Message(link, upload.content.label, upload.content.names),
        )


class FederatedServer(Node):
    """The server of a `FederatedProtocol`.

    Its optimizer is ``protocol.outer``; by default, ``weights = weights - direction``.

    Attributes:
        clients: The number of clients in the run, sampled or not.
        round: The rounds completed before the current one.
        uploads: In ``aggregate``, the uploads by ascending client id; at least one.
    """

    clients: int
    round: int
    uploads: Sequence[ClientUpload]

    def __init__(self, link: NodeLink, node: wire.FederatedServer) -> None:
        uploads = tuple(ClientUpload(link, upload) for upload in node.uploads)
        super().__init__(link, node.common, clients=node.clients, round=node.round, uploads=uploads)

    def mean(self, values: str | Iterable[Value]) -> Value:
        """Return the mean over `uploads`, weighted by their ``weight``.

        Args:
            values: The name of a field, which is faster, or one value per upload.
        """
        if isinstance(values, str):
            return self._link.fetch(wire.MeanOfField(values))
        # A generator may itself call the runtime, and such calls must precede the first `put`.
        listed = list(values)
        places = [self._link.put(str(index), value) for index, value in enumerate(listed)]
        return self._link.fetch(wire.MeanOfValues(places))
