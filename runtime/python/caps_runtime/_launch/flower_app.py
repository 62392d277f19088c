"""What the processes of a ServerApp and a ClientApp share: loading, ids and serialization."""

from __future__ import annotations

import contextlib
import datetime
import importlib
import operator
import os
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import numpy as np
import torch
from flwr.app import Context, Message, RecordDict
from flwr.common import config, serde
from flwr.common.constant import SUPERLINK_NODE_ID
from flwr.proto import message_pb2, recorddict_pb2

from .._worker.errors import TaskError
from .._worker.sources import SOURCES
from .._worker.tensors import raw_bytes
from .settings import Settings

RUN_ID = 1
#: Flower's node id of client 0. It reserves the lower ones.
FIRST_NODE_ID = SUPERLINK_NODE_ID + 1


class FlowerApp:
    """An app's pyproject.toml. Creating it also gives Flower's messages simulated timestamps."""

    def __init__(self, settings: Settings) -> None:
        self._directory = os.path.abspath(settings.path)
        try:
            app = _read_project(self._directory)["tool"]["flwr"]["app"]
        except ValueError as error:
            raise TaskError(f"{settings.path}: {error}") from None
        self._components = app["components"]
        self._run_config = _override(config.flatten_dict(app.get("config")), settings.run_config)
        _prepare_messages()

    def load(self, component: str) -> Any:
        """Imports the "serverapp" or the "clientapp"."""
        SOURCES.enter(self._directory)
        module, _, attribute = self._components[component].partition(":")
        return operator.attrgetter(attribute)(importlib.import_module(module))

    def server_context(self) -> Context:
        return Context(RUN_ID, SUPERLINK_NODE_ID, {}, RecordDict(), dict(self._run_config))

    def client_context(self, settings: Settings, state: RecordDict) -> Context:
        partition = {"partition-id": settings.node, "num-partitions": settings.nodes}
        node_id = FIRST_NODE_ID + settings.node
        return Context(RUN_ID, node_id, partition, state, dict(self._run_config))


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
    content = bytearray(proto.SerializeToString(deterministic=True))
    return torch.from_numpy(np.frombuffer(content, np.uint8))


def _read_project(directory: str) -> dict[str, Any]:
    file = Path(directory, "pyproject.toml")
    content = SOURCES.load(str(file))
    if file.is_file() and file.read_bytes() == content:
        return config.get_project_config(directory)
    with tempfile.TemporaryDirectory() as other:  # Flower reads only from a directory
        Path(other, file.name).write_bytes(content)
        return config.get_project_config(other)


def _override(defaults: dict[str, Any], text: str) -> dict[str, Any]:
    try:
        overrides = config.parse_config_args([text])
    except Exception as error:  # its type depends on the version
        raise TaskError(f"--run-config {text}: {error}") from None
    if text and not overrides:
        raise TaskError(f'--run-config {text}: expected pairs such as "lr=0.1 rounds=5"')
    if unknown := sorted(overrides.keys() - defaults.keys()):
        raise TaskError(f"--run-config: '{unknown[0]}' is not a key of [tool.flwr.app.config]")
    return defaults | overrides


def _prepare_messages() -> None:
    def now() -> datetime.datetime:
        return datetime.datetime.fromtimestamp(time.time(), datetime.timezone.utc)

    sys.modules[Message.__module__].now = now
    with contextlib.suppress(ImportError):  # older versions have no sender in a new message
        from flwr.supercore.task_identity import TaskIdentity

        TaskIdentity.task_id, TaskIdentity.run_id = 1, RUN_ID
        TaskIdentity.node_id = SUPERLINK_NODE_ID
