"""The requests that the worker of a protocol or compressor answers."""

from __future__ import annotations

import hashlib
import json
import numbers
from typing import Any

import torch

from ... import messages, nodes, protocol, role_node
from ..errors import CorruptModelError, ProtocolError, TaskError
from ..transport.arena import Arena
from ..transport.channel import Channel
from ..transport.tensors import Reply, RequestHandler, Tensors
from ..user_code.generators import Generators
from ..user_code.hidden_state import ChangeWatch
from ..user_code.reproducibility import seed_generators
from ..user_code.sources import SOURCES
from . import compression, declarations
from .handlers import Handlers
from .node_link import NodeLink

#: Builds the arguments of methods from their descriptions, by kind.
_ARGUMENTS = {
    "peer": nodes.PeerNode,
    "client": nodes.FederatedClient,
    "server": nodes.FederatedServer,
    "neighbor": nodes.Neighbor,
    "message": nodes.Message,
    "event": messages.Event,
    "vector": compression.Input,
    "setting": lambda link, **fields: protocol.NodeSetting(**fields),
}


class ProtocolWorker(RequestHandler):
    """Receives `load`, then the other requests in any order. `options` is a JSON object."""

    def __init__(self, channel: Channel, memory_fd: int) -> None:
        self._channel = channel
        self._arena = Arena(memory_fd)
        self._instances: dict[str, ProtocolInstance] = {}

    def load(self, _: Tensors, entry_point: str) -> Reply:
        """Imports the class, and returns what does not depend on options."""
        seed_generators(0)
        self._class, code = declarations.load_protocol(entry_point)
        return {
            "kind": declarations.kind_of(self._class),
            "handlers": declarations.handlers_of(self._class),
            "digest": hashlib.sha256(b"".join(code)).hexdigest(),
            "origin": [entry_point, SOURCES.digests()],
            "options": declarations.describe_options(self._class),
            "attributes": sorted(declarations.own_attributes(self._class)),
        }, {}

    def configure(self, _: Tensors, options: str) -> Reply:
        """Returns the traits and the declared state."""
        return self._instance(options).traits, {}

    def count_elements(self, _: Tensors, options: str, field: str, shapes: list) -> Reply:
        """Calls a function of ``field_sizes``."""
        count = self._instance(options).protocol.field_sizes[field](list(map(tuple, shapes)))
        if not isinstance(count, numbers.Real) or not 0 <= count < 2**62:
            raise TaskError(f"it must return a number of elements, not {count!r}")
        return {"elements": int(count)}, {}

    def call(
        self,
        _: Tensors,
        options: str,
        method: str,
        seed: int,
        arguments: list,
        returns: bool,
        **arena: Any,
    ) -> Reply:
        """Runs a method, which sends requests of its own in place of the reply."""
        instance, link = self._instance(options), NodeLink(self._channel, self._arena, **arena)
        proxies = instance.make_arguments(link, arguments)
        instance.generators.seed(seed)
        try:
            result = getattr(instance.target, method)(*proxies)
            if not returns and result is not None:
                raise ProtocolError("it must return None; assign results to the node")
            reply = link.finish(result if returns else {})
        except ValueError as error:
            if method != "validate":
                raise
            raise TaskError(str(error)) from None
        instance.check_unchanged()
        return reply, {}

    def _instance(self, options: str) -> ProtocolInstance:
        if options not in self._instances:
            self._instances[options] = ProtocolInstance(self._class, json.loads(options))
        return self._instances[options]


class ProtocolInstance:
    """A protocol object with one set of options."""

    def __init__(self, cls: type, options: dict[str, Any]) -> None:
        seed_generators(0)
        self.protocol = cls.__new__(cls)
        vars(self.protocol).update(options)
        self.protocol.__init__()
        vars(self.protocol)["_frozen"] = True
        self.traits = declarations.describe_instance(self.protocol)
        #: The object whose methods the program calls.
        self.target = self.protocol
        if cls._kind == "compressor":
            self.target = compression.Codec(self.protocol)
        if handlers := declarations.handlers_of(cls):
            self.handlers = Handlers(self.protocol, handlers, self.traits)
        classes = [(x.__name__, x) for x in declarations.own_classes(cls)]
        self._watch = ChangeWatch([("self", self.protocol), *classes])
        self.generators = Generators(self._watch.generators, torch.device("cpu"))

    def check_unchanged(self) -> None:
        if path := self._watch.changed_path():
            raise CorruptModelError(
                f"it changed {path}, which all nodes of a process share and snapshots do not "
                "save; declare such values with caps_runtime.State and use node.state, or "
                "compute constants in __init__"
            )

    def make_arguments(self, link: NodeLink, descriptions: list) -> list[Any]:
        """A neighbor that the node also lists is the same object."""
        result = [self._make_argument(link, kind, fields) for kind, fields in descriptions]
        listed = {x.id: x for x in getattr(result[0], "all_neighbors", ())}
        return [listed.get(x.id, x) if isinstance(x, nodes.Neighbor) else x for x in result]

    def _make_argument(self, link: NodeLink, kind: str, fields: dict[str, Any]) -> Any:
        if kind == "role":
            return role_node.RoleNode(link, self.handlers, **fields)
        return _ARGUMENTS[kind](link, **fields)
