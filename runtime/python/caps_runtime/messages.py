"""Declarations of messages, and the events that the handlers of a `Protocol` receive."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal, NamedTuple

from .nodes import Message

if TYPE_CHECKING:
    import torch

    from ._executor.protocols.node_link import NodeLink
    from ._executor.transport import protocol_wire as wire


def on_message[Method: Callable[..., None]](handler: Method) -> Method:
    """Mark a handler that other nodes may call with ``send``, ``request`` or ``gather``."""
    handler._is_remote = True  # type: ignore[attr-defined]
    return handler


@dataclass(frozen=True)
class Field:
    """Declares one field of a message, which is then checked on arrival.

    Attributes:
        shape: The shape of the tensor, or ``()`` for a number. "P" stands for the number of the
            receiver's parameters. When ``[target]`` scales messages to a larger model, a field
            without "P" keeps its size, unless `Protocol.field_sizes` lists it.
        dtype: By default, any.
        bounded: Whether `shape` is only an upper limit for each dimension.
        optional: Whether the field may be absent.
    """

    shape: Sequence[int | Literal["P"]] = ("P",)
    dtype: torch.dtype | None = None
    bounded: bool = False
    optional: bool = False


class Request(NamedTuple):
    """Identifies a request, so that a later handler can answer it with ``node.reply(to=...)``.

    To keep it until then, store both numbers in a float or int64 `State`.
    """

    sender: int
    number: int


def _own_fields(names: Sequence[str]) -> list[str]:
    """Hides the fields that start with "@", which the groups add for their own use."""
    return [name for name in names if not name.startswith("@")]


class ReceivedMessage(Message):
    """A message from another node. Its fields are read-only.

    Attributes:
        sender: The sender's id.
        step: The sender's step.
        version: For a worker's push, the version of the parameters that it was computed from. For a
            client's upload, its round. For any other message, the same as `step`.
        round: For a message from ``node.post``, the round that the sender gave it.
    """

    def __init__(self, link: NodeLink, message: wire.ReceivedMessage) -> None:
        super().__init__(link, message.content.label, _own_fields(message.content.names))
        self.sender, self.step = message.sender, message.step
        self.version, self.round = message.version, message.round


class Event(ReceivedMessage):
    """Tells a handler of a `Protocol` what has happened: a message or a completed operation.

    Index the event like a dict to read its fields. They come from the message that called the
    handler, from the reply to a ``request``, or from the result of a group's operation, as in
    ``event["mean"]``. The event also has the attributes of a `ReceivedMessage`.

    Attributes:
        received: After an operation with several nodes, their messages by ascending sender.
        missing: The nodes whose message did not arrive.
        kept: The values that the operation was given as `kept`.
        request: The request that ``node.reply`` would answer, or None. It passes from the handler
            that received the request to each `then` handler that follows.
        steps: The number of batches that ``gradient``, ``train`` or ``evaluate`` processed. After a
            round of clients, the number of batches that they processed for their uploads.
        samples: The number of samples in these batches.
        correct: How many of these samples were classified correctly; None under ``[privacy]``.
    """

    def __init__(self, link: NodeLink, event: wire.Event) -> None:
        super().__init__(link, event.cause)
        self.received = [ReceivedMessage(link, message) for message in event.received]
        self.missing = event.missing
        self.kept = Message(link, "event.kept", _own_fields(event.kept))
        request = event.request
        self.request = Request(request.sender, request.number) if request else None
        self.steps, self.samples, self.correct = event.steps, event.samples, event.correct

    @property
    def loss(self) -> float:
        """The mean training loss of the `samples`; 0 without any."""
        return self._link.get("event.loss")
