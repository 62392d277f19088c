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


class Channel:
    """Exchanges safetensors files, each preceded by its 64-bit length."""

    def __init__(self, connection: socket.socket) -> None:
        self._stream = connection.makefile("rwb")

    def receive(self) -> bytearray:
        """Returns the next message; empty at the end of the stream."""
        try:
            message = bytearray(int.from_bytes(self._stream.read(8), "little"))
            self._stream.readinto(message)
        except ConnectionResetError:  # the program has closed it without reading everything
            return bytearray()
        return message

    def send(self, parts: Sequence[bytes | memoryview]) -> None:
        self._stream.write(sum(map(len, parts)).to_bytes(8, "little"))
        self._stream.writelines(parts)
        self._stream.flush()

    def send_error(self, text: str, is_fatal: bool) -> None:
        self.send([encode_header({"__metadata__": {"fatal" if is_fatal else "error": text}})])
