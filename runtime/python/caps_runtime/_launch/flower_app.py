"""Loads a Flower app, and serializes its messages and state, for the server and the clients.

Under `caps_runtime launch`, these run in Python subprocesses of the runtime. The runtime carries
messages and state as byte tensors, and does not interpret them.
"""

from __future__ import annotations

import importlib
import operator
import os
import pickle
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import torch
from flwr.app import Context, Message, RecordDict
from flwr.common import config, serde
from flwr.common.constant import SUPERLINK_NODE_ID
from flwr.proto import message_pb2, recorddict_pb2

from .._executor.errors import TaskError
from .._executor.transport.program_wire import Settings
from .._executor.transport.tensors import raw_bytes
from .._executor.user_code.sources import SOURCES
from .gpus import environment_without_assignment

RUN_ID = 1
#: Flower's node id of client 0. Flower reserves the lower ids.
FIRST_NODE_ID = SUPERLINK_NODE_ID + 1


class FlowerApp:
    """A Flower app directory, whose pyproject.toml names the components and the run config."""

    def __init__(self, settings: Settings) -> None:
        self._directory = os.path.abspath(settings.app)
        try:
            app = _read_project(self._directory)["tool"]["flwr"]["app"]
        except ValueError as error:
            raise TaskError(f"{settings.app}: {error}") from None
        self._components = app["components"]
        self.run_config = _override(config.flatten_dict(app.get("config")), settings.run_config)

    def load(self, component: str) -> Any:
        """Imports the "serverapp" or the "clientapp"."""
        SOURCES.enter(self._directory)
        module, _, attribute = self._components[component].partition(":")
        return operator.attrgetter(attribute)(importlib.import_module(module))


@dataclass
class ScriptClientApp:
    """Carries the ClientApp that a script has created from the server's process to the clients.

    As in Flower's own simulation on Ray, each call unpickles a new copy of the app.
    """

    app: Any
    #: The type of the numbers in `node_config`: str for `start_simulation`, and otherwise int.
    partition_type: type

    def encode(self) -> torch.Tensor:
        try:
            import cloudpickle
        except ImportError:
            raise TaskError(
                f"a script needs cloudpickle; run `{sys.executable} -m pip install cloudpickle`"
            ) from None
        # The script may have changed what the import of the app's modules depends on.
        process = os.getcwd(), sys.path, sys.argv, environment_without_assignment()
        return _bytes_to_tensor(pickle.dumps((process, cloudpickle.dumps(self))))

    @staticmethod
    def decode(content: torch.Tensor) -> ScriptClientApp:
        process, pickled = pickle.loads(raw_bytes(content).data)
        directory, sys.path[:], sys.argv, environment = process
        os.chdir(directory)
        os.environ.update(environment)
        return pickle.loads(pickled)


def server_context(run_config: dict[str, Any]) -> Context:
    return Context(RUN_ID, SUPERLINK_NODE_ID, {}, RecordDict(), dict(run_config))


def client_context(
    settings: Settings, state: RecordDict, run_config: dict[str, Any], number: type
) -> Context:
    """Returns a client's `Context`. `number` is int or str, the type of its partition numbers."""
    partition = {"partition-id": number(settings.node), "num-partitions": number(settings.nodes)}
    return Context(RUN_ID, FIRST_NODE_ID + settings.node, partition, state, dict(run_config))


def set_message_id(message: Message, message_id: str) -> None:
    vars(message.metadata)["_message_id"] = message_id  # it has no setter


def encode_message(message: Message) -> torch.Tensor:
    return _to_tensor(serde.message_to_proto(message))


def decode_message(content: torch.Tensor) -> Message:
    return serde.message_from_proto(message_pb2.Message.FromString(raw_bytes(content).data))


def encode_state(state: RecordDict) -> torch.Tensor:
    return _to_tensor(serde.recorddict_to_proto(state))


def decode_state(content: torch.Tensor) -> RecordDict:
    proto = recorddict_pb2.RecordDict.FromString(raw_bytes(content).data)
    return serde.recorddict_from_proto(proto)


def _to_tensor(proto: Any) -> torch.Tensor:
    return _bytes_to_tensor(proto.SerializeToString(deterministic=True))


def _bytes_to_tensor(content: bytes) -> torch.Tensor:
    return torch.from_numpy(np.frombuffer(bytearray(content), np.uint8))


def _read_project(directory: str) -> dict[str, Any]:
    file = Path(directory, "pyproject.toml")
    content = SOURCES.load(str(file))
    # A replay gets the copy that the run saved, which may differ from the file on disk.
    if file.is_file() and file.read_bytes() == content:
        return config.get_project_config(directory)
    with tempfile.TemporaryDirectory() as other:  # Flower reads only from a directory
        Path(other, file.name).write_bytes(content)
        return config.get_project_config(other)


def _override(defaults: dict[str, Any], text: str) -> dict[str, Any]:
    """Applies `text`, the argument of --run-config, to the app's default run config."""
    try:
        overrides = config.parse_config_args([text])
    except Exception as error:  # its type depends on the version
        raise TaskError(f"--run-config {text}: {error}") from None
    if text and not overrides:
        raise TaskError(f'--run-config {text}: expected pairs such as "lr=0.1 rounds=5"')
    if unknown := sorted(overrides.keys() - defaults.keys()):
        raise TaskError(f"--run-config: '{unknown[0]}' is not a key of [tool.flwr.app.config]")
    return defaults | overrides
