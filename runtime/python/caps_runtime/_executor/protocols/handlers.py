"""Finds and checks the handlers of a `Protocol`, and translates them to names for the runtime.

A handler is a method that the runtime calls when a message arrives or an operation completes. The
runtime refers to it by name, so that a snapshot can save the pending calls.
"""

from __future__ import annotations

import inspect
import re
from types import FunctionType
from typing import Any

from ..errors import ProtocolError, TaskError
from ..transport import protocol_wire as wire

#: The handlers that the runtime calls, each with the groups in which it does; None for all.
CALLBACKS = {
    **dict.fromkeys(("start", "enter_view", "lose", "regain", "neighbor_finished"), None),
    "start_server": ("servers", "clients"),
    "answer_neighbor": ("neighbors",),
    "start_site": ("clients",),
    "receive_push": ("servers",),
    "workers_changed": ("servers",),
}
#: These methods have the arity of a handler, but take a `NodeSetting` before the run.
_NOT_HANDLERS = ("validate", "cost")


def describe_handlers(classes: list[type]) -> list[wire.Handler]:
    """Lists the methods that take a node and possibly an event, in definition order.

    `classes` are the protocol's own, the most derived first.
    """
    members = {name: member for cls in reversed(classes) for name, member in vars(cls).items()}
    result = []
    for name, member in members.items():
        is_remote = any(hasattr(vars(cls).get(name), "_is_remote") for cls in classes)
        count = _count_arguments(member)
        if is_remote and name in CALLBACKS:
            raise TaskError(f"the runtime calls '{name}', so it cannot be marked with on_message")
        if (is_remote or name in CALLBACKS) and count not in (2, 3):
            raise TaskError(f"the handler '{name}' must take (self, node) or (self, node, event)")
        if count in (2, 3) and name not in _NOT_HANDLERS and not name.startswith("__"):
            result.append(wire.Handler(name, takes_event=count == 3, is_remote=is_remote))
    return result


def _count_arguments(member: Any) -> int | None:
    if type(member) is not FunctionType:
        return None
    kinds = (inspect.Parameter.POSITIONAL_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)
    return sum(
        parameter.kind in kinds for parameter in inspect.signature(member).parameters.values()
    )


def is_name(name: Any) -> bool:
    return isinstance(name, str) and bool(re.fullmatch(r"\w+", name, re.ASCII))


class Handlers:
    """Translates the methods that a protocol passes to `RoleNode` into names for the runtime."""

    def __init__(
        self, instance: Any, handlers: list[wire.Handler], traits: wire.RoleTraits
    ) -> None:
        self.group = traits.group
        self.steps_per_round: int = traits.steps_per_round
        self.optimizers = traits.optimizers
        #: The kinds of messages that the protocol may send.
        self._kinds = list(traits.messages)
        self._names = {
            getattr(instance, handler.name): handler.name for handler in reversed(handlers)
        }
        self._remote = {handler.name for handler in handlers if handler.is_remote}
        self._with_event = {handler.name for handler in handlers if handler.takes_event}

    def takes_event(self, name: str) -> bool:
        return name in self._with_event

    def name_of(self, handler: Any, argument: str) -> str:
        if inspect.ismethod(handler) and handler in self._names:
            return self._names[handler]
        found = getattr(handler, "__name__", None) or repr(handler)
        raise ProtocolError(
            f"'{argument}' must be a method of the protocol that takes (self, node) or (self, "
            f"node, event), as in {argument}=self.method, but is {found}; a closure cannot be "
            "saved in a snapshot, so pass values with kept={...}"
        )

    def remote_name_of(self, handler: Any) -> str:
        name = self.name_of(handler, "handler")
        if name not in self._remote:
            raise ProtocolError(
                f"other nodes cannot call '{name}'; decorate it with @caps_runtime.on_message"
            )
        return name

    def kind(self, kind: str) -> str:
        if kind not in self._kinds:
            raise ProtocolError(
                f"there is no kind of message {kind!r}; add it to the class attribute 'messages', "
                f"or use one of {', '.join(self._kinds)}"
            )
        return kind
