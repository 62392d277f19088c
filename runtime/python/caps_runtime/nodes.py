"""Nodes, neighbors and messages as the methods of a protocol see them.

They are proxies for data in the runtime, and are valid only until the method returns. Vectors of
shape [P] hold all parameters of the model. Tensors are on the CPU, and scalars are floats.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Union

if TYPE_CHECKING:
    import torch

    from ._worker.protocols.node_link import NodeLink

#: A field of a message or of the state.
Value = Union["torch.Tensor", float]


class Message(Mapping[str, Value]):
    """The fields of a received message, which are read-only."""

    __slots__ = ("_label", "_link", "_names")

    def __init__(self, link: NodeLink, label: str, names: Sequence[str]) -> None:
        self._link, self._label, self._names = link, label, names

    def __getitem__(self, name: str) -> Value:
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
            raise KeyError(f"{self._label} has no field '{name}'; its fields: {known}")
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
    """The declared state. Assign to a field, or modify its tensor in place."""

    __slots__ = ()

    def __setitem__(self, name: str, value: Value) -> None:
        self._link.set(self._label_of(name), value)


class _Proxy:
    """Refuses new attributes, which would be lost when the method returns."""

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
    """What all kinds of nodes have in common.

    Attributes:
        id: The node's id.
        learning_rate: The current rate of the node's optimizer, after the schedule.
        state: The state declared per node.
    """

    id: int
    learning_rate: float
    state: StateTable

    def __init__(self, link: NodeLink, state: Sequence[str], **attributes: Any) -> None:
        super().__init__(link, state=StateTable(link, "node.state", state), **attributes)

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
        self._link.call("optimizer_step", {"direction": direction})

    def unflatten(self, vector: torch.Tensor) -> dict[str, torch.Tensor]:
        """Return views of a vector, [P], with the names and shapes of the model's parameters."""
        shapes = dict(self._link.call("layout"))
        parts = vector.split([math.prod(x) for x in shapes.values()])
        return {name: x.view(shape) for (name, shape), x in zip(shapes.items(), parts)}

    def shared_seed(self, purpose: str) -> int:
        """Return a seed that is the same on all nodes, and specific to the run and `purpose`."""
        return self._link.call("shared_seed", purpose=str(purpose))


class _TrainingNode(Node):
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
        weight: The mixing weight W_ij; 0 for a node that only receives from this one.
        state: The state declared with ``per_neighbor``.
        fresh: Whether `message` arrived since the last update.
        active: False while the neighbor is excluded, for example after timeouts.
    """

    id: int
    weight: float
    state: StateTable
    fresh: bool
    active: bool

    def __init__(
        self, link: NodeLink, id: int, state: Sequence[str], message: Sequence[str], **rest: Any
    ) -> None:
        table = StateTable(link, f"neighbor({id}).state", state)
        super().__init__(link, id=id, state=table, _fields=message, **rest)

    @property
    def message(self) -> Message:
        """The latest message.

        Until the first arrives, it is what this node would have sent when the edge was created.
        It is empty, and thus false, if this node would have skipped that send.
        """
        kind = Message if self._fields else _UnsentMessage
        return kind(self._link, f"neighbor({self.id}).message", self._fields)

    @message.setter
    def message(self, value: Mapping[str, Value]) -> None:
        self._link.call("set_message", value, neighbor=self.id)
        self._fields[:] = value


class PeerNode(_TrainingNode):
    """A node of a `PeerProtocol`.

    Attributes:
        nodes: The number of nodes in the run.
        step: The local updates completed so far.
        all_neighbors: The in-neighbors by ascending id, including the inactive ones.
        self_weight: W_ii plus the weights of the inactive neighbors, so that the weights of the
            node and of `neighbors` sum to 1.
    """

    nodes: int
    step: int
    all_neighbors: Sequence[Neighbor]
    self_weight: float

    def __init__(self, link: NodeLink, neighbors: Sequence[dict[str, Any]], **rest: Any) -> None:
        super().__init__(link, all_neighbors=tuple(Neighbor(link, **x) for x in neighbors), **rest)

    @property
    def neighbors(self) -> list[Neighbor]:
        """The active in-neighbors by ascending id, including those that have sent nothing yet."""
        return [x for x in self.all_neighbors if x.active]

    def received(self, field: str) -> list[Value]:
        """Return one field of the messages of `neighbors`; `KeyError` if one is empty."""
        return [x.message[field] for x in self.neighbors]

    def average(self, own: Value, field: str) -> Value:
        """Return ``self_weight * own + sum(j.weight * j.message[field] for j in neighbors)``.

        The weight of a neighbor whose message is empty goes to `own`.
        A schedule that averages in groups supplies its own weights.
        """
        return self._link.call("average", {"own": own}, field=str(field))

    def average_weights(self) -> None:
        """Replace the parameters by their `average` with the field "weights"."""
        self._link.call("average_weights")

    def average_state(self, name: str) -> None:
        """Replace a state by its `average` with the field of the same name."""
        self._link.call("average_state", field=str(name))

    def record_flow(self, neighbor: Neighbor, field: str, own: torch.Tensor, factor: float) -> None:
        """Record that this update adds ``factor * (neighbor.message[field] - own)`` to the state
        that the trait ``zero_sum`` names."""
        values = {"own": own, "factor": factor}
        self._link.call("record_flow", values, neighbor=neighbor.id, field=str(field))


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

    def __init__(self, link: NodeLink, received: Sequence[str], **rest: Any) -> None:
        super().__init__(link, received=Message(link, "client.received", received), **rest)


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

    def __init__(self, link: NodeLink, label: str, names: Sequence[str], **rest: Any) -> None:
        super().__init__(link, message=Message(link, label, names), **rest)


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

    def __init__(self, link: NodeLink, uploads: Sequence[dict[str, Any]], **rest: Any) -> None:
        super().__init__(link, uploads=tuple(ClientUpload(link, **x) for x in uploads), **rest)

    def mean(self, values: str | Iterable[Value]) -> Value:
        """Return the mean over `uploads`, weighted by their ``weight``.

        Args:
            values: The name of a field, which is faster, or one value per upload.
        """
        if isinstance(values, str):
            return self._link.call("mean", field=values)
        return self._link.call("mean", {str(i): x for i, x in enumerate(values)})
