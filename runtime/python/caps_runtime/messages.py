"""Declarations of messages, and the events that the handlers of a `Protocol` receive."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, TypeVar

from .nodes import Message

if TYPE_CHECKING:
    import torch

    from ._worker.protocols.node_link import NodeLink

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

    def __init__(
        self,
        link: NodeLink,
        label: str,
        names: Sequence[str],
        sender: int,
        step: int,
        version: int,
        round: int,
    ) -> None:
        # Groups add fields that start with "@".
        super().__init__(link, label, [x for x in names if not x.startswith("@")])
        self.sender, self.step, self.version, self.round = sender, step, version, round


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

    def __init__(
        self,
        link: NodeLink,
        received: Sequence[dict[str, Any]],
        missing: list[int],
        kept: Sequence[str],
        request: Sequence[int],
        steps: int,
        samples: int,
        correct: int | None,
        **message: Any,
    ) -> None:
        super().__init__(link, **message)
        self.received = [ReceivedMessage(link, **x) for x in received]
        self.missing = missing
        self.kept = Message(link, "event.kept", kept)
        self.request = Request(*request) if request[0] >= 0 else None
        self.steps, self.samples, self.correct = steps, samples, correct

    @property
    def loss(self) -> float:
        """The mean training loss of the `samples`; 0 without any."""
        return self._link.get("event.loss")
