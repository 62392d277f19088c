"""Message framing. It needs no PyTorch, so that a failed import can be reported."""

from __future__ import annotations

import json
import socket
from collections.abc import Sequence
from typing import Any

_ENCODER = json.JSONEncoder(ensure_ascii=False, check_circular=False)


def encode_header(header: dict[str, Any]) -> bytes:
    """Returns the start of a safetensors file: a 64-bit length and padded JSON."""
    text = _ENCODER.encode(header).encode(errors="replace")
    text += b" " * (-len(text) % 8)
    return len(text).to_bytes(8, "little") + text


def decode_sources(message: bytearray) -> tuple[dict[str, bytes], str] | None:
    """Returns the files that a run has kept and its directory, or None for another message."""
    start = 8 + int.from_bytes(message[:8], "little")
    header = json.loads(message[8:start].decode())
    if (directory := header.pop("__metadata__").get("sources")) is None:
        return None
    data = bytes(message[start:])
    return {path: data[slice(*x["data_offsets"])] for path, x in header.items()}, directory


class Channel:
    """Exchanges safetensors files, each preceded by its 64-bit length."""

    def __init__(self, connection: socket.socket) -> None:
        self._stream = connection.makefile("rwb")
        self._sources: list[tuple[str, bytes]] = []

    def receive(self) -> bytearray:
        """Returns the next message; empty at the end of the stream."""
        try:
            message = bytearray(int.from_bytes(self._stream.read(8), "little"))
            self._stream.readinto(message)
        except ConnectionResetError:  # the program has closed it without reading everything
            return bytearray()
        return message

    def send(self, parts: Sequence[bytes | memoryview]) -> None:
        while self._sources:
            path, content = self._sources.pop(0)
            entry = {"dtype": "U8", "shape": [len(content)], "data_offsets": [0, len(content)]}
            self._write([encode_header({"__metadata__": {"sources": ""}, path: entry}), content])
        self._write(parts)
        self._stream.flush()

    def queue_source(self, path: str, content: bytes) -> None:
        """Sends a source file ahead of the next message. Any thread may call this."""
        self._sources.append((path, content))

    def send_error(self, text: str, is_fatal: bool) -> None:
        self.send([encode_header({"__metadata__": {"fatal" if is_fatal else "error": text}})])

    def _write(self, parts: Sequence[bytes | memoryview]) -> None:
        self._stream.write(sum(map(len, parts)).to_bytes(8, "little"))
        self._stream.writelines(parts)
