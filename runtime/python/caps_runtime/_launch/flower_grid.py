"""Implements Flower's `Grid`, the server's interface to its clients, on the simulated network."""

from __future__ import annotations

import collections
import logging
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from flwr.app import Error, Message, RecordDict
from flwr.common.constant import SUPERLINK_NODE_ID, ErrorCode
from flwr.serverapp import Grid

from .._executor.errors import TaskError
from .._executor.transport import program_wire as wire
from .flower_app import (
    FIRST_NODE_ID,
    RUN_ID,
    ScriptClientApp,
    decode_message,
    encode_message,
    set_message_id,
)
from .flower_rounds import Rounds
from .node import Node

#: The code is `MESSAGE_UNAVAILABLE`, for which Flower has no name.
_EXPIRED = 3, "no reply within the TTL or protocol.deadline"
_UNAVAILABLE = ErrorCode.NODE_UNAVAILABLE, "the client is unavailable"
#: The longest time to live of a message: a year, in seconds.
_TTL_MAX = 365 * 86_400
#: `pull_messages` waits up to this many simulated seconds for replies. Without that, time would
#: stand still in a loop that polls and never sleeps.
_PULL_SECONDS = 0.1
#: A ServerApp is taken to be stuck once it has asked for the clients in this many different
#: simulated seconds without sending a message. The second limit applies while some clients are
#: absent, since they may return.
_POLLS_MAX, _POLLS_MAX_WITH_ABSENT = 100, 86_400


@dataclass
class _Request:
    """A message to a client whose reply the ServerApp has not pulled yet."""

    operation: int
    #: The message without its content, from which an error reply can be built.
    message: Message


class SimulatedGrid(Grid):
    """The `Grid` through which a ServerApp reaches its clients on the simulated network.

    Each message becomes one operation of the server's node. Replies are returned in the order in
    which their messages were sent.
    """

    def __init__(self, node: Node, rounds: Rounds) -> None:
        self._node, self._rounds = node, rounds
        self._run = sys.modules[Grid.__module__].Run.create_empty(RUN_ID)  # Flower has moved it
        #: The requests whose reply has not been pulled yet, keyed by message id.
        self._requests: dict[str, _Request] = {}
        #: The operations whose reply is no longer awaited.
        self._abandoned: set[int] = set()
        self._sent_to: collections.Counter[int] = collections.Counter()
        #: The seconds in which the ServerApp has asked for the clients since its last message.
        self._polls: set[int] = set()
        #: The first exception of a ClientApp for each message type; empty once a call of that type
        #: has succeeded.
        self._exceptions: dict[str, str] = {}
        logging.getLogger("flwr").addFilter(self._is_new_record)

    def begin_simulation(self, client_app: ScriptClientApp, clients: int) -> None:
        """Gives all clients a new app and an empty state, which takes no simulated time."""
        node = self._node
        if clients != node.settings.nodes:
            node.fail(
                f"the script simulates {clients} clients, but nodes.count is "
                f"{node.settings.nodes}; add --set nodes.count={clients}"
            )
        self._rounds.close()
        operation = node.start(wire.SimulationStart(client_app.encode()))
        node.wait([operation], "the start of the simulation")
        del node.results[operation]

    def check_replies(self) -> None:
        """Fails the run if no client could train. Flower itself only logs their exceptions."""
        for kind, reason in self._exceptions.items():
            if reason and kind.startswith("train"):
                self._node.fail(
                    f"the ClientApp failed on every {kind} message, first with {reason}"
                )

    def set_run(self, run: Any) -> None:
        raise TaskError("caps_runtime launch does not support Grid.set_run")

    @property
    def run(self) -> Any:
        return self._run

    def create_message(
        self,
        content: RecordDict,
        message_type: str,
        dst_node_id: int,
        group_id: str,
        ttl: float | None = None,
    ) -> Message:
        return Message(content, dst_node_id, message_type, ttl=ttl, group_id=group_id)

    def get_node_ids(self) -> list[int]:
        status = self._node.status()
        clients, absent = self._node.settings.nodes, set(status.absent_clients)
        self._polls.add(status.now // 10**9)
        if len(self._polls) > (_POLLS_MAX_WITH_ABSENT if absent else _POLLS_MAX):
            raise TaskError(
                f"the strategy keeps waiting for more than the {clients - len(absent)} of "
                f"{clients} clients that are available; lower its minimum, or increase nodes.count"
            )
        return [FIRST_NODE_ID + client for client in range(clients) if client not in absent]

    def push_messages(self, messages: Iterable[Message]) -> list[str]:
        return [self._push(message) for message in messages]

    def pull_messages(
        self,
        reply_to_message_ids: Iterable[str] | None = None,
        *,
        message_ids: Iterable[str] | None = None,
    ) -> list[Message]:
        """Without ids, pulls all replies. `message_ids` is the older name of the argument."""
        given = reply_to_message_ids if message_ids is None else message_ids
        wanted = set(self._requests if given is None else given)
        # Sort by the order of sending, because the ids are often a set, whose order does not
        # repeat.
        pending = sorted(self._requests.keys() & wanted, key=self._operation)
        is_any_ready = any(
            self._operation(message_id) in self._node.results for message_id in pending
        )
        return self._receive(pending, 0 if is_any_ready else _PULL_SECONDS)

    def send_and_receive(
        self, messages: Iterable[Message], *, timeout: float | None = None
    ) -> list[Message]:
        message_ids = self.push_messages(messages)
        replies = self._receive(message_ids, timeout)
        # Nobody will pull a reply that missed the timeout, so free it once it has arrived.
        for message_id in message_ids:
            if request := self._requests.pop(message_id, None):
                self._abandoned.add(request.operation)
        for late in self._abandoned & self._node.results.keys():
            self._abandoned.remove(late)
            del self._node.results[late]
        return replies

    def _push(self, message: Message) -> str:
        """Starts sending a message to its client, and returns the message's id."""
        metadata = message.metadata
        client = metadata.dst_node_id - FIRST_NODE_ID
        if not 0 <= client < self._node.settings.nodes:
            raise ValueError(f"dst_node_id {metadata.dst_node_id} is not the id of a client")
        kind = metadata.message_type.partition(".")[0]
        if kind == "train":
            self._rounds.send_training(metadata.group_id)
        self._polls.clear()
        # The id seeds the client's call, so it must be the same in every run.
        self._sent_to[client] += 1
        message_id = f"{client}.{self._sent_to[client]}"
        set_message_id(message, message_id)
        vars(metadata).update(_run_id=RUN_ID, _src_node_id=SUPERLINK_NODE_ID)
        kind = kind if kind in ("train", "evaluate") else "query"
        operation = self._node.start(
            wire.ClientRequest(client, kind, min(metadata.ttl, _TTL_MAX), encode_message(message))
        )
        header = Message(content=RecordDict(), metadata=metadata)  # type: ignore[call-overload]
        self._requests[message_id] = _Request(operation, header)
        return message_id

    def _operation(self, message_id: str) -> int:
        return self._requests[message_id].operation

    def _receive(self, message_ids: list[str], seconds: float | None) -> list[Message]:
        """Waits for all replies, but at most `seconds`, and returns those that have arrived."""
        if not message_ids:
            return []
        self._node.wait(map(self._operation, message_ids), "the reply to a message", seconds)
        self._rounds.receive()
        self._polls.clear()
        return [
            self._take(message_id)
            for message_id in message_ids
            if self._operation(message_id) in self._node.results
        ]

    def _take(self, message_id: str) -> Message:
        """Removes a completed request, and returns its reply, or an error reply if it has none."""
        request = self._requests.pop(message_id)
        result = self._node.results.pop(request.operation)
        if "message" not in result.tensors:
            code, reason = _UNAVAILABLE if result.is_unavailable else _EXPIRED
            return Message(Error(code, reason), reply_to=request.message)
        reply = decode_message(result.tensors["message"])
        if reply.has_error():
            self._exceptions.setdefault(reply.metadata.message_type, reply.error.reason or "")
        else:
            self._exceptions[reply.metadata.message_type] = ""
        return reply

    def _is_new_record(self, record: logging.LogRecord) -> bool:
        """Filters out repeats of "Waiting for nodes", which Flower logs each simulated second."""
        return len(self._polls) <= 1 or not str(record.msg).startswith("Waiting for nodes")
