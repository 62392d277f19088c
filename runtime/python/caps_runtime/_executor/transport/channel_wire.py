"""The records that all executors use; runtime/bridge/channel_wire.hpp documents them."""

from dataclasses import dataclass


@dataclass
class KeptSources:
    files: dict[str, bytes]
    run: str


@dataclass
class LoadedSource:
    path: str
    content: bytes


@dataclass
class Done:
    pass


@dataclass
class Failure:
    text: str
    is_fatal: bool
