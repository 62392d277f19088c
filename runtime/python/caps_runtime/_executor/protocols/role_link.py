"""The connection from a `RoleNode` and its groups to the node in the runtime, for one handler.

It checks and converts the arguments that their operations share, such as node ids and `then`. It
also caches the node's progress: its step, round, learning rate, time and status.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from ..errors import ProtocolError
from ..transport import protocol_wire as wire

if TYPE_CHECKING:
    from .handlers import Handlers
    from .node_link import NodeLink


class RoleLink:
    """Wraps the `NodeLink` of a `RoleNode`, and caches the node's progress between operations."""

    def __init__(self, link: NodeLink, handlers: Handlers, node: wire.RoleNode) -> None:
        self.link, self.handlers = link, handlers
        self._nodes = node.nodes
        self._progress: wire.Progress | None = node.progress

    @property
    def progress(self) -> wire.Progress:
        if self._progress is None:
            self._progress = self.link.call(wire.GetProgress())
        return self._progress

    def operate[Result](self, operation: wire.Operation[Result]) -> Result:
        """Like `NodeLink.call`, but drops the cached progress, which the operation may change."""
        self._progress = None
        return self.link.call(operation)

    def values(self, values: Any, what: str = "a message") -> list[wire.NamedPlace]:
        return [] if values is None else self.link.put_all(values, what)

    def handler(self, method: Any, argument: str) -> str:
        """Returns the name of an optional handler; empty for None."""
        return "" if method is None else self.handlers.name_of(method, argument)

    def then(self, method: Any, kept: Any) -> wire.Continuation:
        """Names the handler to call after an operation, and the values to pass on to it."""
        return wire.Continuation(self.handler(method, "then"), self.values(kept, "kept"))

    def node(self, node: Any) -> int:
        if node != int(node) or not 0 <= node < self._nodes:
            raise ProtocolError(f"there is no node {node}; the ids are 0 to {self._nodes - 1}")
        return int(node)

    def nodes(self, nodes: Iterable[Any]) -> list[int]:
        return [self.node(node) for node in nodes]


def wait_limits(quorum: int | None, deadline: float | None, grace: float = 0) -> wire.WaitLimits:
    if quorum is not None and operator.index(quorum) < 1:
        raise ProtocolError(f"the quorum must be at least 1, not {quorum}")
    if grace and quorum is None:
        raise ProtocolError("a grace time begins when the quorum is reached; also pass quorum")
    end = None if deadline is None else nanoseconds(deadline)
    return wire.WaitLimits(quorum, nanoseconds(grace), end)


def nanoseconds(seconds: float) -> int:
    if not 0 <= seconds <= 1e9:
        raise ProtocolError(f"a delay must be from 0 to 1e9 seconds, not {seconds}")
    return math.floor(float(seconds) * 1e9 + 0.5)
