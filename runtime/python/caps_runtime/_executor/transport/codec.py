"""Encodes and decodes the messages between the runtime and an executor.

Each message is a record: a dataclass of one of the modules `*_wire`.
runtime/bridge/transport/wire_codec.hpp describes the format. The annotations of records are read at
run time, so their modules must not use ``from __future__ import annotations``.

This module does not import PyTorch, so that an executor can report a failure to import it.
"""

import dataclasses
import functools
import itertools
import operator
import re
import struct
from collections.abc import Callable
from types import UnionType
from typing import (
    TYPE_CHECKING,
    Annotated,
    Any,
    NamedTuple,
    NewType,
    Union,
    cast,
    get_args,
    get_origin,
)

if TYPE_CHECKING:
    from torch import dtype as DType
else:  # the package imports records, but not PyTorch
    DType = NewType("DType", object)

UInt64 = Annotated[int, "unsigned"]
#: The consecutive pieces of a message. Large tensors are not copied to form one.
Parts = list[bytes | memoryview]

_NUMBER_FORMATS: dict[Any, str] = {bool: "?", int: "q", UInt64: "Q", float: "d"}
_SIZE = struct.Struct("=Q")
_pack_size, _unpack_size = _SIZE.pack, _SIZE.unpack_from
_BAD_VALUE = (struct.error, AttributeError, LookupError, OverflowError, TypeError, ValueError)


class WireError(TypeError):
    """A value does not have the declared type, or a message is malformed."""


class Codec(NamedTuple):
    """The encoding of one type."""

    #: Appends a value.
    write: Callable[[Any, Parts], None]
    #: Returns the value at an offset, and the offset after it.
    read: Callable[[bytes, int], tuple[Any, int]]


def encode(record: Any) -> Parts:
    """Returns a record as a message. Raises `WireError` with the field that has a wrong type."""
    parts: Parts = []
    _write_message(record, parts)
    return parts


def name_of_message(message: bytes) -> str:
    return _read_text(message, 0)[0]


def decode[Record](message: bytes, expected: type[Record]) -> Record:
    """Raises `WireError` unless the message is one whole record of this class."""
    record: Record
    header, (_, read) = _message_format(cast(type, expected))
    try:
        if not message.startswith(header):
            raise ValueError(f"it is a '{name_of_message(message)}'")
        record, end = read(message, len(header))
        if end != len(message):
            raise ValueError(f"it has {len(message)} bytes instead of {end}")
    except _BAD_VALUE as error:
        raise WireError(f"the message '{name_of(expected)}' is malformed: {error}") from None
    return record


def name_of(record_class: type) -> str:
    """Returns the name of the C++ struct."""
    return re.sub("(?<=.)(?=[A-Z])", "_", record_class.__name__).lower()


def codec_of(annotation: Any) -> Codec:
    if annotation not in CODECS:
        CODECS[annotation] = _make_codec(annotation)
    return CODECS[annotation]


def _make_codec(annotation: Any) -> Codec:
    origin, arguments = get_origin(annotation), get_args(annotation)
    if annotation in _NUMBER_FORMATS:
        return _number(_NUMBER_FORMATS[annotation])
    if origin is list and arguments[0] in _NUMBER_FORMATS:
        return _number_list(_NUMBER_FORMATS[arguments[0]])
    if annotation == list[str]:  # the most frequent field
        return Codec(_list(CODECS[str]).write, _read_texts)
    if origin is list:
        return _list(codec_of(arguments[0]))
    if origin is dict:
        return _dict(*map(codec_of, arguments))
    is_union = origin in (Union, UnionType)  # these are the same only since Python 3.14
    if is_union and arguments[1:] == (type(None),):
        return _optional(codec_of(arguments[0]))
    if is_union:
        return _union(arguments)
    return _record(annotation)


@functools.cache
def _message_format(record_class: Any) -> tuple[bytes, Codec]:
    name = name_of(record_class).encode()
    return _pack_size(len(name)) + name, codec_of(record_class)


def _write_message(record: Any, parts: Parts) -> None:
    header, (write, _) = _message_format(record.__class__)
    parts.append(header)
    write(record, parts)


def _write_bytes(content: bytes, parts: Parts) -> None:
    parts.append(_pack_size(len(content)) + content)


def _read_bytes(message: bytes, offset: int) -> tuple[bytes, int]:
    end = offset + 8 + _unpack_size(message, offset)[0]
    return message[offset + 8 : end], end


def _write_text(text: str, parts: Parts) -> None:
    content = text.encode("utf-8", "replace")
    parts.append(_pack_size(len(content)) + content)


def _read_text(message: bytes, offset: int) -> tuple[str, int]:
    end = offset + 8 + _unpack_size(message, offset)[0]
    return message[offset + 8 : end].decode("utf-8", "surrogateescape"), end


def _read_texts(message: bytes, offset: int) -> tuple[list[str], int]:
    texts, end = [], offset + 8
    (left,) = _unpack_size(message, offset)
    while left:
        start = end + 8
        end = start + _unpack_size(message, end)[0]
        texts.append(message[start:end].decode("utf-8", "surrogateescape"))
        left -= 1
    return texts, end


#: The codec for each type annotation. The module `tensors` adds the types of PyTorch.
CODECS: dict[Any, Codec] = {
    bytes: Codec(_write_bytes, _read_bytes),
    str: Codec(_write_text, _read_text),
}


def _number(code: str) -> Codec:
    layout = struct.Struct("=" + code)
    return Codec(
        lambda value, parts: parts.append(layout.pack(value)),
        lambda message, offset: (layout.unpack_from(message, offset)[0], offset + layout.size),
    )


def _number_list(code: str) -> Codec:
    size = struct.calcsize(code)

    def write(values: Any, parts: Parts) -> None:
        parts.append(struct.pack(f"=Q{len(values)}{code}", len(values), *values))

    def read(message: bytes, offset: int) -> tuple[Any, int]:
        (count,) = _unpack_size(message, offset)
        values = struct.unpack_from(f"={count}{code}", message, offset + 8)
        return list(values), offset + 8 + count * size

    return Codec(write, read)


def _list(element: Codec) -> Codec:
    write_element, read_element = element

    def write(values: Any, parts: Parts) -> None:
        parts.append(_pack_size(len(values)))
        for value in values:
            write_element(value, parts)

    def read(message: bytes, offset: int) -> tuple[Any, int]:
        values, end = [], offset + 8
        for _ in range(_unpack_size(message, offset)[0]):
            value, end = read_element(message, end)
            values.append(value)
        return values, end

    return Codec(write, read)


def _dict(keys: Codec, values: Codec) -> Codec:
    def write(entries: Any, parts: Parts) -> None:
        parts.append(_pack_size(len(entries)))
        for key, value in entries.items():
            keys.write(key, parts)
            values.write(value, parts)

    def read(message: bytes, offset: int) -> tuple[Any, int]:
        entries, end = {}, offset + 8
        for _ in range(_unpack_size(message, offset)[0]):
            key, end = keys.read(message, end)
            entries[key], end = values.read(message, end)
        return entries, end

    return Codec(write, read)


def _optional(content: Codec) -> Codec:
    def write(value: Any, parts: Parts) -> None:
        parts.append(b"\0" if value is None else b"\1")
        if value is not None:
            content.write(value, parts)

    def read(message: bytes, offset: int) -> tuple[Any, int]:
        return content.read(message, offset + 1) if message[offset] else (None, offset + 1)

    return Codec(write, read)


def _union(record_classes: tuple[type, ...]) -> Codec:
    readers = {name_of(choice): codec_of(choice).read for choice in record_classes}

    def read(message: bytes, offset: int) -> tuple[Any, int]:
        name, offset = _read_text(message, offset)
        return readers[name](message, offset)

    return Codec(_write_message, read)


def _record(record_class: Any) -> Codec:
    fields = dataclasses.fields(record_class)
    writers = [(field.name, codec_of(field.type).write) for field in fields]
    #: For speed, one reader unpacks a run of adjacent numbers, and is paired with their size in
    #: bytes. The reader of any other field is paired with 0.
    readers: list[tuple[Callable[[bytes, int], tuple[Any, ...]], int]] = []
    types = map(operator.attrgetter("type"), fields)
    for are_numbers, group in itertools.groupby(types, _NUMBER_FORMATS.__contains__):
        if are_numbers:
            layout = struct.Struct("=" + "".join(_NUMBER_FORMATS[number] for number in group))
            readers.append((layout.unpack_from, layout.size))
        else:
            readers += [(codec_of(annotation).read, 0) for annotation in group]

    def write(record: Any, parts: Parts) -> None:
        try:
            for name, write_field in writers:
                write_field(getattr(record, name), parts)
        except _BAD_VALUE as error:
            raise WireError(f"{name_of(record_class)}: invalid '{name}': {error}") from None

    def read(message: bytes, offset: int) -> tuple[Any, int]:
        values: list[Any] = []
        for read_fields, size in readers:
            if size:
                values += read_fields(message, offset)
                offset += size
            else:
                value, offset = read_fields(message, offset)
                values.append(value)
        return record_class(*values), offset

    return Codec(write, read)
