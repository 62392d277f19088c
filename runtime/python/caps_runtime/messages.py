"""Declarations of messages, and the events that the handlers of a `Protocol` receive."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal, NamedTuple, TypeVar

from .nodes import Message

if TYPE_CHECKING:
    import torch

    from ._worker.protocols.node_link import NodeLink
    from ._worker.transport import protocol_wire as wire

_F = TypeVar("_F", bound=Callable[..., None])


def on_message(handler: _F) -> _F:
    """Mark a handler that other nodes may call with ``send``, ``request`` or ``gather``."""
    handler._is_remote = True  # type: ignore[attr-defined]
    return handler


@dataclass(frozen=True)
class Field:
    """Declares one field of a message, which is then checked on arrival.

    Attributes:
        shape: ``()`` for a number. "P" stands for the length of the receiver's parameters.
            Without it, the size is fixed under ``[target]``, unless ``field_sizes`` lists it.
        dtype: By default, any.
        bounded: Whether each extent may be anything up to that in `shape`.
        optional: Whether the field may be absent.
    """

    shape: Sequence[int | Literal["P"]] = ("P",)
    dtype: torch.dtype | None = None
    bounded: bool = False
    optional: bool = False


class Request(NamedTuple):
    """Identifies a request until it is answered. Both numbers fit in a float or int64 state."""

    sender: int
    number: int


class ReceivedMessage(Message):
    """A message from another node. Its fields are read-only.

    Attributes:
        sender: The sender's id.
        step: The sender's step.
        version: The version of the parameters behind a worker's push, or the round of a client's
            upload; otherwise `step`.
        round: The round of a post.
    """

    def __init__(self, link: NodeLink, message: wire.ReceivedMessage) -> None:
        # Groups add fields that start with "@".
        names = [name for name in message.content.names if not name.startswith("@")]
        super().__init__(link, message.content.label, names)
        self.sender, self.step = message.sender, message.step
        self.version, self.round = message.version, message.round


class Event(ReceivedMessage):
    """The argument of a handler.

    As a `ReceivedMessage`, it is the message that called the handler, the reply to ``request``, or
    the result of a group's operation, such as ``event["mean"]``.

    Attributes:
        received: After an operation with several nodes, their messages by ascending sender.
        missing: The nodes whose message did not arrive.
        kept: The values that the operation was given as `kept`.
        request: The request that this chain of handlers is answering, or None.
        steps: The batches of ``gradient``, ``train`` or ``evaluate``, or of the clients' uploads.
        samples: The samples in these batches.
        correct: The correctly classified ones; None under ``[privacy]``.
    """

    def __init__(self, link: NodeLink, event: wire.Event) -> None:
        super().__init__(link, event.cause)
        self.received = [ReceivedMessage(link, message) for message in event.received]
        self.missing = event.missing
        self.kept = Message(link, "event.kept", event.kept)
        request = event.request
        self.request = Request(request.sender, request.number) if request else None
        self.steps, self.samples, self.correct = event.steps, event.samples, event.correct

    @property
    def loss(self) -> float:
        """The mean training loss of the `samples`; 0 without any."""
        return self._link.get("event.loss")
